//! The checklist for steps done by hand: each task's goal, how it is checked, and a hint.

use crate::{
    event::{Step, TaskId},
    logic::script::task_name,
};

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
    let name = if id.step == Step::Members { task_name::verb(&id.name) } else { &id.name };
    let (goal, check, hint) = match (id.step, name) {
        (Step::Certificates, task_name::DIRECTORY) => {
            ("/etc/etcd exists", "test -d /etc/etcd", "mkdir creates a directory.")
        }
        (Step::Certificates, task_name::CA) => (
            "ca.pem copied",
            "sha256sum, stat: as planned",
            "Copy it to /etc/etcd. Anyone can read it.",
        ),
        (Step::Certificates, task_name::CERTIFICATE) => (
            "kubernetes.pem copied",
            "sha256sum, stat: as planned",
            "Copy it to /etc/etcd. Anyone can read it.",
        ),
        (Step::Certificates, task_name::KEY) => (
            "key copied, private",
            "sha256sum, stat: not readable by others",
            "Copy it to /etc/etcd, and let only root read it.",
        ),
        (Step::Install, task_name::DISK_SPACE) => (
            "disk space for etcd",
            "df: at least 300 MB free",
            "apt keeps every package that it has downloaded.",
        ),
        (Step::Install, task_name::HOLD_BACK) => (
            "etcd kept from starting",
            "systemctl show: no process",
            "Nothing can start a masked unit, not even a package.",
        ),
        (Step::Install, task_name::MEND) => (
            "dpkg has finished",
            "/var/lib/dpkg/status",
            "dpkg can finish an interrupted installation.",
        ),
        (Step::Install, task_name::LISTS) => (
            "apt has package lists",
            "/var/lib/apt/lists",
            "apt has to download its package lists first.",
        ),
        (Step::Install, task_name::PACKAGES) => (
            "etcd is installed",
            "dpkg-query: installed",
            "The package has a different name now: apt-cache search etcd.",
        ),
        (Step::Install, task_name::RELEASE) => (
            "etcd allowed to start",
            "systemctl is-enabled: not masked",
            "A masked unit has to be unmasked before it can start.",
        ),
        (Step::Configure, task_name::ETCDCTL) => (
            "etcdctl is set up",
            "/etc/profile.d/etcdctl.sh: as planned",
            "A file in /etc/profile.d sets variables for every login.",
        ),
        (Step::Configure, task_name::DATA_DIR) => {
            ("data directory", "stat: etcd 700", "It belongs to etcd, and only etcd has access.")
        }
        (Step::Configure, task_name::DATA_ASIDE) => (
            "no other member's data",
            "od: the log's first bytes",
            "Stop etcd, and rename the old data.",
        ),
        (Step::Configure, task_name::KEY) => (
            "etcd can read its key",
            "runuser -u etcd -- test -r: yes",
            "Give the key to the group etcd, and let the group read it.",
        ),
        (Step::Configure, task_name::BLANKS) => (
            "blanks filled in",
            "name, address and state: as planned",
            "Edit etcd.default with nano. The state is new, or existing for a join. Deleting the file brings its blanks back.",
        ),
        (Step::Configure, task_name::SETTINGS) => (
            "settings as planned",
            "diff with /etc/default/etcd",
            "etcd reads /etc/default/etcd. v shows which lines are missing or wrong.",
        ),
        (Step::Configure, task_name::SNAPSHOT) => (
            "snapshot on this node",
            "/root/snapshot.db, copied by quorate",
            "quorate copies it from this computer.",
        ),
        (Step::Configure, task_name::RESTORE) => (
            "snapshot restored",
            "od: the new IDs are in the log",
            "Every member restores the same file, with the same new token.",
        ),
        (Step::Configure, task_name::RESTORE_OWNER) => (
            "etcd owns the new data",
            "find: no file of root's",
            "You restored it as root, but etcd runs as the user etcd.",
        ),
        (Step::Configure, task_name::STOPPED) => (
            "etcd is stopped",
            "systemctl is-active: no",
            "etcd must not have its data open while you exchange it.",
        ),
        (Step::Configure, task_name::OLD_DATA) => (
            "old data moved aside",
            "not in the data directory",
            "Rename the folder member. Never delete data during a restore.",
        ),
        (Step::Configure, task_name::REPLACE_DATA) => (
            "restored data in place",
            "od: the new IDs are in the log",
            "etcd looks for the folder member in its data directory.",
        ),
        (Step::Start, task_name::LOADED) => (
            "settings loaded",
            "systemctl show: NeedDaemonReload=no",
            "systemd rereads its unit files only when told to.",
        ),
        (Step::Start, task_name::ENABLED) => (
            "starts at boot",
            "systemctl is-enabled: enabled",
            "enable is for the next boot, start is for now.",
        ),
        (Step::Start, task_name::STARTED) => (
            "running",
            "/proc/PID/environ: as planned",
            "Start it, or restart it if it is running with old settings.",
        ),
        (Step::Start, task_name::READY) => (
            "has a leader",
            "etcdctl endpoint status",
            "It is waiting for the others. Press F2, then Enter, to start them.",
        ),
        (Step::Start, task_name::JOINED) => (
            "marked as joined",
            "quorate rewrote ETCD_INITIAL_CLUSTER",
            "quorate does this once the member has a leader.",
        ),
        (Step::Members, task_name::REMOVE) => (
            "old entry removed",
            "etcdctl member list: its ID is gone",
            "`etcdctl member list` shows the ID that `member remove` needs.",
        ),
        (Step::Members, task_name::ADD) => (
            "in the member list",
            "etcdctl member list: its peer URL",
            "`etcdctl member add` needs a name and a peer URL. If it is too early, retry.",
        ),
        (Step::Members, task_name::PROMOTE) => (
            "has a vote",
            "etcdctl member list: not a learner",
            "`etcdctl member promote` needs the new ID, and a learner that has caught up.",
        ),
        (Step::Verify, task_name::WRITTEN) => (
            "your test value",
            "etcdctl get quorate/proof",
            "put writes a value. The key is quorate/proof; choose any value.",
        ),
        _ => return None,
    };
    Some(ChecklistItem { goal, check, hint })
}
