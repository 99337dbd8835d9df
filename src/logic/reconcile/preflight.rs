//! Settings and certificates in the file that would harm the members, found before the first
//! change.

use std::collections::BTreeSet;

use itertools::Itertools;

use super::{address::old_address, takeover};
use crate::{
    cluster::{Member, defaults::QUOTA_FLAG, etcd::variable},
    logic::{
        findings::{Diagnosis, Key, found, journal, values, warning},
        plan::Access,
        script::layout::MIN_FREE_KIB,
        steps::{
            ExistingCluster, NodeContext, NodeFiles, NodeInputs, SurveyedNode,
            configure::env_file,
            quota::{QUOTA_VARIABLE, fits_quota},
        },
        survey::Facts,
    },
};

/// How Go reports a malformed number, duration or boolean, which no version of etcd accepts.
const PARSE_ERRORS: [&str; 3] = ["parse error", "error parsing", "invalid syntax"];

/// Checks all members, and reports shared problems once.
pub fn findings<'a>(nodes: impl Iterator<Item = NodeContext<'a>>) -> Vec<Diagnosis> {
    let members: Vec<_> = nodes.filter(NodeContext::is_member).collect();
    let mut findings = Vec::new();
    let nodes = || members.iter().map(|node| (node.facts, node.inputs));
    let is_in_use = |key: &str, value: &str| {
        nodes().any(|(facts, _)| env_file::value(facts, key) == Some(value))
    };
    findings.extend(rejected_settings(nodes(), is_in_use));
    findings.extend(members.iter().find_map(quota));
    findings.extend(members.iter().filter_map(data_move));
    let existing = members.first().and_then(|node| node.inputs.existing.as_deref());
    let with_facts: Vec<_> = members.iter().map(|node| (node.member, node.facts)).collect();
    findings.extend(lost_names(&with_facts, existing));
    findings.extend(members.iter().find_map(backup_login));
    findings
}

/// Reports that scheduled backups cannot authenticate. That blocks only a run which would install
/// a schedule from the file.
fn backup_login(node: &NodeContext<'_>) -> Option<Diagnosis> {
    node.cluster.backup.policy.as_ref()?;
    let login = missing_backup_login(node.facts, node.files)?;
    if node.inputs.backup.policy.is_none() {
        return Some(match login {
            BackupLogin::Certificate => found(Key::BACKUPS_POSTPONED, None, values!()),
            BackupLogin::Password => found(Key::BACKUPS_POSTPONED_PASSWORD, None, values!()),
        });
    }

    let key = match login {
        BackupLogin::Certificate => Key::BACKUP_LOGIN_CERTIFICATE,
        BackupLogin::Password => Key::BACKUP_LOGIN,
    };
    let report = if node.facts.backup_timer.is_some() { warning } else { found };
    Some(report(key, None, values!()))
}

/// What a backup would need to log in to etcd.
#[derive(Clone, Copy, Debug)]
pub enum BackupLogin {
    /// The root user's certificate.
    Certificate,
    /// etcd takes no user from a certificate, and the timer has no password.
    Password,
}

/// What the node's backup timer lacks, if etcd's authentication keeps it out.
pub fn missing_backup_login(facts: &Facts, files: &NodeFiles) -> Option<BackupLogin> {
    let process = facts.process.as_ref()?;
    if facts.running()?.access <= Access::Granted {
        return None;
    }
    if process.is_on("ETCD_CLIENT_CERT_AUTH") {
        files.root_user.is_none().then_some(BackupLogin::Certificate)
    } else {
        Some(BackupLogin::Password)
    }
}

/// The settings of a new cluster that its etcd ignores. That shows only once etcd is installed.
pub fn ignored_settings<'a>(surveys: impl Iterator<Item = &'a SurveyedNode>) -> Vec<Diagnosis> {
    rejected_settings(surveys.map(|node| (&node.facts, &node.inputs)), |_, _| true)
}

/// Reports the settings that the installed etcd rejects or ignores. `is_in_use` returns whether the
/// members already have a variable with that value. Before an upgrade, only a value that
/// cannot be parsed counts: the rehearsal checks the rest with the new version.
fn rejected_settings<'a>(
    nodes: impl Iterator<Item = (&'a Facts, &'a NodeInputs)>,
    is_in_use: impl Fn(&str, &str) -> bool,
) -> Vec<Diagnosis> {
    let awaits_upgrade = |(facts, inputs): &(&Facts, &NodeInputs)| {
        inputs.etcd.version.is_some_and(|wanted| Some(wanted) != facts.installed)
    };
    let node = nodes.filter(|(facts, _)| facts.installed.is_some()).min_by_key(awaits_upgrade);
    let Some(node @ (facts, inputs)) = node else { return Vec::new() };

    let finding = |(flag, message): (&String, &String)| {
        let value = inputs.etcd.settings.get(flag)?;
        let version = facts.installed?;
        if awaits_upgrade(&node) && !PARSE_ERRORS.iter().any(|error| message.contains(error)) {
            return None;
        }
        let is_ignored = message.contains("not defined") && is_in_use(&variable(flag), value);
        let key = if is_ignored { Key::IGNORED_SETTING } else { Key::REJECTED_SETTING };
        let values = values!(flag = flag, value = value, version = version);
        Some(found(key, None, values).with_evidence(vec![journal::message(message)]))
    };
    facts.queries.inspection.rejected.iter().filter_map(finding).collect()
}

/// Checks the quota against the database size, which a rehearsal on empty data cannot do.
fn quota(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let NodeContext { facts, inputs, .. } = *node;
    let wanted = inputs.etcd.setting(QUOTA_FLAG);
    let wanted = wanted.as_deref();
    let is_ours = wanted.is_some() || facts.set_by_file.contains(QUOTA_VARIABLE);
    let bytes = facts.running().map(|etcd| etcd.db_bytes).or(facts.db_bytes)?;
    let values = values!(quota = wanted.unwrap_or("the default of 2147483648"), bytes = bytes);
    let changes = is_ours && wanted != env_file::value(facts, QUOTA_VARIABLE);
    (changes && !fits_quota(facts, inputs, bytes))
        .then(|| found(Key::QUOTA_TOO_SMALL, None, values))
}

/// Checks the disk that a member's data moves to.
fn data_move(node: &NodeContext<'_>) -> Option<Diagnosis> {
    let previous = node.facts.previous_data_dir.as_ref()?;
    let name = Some(&node.member.name);
    if let Some(dir) = &node.facts.unmounted {
        return Some(found(Key::NOT_MOUNTED, name, values!(dir = dir)));
    }

    let (free_kib, _) = node.facts.disk.as_ref()?;
    let needed_kib = previous.copy_kib? + MIN_FREE_KIB;
    let values = values!(
        dir = node.cluster.data_dir.display(),
        free = free_kib >> 10,
        needed = needed_kib >> 10
    );
    (*free_kib < needed_kib).then(|| found(Key::NO_SPACE_TO_MOVE, name, values))
}

/// Reports names that the new certificates would drop. Peers and clients need those in the member
/// list, and may use others.
pub(super) fn lost_names(
    members: &[(&Member, &Facts)],
    existing: Option<&ExistingCluster>,
) -> Option<Diagnosis> {
    let names = LostNames::find(members, existing);

    // A takeover promises that every client can still connect.
    let (key, names) = if members.iter().any(|(_, facts)| facts.is_foreign()) {
        let is_server_only =
            members.iter().filter_map(|(_, facts)| facts.tls()).any(|tls| tls.is_server_only);
        let key =
            if is_server_only { Key::NAMES_NEEDED_SERVER_ONLY } else { Key::NAMES_NEEDED_TAKEOVER };
        (key, &names.listed | &names.unlisted)
    } else if names.listed.is_empty() {
        (Key::NAMES_DROPPED, names.unlisted)
    } else {
        (Key::NAMES_NEEDED, names.listed)
    };
    if names.is_empty() {
        return None;
    }

    let quoted = names.iter().map(|name| format!("{name:?}")).join(", ");
    Some(found(key, None, values!(names = names.iter().join(", "), list = quoted)))
}

/// The names that the members' certificates have, and the new ones lack.
#[derive(Default)]
struct LostNames<'a> {
    /// Those that cover a host in the member list.
    listed: BTreeSet<&'a str>,
    unlisted: BTreeSet<&'a str>,
}

impl<'a> LostNames<'a> {
    fn find(members: &[(&Member, &'a Facts)], existing: Option<&ExistingCluster>) -> Self {
        let old_addresses = members.iter().filter_map(|(member, facts)| old_address(member, facts));
        let old_addresses: Vec<_> = old_addresses.map(|address| address.to_string()).collect();

        let mut lost = Self::default();
        for (_, facts) in members {
            let hosts = listed_host_names(facts, existing);
            // A certificate without names, such as a CA that comes first in the file, has its own
            // finding.
            let named = facts.tls().into_iter().filter(|tls| !tls.local_names.is_empty());
            for name in named.flat_map(|tls| &tls.other_names) {
                if hosts.iter().any(|host| covers(name, host)) {
                    lost.listed.insert(name);
                } else if !old_addresses.contains(name) {
                    lost.unlisted.insert(name);
                }
            }
        }
        lost
    }
}

/// The host names in the URLs of the node's entry in the member list.
fn listed_host_names<'a>(facts: &Facts, existing: Option<&'a ExistingCluster>) -> Vec<&'a str> {
    existing
        .into_iter()
        .flat_map(|existing| existing.members.iter().flatten())
        .filter(|entry| facts.owner().is_some_and(|(id, _)| id == entry.id))
        .flat_map(|entry| entry.peer_urls.iter().chain(&entry.client_urls))
        .filter_map(|url| takeover::host_name(url))
        .collect()
}

/// Whether a name in a certificate, which may have a wildcard, is valid for a host.
fn covers(name: &str, host: &str) -> bool {
    host == name || name.strip_prefix('*').is_some_and(|domain| host.ends_with(domain))
}
