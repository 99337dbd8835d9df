//! Chooses a member, and streams its snapshot to this computer.

use std::{
    cmp::Reverse,
    collections::BTreeSet,
    path::{Path, PathBuf},
};

use openssl::{asn1::Asn1Time, x509::X509};
use serde::Serialize;

use super::{
    Progress, Update,
    error::BackupError,
    metadata::{FORMAT, Metadata},
    nodes::{Nodes, SurveyedLogin},
    retry::with_retries,
    store::PartialFile,
};
use crate::{
    cluster::{ClusterId, ClusterName, Etcd, Member, MemberName},
    logic::{
        script::{Script, layout::ROOT_USER_CERT},
        steps::{
            ExistingCluster,
            activity::Activity,
            backup::{
                save,
                snapshot::{Alarm, is_database_copy},
                status::BackupEntry,
                v2::{self, V2Api},
            },
        },
        survey::Facts,
    },
    runtime::{
        engine::Node,
        ssh::{Received, etcd_login::Denial},
    },
};

/// How much a database can grow between the survey and the snapshot. More is a flood.
const MAX_GROWTH_BYTES: u64 = 4 << 30;

/// A verified backup on this computer.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Backup {
    pub path: PathBuf,
    #[serde(flatten)]
    pub metadata: Metadata,
    /// The member could not be asked for a snapshot, because `root-user.pem` on its node has expired.
    #[serde(skip)]
    pub is_root_user_expired: bool,
    /// Most members run without answering their node's etcdctl, so they may have a quorum.
    #[serde(skip)]
    has_silent_majority: bool,
}

impl Backup {
    /// Describes the verified file in one clause.
    pub fn summary(&self) -> String {
        let Metadata { node, content, .. } = &self.metadata;
        format!("revision {} from {node}, SHA-256 verified", content.revision)
    }

    /// Reasons not to rely on this backup, as sentences.
    pub fn warnings(&self) -> impl Iterator<Item = &'static str> {
        let may_be_behind = match self.metadata.quorum {
            Some(true) => None,
            _ if self.is_root_user_expired => {
                Some("This backup is a copy of the database file, and may lack the latest writes.")
            }
            _ if self.has_silent_majority => Some(
                "The members run, but could not be asked. This backup may lack the latest writes.",
            ),
            Some(false) => {
                Some("The cluster has no quorum, so this backup may lack the latest writes.")
            }
            None => None,
        };

        let alarms = self.metadata.content.alarms.iter().map(|alarm| match alarm {
            Alarm::NoSpace => "The database is full (NOSPACE). The backup is complete.",
            Alarm::Corrupt => "The alarm CORRUPT is set, so this backup may have wrong values.",
        });
        may_be_behind
            .into_iter()
            .chain(alarms)
            .chain(self.metadata.lacks_v2_keys.then_some(v2::WARNING))
    }
}

/// Saves a snapshot of an up-to-date follower in `dir`. Without a quorum, takes the newest data.
///
/// # Errors
/// If no member delivers a valid snapshot, or it cannot be stored.
pub fn take(nodes: &Nodes, dir: &Path, progress: Progress<'_>) -> Result<Backup, BackupError> {
    with_retries(progress, |progress| take_once(nodes, dir, progress))
}

fn take_once(nodes: &Nodes, dir: &Path, progress: Progress<'_>) -> Result<Backup, BackupError> {
    let sources = sources(nodes, progress)?;
    let silent = sources.iter().filter(|login| is_silent(&login.facts));
    let has_silent_majority = silent.count() >= nodes.cluster.quorum();

    let mut first_error = None;
    for SurveyedLogin { member, mut node, facts } in sources {
        let running = facts.running();
        let Some(expected) = running.map(|etcd| etcd.db_bytes).or(facts.db_bytes) else { continue };
        let taken_unix = jiff::Timestamp::now().as_second();
        let script = save::stream(&nodes.cluster, &nodes.etcd, &facts);
        let mut result = download(&mut node, &script, dir, expected, progress);
        // The survey tries a new login, and asks again if etcd rejects the password.
        while matches!(result, Err(BackupError::Denied(_)))
            && node.host().next_etcd_login(Denial::Blocking).is_ok()
        {
            nodes.survey(member, &mut node)?;
            result = download(&mut node, &script, dir, expected, progress);
        }

        let is_root_user_expired =
            is_silent(&facts) && has_expired_root_user(&mut node, &facts, taken_unix);
        match result {
            Ok(file) => {
                let source = Some((&facts, &*nodes.etcd));
                let backup = keep(file, &nodes.cluster.name, &member.name, taken_unix, source)?;
                return Ok(Backup { is_root_user_expired, has_silent_majority, ..backup });
            }
            Err(BackupError::Node(_)) if is_root_user_expired => {
                first_error.get_or_insert(BackupError::RootUserExpired(member.name.clone()));
            }
            // A retry can help this member, whatever the others have failed at.
            Err(error) if error.is_connection_lost() => {
                first_error = first_error.filter(BackupError::is_connection_lost).or(Some(error));
            }
            // Another member may have the disk space or the rights.
            Err(error) => drop(first_error.get_or_insert(error)),
        }
    }
    Err(first_error.unwrap_or(BackupError::NoData))
}

/// Copies a backup from a node into `dir`.
///
/// # Errors
/// If the file cannot be copied, or is not a valid snapshot.
pub fn fetch(
    nodes: &Nodes,
    member: &Member,
    path: &str,
    dir: &Path,
    progress: Progress<'_>,
) -> Result<Backup, BackupError> {
    with_retries(progress, |progress| {
        let mut node = Node::connect(&*nodes.connector, member)?;
        fetch_from(&mut node, &nodes.cluster.name, path, dir, progress)
    })
}

/// Like [`fetch`], through an open connection.
pub(super) fn fetch_from(
    node: &mut Node,
    cluster: &ClusterName,
    path: &str,
    dir: &Path,
    progress: Progress<'_>,
) -> Result<Backup, BackupError> {
    let name = &node.name().clone();
    let entry = BackupEntry::parse(name, &node.run(&save::describe_file(path))?);
    let entry = entry.ok_or_else(|| BackupError::node(name, &format!("{path} cannot be read")))?;
    let file = download(node, &save::stream_file(path), dir, entry.bytes, progress)?;
    keep(file, cluster, name, entry.taken_unix, None)
}

/// The members with the newest data, followers first.
fn sources<'a>(
    nodes: &'a Nodes,
    progress: Progress<'_>,
) -> Result<Vec<SurveyedLogin<'a>>, BackupError> {
    let mut sources = nodes.survey_all()?;
    let id = cluster_id(nodes, &sources).ok_or(BackupError::NoData)?;
    sources.retain(|login| login.facts.owner().is_some_and(|(_, cluster)| cluster == id));
    if sources.iter().any(|login| has_quorum(&login.facts)) {
        sources.retain(|login| has_quorum(&login.facts));
        sources.sort_by_key(|login| login.facts.running().map(|etcd| etcd.leader == Some(etcd.id)));
        return Ok(sources);
    }
    for SurveyedLogin { node, facts, .. } in
        sources.iter_mut().filter(|login| login.facts.running().is_none())
    {
        let script = save::read_revision(&nodes.cluster, &nodes.etcd, facts);
        let name = node.name().clone();
        let output = node.follow(&script, &mut |line| report_wait(&name, line, progress));
        let output = output.and_then(|output| node.require_success(output));
        facts.queries.inspection.revision =
            output.ok().and_then(|output| output.trim().parse().ok());
    }
    sources.sort_by_key(|login| Reverse(login.facts.revision()));
    Ok(sources)
}

fn is_silent(facts: &Facts) -> bool {
    facts.process.is_some() && facts.may_be_ready() && facts.running().is_none()
}

/// Judges the certificate by the node's clock, as its etcd does.
fn has_expired_root_user(node: &mut Node, facts: &Facts, now_unix: i64) -> bool {
    let Ok(pem) = node.run(&save::read_file(ROOT_USER_CERT)) else { return false };
    let now = Asn1Time::from_unix(now_unix + facts.ahead_ms / 1000);
    match (X509::from_pem(pem.as_bytes()), now) {
        (Ok(certificate), Ok(now)) => certificate.not_after() <= now,
        _ => false,
    }
}

fn has_quorum(facts: &Facts) -> bool {
    facts.running().is_some_and(|etcd| etcd.quorum)
}

/// A backup harms nothing, so without a lock, the only cluster on the nodes is good enough.
pub(super) fn cluster_id(nodes: &Nodes, surveyed: &[SurveyedLogin<'_>]) -> Option<ClusterId> {
    let surveys =
        surveyed.iter().map(|login| (login.member.name.clone(), login.facts.clone().into()));
    let existing = ExistingCluster::detect(&nodes.cluster, &surveys.collect(), nodes.locked);
    let ids: BTreeSet<_> =
        surveyed.iter().filter_map(|login| Some(login.facts.owner()?.1)).collect();
    let only = if ids.len() == 1 && nodes.locked.is_none() { ids.first() } else { None };
    existing.map(|existing| existing.id).or(only.copied())
}

/// Tells the user if this line of a script reports that it waits for the database lock.
fn report_wait(node: &MemberName, line: &str, progress: Progress<'_>) {
    if let Some(activity @ Activity::AwaitsDatabaseLock) = Activity::parse(line) {
        progress(Update::Notice(format!("{node} is {activity}.")));
    }
}

fn download(
    node: &mut Node,
    script: &Script,
    dir: &Path,
    expected: u64,
    progress: Progress<'_>,
) -> Result<PartialFile, BackupError> {
    let mut file = PartialFile::create(dir, expected)?;
    let mut written = Ok(());
    let name = &node.name().clone();
    let output = node.download(script, &mut |received| {
        let bytes = match received {
            Received::Data(bytes) => bytes,
            Received::Message(line) => {
                report_wait(name, line, progress);
                return true;
            }
        };
        written = if file.bytes > expected.saturating_add(MAX_GROWTH_BYTES) {
            Err(BackupError::node(name, &"the snapshot is far larger than the database"))
        } else {
            file.append(bytes)
        };
        // The script begins with an empty chunk, and may still be waiting for the lock then.
        if !bytes.is_empty() {
            progress(Update::Transferred { bytes: file.bytes, total: expected.max(file.bytes) });
        }
        written.is_ok()
    });
    written?;
    node.require_success(output?)?;
    Ok(file)
}

fn keep(
    file: PartialFile,
    cluster: &ClusterName,
    node: &MemberName,
    taken_unix: i64,
    source: Option<(&Facts, &Etcd)>,
) -> Result<Backup, BackupError> {
    let facts = source.map(|(facts, _)| facts);
    let bytes = file.bytes;
    let is_copy = is_database_copy(file.bytes);

    let (path, metadata) = file.keep(|sha256, content| {
        if is_copy && facts.is_some() {
            return Err(BackupError::node(node, &"the snapshot has no checksum"));
        }
        Ok(Metadata {
            format: FORMAT,
            cluster: cluster.clone(),
            cluster_id: facts.and_then(Facts::owner).map(|(_, id)| id),
            node: node.clone(),
            etcd_version: facts.and_then(|f| f.running().map_or(f.installed, |etcd| etcd.version)),
            taken_unix,
            quorum: facts.map(has_quorum).or(is_copy.then_some(false)),
            bytes,
            sha256,
            lacks_v2_keys: source.is_some_and(|(facts, etcd)| V2Api::of(facts, etcd).is_on()),
            verified_ctime_ns: None,
            content,
        })
    })?;
    Ok(Backup { path, metadata, is_root_user_expired: false, has_silent_majority: false })
}
