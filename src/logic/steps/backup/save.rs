//! Scripts that save a snapshot, and that list and read the backups on a node.

use super::{compare, shell, status::Scope};
use crate::{
    cluster::{Cluster, Member, backup::DEFAULT_DIR},
    logic::{
        script::{
            Script, Step, Task, layout::BACKUP_LEDGER, move_aside::TIMESTAMP, quote, task_name,
        },
        steps::NodeContext,
        survey::Facts,
    },
};

/// Precedes the reason in the output of a failed script.
pub(crate) const FAILURE: &str = "no backup: ";

/// A node ends a download, and deletes its temporary snapshot, if nothing is read for this long.
const STALL_TIMEOUT_SECS: u64 = 60;

/// Releases the database lock, and sends a complete snapshot.
const SEND_FILE: &str = "exec 8>&- 3<\"$file\"; send\n";

/// The start of a backup's path. It names the member, because nodes may share the directory.
pub(super) fn prefix(node: &NodeContext<'_>) -> String {
    format!("{}/{}_{}_", node.cluster.backup.dir(), node.cluster.name, node.member.name)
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
        .include(shell::compare_for_member(node))
        .line("lock_database")
        .include(compare::before_change())
        .line(format!("file={}", path(node, "before-upgrade")))
        .line(r#"keep_backup save_snapshot "$file""#)
        .line(r#"touch "$file""#);
    let change = change.build().with_timeout(shell::timeout(node.facts.db_bytes));
    Task::new(Step::Configure, task_name::BACKUP, "Save a snapshot", Script::new(probe), change)
}

/// Writes a snapshot to standard output.
pub fn stream(cluster: &Cluster, facts: &Facts) -> Script {
    let save = if facts.runs_on_deleted_data() {
        [include_str!("stream_deleted.sh"), SEND_FILE].concat()
    } else if facts.running().is_some() {
        include_str!("stream.sh").to_owned()
    } else {
        ["copy_database \"$file\"\n", SEND_FILE].concat()
    };
    with_scratch_file(cluster, facts, &(send_function() + &save))
}

fn send_function() -> String {
    let script = Script::builder().var("stall_timeout", STALL_TIMEOUT_SECS);
    script.include(include_str!("send.sh")).into()
}

/// Prints the revision of a member that serves no clients. Reads a copy of the database, because
/// etcd may have locked the original.
pub fn read_revision(cluster: &Cluster, facts: &Facts) -> Script {
    with_scratch_file(cluster, facts, "cp \"$db\" \"$file\" && revision_of \"$file\"\n")
}

fn with_scratch_file(cluster: &Cluster, facts: &Facts, commands: &str) -> Script {
    let mut script = Script::builder().include(shell::for_process(cluster, facts, ""));
    if let Some(process) = &facts.process
        && facts.runs_on_deleted_data()
    {
        script = script.var("pid", process.pid).include(include_str!("deleted_database.sh"));
    }
    script
        .var("dir", cluster.backup.dir())
        .include(include_str!("scratch_file.sh"))
        .include(commands)
        .build()
        .with_timeout(shell::timeout(facts.db_bytes))
}

/// Verifies and prints a node's backups, for
/// [`BackupEntry::parse_list`](super::status::BackupEntry::parse_list).
pub fn list(cluster: &Cluster, member: &Member, scope: Scope) -> Script {
    let cluster_prefix = format!("{}_", cluster.name);
    let member_prefix = format!("{}_{}_", cluster.name, member.name);
    Script::builder()
        .var("dir", cluster.backup.dir())
        .var("default_dir", DEFAULT_DIR)
        .var("stem", if scope == Scope::All { &cluster_prefix } else { &member_prefix })
        .var("own", member_prefix)
        .var("ledger", BACKUP_LEDGER)
        .var("timer", super::schedule::TIMER)
        .flag("lists_all", scope == Scope::All)
        .include(shell::VERIFY)
        .include(include_str!("list.sh"))
        .build()
        .with_timeout(shell::timeout(Some(0)))
}

/// Prints one file in the format of [`list`].
pub fn describe_file(path: &str) -> Script {
    Script::builder().var("path", path).include(include_str!("describe_file.sh")).build()
}

/// Like [`read_file`], for a download.
pub fn stream_file(path: &str) -> Script {
    Script::builder().var("file", path).include(send_function()).include(SEND_FILE).build()
}

pub fn read_file(path: &str) -> Script {
    Script::new(format!("cat -- {}\n", quote(path)))
}

#[cfg(test)]
mod tests {
    use std::{
        fs,
        io::Read,
        process::{Child, Command, Stdio},
        thread,
        time::{Duration, Instant},
    };

    use tempfile::TempDir;

    const BYTES: usize = 1 << 20;

    /// Streams a snapshot that is larger than a pipe's buffer, and waits for its first byte.
    fn stream(dir: &TempDir, stall_timeout: u32) -> Child {
        let stubs = format!(
            "set -u; dir=$PWD stall_timeout={stall_timeout}\n\
             lock_database() {{ exec 8>lock; flock 8; }}; require_backup_space() {{ :; }}\n\
             save_snapshot() {{ head -c {BYTES} /dev/zero >>\"$1.part\"; mv \"$1.part\" \"$1\"; }}\n"
        );
        let files =
            [include_str!("scratch_file.sh"), include_str!("send.sh"), include_str!("stream.sh")];
        let mut shell = Command::new("sh");
        shell.args(["-c", &(stubs + &files.concat())]).current_dir(dir);
        let mut shell = shell.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        shell.stdout.as_mut().unwrap().read_exact(&mut [0]).unwrap();
        shell
    }

    #[test]
    fn the_lock_is_free_before_the_snapshot_is_read() {
        let dir = tempfile::tempdir().unwrap();
        let shell = stream(&dir, 600);
        let lock = Command::new("flock").args(["-w30", "lock", "true"]).current_dir(&dir).status();
        let output = shell.wait_with_output().unwrap();
        assert!(lock.unwrap().success());
        assert_eq!((output.status.code(), output.stdout.len()), (Some(0), BYTES - 1));
    }

    #[test]
    fn a_download_that_nobody_reads_ends_and_leaves_no_snapshot() {
        let dir = tempfile::tempdir().unwrap();
        let mut shell = stream(&dir, 1);
        let started_at = Instant::now();
        while shell.try_wait().unwrap().is_none() && started_at.elapsed().as_secs() < 30 {
            thread::sleep(Duration::from_millis(50));
        }
        let output = shell.wait_with_output().unwrap();
        assert!(String::from_utf8_lossy(&output.stderr).contains("has stalled"));
        assert_eq!(fs::read_dir(&dir).unwrap().count(), 1, "only the lock's file is left");
    }

    #[test]
    fn a_slow_download_may_take_longer_than_the_stall_timeout() {
        let dir = tempfile::tempdir().unwrap();
        let mut shell = stream(&dir, 3);
        for _ in 0..15 {
            thread::sleep(Duration::from_millis(300));
            shell.stdout.as_mut().unwrap().read_exact(&mut vec![0; BYTES / 16]).unwrap();
        }
        assert!(shell.wait_with_output().unwrap().status.success());
    }
}
