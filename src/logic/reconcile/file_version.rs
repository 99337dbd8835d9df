//! Recognizes a copy of the cluster file that would undo what another copy has changed.
//!
//! Each run that changes the nodes gets a serial number, and the nodes record which values it has
//! replaced. `cluster.lock` has the last serial that its copy of the file has seen. Putting back a
//! value that a later run has replaced is an undo. Any other value is new, so a CI pipeline that
//! never commits its lock can still make changes.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use super::Inputs;
use crate::{
    cluster::{
        Cluster, Digest, Member, MemberName, backup::BackupPolicy, firewall::FirewallPolicy,
    },
    logic::{
        record::{
            change::{Difference, Subject},
            checksum::{AFTER, short_hash},
        },
        steps::{NodeFiles, SurveyedNode},
        survey::records::{FileVersion, ReplacedValue},
    },
};

/// Keeps the record within one line of a survey. The oldest values are forgotten.
const MAX_REPLACED_VALUES: usize = 250;

impl FileVersion {
    /// Hashes the configuration that is deployed to the nodes. Comments, local paths and logins may
    /// differ between copies.
    pub fn digest(cluster: &Cluster, materials: &BTreeMap<MemberName, NodeFiles>) -> Digest {
        // Without `..`, a new field does not compile until it is hashed, or left out here. A key
        // that is not set has to add no line, or every existing folder would look edited.
        let Cluster {
            backup,
            firewall,
            // These are hashed for each member, or as part of its certificate.
            members: _,
            etcd: _,
            extra_names: _,
            // These are not hashed.
            name: _,
            token: _,
            purpose: _,
            disposable: _,
            login: _,
            jump: _,
            tls: _,
            data_dir: _,
        } = cluster;

        let mut lines = Vec::new();
        for (name, files) in materials {
            if let Some(Member { address, client_address, name, login: _, ssh_host: _ }) =
                cluster.member(name)
            {
                lines.push(format!("{name} {address}"));
                lines.extend(client_address.map(|address| format!("clients {address}")));
            }

            let NodeFiles {
                ca,
                cert,
                etcd,
                client,
                root_user,
                key: _,
                certificates: _,
                archives: _,
                folder_keys: _,
            } = files;
            lines.extend([ca.clone(), cert.clone()]);
            lines.extend(client.iter().flat_map(|c| [c.ca.clone(), c.cert.clone()]));
            lines.extend(root_user.iter().map(|root_user| root_user.cert.clone()));
            lines.extend(etcd.version.map(|version| version.to_string()));
            lines.extend(etcd.variables_in_file().map(|(key, value)| format!("{key}={value}")));
            lines.extend(cluster.declines_backups().then(|| "backup none".to_owned()));
            if let Some(BackupPolicy { schedule, keep, dir, after, keeps_week: _ }) =
                backup.in_file()
            {
                lines.push(format!("backup {schedule} {keep} {dir}"));
                lines.extend(after.iter().map(|command| command.reveal().to_owned()));
            }
        }

        if let Some(FirewallPolicy { clients, metrics }) = firewall {
            lines.extend(clients.iter().map(|client| format!("client {client}")));
            lines.extend(metrics.iter().map(|source| format!("metrics {source}")));
        }

        Digest::of(lines.join("\n").as_bytes())
    }

    /// Pairs the local file's digest with the highest serial on the nodes. A node that could not be
    /// read may be the only one that has it, so the lock's serial then counts too.
    pub fn with_newest_serial(
        inputs: Inputs<'_>,
        surveys: &BTreeMap<MemberName, SurveyedNode>,
    ) -> Self {
        let lacks_node =
            inputs.cluster.members.iter().any(|member| !surveys.contains_key(&member.name));
        let in_lock = inputs.known.and_then(|lock| lock.file.as_ref()).filter(|_| lacks_node);
        let serials = newest(surveys).into_iter().chain(in_lock).map(|file| file.serial);
        Self { serial: serials.max().unwrap_or(0), digest: inputs.digest.clone() }
    }
}

/// What a node records once it has been changed with this file, which has these `differences`.
pub(super) fn next_record(
    inputs: Inputs<'_>,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    differences: &[Difference],
) -> (FileVersion, Vec<ReplacedValue>) {
    let mut values = ChangeHistory::of(surveys).replaced;
    let fingerprints = |side| -> BTreeSet<_> {
        differences.iter().map(|difference| fingerprint(difference, side)).collect()
    };
    let new = fingerprints(Side::New);
    let old = &fingerprints(Side::Old) - &new;

    let is_other = newest(surveys).is_none_or(|newest| newest.digest != *inputs.digest)
        || old.iter().any(|value| !values.contains_key(value));
    let seen = FileVersion::with_newest_serial(inputs, surveys);
    let serial = seen.serial.saturating_add(u64::from(is_other));

    values.retain(|value, _| !new.contains(value));
    values.extend(old.into_iter().map(|value| (value, serial)));

    let values =
        values.into_iter().map(|(fingerprint, serial)| ReplacedValue { serial, fingerprint });
    let mut values: Vec<_> = values.collect();
    values.sort();
    values.drain(..values.len().saturating_sub(MAX_REPLACED_VALUES));
    (FileVersion { serial, ..seen }, values)
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Side {
    Old,
    New,
}

/// Hashes the old or the new value of a difference. The nodes store these hashes, so the same value
/// must always get the same one.
fn fingerprint(difference: &Difference, side: Side) -> u32 {
    let Difference { subject, old, new, .. } = difference;
    let either: String = old.iter().chain(new).cloned().collect();
    let name = match subject {
        Subject::Setting { flag } => format!("setting {flag}"),
        Subject::BackupSetting { key } => format!("backup {key}"),
        Subject::Member => format!("member {either}"),
        Subject::FirewallClient => format!("client {either}"),
        Subject::FirewallMetrics { port } => format!("metrics {port} {either}"),
        Subject::EtcdVersion => "version".to_owned(),
        Subject::Ca => "ca".to_owned(),
        Subject::Certificate => "certificate".to_owned(),
        Subject::CertificateNames => "certificate names".to_owned(),
        Subject::BackupTimer => "backup".to_owned(),
        Subject::DataDir => "data_dir".to_owned(),
        _ => String::new(),
    };

    let value = if side == Side::Old { old } else { new };
    match value {
        Some(checksum) if name == AFTER => {
            u32::from_str_radix(checksum, 16).unwrap_or_else(|_| short_hash(checksum))
        }
        Some(value) => short_hash(&format!("{name}={value}")),
        None => short_hash(&name),
    }
}

/// What the nodes have recorded about the runs that changed them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangeHistory {
    pub newest: Option<FileVersion>,
    /// The serial with which each value was last replaced, from the nodes that were changed last.
    replaced: BTreeMap<u32, u64>,
}

impl ChangeHistory {
    pub(super) fn of(surveys: &BTreeMap<MemberName, SurveyedNode>) -> Self {
        let nodes =
            surveys.values().map(|node| (node.facts.applied.clone(), node.facts.replaced.clone()));
        Self::new(&nodes.collect::<Vec<_>>())
    }

    /// `nodes` has the last run of each node, and the values that runs have replaced there.
    pub fn new(nodes: &[(Option<FileVersion>, Vec<ReplacedValue>)]) -> Self {
        let serial = |applied: &Option<FileVersion>| applied.as_ref().map(|file| file.serial);
        let newest = nodes.iter().map(|(applied, _)| applied.clone()).max_by_key(serial).flatten();
        let latest = nodes.iter().filter(|(applied, _)| serial(applied) == serial(&newest));
        let values: BTreeSet<_> = latest.flat_map(|(_, replaced)| replaced).collect();
        let replaced = values.into_iter().map(|value| (value.fingerprint, value.serial)).collect();
        Self { newest, replaced }
    }

    /// `false` without root, and on nodes that quorate 0.2 has changed last.
    pub fn knows_replaced_values(&self) -> bool {
        !self.replaced.is_empty()
    }

    /// Whether another file than the one with `digest` was applied after the run with `seen`.
    pub(super) fn is_ahead_of(&self, seen: Option<&FileVersion>, digest: &Digest) -> bool {
        self.newest.as_ref().is_some_and(|newest| {
            seen.is_none_or(|seen| seen.serial < newest.serial) && newest.digest != *digest
        })
    }

    /// Whether a file with `digest` and these `differences`, whose last run was the one with `seen`,
    /// is out of date: it has missed a run and brings nothing new, or it would undo one.
    pub(super) fn outdates(
        &self,
        seen: Option<&FileVersion>,
        digest: &Digest,
        differences: &[Difference],
    ) -> bool {
        let is_unedited = seen.is_some_and(|seen| seen.digest == *digest);
        (is_unedited && self.is_ahead_of(seen, digest))
            || differences.iter().any(|difference| self.is_undone_by(seen, difference))
    }

    /// Whether a run after the one with `seen` has replaced the value that `difference` asks for.
    pub fn is_undone_by(&self, seen: Option<&FileVersion>, difference: &Difference) -> bool {
        self.replaced.get(&fingerprint(difference, Side::New)).copied()
            > seen.map(|file| file.serial)
    }
}

/// The differences that would put back a value which a run from another folder has replaced.
pub(super) fn undone(
    inputs: Inputs<'_>,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    differences: &[Difference],
) -> Vec<Difference> {
    if !inputs.keeps_lock || inputs.request.consents.accept_older_file {
        return Vec::new();
    }
    let seen = inputs.known.and_then(|lock| lock.file.as_ref());
    let history = ChangeHistory::of(surveys);
    // `git pull` brings the newest lock, but not the file that `after_file` names.
    let seen_for = |difference| seen.filter(|_| after_file_of(difference, surveys).is_none());
    differences
        .iter()
        .filter(|difference| history.is_undone_by(seen_for(difference), difference))
        .cloned()
        .collect()
}

/// The file that `after_file` names, if `difference` is about the command in it.
pub(super) fn after_file_of<'a>(
    difference: &Difference,
    surveys: &'a BTreeMap<MemberName, SurveyedNode>,
) -> Option<&'a Path> {
    let is_after = matches!(&difference.subject, Subject::BackupSetting { key } if key == "after");
    surveys.values().next()?.inputs.backup.after_file.as_deref().filter(|_| is_after)
}

fn newest(surveys: &BTreeMap<MemberName, SurveyedNode>) -> Option<&FileVersion> {
    surveys
        .values()
        .filter_map(|node| node.facts.applied.as_ref())
        .max_by_key(|version| version.serial)
}

/// Whether another copy has changed the cluster since this one's last run.
pub(super) fn is_behind(inputs: Inputs<'_>, surveys: &BTreeMap<MemberName, SurveyedNode>) -> bool {
    let Some(lock) = inputs.known else { return false };
    ChangeHistory::of(surveys).is_ahead_of(lock.file.as_ref(), inputs.digest)
        && !inputs.request.consents.accept_older_file
}

/// Whether the file, which has these `differences`, is out of date. `status` applies the same rule.
pub(super) fn is_older(
    inputs: Inputs<'_>,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    differences: &[Difference],
) -> bool {
    let seen = inputs.known.and_then(|lock| lock.file.as_ref());
    inputs.keeps_lock
        && !inputs.request.consents.accept_older_file
        && (ChangeHistory::of(surveys).outdates(seen, inputs.digest, differences)
            || !undone(inputs, surveys, differences).is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    const MEMBERS: &str = "[[members]]\nname = 'n1'\naddress = '192.0.2.1'\n\
                           [[members]]\nname = 'n2'\naddress = '192.0.2.2'\n";

    fn digest(lines: &str, last_member: &str) -> String {
        let text = format!(
            "version = 1\nname = 'a'\ntoken = 't'\ntls.ca = 'ca'\ntls.cert = 'cert'\n\
             tls.key = 'key'\n{lines}\n{MEMBERS}{last_member}"
        );
        let cluster = Cluster::parse(&text, Path::new("/lab"), None).unwrap();
        let files = cluster
            .members
            .iter()
            .map(|member| (member.name.clone(), NodeFiles::for_member(&cluster, member)));
        FileVersion::digest(&cluster, &files.collect()).to_string()
    }

    /// The nodes and `cluster.lock` store the digest, so another one makes a folder look edited.
    #[test]
    fn each_file_keeps_the_digest_that_release_0_9_gave_it() {
        let etcd = "[etcd]\nversion = '3.6.17'\n\
                    settings = { max-wals = 7, listen-metrics-urls = 'http://{address}:2381' }";
        let cases = [
            ("", "", "d561de0acd8030b5"),
            ("used_for = 'lab'\nbackup.schedule = 'none'", "", "d561de0acd8030b5"),
            ("backup.schedule = 'none'", "", "6536559331523cb3"),
            ("[backup]", "", "b54f3edf6ec65dbc"),
            (
                "backup = { schedule = 'hourly', keep = 2, dir = '/b', after = 'ls' }",
                "",
                "614147e67bbfa65f",
            ),
            ("tls.client_ca = 'clients'", "", "fa992ba9e683f360"),
            (etcd, "", "22dc327f64225f28"),
            (
                "firewall = { clients = ['10.0.5.0/24'], metrics = ['10.0.6.9'] }",
                "",
                "a94d8f887590a45b",
            ),
            ("", "client_address = '2001:db8::2'", "385a03655e5f5c7c"),
        ];
        for (lines, last_member, expected) in cases {
            assert_eq!(&digest(lines, last_member)[..16], expected, "{lines}{last_member}");
        }
    }
}
