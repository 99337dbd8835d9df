//! The tasks that replace a member's data with a snapshot.

use super::{save, shell, snapshot::Snapshot};
use crate::{
    cluster::{Cluster, Digest},
    event::{Step, changes::REPLACE_DATA_TASK},
    script::{
        Script, Task,
        layout::{self, STATE_DIR},
    },
    steps::{
        NodeContext,
        configure::data_dir,
        start::{READ_UNIT, restart_guard},
    },
    survey::{Facts, inspect, records::RestoreRecord},
};

/// Precedes the reason in the output of a failed script.
pub(crate) const FAILURE: &str = "not restored: ";

fn staged_dir(node: &NodeContext<'_>) -> String {
    format!("{}/aside.restoring", layout::quoted_data_dir(node.cluster))
}

fn functions(node: &NodeContext<'_>, record: &RestoreRecord, initial_cluster: &str) -> String {
    format!(
        "staged={} name={} peer_url='{}' token={} revision={}\ninitial_cluster='{initial_cluster}'\n{}",
        staged_dir(node),
        node.member.name,
        node.member.address.peer_url(),
        record.token,
        record.revision,
        include_str!("restore.sh"),
    )
}

/// Fails unless `$file` is the snapshot that was verified. etcd's tool checks the content against it.
fn check_upload(digest: &Digest) -> String {
    format!(
        "[ \"$(checksum_in \"$file\")\" = {digest} ] || fail 'the file changed after it was verified'\n"
    )
}

/// Uploads the snapshot, and restores it beside the data in use.
#[must_use]
pub fn stage(node: &NodeContext<'_>, record: &RestoreRecord, snapshot: &Snapshot) -> Task {
    let upload = format!("{STATE_DIR}/restore.db");
    let probe = format!(
        "[ -d {}/{} ] || {{ echo 'the snapshot is not restored yet'; exit 1; }}\n",
        staged_dir(node),
        record.token
    );
    let change = format!(
        "{}{}file={upload}\nlock_database\ntrap 'rm -f \"$file\"' EXIT\n{}restore_into \"$file\" {}\n",
        shell::for_member(node, FAILURE),
        functions(node, record, &node.cluster.initial_cluster()),
        check_upload(&snapshot.file.digest),
        snapshot.content.revision,
    );
    let change = Script::new(change)
        .with_upload(snapshot.file.clone(), upload)
        .with_timeout(shell::timeout(Some(snapshot.file.bytes as u64)));
    let title = "Restore the snapshot beside the current data";
    Task::new(Step::Configure, "restore", title, Script::new(probe), change)
}

/// Stops etcd, moves its data aside, and puts the staged data in its place.
#[must_use]
pub fn replace_data(node: &NodeContext<'_>, record: &RestoreRecord) -> Task {
    let probe = format!(
        "{} || {{ echo 'there is no data'; exit 1; }}\n{}",
        data_dir::has_wal(node.cluster),
        data_dir::probe_no_foreign_data(node.cluster, record.cluster, None),
    );
    let change = Script::new(exchange(node, record)).with_timeout(restart_guard::TIMEOUT);
    let title = "Stop etcd, and exchange its data for the restored data";
    Task::new(Step::Configure, REPLACE_DATA_TASK, title, Script::new(probe), change)
}

fn exchange(node: &NodeContext<'_>, record: &RestoreRecord) -> String {
    format!(
        "# Once begun, this finishes even if quorate is killed.\n\
         trap '' HUP PIPE\n\
         set -e\n\
         [ -d {staged}/{token} ] || {{ echo 'the restored data is gone'; exit 1; }}\n\
         {write_record}{READ_UNIT}\
         if [ \"$ActiveState\" != inactive ]; then\n\
         systemctl stop --no-block etcd\n{await_exit}systemctl stop etcd\n\
         fi\n\
         aside=\n\
         if [ -e {data}/member ]; then\n{move_aside}fi\n\
         mv -T {staged}/member {data}/member\n\
         rm -r {staged}\n\
         sync {data}/\n\
         [ -z \"$aside\" ] || echo \"The previous data is in $aside\" || :\n",
        staged = staged_dir(node),
        token = record.token,
        data = layout::quoted_data_dir(node.cluster),
        write_record = record.write_script(),
        await_exit = restart_guard::await_old_process_without_peers(),
        move_aside = data_dir::move_member_dir(node.cluster),
    )
}

/// Clears the alarms that came with the snapshot. A database that is still full raises its alarm again.
#[must_use]
pub fn finish(node: &NodeContext<'_>, record: &RestoreRecord) -> Task {
    // Once any node has the final record, an alarm is the cluster's own, not the snapshot's.
    let (title, disarm) = if record.pending.is_some() {
        (
            "Clear the snapshot's alarms, and record the restore",
            "! own_ctl alarm list 2>/dev/null | grep -q . || own_ctl alarm disarm\n",
        )
    } else {
        ("Record the restore", "")
    };
    let record = RestoreRecord { pending: None, ..record.clone() };
    let change =
        format!("{}{disarm}set -e\n{}", shell::for_member(node, FAILURE), record.write_script());
    Task::new(
        Step::Start,
        "restored",
        title,
        Script::new(record.probe_script()),
        Script::new(change),
    )
}

/// The scripts that `recover` runs on the stopped survivor, before and after it drops the other
/// members. Only a restore can bump the revision, so the survivor restores its own data.
pub(crate) fn around_recovery(
    node: &NodeContext<'_>,
    record: Option<&RestoreRecord>,
) -> [String; 2] {
    let back_up = format!(
        "{}lock_database\nkeep_backup copy_database \"{}\"\n",
        shell::for_member(node, save::FAILURE),
        save::path(node, "before-recover"),
    );
    let Some(record) = record else { return [back_up, String::new()] };
    let alone = format!("{}={}", node.member.name, node.member.address.peer_url());
    let bump = format!(
        "{}file=$data/aside.recovered.db\n\
         trap 'rm -f \"$file\"' EXIT\n\
         copy_database \"$file\"\n\
         current=$(revision_of \"$file\" | grep .) || fail 'the revision of the database cannot be read'\n\
         restore_into \"$file\" \"$current\"\n{}",
        functions(node, record, &alone),
        exchange(node, record),
    );
    [back_up + "require_backup_space \"$data\"\n", bump]
}

/// Returns a script that checks for room, and one that restores the snapshot into a scratch etcd.
/// `nonce` keeps concurrent rehearsals apart.
#[must_use]
pub fn rehearsal(cluster: &Cluster, facts: &Facts, snapshot: &Snapshot, nonce: u32) -> [Script; 2] {
    let (functions, bytes) = (shell::for_process(cluster, facts, ""), snapshot.file.bytes as u64);
    let scratch = format!("/var/tmp/quorate-restore.{nonce}");
    let prepare = format!(
        "{functions}find /var/tmp -maxdepth 1 -name 'quorate-restore.*' -mtime +0 -exec rm -rf {{}} +\n\
         require_space /var/tmp {}\nmkdir {scratch}\n",
        2 * bytes + (128 << 20),
    );
    let text = format!(
        "{functions}{}scratch={scratch} file={scratch}/snapshot.db\n\
         trap 'rm -rf \"$scratch\"' EXIT\ntrap exit HUP PIPE\n{}{}",
        inspect::FATAL,
        check_upload(&snapshot.file.digest),
        include_str!("rehearse_restore.sh"),
    );
    let script =
        Script::new(text).with_upload(snapshot.file.clone(), format!("{scratch}/snapshot.db"));
    [Script::new(prepare), script.with_timeout(shell::timeout(Some(bytes)))]
}
