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
    /// What a tick proves, in words for a beginner.
    pub check: &'static str,
    /// A hint that does not give away the whole command.
    pub hint: &'static str,
}

/// Returns the task's checklist item, or `None` if no lesson teaches the task.
#[expect(clippy::too_many_lines, reason = "one row per task")]
pub fn checklist_item(id: &TaskId) -> Option<ChecklistItem> {
    // The name of a request ends with the member that it is about.
    let name = if id.step == Step::Members { task_name::verb(&id.name) } else { &id.name };
    let (goal, check, hint) = match (id.step, name) {
        (Step::Certificates, task_name::DIRECTORY) => {
            ("/etc/etcd exists", "the directory is there", "mkdir creates a directory.")
        }
        (Step::Certificates, task_name::CA) => (
            "ca.pem copied",
            "the same content as the original",
            "It is the certificate of the CA, which signed the others. Copy it to /etc/etcd; anyone may read it.",
        ),
        (Step::Certificates, task_name::CERTIFICATE) => (
            "kubernetes.pem copied",
            "the same content as the original",
            "It is the certificate of the members. Copy it to /etc/etcd; anyone may read it.",
        ),
        (Step::Certificates, task_name::KEY) => (
            "key copied, private",
            "the same content, closed to other users",
            "kubernetes-key.pem is the private key. Copy it to /etc/etcd, and let only root read it.",
        ),
        (Step::Install, task_name::DISK_SPACE) => (
            "disk space for etcd",
            "at least 300 MB free",
            "apt keeps every package that it has downloaded.",
        ),
        (Step::Install, task_name::HOLD_BACK) => (
            "etcd stays off for now",
            "no etcd process is running",
            "systemctl can mask a service. Nothing can start it then, not even its package.",
        ),
        (Step::Install, task_name::MEND) => (
            "dpkg has finished",
            "no package is half installed",
            "dpkg can finish an interrupted installation.",
        ),
        (Step::Install, task_name::LISTS) => (
            "apt has package lists",
            "apt knows what it can install",
            "apt has to download its package lists first.",
        ),
        (Step::Install, task_name::PACKAGES) => (
            "etcd is installed",
            "both packages are installed",
            "The package has a different name now: apt-cache search etcd.",
        ),
        (Step::Install, task_name::RELEASE) => (
            "etcd allowed to start",
            "the service is not masked",
            "A masked service has to be unmasked before it can start.",
        ),
        (Step::Configure, task_name::ETCDCTL) => (
            "etcdctl is set up",
            "each login gets its address and files",
            "Every login reads the files in /etc/profile.d. etcdctl.sh belongs there.",
        ),
        (Step::Configure, task_name::DATA_DIR) => (
            "data directory",
            "only the user etcd has access",
            "It belongs to etcd, and only etcd has access.",
        ),
        (Step::Configure, task_name::DATA_ASIDE) => (
            "no other member's data",
            "the data directory is free for this member",
            "Stop etcd, and rename the old data.",
        ),
        (Step::Configure, task_name::KEY) => (
            "etcd can read its key",
            "the user etcd can open the private key",
            "Give the private key to the group etcd, and let the group read it.",
        ),
        (Step::Configure, task_name::BLANKS) => (
            "blanks filled in",
            "no blank is left",
            "Edit etcd.default with nano. The state is new, or existing for a join.",
        ),
        (Step::Configure, task_name::SETTINGS) => (
            "settings as planned",
            "/etc/default/etcd has the right values",
            "etcd reads /etc/default/etcd. To start again, delete the file that you have edited.",
        ),
        (Step::Configure, task_name::SNAPSHOT) => (
            "snapshot on this node",
            "/root/snapshot.db, copied by quorate",
            "quorate copies it from this computer.",
        ),
        (Step::Configure, task_name::RESTORE) => (
            "snapshot restored",
            "the data belongs to the new cluster",
            "Every member restores the same file, with the same new token.",
        ),
        (Step::Configure, task_name::RESTORE_OWNER) => (
            "etcd owns the new data",
            "every file belongs to the user etcd",
            "You restored it as root, but etcd runs as the user etcd.",
        ),
        (Step::Configure, task_name::STOPPED) => (
            "etcd is stopped",
            "the service is not running",
            "etcd must not have its data open while you exchange it.",
        ),
        (Step::Configure, task_name::OLD_DATA) => (
            "old data moved aside",
            "not in the data directory",
            "Rename the folder member. Never delete data during a restore.",
        ),
        (Step::Configure, task_name::REPLACE_DATA) => (
            "restored data in place",
            "the data belongs to the new cluster",
            "etcd looks for the folder member in its data directory.",
        ),
        (Step::Start, task_name::LOADED) => (
            "settings loaded",
            "systemd has read its current files",
            "systemd rereads the files that describe its services only after a daemon-reload.",
        ),
        (Step::Start, task_name::ENABLED) => (
            "starts at boot",
            "the service is enabled",
            "enable is for the next boot, start is for now.",
        ),
        (Step::Start, task_name::STARTED) => (
            "running",
            "the process has the planned settings",
            "Start it, or restart it if it is running with old settings.",
        ),
        (Step::Start, task_name::READY) => (
            "has a leader",
            "this member knows who leads",
            "It is waiting for the others. Press F2, then Enter, to start them.",
        ),
        (Step::Start, task_name::JOINED) => (
            "marked as joined",
            "it will refuse to start without its data",
            "quorate does this once the member has a leader.",
        ),
        (Step::Members, task_name::REMOVE) => (
            "old entry removed",
            "its ID has left the member list",
            "`etcdctl member list` shows the ID that `member remove` needs.",
        ),
        (Step::Members, task_name::ADD) => (
            "in the member list",
            "the member list has its peer URL",
            "`etcdctl member add` needs a name, a peer URL, and a flag for a learner. If it is too early, retry.",
        ),
        (Step::Members, task_name::PROMOTE) => (
            "has a vote",
            "it is no longer a learner",
            "`etcdctl member promote` needs the new ID, and a learner that has caught up.",
        ),
        (Step::Verify, task_name::WRITTEN) => (
            "your test value",
            "quorate has read it back",
            "etcdctl put stores a value under a name, its key. Use the key quorate/proof, and any value.",
        ),
        _ => return None,
    };
    Some(ChecklistItem { goal, check, hint })
}

/// The note below the checklist while a member joins, if it differs from that of a setup.
pub fn join_note(step: Step) -> Option<&'static str> {
    Some(match step {
        Step::Members => {
            "A learner gets the data, but has no vote yet. etcd prints ETCD_ lines for the new \
             member: copy them for the next part."
        }
        Step::Configure => {
            "Fill in the blanks of /root/etcd.default. You can paste the lines from `member add` \
             at its end: the last line for a setting wins."
        }
        Step::Start => "The state is `existing`, so etcd fetches the data from the leader.",
        _ => return None,
    })
}
