//! The run that turns an earlier attempt into the file's cluster, if there is one.

use itertools::{
    Either::{Left, Right},
    Itertools,
};

use super::Surveys;
use crate::{
    cluster::{
        Address, Cluster, ClusterId, Login, Member, MemberName,
        file::etcd::{is_absolute_path, unsafe_path_char},
    },
    logic::{
        findings::{Diagnosis, Keep, KeptSettings, KeptVersion},
        reconcile::{
            Inputs,
            existing::serving_member,
            handover,
            manual_repair::{UnmanagedNodes, has_expired},
        },
        script::quote,
        steps::SurveyedNode,
        survey::Facts,
    },
};

/// The user etcd cannot enter these, or they are emptied.
const HIDDEN_FOLDERS: [&str; 5] = ["/home", "/root", "/run", "/tmp", "/var/tmp"];

/// Why a cluster cannot be kept as it is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Hindrance {
    NoQuorum,
    /// The owner has to correct this first.
    Fault(Box<Diagnosis>),
    /// The cluster file has other certificates than the members, so only this command, an import,
    /// keeps their clients.
    OtherCertificates {
        command: String,
        expiry: Option<Box<Diagnosis>>,
    },
    /// This node has the data of a second cluster.
    Separate(MemberName),
    /// The cluster is on the first nodes. The others are bare, or have an etcd of their own, as
    /// after a reinstall.
    Outsiders {
        members: Vec<MemberName>,
        others: Vec<MemberName>,
    },
    /// The nodes have no cluster in common.
    NoCluster,
}

pub(super) fn offer(
    inputs: Inputs<'_>,
    surveys: &Surveys,
    cluster: Option<ClusterId>,
) -> Result<Keep, Hindrance> {
    if let Some(fault) = handover::fault(surveys) {
        return Err(Hindrance::Fault(fault.into()));
    }
    let expiry = UnmanagedNodes::of(surveys).expiry().map(Box::new);
    let needs_import = |member: &&Member| {
        let facts = surveys.get(&member.name).map(|node| &node.facts);
        facts.is_some_and(|facts| has_expired(facts) || would_lose_clients(facts))
    };
    if let Some(member) = inputs.cluster.members.iter().find(needs_import) {
        let command = import_command(inputs.cluster, member);
        return Err(Hindrance::OtherCertificates { command, expiry });
    }

    let cluster = cluster.ok_or_else(|| minority(surveys).unwrap_or(Hindrance::NoCluster))?;
    let is_member = |node: &SurveyedNode| node.facts.owner().is_some_and(|(_, id)| id == cluster);
    let members = || surveys.iter().filter(|(_, node)| is_member(node));
    let keep = Keep {
        cluster,
        needs_tls: members().any(|(_, node)| node.facts.needs_tls_move()),
        nodes: members().map(|(name, _)| name.clone()).collect(),
        settings: KeptSettings {
            version: members().find_map(|(_, node)| version_to_keep(node)),
            data_dir: data_dir_to_keep(inputs.cluster, members().map(|(_, node)| &node.facts)),
        },
    };
    // Only running members show their version and their settings.
    if members().all(|(_, node)| node.facts.process.is_none()) {
        return Err(Hindrance::NoQuorum);
    }

    let serving = serving_member(surveys, cluster);
    let Some(hindrance) = handover::hindrance(inputs, surveys, keep.clone().into()) else {
        return serving.map(|_| keep).ok_or(Hindrance::NoQuorum);
    };
    let mut others = surveys.iter().filter(|(_, node)| !is_member(node));
    let with_data = others.find(|(_, node)| node.facts.owner().is_some());
    let Some((serving, (name, _))) = serving.zip(with_data) else {
        return Err(Hindrance::Fault(hindrance.into()));
    };
    let address = inputs
        .cluster
        .members
        .iter()
        .find(|member| member.name == *name)
        .map(|member| member.address);
    let mut urls = serving.members.iter().flat_map(|entry| &entry.peer_urls);
    if urls.any(|url| Address::in_url(url) == address) {
        Err(Hindrance::Separate(name.clone()))
    } else {
        Err(Hindrance::Outsiders {
            members: keep.nodes.into_iter().collect(),
            others: vec![name.clone()],
        })
    }
}

/// The first cluster that clients have used, if it is on too few of the nodes to count as theirs.
fn minority(surveys: &Surveys) -> Option<Hindrance> {
    let is_used = |facts: &Facts| {
        facts.queries.attempt.found().is_some_and(|attempt| !attempt.content.is_unused())
    };
    let owner = |facts: &Facts| facts.owner().or_else(|| facts.queries.service.found()?.owner());
    let mut used = surveys.iter().filter(|(_, node)| is_used(&node.facts));
    let (first, node) = used.next()?;

    // The lone members that a package starts have the same IDs on every machine.
    let is_peer = |other: &Facts| {
        let ids = owner(&node.facts).zip(owner(other));
        ids.is_some_and(|(own, other)| own.0 != other.0 && own.1 == other.1)
    };
    let (members, others): (Vec<_>, Vec<_>) = surveys.iter().partition_map(|(name, other)| {
        if name == first || is_peer(&other.facts) {
            Left(name.clone())
        } else {
            Right(name.clone())
        }
    });
    (!others.is_empty()).then_some(Hindrance::Outsiders { members, others })
}

/// Whether the certificates in the cluster file lack a CA or a name that the member has now.
fn would_lose_clients(facts: &Facts) -> bool {
    facts.process.is_some()
        && facts.is_foreign()
        && !facts.lacks_tls()
        && facts.tls().is_some_and(|tls| !tls.other_cas.is_empty() || !tls.other_names.is_empty())
}

/// Imports the cluster from `member`, with the login of the cluster file.
fn import_command(cluster: &Cluster, member: &Member) -> String {
    let Login { user, port, identity, known_hosts } = member.login.or(&cluster.login);
    let host = user.map_or_else(|| member.host(), |user| format!("{user}@{}", member.host()));
    let mut words = vec![format!("quorate import {} --into {}-kept", quote(&host), cluster.name)];

    words.extend(port.map(|port| format!("--port {port}")));
    for (flag, file) in [("--identity", identity), ("--known-hosts", known_hosts)] {
        words.extend(file.map(|file| format!("{flag} {}", quote(&file.to_string_lossy()))));
    }
    words.join(" ") + " --copy-keys"
}

/// The members' common data directory, if quorate's unit can use it. A takeover moves the data out
/// of any other.
fn data_dir_to_keep<'a>(
    cluster: &'a Cluster,
    mut members: impl Iterator<Item = &'a Facts>,
) -> Option<String> {
    let first = members.next()?;
    let dir = first.data_dir(cluster);
    if dir == cluster.data_dir || members.any(|member| member.data_dir(cluster) != dir) {
        return None;
    }

    let text = dir.display().to_string();
    let is_valid = unsafe_path_char(&text).is_none() && is_absolute_path(&text);
    let is_hidden = HIDDEN_FOLDERS.iter().any(|folder| dir.starts_with(folder));
    (!first.is_foreign() || (is_valid && !is_hidden)).then_some(text)
}

/// The member's etcd, unless the cluster file already has one of the same minor version.
fn version_to_keep(SurveyedNode { facts, inputs }: &SurveyedNode) -> Option<KeptVersion> {
    let running = facts.running()?.version;
    let wanted = inputs.etcd.version.or(facts.installed);
    if wanted.is_some_and(|wanted| wanted.minor == running.minor && wanted >= running) {
        None
    } else if facts.package == Some(running) {
        Some(KeptVersion::Package)
    } else {
        Some(KeptVersion::Release(running))
    }
}
