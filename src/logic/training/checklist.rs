//! The checklist for steps done by hand: each task's goal, how it is checked, and a hint.

use crate::event::{Step, TaskId, changes::REPLACE_DATA_TASK};

/// A task on the checklist.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ChecklistItem {
    /// The desired state, such as `starts at boot`.
    pub goal: &'static str,
    /// A short description of the probe.
    pub check: &'static str,
    /// A hint that does not give away the whole command.
    pub hint: &'static str,
}

/// Returns the task's checklist item, or `None` if no lesson teaches the task.
#[must_use]
#[expect(clippy::too_many_lines, reason = "one row per task")]
pub fn checklist_item(id: &TaskId) -> Option<ChecklistItem> {
    // The name of a request ends with the member that it is about.
    let request = id.name.split_once('-').filter(|_| id.step == Step::Members);
    let (goal, check, hint) = match (id.step, request.map_or(id.name.as_str(), |(verb, _)| verb)) {
        (Step::Certificates, "directory") => {
            ("/etc/etcd exists", "test -d /etc/etcd", "mkdir creates a directory.")
        }
        (Step::Certificates, "ca") => (
            "ca.pem copied",
            "sha256sum, stat: as planned",
            "Copy it to /etc/etcd. Anyone can read it.",
        ),
        (Step::Certificates, "certificate") => (
            "kubernetes.pem copied",
            "sha256sum, stat: as planned",
            "Copy it to /etc/etcd. Anyone can read it.",
        ),
        (Step::Certificates, "key") => (
            "key copied, private",
            "sha256sum, stat: not readable by others",
            "Copy it to /etc/etcd, and let only root read it.",
        ),
        (Step::Install, "disk-space") => (
            "disk space for etcd",
            "df: at least 300 MB free",
            "apt keeps every package that it has downloaded.",
        ),
        (Step::Install, "hold-back") => (
            "etcd kept from starting",
            "systemctl show: no process",
            "Nothing can start a masked unit, not even a package.",
        ),
        (Step::Install, "mend") => (
            "dpkg has finished",
            "/var/lib/dpkg/status",
            "dpkg can finish an interrupted installation.",
        ),
        (Step::Install, "lists") => (
            "apt has package lists",
            "/var/lib/apt/lists",
            "apt has to download its package lists first.",
        ),
        (Step::Install, "packages") => (
            "etcd is installed",
            "dpkg-query: installed",
            "The package has a different name now: apt-cache search etcd.",
        ),
        (Step::Install, "release") => (
            "etcd allowed to start",
            "systemctl is-enabled: not masked",
            "A masked unit has to be unmasked before it can start.",
        ),
        (Step::Configure, "etcdctl") => (
            "etcdctl is set up",
            "/etc/profile.d/etcdctl.sh: as planned",
            "A file in /etc/profile.d sets variables for every login.",
        ),
        (Step::Configure, "data-dir") => {
            ("data directory", "stat: etcd 700", "It belongs to etcd, and only etcd has access.")
        }
        (Step::Configure, "data-aside") => (
            "no other member's data",
            "od: the log's first bytes",
            "Stop etcd, and rename the old data.",
        ),
        (Step::Configure, "key") => (
            "etcd can read its key",
            "runuser -u etcd -- test -r: yes",
            "Give the key to the group etcd, and let the group read it.",
        ),
        (Step::Configure, "blanks") => (
            "blanks filled in",
            "name, address and state: as planned",
            "Edit etcd.default with nano. The state is new, or existing for a join. Deleting the file brings its blanks back.",
        ),
        (Step::Configure, "settings") => (
            "settings as planned",
            "diff with /etc/default/etcd",
            "etcd reads /etc/default/etcd. v shows which lines are missing or wrong.",
        ),
        (Step::Configure, "snapshot") => (
            "snapshot on this node",
            "/root/snapshot.db, copied by quorate",
            "quorate copies it from this computer.",
        ),
        (Step::Configure, "restore") => (
            "snapshot restored",
            "od: the new IDs are in the log",
            "Every member restores the same file, with the same new token.",
        ),
        (Step::Configure, "restore-owner") => (
            "etcd owns the new data",
            "find: no file of root's",
            "You restored it as root, but etcd runs as the user etcd.",
        ),
        (Step::Configure, "stopped") => (
            "etcd is stopped",
            "systemctl is-active: no",
            "etcd must not have its data open while you exchange it.",
        ),
        (Step::Configure, "old-data") => (
            "old data moved aside",
            "not in the data directory",
            "Rename the folder member. Never delete data during a restore.",
        ),
        (Step::Configure, REPLACE_DATA_TASK) => (
            "restored data in place",
            "od: the new IDs are in the log",
            "etcd looks for the folder member in its data directory.",
        ),
        (Step::Start, "loaded") => (
            "settings loaded",
            "systemctl show: NeedDaemonReload=no",
            "systemd rereads its unit files only when told to.",
        ),
        (Step::Start, "enabled") => (
            "starts at boot",
            "systemctl is-enabled: enabled",
            "enable is for the next boot, start is for now.",
        ),
        (Step::Start, "started") => (
            "running",
            "/proc/PID/environ: as planned",
            "Start it, or restart it if it is running with old settings.",
        ),
        (Step::Start, "ready") => (
            "has a leader",
            "etcdctl endpoint status",
            "It is waiting for the others. Press F2, then Enter, to start them.",
        ),
        (Step::Start, "joined") => (
            "marked as joined",
            "quorate rewrote ETCD_INITIAL_CLUSTER",
            "quorate does this once the member has a leader.",
        ),
        (Step::Members, "remove") => (
            "old entry removed",
            "etcdctl member list: its ID is gone",
            "`etcdctl member list` shows the ID that `member remove` needs.",
        ),
        (Step::Members, "add") => (
            "in the member list",
            "etcdctl member list: its peer URL",
            "`etcdctl member add` needs a name and a peer URL. If it is too early, retry.",
        ),
        (Step::Members, "promote") => (
            "has a vote",
            "etcdctl member list: not a learner",
            "`etcdctl member promote` needs the new ID, and a learner that has caught up.",
        ),
        (Step::Verify, "written") => (
            "your test value",
            "etcdctl get quorate/proof",
            "put writes a value. The key is quorate/proof; choose any value.",
        ),
        _ => return None,
    };
    Some(ChecklistItem { goal, check, hint })
}
