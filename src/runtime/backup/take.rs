//! Chooses a member, and streams its snapshot to this computer.

use std::{
    cmp::Reverse,
    collections::{BTreeSet, VecDeque},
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
                compare::{self, Agreement},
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
    /// The members that were passed over, because their data differs from a majority's.
    #[serde(skip)]
    pub outvoted: Vec<MemberName>,
    /// Most members run without answering their node's etcdctl, so they may have a quorum.
    #[serde(skip)]
    has_silent_majority: bool,
}

impl Backup {
    fn new(path: PathBuf, metadata: Metadata) -> Self {
        let outvoted = Vec::new();
        Self { path, metadata, is_root_user_expired: false, outvoted, has_silent_majority: false }
    }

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

        let may_be_wrong = match self.metadata.agreement {
            Some(Agreement::Unknown) => {
                Some("This backup's data could not be compared with the other members' data.")
            }
            Some(Agreement::Disputed | Agreement::Outvoted) => Some(
                "The members have different data, and none has a majority, so this backup may have \
                 wrong values.",
            ),
            Some(Agreement::Agrees) | None => None,
        };
        let alarms = self.metadata.content.alarms.iter().map(|alarm| match alarm {
            Alarm::NoSpace => "The database is full (NOSPACE). The backup is complete.",
            Alarm::Corrupt => "The alarm CORRUPT is set, so this backup may have wrong values.",
        });
        may_be_behind
            .into_iter()
            .chain(may_be_wrong)
            .chain(alarms)
            .chain(self.metadata.lacks_v2_keys.then_some(v2::WARNING))
    }
}

/// Saves a snapshot of an up-to-date follower in `dir`, if possible one whose data a majority
/// shares. Without a quorum, takes the newest data.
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
    let mut outvoted = Vec::new();
    let mut queue: VecDeque<_> = sources.into_iter().map(|login| (login, None)).collect();
    while let Some((mut login, agreement)) = queue.pop_front() {
        let agreement = match agreement.map_or_else(|| compare(nodes, &mut login), Ok) {
            Ok(Agreement::Outvoted) => {
                outvoted.push(login.member.name.clone());
                continue;
            }
            // A member that no majority has confirmed waits until the others have been tried.
            Ok(result) if result != Agreement::Agrees && agreement.is_none() => {
                queue.push_back((login, Some(result)));
                continue;
            }
            Ok(result) => result,
            Err(error) => {
                remember(&mut first_error, error);
                continue;
            }
        };

        let SurveyedLogin { member, mut node, facts } = login;
        let running = facts.running();
        let Some(expected) = running.map(|etcd| etcd.db_bytes).or(facts.db_bytes) else { continue };
        let taken_unix = jiff::Timestamp::now().as_second();
        let script = save::stream(&nodes.cluster, &facts);
        let result = download(&mut node, &script, dir, expected, progress);
        // The survey tries a new login, and asks again if etcd rejects the password.
        if matches!(result, Err(BackupError::Denied(_)))
            && node.host().next_etcd_login(Denial::Blocking).is_ok()
        {
            nodes.survey(member, &mut node)?;
            // The comparison needs that login too.
            queue.push_front((SurveyedLogin { member, node, facts }, None));
            continue;
        }

        let is_root_user_expired =
            is_silent(&facts) && has_expired_root_user(&mut node, &facts, taken_unix);
        match result {
            Ok(file) => {
                let source = Source::Member { facts: &facts, etcd: &nodes.cluster.etcd, agreement };
                let backup = keep(file, &nodes.cluster.name, &member.name, taken_unix, source)?;
                return Ok(Backup {
                    is_root_user_expired,
                    outvoted,
                    has_silent_majority,
                    ..backup
                });
            }
            Err(BackupError::Node(_)) if is_root_user_expired => {
                first_error.get_or_insert(BackupError::RootUserExpired(member.name.clone()));
            }
            // Another member may have the disk space or the rights.
            Err(error) => remember(&mut first_error, error),
        }
    }
    let outvoted = outvoted.pop().map(BackupError::Outvoted);
    Err(first_error.or(outvoted).unwrap_or(BackupError::NoData))
}

/// Keeps the first error, but prefers one that a retry can help.
fn remember(first: &mut Option<BackupError>, error: BackupError) {
    first.take_if(|first| error.is_connection_lost() && !first.is_connection_lost());
    first.get_or_insert(error);
}

fn compare(nodes: &Nodes, login: &mut SurveyedLogin<'_>) -> Result<Agreement, BackupError> {
    if !has_quorum(&login.facts) {
        return Ok(Agreement::Unknown);
    }
    Ok(Agreement::parse(&login.node.run(&compare::script(&nodes.cluster, &login.facts))?))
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
    let entry = BackupEntry::parse_list(name, &node.run(&save::describe_file(path))?).pop();
    let entry = entry.ok_or_else(|| BackupError::node(name, &format!("{path} cannot be read")))?;
    let file = download(node, &save::stream_file(path), dir, entry.bytes, progress)?;
    keep(file, cluster, name, entry.taken_unix, Source::File(&entry))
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
        let script = save::read_revision(&nodes.cluster, facts);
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
    facts.has_quorum()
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

/// Where a downloaded snapshot is from.
#[derive(Clone, Copy)]
enum Source<'a> {
    Member {
        facts: &'a Facts,
        etcd: &'a Etcd,
        agreement: Agreement,
    },
    /// A backup that a node has saved. Its copy is no better than the original.
    File(&'a BackupEntry),
}

fn keep(
    file: PartialFile,
    cluster: &ClusterName,
    node: &MemberName,
    taken_unix: i64,
    source: Source<'_>,
) -> Result<Backup, BackupError> {
    let bytes = file.bytes;
    let is_copy = is_database_copy(file.bytes);
    let (facts, quorum, agreement) = match source {
        Source::Member { facts, agreement, .. } => {
            (Some(facts), Some(has_quorum(facts)), Some(agreement))
        }
        Source::File(entry) => {
            let is_stale =
                entry.doubtful && !entry.agreement.is_some_and(Agreement::is_contradicted);
            (None, (is_copy || is_stale).then_some(false), entry.agreement)
        }
    };

    let (path, metadata) = file.keep(|sha256, content| {
        if is_copy && facts.is_some() {
            return Err(BackupError::node(node, &"the snapshot has no checksum"));
        }
        Ok(Metadata {
            format: FORMAT,
            cluster: cluster.clone(),
            cluster_id: facts.and_then(Facts::owner).map(|(_, id)| id),
            node: node.clone(),
            etcd_version: facts.and_then(|f| f.running().map_or(f.installed, |etcd| Some(etcd.version))),
            taken_unix,
            quorum,
            agreement,
            bytes,
            sha256,
            lacks_v2_keys: matches!(source, Source::Member { facts, etcd, .. } if V2Api::of(facts, etcd).is_on()),
            verified_ctime_ns: None,
            damaged_ctime_ns: None,
            content,
        })
    })?;
    Ok(Backup::new(path, metadata))
}
