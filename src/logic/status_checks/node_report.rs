//! What a node shows without root: its disk, its scheduled backups, its files, its history and
//! its client port. Root sees more of the same.

use super::{client_port::ClientPort, installed::InstalledFiles, next_start::NextStart};
use crate::{
    cluster::{Cluster, MemberName},
    logic::{
        findings::Diagnosis,
        script::{
            Script,
            layout::{BACKUP_SUMMARY, MIN_FREE_KIB},
        },
        steps::{
            applied::NodeHistory,
            backup::{schedule, status::BackupEntry},
            preflight::{RECOMMENDED_FREE_KIB, disk_finding},
            verify::measurement::nearly_full,
        },
        survey::{RUNS_AS_ROOT, records::TimerState},
    },
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NodeReport {
    /// The disk with etcd's data.
    pub disk: Option<DiskUsage>,
    pub timer: Option<TimerState>,
    /// The timer's last backup, which it has verified when it saved it.
    pub backup: Option<BackupEntry>,
    pub files: InstalledFiles,
    pub next_start: NextStart,
    pub history: NodeHistory,
    pub client_port: ClientPort,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DiskUsage {
    used_kib: u64,
    free_kib: u64,
}

impl NodeReport {
    pub fn script(cluster: &Cluster, has_applications: bool) -> Script {
        Script::builder()
            .var("data", cluster.data_dir.display())
            .var("backup_summary", BACKUP_SUMMARY)
            .include(RUNS_AS_ROOT)
            .include(include_str!("node_report.sh"))
            .include(schedule::look_for_backups(cluster))
            .include(InstalledFiles::script())
            .include(NextStart::script())
            .include(NodeHistory::script())
            .include_if(has_applications, ClientPort::script(cluster))
            .build()
    }

    pub fn parse(node: &MemberName, output: &str) -> Self {
        let value = |key: &str| output.lines().find_map(|line| line.strip_prefix(key));
        Self {
            disk: value("disk ").and_then(DiskUsage::parse),
            timer: TimerState::find_in(output),
            backup: value("backup ").and_then(|line| BackupEntry::parse(node, line)),
            files: InstalledFiles::parse(output),
            next_start: NextStart::parse(output),
            history: NodeHistory::parse(output),
            client_port: ClientPort::parse(output),
        }
    }
}

impl DiskUsage {
    fn parse(line: &str) -> Option<Self> {
        let (used, free) = line.split_once(' ')?;
        Some(Self { used_kib: used.parse().ok()?, free_kib: free.parse().ok()? })
    }

    /// The finding of `check`, unless the disk is merely small: that would alert forever.
    pub fn warning(self, cluster: &Cluster, node: &MemberName, quota: u64) -> Option<Diagnosis> {
        let size_kib = self.used_kib.saturating_add(self.free_kib);
        if self.free_kib >= MIN_FREE_KIB && nearly_full(self.used_kib, Some(size_kib)).is_none() {
            return None;
        }
        (self.free_kib < RECOMMENDED_FREE_KIB)
            .then(|| disk_finding(cluster, node, self.free_kib, quota))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::file::tests::lab;

    #[test]
    fn a_disk_that_fills_up_is_a_warning_but_a_small_or_unseen_one_is_not() {
        let node = "n1".parse().unwrap();
        for (output, expected) in [
            ("disk 20000000 0", Some("disk-full")),
            ("disk 20000000 1000000", Some("disk-small")),
            ("disk 200000000 9000000", None),
            ("disk 200000 1000000", None),
            ("disk - -", None),
        ] {
            let disk = NodeReport::parse(&node, output).disk;
            let warning = disk.and_then(|disk| disk.warning(&lab(), &node, 2 << 30));
            assert_eq!(warning.as_ref().map(Diagnosis::id), expected, "{output}");
        }
    }
}
