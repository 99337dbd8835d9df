//! Scripts that save a snapshot, and that list and read the backups on a node.

use super::{shell, status::Scope};
use crate::{
    cluster::{Cluster, Etcd, Member, backup::DEFAULT_DIR},
    event::Step,
    logic::{
        script::{Script, Task, layout::BACKUP_LEDGER, move_aside::TIMESTAMP, quote, task_name},
        steps::NodeContext,
        survey::Facts,
    },
};

/// Precedes the reason in the output of a failed script.
pub(crate) const FAILURE: &str = "no backup: ";

/// The start of a backup's path. It names the member, because nodes may share the directory.
pub(super) fn prefix(node: &NodeContext<'_>) -> String {
    format!("{}/{}_{}_", shell::backup_dir(&node.inputs.etcd), node.cluster.name, node.member.name)
}

/// The path of a new backup. The node's shell fills in the time.
pub(crate) fn path(node: &NodeContext<'_>, occasion: &str) -> String {
    format!("{}{TIMESTAMP}_{occasion}.db", prefix(node))
}

/// Saves a snapshot on the node. The scripts contain no time, so that a reviewed plan stays valid.
pub fn before_upgrade(node: &NodeContext<'_>) -> Task {
    let probe = format!(
        "find {}*_before-upgrade.db -newerct '-5 seconds' 2>/dev/null | grep -q . || \
         {{ echo 'there is no current backup'; exit 1; }}\n",
        prefix(node)
    );
    let change = Script::builder()
        .include(shell::for_member(node, FAILURE))
        .line("lock_database")
        .line(format!("file={}", path(node, "before-upgrade")))
        .line(r#"keep_backup save_snapshot "$file""#)
        .line(r#"touch "$file""#);
    let change = change.build().with_timeout(shell::timeout(node.facts.db_bytes));
    Task::new(Step::Configure, task_name::BACKUP, "Save a snapshot", Script::new(probe), change)
}

/// Writes a snapshot to standard output.
pub fn stream(cluster: &Cluster, etcd: &Etcd, facts: &Facts) -> Script {
    let save = if facts.runs_on_deleted_data() {
        include_str!("stream_deleted.sh")
    } else if facts.running().is_some() {
        include_str!("stream.sh")
    } else {
        "copy_database \"$file\"; cat \"$file\"\n"
    };
    with_scratch_file(cluster, etcd, facts, save)
}

/// Prints the revision of a member that serves no clients. Reads a copy of the database, because
/// etcd may have locked the original.
pub fn read_revision(cluster: &Cluster, etcd: &Etcd, facts: &Facts) -> Script {
    with_scratch_file(cluster, etcd, facts, "cp \"$db\" \"$file\" && revision_of \"$file\"\n")
}

fn with_scratch_file(cluster: &Cluster, etcd: &Etcd, facts: &Facts, commands: &str) -> Script {
    let mut script = Script::builder().include(shell::for_process(cluster, facts, ""));
    if let Some(process) = &facts.process
        && facts.runs_on_deleted_data()
    {
        script = script.var("pid", process.pid).include(include_str!("deleted_database.sh"));
    }
    script
        .var("dir", shell::backup_dir(etcd))
        .include(include_str!("scratch_file.sh"))
        .include(commands)
        .build()
        .with_timeout(shell::timeout(facts.db_bytes))
}

/// Verifies and prints a node's backups, for
/// [`BackupEntry::parse_list`](super::status::BackupEntry::parse_list).
pub fn list(cluster: &Cluster, etcd: &Etcd, member: &Member, scope: Scope) -> Script {
    let cluster_prefix = format!("{}_", cluster.name);
    let member_prefix = format!("{}_{}_", cluster.name, member.name);
    Script::builder()
        .var("dir", shell::backup_dir(etcd))
        .var("default_dir", DEFAULT_DIR)
        .var("stem", if scope == Scope::All { &cluster_prefix } else { &member_prefix })
        .var("own", member_prefix)
        .var("ledger", BACKUP_LEDGER)
        .flag("lists_all", scope == Scope::All)
        .include(shell::VERIFY)
        .include(include_str!("list.sh"))
        .build()
        .with_timeout(shell::timeout(Some(0)))
}

/// Prints one file in the format of [`list`].
pub fn describe_file(path: &str) -> Script {
    Script::new(format!("stat -L -c '%Y %s %n' -- {}\n", quote(path)))
}

pub fn read_file(path: &str) -> Script {
    Script::new(format!("cat -- {}\n", quote(path)))
}
