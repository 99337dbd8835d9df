//! The checklist for steps done by hand: each task's goal, how it is checked, and hints.

use crate::event::{Step, TaskId, TaskPlan};

/// A task on the checklist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChecklistItem {
    /// The desired state, such as `starts at boot`.
    pub goal: &'static str,
    /// A short description of the probe.
    pub check: &'static str,
    /// A hint that does not give away the whole command.
    pub hint: &'static str,
    /// The command to type. `None` if the task needs a whole script.
    pub command: Option<String>,
}

/// Returns the task's checklist item, or `None` if the task cannot be done by hand.
#[must_use]
pub fn checklist_item(task: &TaskPlan) -> Option<ChecklistItem> {
    let (goal, check, hint, command) = row(&task.id)?;
    let command = match command {
        "" => None,
        "PACKAGES" => {
            let names = task.title.trim_start_matches("Install ").replace(',', "");
            Some(format!("apt-get install -y {names}"))
        }
        "DATA_DIR" => task
            .change
            .lines()
            .find(|line| line.starts_with("install -d"))
            .map(|line| line.trim_end_matches('/').to_owned()),
        command => Some(command.to_owned()),
    };
    Some(ChecklistItem { goal, check, hint, command })
}

/// The input that completes a task in a shell: its one-line command, or else its script. `None` if the
/// script needs a file from this computer.
#[must_use]
pub fn shell_input(task: &TaskPlan) -> Option<String> {
    let is_placeholder = |line: &str| line.starts_with('<') && line.ends_with("…>");
    // A subshell keeps `set -e` and `exit` from ending the user's shell.
    let script =
        || (!task.change.lines().any(is_placeholder)).then(|| format!("(\n{})", task.change));
    checklist_item(task).and_then(|item| item.command).or_else(script)
}

/// The goal, check, hint and command of a [`ChecklistItem`].
type Row = (&'static str, &'static str, &'static str, &'static str);

#[expect(clippy::too_many_lines, reason = "one row per task")]
fn row(id: &TaskId) -> Option<Row> {
    Some(match (id.step, id.name.as_str()) {
        (Step::Certificates, "directory") => (
            "/etc/etcd exists",
            "test -d /etc/etcd",
            "mkdir creates a directory.",
            "mkdir -p /etc/etcd",
        ),
        (Step::Certificates, "ca") => (
            "ca.pem copied",
            "sha256sum, stat: as planned",
            "Copy it to /etc/etcd. Anyone can read it.",
            "install -m 0644 ca.pem /etc/etcd/",
        ),
        (Step::Certificates, "certificate") => (
            "kubernetes.pem copied",
            "sha256sum, stat: as planned",
            "Copy it to /etc/etcd. Anyone can read it.",
            "install -m 0644 kubernetes.pem /etc/etcd/",
        ),
        (Step::Certificates, "key") => (
            "key copied, private",
            "sha256sum, stat: readable by root only",
            "Copy it to /etc/etcd, and let only root read it.",
            "install -m 0600 kubernetes-key.pem /etc/etcd/",
        ),
        (Step::Install, "disk-space") => (
            "disk space for etcd",
            "df: at least 300 MB free",
            "apt keeps every package that it has downloaded.",
            "apt-get clean",
        ),
        (Step::Install, "hold-back") => (
            "etcd kept from starting",
            "masked, or already installed",
            "Nothing can start a masked unit, not even a package.",
            "systemctl mask etcd",
        ),
        (Step::Install, "mend") => (
            "dpkg has finished",
            "/var/lib/dpkg/status",
            "dpkg can finish an interrupted installation.",
            "dpkg --configure -a",
        ),
        (Step::Install, "lists") => (
            "apt has package lists",
            "/var/lib/apt/lists",
            "apt has to download its package lists first.",
            "apt-get update",
        ),
        (Step::Install, "packages") => (
            "etcd is installed",
            "dpkg-query: installed",
            "The package has a different name now: apt-cache search etcd.",
            "PACKAGES",
        ),
        (Step::Install, "release") => (
            "etcd allowed to start",
            "systemctl is-enabled: not masked",
            "A masked unit has to be unmasked before it can start.",
            "systemctl unmask etcd",
        ),
        (Step::Configure, "etcdctl") => (
            "etcdctl is set up",
            "/etc/profile.d/etcdctl.sh: as planned",
            "A file in /etc/profile.d sets variables for every login.",
            "",
        ),
        (Step::Configure, "data-dir") => (
            "data directory",
            "stat: etcd 700",
            "It belongs to etcd, and only etcd has access.",
            "DATA_DIR",
        ),
        (Step::Configure, "data-aside") => (
            "no other cluster's data",
            "od: the log's first bytes",
            "Stop etcd, and rename the old data.",
            "",
        ),
        (Step::Configure, "key") => (
            "etcd can read its key",
            "runuser -u etcd -- test -r: yes",
            "Give the key to the group etcd, and let the group read it.",
            "cd /etc/etcd; chown root:etcd *key.pem; chmod 0640 *key.pem",
        ),
        (Step::Configure, "settings") => (
            "settings as planned",
            "diff with /etc/default/etcd",
            "Each line is ETCD_NAME=value. v shows which are missing or wrong.",
            "",
        ),
        (Step::Start, "loaded") => (
            "settings loaded",
            "systemctl show: NeedDaemonReload=no",
            "systemd rereads its unit files only when told to.",
            "systemctl daemon-reload",
        ),
        (Step::Start, "enabled") => (
            "starts at boot",
            "systemctl is-enabled: enabled",
            "enable is for the next boot, start is for now.",
            "systemctl enable etcd",
        ),
        (Step::Start, "started") => (
            "running",
            "/proc/PID/environ: as planned",
            "Start it, or restart it if it is running with old settings.",
            "systemctl restart --no-block etcd",
        ),
        (Step::Start, "ready") => (
            "has a leader",
            "systemctl is-active: active",
            "It is waiting for the others. Press F2, then Enter, to start them.",
            "systemctl start etcd",
        ),
        (Step::Verify, "written") => (
            "your test value",
            "etcdctl get quorate/proof",
            "put writes a value. The key is quorate/proof; choose any value.",
            "etcdctl put quorate/proof by-hand",
        ),
        _ => return None,
    })
}
