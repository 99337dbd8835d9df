//! What earlier runs and the backup timer have recorded in a node's state directory.

use std::{collections::BTreeSet, fmt};

use serde::{Deserialize, Serialize};

use crate::{
    cluster::{
        Address, ClusterId, Digest, Member, MemberId, MemberName, Token,
        backup::{AfterCommand, BackupPolicy},
    },
    logic::script::{
        Script,
        layout::{EXAM_DIR, STATE_DIR},
    },
};

/// A member whose machine still has to lose its keys. Its one line is a stored format.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Departure {
    pub cluster: ClusterId,
    pub id: MemberId,
    pub name: MemberName,
    pub address: Address,
}

impl Departure {
    pub(super) fn parse(fields: &[&str]) -> Option<Self> {
        let [cluster, id, name, address] = fields else { return None };
        Some(Self {
            cluster: ClusterId(u64::from_str_radix(cluster, 16).ok()?),
            id: MemberId(u64::from_str_radix(id, 16).ok()?),
            name: name.parse().ok()?,
            address: address.parse().ok()?,
        })
    }

    pub(crate) fn member(&self) -> Member {
        let Self { name, address, .. } = self.clone();
        Member::new(name, address)
    }
}

impl fmt::Display for Departure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {} {} {}", self.cluster, self.id, self.name, self.address)
    }
}

/// What the records of all nodes together say about a cluster, without a full survey.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct RecordedState {
    /// quorate has applied a cluster file, so the members have TLS.
    pub is_managed: bool,
    pub is_in_restore: bool,
    pub is_in_tls_move: bool,
    pub is_in_exam: bool,
}

impl RecordedState {
    /// Prints one line for each record that a node has.
    pub fn script() -> Script {
        Script::new(format!(
            "[ ! -d {EXAM_DIR} ] || echo exam\n\
             cd {STATE_DIR} 2>/dev/null || exit 0\n\
             for f in applied tls-switch; do [ ! -e $f ] || echo $f; done\n\
             [ ! -e restored ] || cat restored\n"
        ))
    }

    /// Parses the output of [`Self::script`] on each node.
    pub fn parse<'a>(outputs: impl Iterator<Item = &'a String>) -> Self {
        let lines: Vec<_> = outputs.flat_map(|output| output.lines()).collect();
        let restores =
            lines.iter().filter_map(|line| serde_json::from_str::<RestoreRecord>(line).ok());
        let latest = restores.max_by_key(|record| (record.serial, record.pending.is_none()));
        Self {
            is_managed: lines.contains(&"applied"),
            is_in_restore: latest.is_some_and(|record| record.pending.is_some()),
            is_in_tls_move: lines.contains(&"tls-switch"),
            is_in_exam: lines.contains(&"exam"),
        }
    }
}

/// The cluster file with which a node was last changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileVersion {
    /// Counts the different files that have changed the cluster since its setup.
    pub serial: u64,
    pub digest: Digest,
}

impl FileVersion {
    /// Parses the version recorded on a node.
    pub fn parse(line: &str) -> Option<Self> {
        let (serial, digest) = line.split_once(' ')?;
        Some(Self { serial: serial.parse().ok()?, digest: Digest::read(digest)? })
    }
}

/// A setting, member or certificate that a run has replaced. Stored as `SERIAL:FINGERPRINT`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ReplacedValue {
    /// The [`FileVersion::serial`] of that run.
    pub serial: u64,
    /// A short hash of what was replaced, which may be a secret.
    pub fingerprint: u32,
}

impl ReplacedValue {
    pub fn parse(word: &str) -> Option<Self> {
        let (serial, fingerprint) = word.split_once(':')?;
        let fingerprint = u32::from_str_radix(fingerprint, 16).ok()?;
        Some(Self { serial: serial.parse().ok()?, fingerprint })
    }
}

impl fmt::Display for ReplacedValue {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{:08x}", self.serial, self.fingerprint)
    }
}

/// The last restore or recovery that replaced a node's data.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RestoreRecord {
    /// The Unix time of the restore, raised above that of earlier records if clocks disagree.
    pub serial: u64,
    pub token: Token,
    pub cluster: ClusterId,
    /// The IDs that this cluster had before.
    pub replaces: Vec<ClusterId>,
    /// The revision from which the cluster continues, if its etcd can bump the revision.
    pub revision: u64,
    /// The checksum of the snapshot, until the restore is finished.
    pub pending: Option<Digest>,
    /// Members whose data `recover` found to be no newer than the data that it kept.
    pub superseded: BTreeSet<MemberId>,
    /// The nodes that have to join before a recovery is finished.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub rejoining: BTreeSet<MemberName>,
}

/// The state of a node's backup timer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TimerState {
    pub due_unix: i64,
    /// Why the last scheduled backup failed.
    pub failure: Option<String>,
    /// The timer has not run yet.
    pub is_pending: bool,
    /// Whether the node has any scheduled backup. `None` if nobody has looked, or could.
    pub has_backups: Option<bool>,
}

impl TimerState {
    /// Parses `DUE ok`, `DUE pending` or `DUE failed REASON`.
    pub fn parse(line: &str) -> Option<Self> {
        let (due, result) = line.trim_end().split_once(' ')?;
        let failure = result.strip_prefix("failed").map(|reason| reason.trim().to_owned());
        Some(Self {
            due_unix: due.parse().ok()?,
            failure,
            is_pending: result == "pending",
            has_backups: None,
        })
    }

    /// Parses the output of [`crate::logic::steps::backup::schedule::read_state`], or any other
    /// that has its lines.
    pub fn find_in(output: &str) -> Option<Self> {
        let value = |key: &str| output.lines().find_map(|line| line.strip_prefix(key));
        let has_backups = value("scheduled-backups ").map(|word| word == "present");
        Some(Self { has_backups, ..Self::parse(value("timer ")?)? })
    }

    /// Whether the last run has saved a backup. Retention never deletes that one.
    pub fn has_succeeded(&self) -> bool {
        !self.is_pending && self.failure.is_none()
    }

    pub fn has_lost_backups(&self) -> bool {
        self.has_succeeded() && self.has_backups == Some(false)
    }
}

/// What the timer appends to a command in `after` that does not name the backup.
pub(crate) const COPY_ARGUMENT: &str = " \"$backup_copy\"";

/// The backup policy in the timer's script on a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct InstalledSchedule {
    pub policy: BackupPolicy,
    /// How many of the existing backups retention may delete. The next backup leaves `keep - 1`.
    pub prunable: u32,
}

impl InstalledSchedule {
    /// Parses the assignments with which every version of the script begins. `after_file` is the
    /// content of the file with the command. Up to 0.9.0, the script itself has the command.
    pub fn parse(header: &str, after_file: &str, prunable: u32) -> Option<Self> {
        let words = shlex::split(header)?;
        let value = |name| words.iter().find_map(|word| word.strip_prefix(name));
        let after = match value("after=") {
            Some(":") => "",
            Some(command) => command.strip_suffix(COPY_ARGUMENT).unwrap_or(command),
            None => after_file,
        };
        let policy = BackupPolicy {
            schedule: value("schedule=")?.to_owned(),
            keep: value("keep=")?.parse().ok()?,
            keeps_week: value("keeps_week=") == Some("yes"),
            dir: value("prefix=")?.rsplit_once('/')?.0.to_owned(),
            after: AfterCommand::new(after),
        };
        Some(Self { policy, prunable })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::script::{move_aside::TIMESTAMP, quote};

    #[test]
    fn the_schedule_is_read_from_the_first_version_of_the_script() {
        for after in [None, Some("cd /mnt # it's keep=1\ncp -t off \"$1\"")] {
            let header = format!(
                "#!/bin/sh\n# Backs up this node's etcd.\numask 077\nexport LC_ALL=C\n\
                 schedule='Mon 03:30' keep=30 status_file=/var/lib/quorate-node/backup\n\
                 prefix=/srv/etcd/c_n1_\nfile=/srv/etcd/c_n1_{TIMESTAMP}_scheduled.db\nafter={}\n",
                quote(after.unwrap_or(":"))
            );
            let policy = BackupPolicy {
                schedule: "Mon 03:30".to_owned(),
                keep: 30,
                keeps_week: false,
                dir: "/srv/etcd".to_owned(),
                after: after.and_then(AfterCommand::new),
            };
            let expected = InstalledSchedule { policy, prunable: 12 };
            assert_eq!(InstalledSchedule::parse(&header, "", 12), Some(expected));
        }
    }
}
