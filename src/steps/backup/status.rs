//! Which backups exist, and whether the scheduled ones work.

use serde::Serialize;

use crate::{
    cluster::MemberName,
    event::words::count,
    findings::{Diagnosis, found},
    survey::records::TimerState,
    units::age,
};

/// How long a scheduled backup and its `after` command may take before it counts as overdue.
const GRACE_SECS: i64 = 3600;

impl TimerState {
    /// The warning for a node that lacks the timer in the cluster file.
    #[must_use]
    pub fn missing(node: &MemberName) -> Diagnosis {
        found("backups-not-scheduled", Some(node), &[])
    }

    #[must_use]
    pub fn warning(&self, node: &MemberName, now_unix: i64) -> Option<Diagnosis> {
        if let Some(reason) = &self.failure {
            return Some(found("scheduled-backup-failed", Some(node), &[("reason", reason)]));
        }
        let late = now_unix.saturating_sub(self.due_unix);
        (late > GRACE_SECS).then(|| found("backup-overdue", Some(node), &[("age", &age(late))]))
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct BackupEntry {
    /// `None`: the file is on this computer.
    pub node: Option<MemberName>,
    pub path: String,
    pub taken_unix: i64,
    pub bytes: u64,
    /// The snapshot was taken without a quorum or under a CORRUPT alarm, or its size has changed.
    pub doubtful: bool,
}

impl BackupEntry {
    /// Parses a line of [`super::save::list`].
    #[must_use]
    pub fn parse(node: &MemberName, line: &str) -> Option<Self> {
        let mut fields = line.splitn(3, ' ');
        let (taken_unix, bytes) = (fields.next()?.parse().ok()?, fields.next()?.parse().ok()?);
        let path = fields.next()?.to_owned();
        let doubtful = path.ends_with("_before-recover.db");
        Some(Self { node: Some(node.clone()), path, taken_unix, bytes, doubtful })
    }

    /// The backup's age and place: `3 h ago, on icc-etcd-2`.
    #[must_use]
    pub fn describe(&self, now_unix: i64) -> String {
        format!("{} ago, on {}", age(now_unix.saturating_sub(self.taken_unix)), self.place())
    }

    #[must_use]
    pub fn place(&self) -> &str {
        self.node.as_ref().map_or("this computer", MemberName::as_str)
    }

    /// Why a node saved this backup, from the end of its name. Empty for a manual one.
    #[must_use]
    pub fn occasion(&self) -> &str {
        let name = self.path.strip_suffix(".db").filter(|_| self.node.is_some());
        name.and_then(|name| name.rsplit_once('_')).map_or("", |(_, occasion)| occasion)
    }

    /// The argument for `quorate restore`.
    #[must_use]
    pub fn location(&self) -> String {
        self.node.as_ref().map_or_else(|| self.path.clone(), |node| format!("{node}:{}", self.path))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BackupStatus {
    /// Newest first.
    pub backups: Vec<BackupEntry>,
    pub warnings: Vec<Diagnosis>,
    /// Nodes that could not be asked, with the reason.
    pub unreachable: Vec<(MemberName, String)>,
}

impl BackupStatus {
    #[must_use]
    pub fn last_good(&self) -> Option<&BackupEntry> {
        self.backups.iter().find(|backup| !backup.doubtful)
    }

    /// The first warning, with a count of the others. They usually have the same cause.
    #[must_use]
    pub fn warning(&self) -> Option<String> {
        let (first, rest) = self.warnings.split_first()?;
        let more =
            if rest.is_empty() { String::new() } else { format!(" (and {} more)", rest.len()) };
        Some(format!("{}{more}", first.finding().says))
    }

    /// One sentence with the age of the last good backup.
    #[must_use]
    pub fn headline(&self, now_unix: i64) -> String {
        let known = self.last_good().map_or_else(
            || "No backup found".to_owned(),
            |backup| format!("Last backup: {}", backup.describe(now_unix)),
        );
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
    fn the_headline_skips_doubtful_backups_and_admits_what_is_unknown() {
        let node: MemberName = "n1".parse().unwrap();
        let lines = ["9000 5 /b/c_before-recover.db", "0 5 /b/c_scheduled.db"];
        let status = BackupStatus {
            backups: lines.map(|line| BackupEntry::parse(&node, line).unwrap()).into(),
            warnings: Vec::new(),
            unreachable: vec![(node, String::new())],
        };
        assert_eq!(
            status.headline(10_800),
            "Last backup: 3 h ago, on n1; 1 node could not be asked."
        );
    }
}
