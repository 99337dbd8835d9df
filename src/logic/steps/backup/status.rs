//! Which backups exist, and whether the scheduled ones work.

use std::cmp::Reverse;

use serde::Serialize;

use super::compare::Agreement;
use crate::{
    base::{
        units::age,
        words::{count, list},
    },
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, Key, found, values},
        survey::records::TimerState,
    },
};

/// How long a scheduled backup and its `after` command may take before it counts as overdue.
const GRACE_SECS: i64 = 3600;

/// Begins the line that has the content of the note beside a backup.
const NOTE: &str = "note ";

impl TimerState {
    /// The warning for a node that lacks the timer in the cluster file.
    pub fn missing(node: &MemberName) -> Diagnosis {
        found(Key::BACKUPS_NOT_SCHEDULED, Some(node), values!())
    }

    pub fn warning(&self, node: &MemberName, now_unix: i64) -> Option<Diagnosis> {
        if let Some(reason) = &self.failure {
            return Some(found(Key::SCHEDULED_BACKUP_FAILED, Some(node), values!(reason = reason)));
        }
        let late = now_unix.saturating_sub(self.due_unix);
        if late > GRACE_SECS {
            return Some(found(Key::BACKUP_OVERDUE, Some(node), values!(age = age(late))));
        }
        self.has_lost_backups().then(|| found(Key::BACKUPS_GONE, Some(node), values!()))
    }
}

/// Which backups are verified and listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    All,
    /// On each node and on this computer: the newest good backup, and any that are newer.
    Latest,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct BackupEntry {
    /// `None`: the file is on this computer.
    pub node: Option<MemberName>,
    pub path: String,
    pub taken_unix: i64,
    pub bytes: u64,
    /// The snapshot was taken without a quorum or under a CORRUPT alarm, another member had
    /// different data, or the file is damaged.
    pub doubtful: bool,
    /// `None`: nothing is recorded. A node records only that no majority has confirmed the data.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub agreement: Option<Agreement>,
    /// The file does not match its checksum.
    pub damaged: bool,
    /// The backup is known to be from before a reset, a restore or the member's replacement.
    pub earlier_cluster: bool,
}

impl BackupEntry {
    /// Parses the output of [`super::save::list`].
    pub fn parse_list(node: &MemberName, output: &str) -> Vec<Self> {
        let mut entries: Vec<Self> = Vec::new();
        for line in output.lines() {
            match (line, entries.last_mut()) {
                ("damaged", Some(entry)) => {
                    entry.damaged = true;
                    entry.doubtful = true;
                }
                ("earlier", Some(entry)) => entry.earlier_cluster = true,
                (_, Some(entry)) if line.starts_with(NOTE) => {
                    let word = line.trim_start_matches(NOTE);
                    let agreement = Agreement::parse(word);
                    entry.doubtful |= agreement.is_contradicted() || word == "no-quorum";
                    entry.agreement = Some(agreement);
                }
                _ => entries.extend(Self::parse(node, line)),
            }
        }
        entries
    }

    /// Parses a file's modification time, size and path.
    pub fn parse(node: &MemberName, line: &str) -> Option<Self> {
        let mut fields = line.splitn(3, ' ');
        let taken_unix = fields.next()?.parse().ok()?;
        let bytes = fields.next()?.parse().ok()?;
        let path = fields.next()?.to_owned();
        let doubtful = path.ends_with("_before-recover.db");
        let node = Some(node.clone());
        Some(Self {
            node,
            path,
            taken_unix,
            bytes,
            doubtful,
            agreement: None,
            damaged: false,
            earlier_cluster: false,
        })
    }

    /// The warning if this backup is damaged. Meant for the newest backup of a node or of this
    /// computer.
    pub fn damage_warning(&self) -> Option<Diagnosis> {
        let values = values!(place = self.place(), path = self.path);
        self.damaged.then(|| found(Key::BACKUP_DAMAGED, self.node.as_ref(), values))
    }

    /// Why this is not an ordinary backup of the current cluster.
    pub fn caveat(&self) -> Option<&'static str> {
        let caveats = [
            (self.damaged, "damaged"),
            (self.agreement.is_some_and(Agreement::is_contradicted), "members differed"),
            (self.doubtful, "may be stale"),
            (self.earlier_cluster, "earlier cluster"),
            (self.agreement == Some(Agreement::Unknown), "not compared"),
        ];
        caveats.into_iter().find_map(|(applies, caveat)| applies.then_some(caveat))
    }

    /// The backup's age and place: `3 h ago, on icc-etcd-2`.
    pub fn describe(&self, now_unix: i64) -> String {
        let origin = if self.earlier_cluster { ", of an earlier cluster" } else { "" };
        let age = age(now_unix.saturating_sub(self.taken_unix));
        format!("{age} ago, on {}{origin}", self.place())
    }

    pub fn place(&self) -> &str {
        self.node.as_ref().map_or("this computer", MemberName::as_str)
    }

    /// Why a node saved this backup, from the end of its name. Empty for a manual one.
    pub fn occasion(&self) -> &str {
        if self.node.is_none() {
            return "";
        }
        let name = self.path.strip_suffix(".db");
        name.and_then(|name| name.rsplit_once('_')).map_or("", |(_, occasion)| occasion)
    }

    /// The argument for `quorate restore`.
    pub fn location(&self) -> String {
        match &self.node {
            Some(node) => format!("{node}:{}", self.path),
            None => self.path.clone(),
        }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BackupStatus {
    /// Newest first.
    pub backups: Vec<BackupEntry>,
    pub warnings: Vec<Diagnosis>,
    /// Nodes that could not be asked, with the reason.
    pub unreachable: Vec<(MemberName, String)>,
    /// The nodes that have answered, if the cluster file has a schedule.
    pub schedules: Vec<NodeSchedule>,
}

/// How a node's scheduled backups are doing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeSchedule {
    pub node: MemberName,
    /// When the next backup is due; `None` if the node has no timer.
    pub due_unix: Option<i64>,
    /// The last backup has failed or is damaged, all backups are gone, or there is no timer.
    pub has_failed: bool,
    /// The timer has not run yet.
    pub is_pending: bool,
}

impl NodeSchedule {
    pub fn new(
        node: &MemberName,
        timer: Option<&TimerState>,
        newest: Option<&BackupEntry>,
    ) -> Self {
        let has_failed = timer
            .is_none_or(|timer| timer.failure.is_some() || timer.has_lost_backups())
            || newest.is_some_and(|backup| backup.damaged);
        let due_unix = timer.map(|timer| timer.due_unix);
        let is_pending = timer.is_some_and(|timer| timer.is_pending);
        Self { node: node.clone(), due_unix, has_failed, is_pending }
    }
}

impl BackupStatus {
    /// Takes what the timer has published, for a node whose backups were not listed.
    pub fn add_summary(
        &mut self,
        node: &MemberName,
        timer: &TimerState,
        newest: Option<&BackupEntry>,
        now_unix: i64,
    ) {
        self.unreachable.retain(|(name, _)| name != node);

        let newest = newest.filter(|_| timer.has_backups != Some(false));
        self.schedules.push(NodeSchedule::new(node, Some(timer), newest));
        self.warnings.extend(timer.warning(node, now_unix));
        self.backups.extend(newest.cloned());
        self.backups.sort_by_key(|backup| Reverse(backup.taken_unix));
    }

    pub fn last_good(&self) -> Option<&BackupEntry> {
        self.backups.iter().find(|backup| !backup.doubtful)
    }

    /// When a new schedule will make its first backup. `None` if a backup exists, or should exist
    /// by now.
    pub fn first_due_unix(&self) -> Option<i64> {
        let is_new = self.backups.is_empty()
            && self.warnings.is_empty()
            && self.schedules.iter().all(|schedule| schedule.is_pending);
        if !is_new {
            return None;
        }
        self.schedules.iter().filter_map(|schedule| schedule.due_unix).min()
    }

    /// A warning for each reason why nodes could not be asked about their schedule.
    /// A node whose member `is_down` gets none, because the outage is the news.
    pub fn unreachable_warnings(&self, is_down: impl Fn(&MemberName) -> bool) -> Vec<Diagnosis> {
        let mut reasons: Vec<(&String, Vec<&MemberName>)> = Vec::new();
        for (node, reason) in self.unreachable.iter().filter(|(node, _)| !is_down(node)) {
            match reasons.iter_mut().find(|(listed, _)| *listed == reason) {
                Some((_, nodes)) => nodes.push(node),
                None => reasons.push((reason, vec![node])),
            }
        }

        let warning = |(reason, nodes): (&String, Vec<_>)| {
            let values = values!(nodes = list(&nodes), reason = reason);
            found(Key::BACKUPS_NOT_SEEN, None, values)
        };
        reasons.into_iter().map(warning).collect()
    }

    /// The first warning, with a count of the others. They usually have the same cause.
    pub fn warning(&self) -> Option<String> {
        let (first, rest) = self.warnings.split_first()?;
        let more =
            if rest.is_empty() { String::new() } else { format!(" (and {} more)", rest.len()) };
        Some(format!("{}{more}", first.finding().headline))
    }

    /// One sentence with the age of the last good backup.
    pub fn headline(&self, now_unix: i64) -> String {
        let known = match (self.last_good(), self.first_due_unix()) {
            (Some(backup), _) => format!("Last backup: {}", backup.describe(now_unix)),
            (_, Some(due)) if due > now_unix => {
                format!("The first backup is due in {}", age(due - now_unix))
            }
            (_, Some(_)) => "The first backup is due now".to_owned(),
            _ => format!("No {}backup found", if self.backups.is_empty() { "" } else { "good " }),
        };
        match self.unreachable.len() {
            0 => format!("{known}."),
            nodes => format!("{known}; {} could not be asked.", count(nodes, "node")),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failed_or_overdue_backup_is_a_warning() {
        let node = "n1".parse().unwrap();
        for (line, now, expected) in [
            ("1000 ok", 1000 + GRACE_SECS, None),
            ("1000 ok", 1001 + GRACE_SECS, Some("backup-overdue")),
            ("1000 pending", 90_000, Some("backup-overdue")),
            ("1000 failed no space", 0, Some("scheduled-backup-failed")),
        ] {
            let warning = TimerState::parse(line).unwrap().warning(&node, now);
            assert_eq!(warning.as_ref().map(Diagnosis::id), expected, "{line}");
        }
    }

    #[test]
    fn backups_are_gone_only_if_one_was_saved_and_the_folder_was_seen() {
        let node = "n1".parse().unwrap();
        let newest = BackupEntry::parse(&node, "400 5 /b/a_scheduled.db");
        for (output, is_gone, has_backup) in [
            ("timer 1000 ok\nscheduled-backups absent", true, false),
            ("timer 1000 ok\nscheduled-backups present", false, true),
            ("timer 1000 ok", false, true),
            ("timer 1000 pending\nscheduled-backups absent", false, false),
        ] {
            let mut status = BackupStatus::default();
            status.add_summary(&node, &TimerState::find_in(output).unwrap(), newest.as_ref(), 500);

            let warnings: Vec<_> = status.warnings.iter().map(Diagnosis::id).collect();
            assert_eq!(warnings, Vec::from_iter(is_gone.then_some("backups-gone")), "{output}");
            assert_eq!(status.schedules[0].has_failed, is_gone, "{output}");
            assert_eq!(status.last_good().is_some(), has_backup, "{output}");
        }
    }

    #[test]
    fn only_a_timer_that_has_not_run_yet_promises_a_first_backup() {
        let node = "n1".parse().unwrap();
        for (line, now, expected) in [
            ("7200 pending", 0, "The first backup is due in 2 h."),
            ("7200 pending", 7300, "The first backup is due now."),
            ("7200 pending", 90_000, "No backup found."),
            ("7200 ok", 0, "No backup found."),
        ] {
            let timer = TimerState::parse(line).unwrap();
            let status = BackupStatus {
                schedules: vec![NodeSchedule::new(&node, Some(&timer), None)],
                warnings: timer.warning(&node, now).into_iter().collect(),
                ..BackupStatus::default()
            };
            assert_eq!(status.headline(now), expected);
        }
    }

    #[test]
    fn a_note_shows_and_only_a_known_doubt_keeps_a_backup_from_being_good() {
        for (note, doubtful, caveat) in [
            ("", false, None),
            ("note unknown", false, Some("not compared")),
            ("note no-quorum", true, Some("may be stale")),
            ("note disputed", true, Some("members differed")),
        ] {
            let entries =
                BackupEntry::parse_list(&"n1".parse().unwrap(), &format!("1 5 /a.db\n{note}"));
            assert_eq!((entries[0].doubtful, entries[0].caveat()), (doubtful, caveat), "{note}");
        }
    }

    #[test]
    fn the_headline_skips_doubtful_backups_and_admits_what_is_unknown() {
        let node: MemberName = "n1".parse().unwrap();
        let lines =
            "9000 5 /b/c_before-recover.db\n8000 5 /b/d.db\ndamaged\n0 5 /b/e.db\nearlier\n";
        let status = BackupStatus {
            backups: BackupEntry::parse_list(&node, lines),
            unreachable: vec![(node, String::new())],
            ..BackupStatus::default()
        };
        assert_eq!(
            status.headline(10_800),
            "Last backup: 3 h ago, on n1, of an earlier cluster; 1 node could not be asked."
        );
    }
}
