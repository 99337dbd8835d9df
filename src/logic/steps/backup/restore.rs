//! The tasks that replace a member's data with a snapshot.
//!
//! A restore leaves a record on each node, with the IDs that the cluster had before. Otherwise, an
//! interrupted one would look like two unrelated clusters.

pub mod manual;

use super::{shell, snapshot::Snapshot};
use crate::{
    cluster::Cluster,
    logic::{
        script::{Script, ScriptBuilder, Step, Task, Transition, layout::STATE_DIR, task_name},
        steps::{
            NodeContext,
            configure::data_dir,
            start::{READ_UNIT, restart_guard},
        },
        survey::{Facts, inspect, records::RestoreRecord},
    },
};

/// Precedes the reason in the output of a failed script.
pub(crate) const FAILURE: &str = "not restored: ";

fn staged_dir(cluster: &Cluster) -> String {
    format!("{}/aside.restoring", cluster.data_dir.display())
}

/// Sets `$staged`, the folder of the restored data, and `$token`, which marks it as complete.
fn staged_variables(node: &NodeContext<'_>, record: &RestoreRecord) -> ScriptBuilder {
    Script::builder().var("staged", staged_dir(node.cluster)).var("token", &record.token)
}

/// Defines the shell function `restore_into`.
pub(in crate::logic::steps) fn functions(
    node: &NodeContext<'_>,
    record: &RestoreRecord,
    initial_cluster: &str,
) -> ScriptBuilder {
    staged_variables(node, record)
        .var("name", &node.member.name)
        .var("peer_url", node.member.address.peer_url())
        .var("revision", record.revision)
        .var("initial_cluster", initial_cluster)
        .include(include_str!("restore.sh"))
}

/// Uploads the snapshot, and restores it beside the data in use.
pub fn stage(node: &NodeContext<'_>, record: &RestoreRecord, snapshot: &Snapshot) -> Task {
    let upload = format!("{STATE_DIR}/restore.db");
    let probe = staged_variables(node, record)
        .line(r#"[ -d "$staged/$token" ] || { echo 'the snapshot is not restored yet'; exit 1; }"#);
    let change = Script::builder()
        .include(shell::for_member(node, FAILURE))
        .include(functions(node, record, &node.cluster.initial_cluster()))
        .var("file", &upload)
        .var("checksum", &snapshot.file.digest)
        .include(include_str!("stage_restore.sh"));
    let change = change
        .build()
        .with_upload(snapshot.file.clone(), upload)
        .with_timeout(shell::timeout(Some(snapshot.file.bytes as u64)));
    let title = "Restore the snapshot beside the current data";
    Task::new(Step::Configure, task_name::RESTORE, title, probe.build(), change)
}

/// Stops etcd, moves its data aside, and puts the staged data in its place.
pub fn replace_data(node: &NodeContext<'_>, record: &RestoreRecord) -> Task {
    let probe = Script::builder()
        .line(format!(
            "{} || {{ echo 'there is no data'; exit 1; }}",
            data_dir::has_wal(node.cluster)
        ))
        .include(data_dir::probe_no_foreign_data(node.cluster, record.cluster, None));
    let change = exchange(node, record).build().with_timeout(restart_guard::TIMEOUT);
    let title = "Stop etcd, and exchange its data for the restored data";
    Task::new(Step::Configure, task_name::REPLACE_DATA, title, probe.build(), change)
        .with_transition(Transition::Stopping)
}

pub(in crate::logic::steps) fn exchange(
    node: &NodeContext<'_>,
    record: &RestoreRecord,
) -> ScriptBuilder {
    staged_variables(node, record)
        .var("data", node.cluster.data_dir.display())
        .include(record.write_function())
        .include(READ_UNIT)
        .include(restart_guard::await_exit_without_peers())
        .include(data_dir::MOVE_DATA_ASIDE)
        .include(include_str!("exchange_data.sh"))
}

/// Clears the alarms that came with the snapshot. A database that is still full raises its alarm
/// again.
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
    let change = Script::builder()
        .include(shell::for_member(node, FAILURE))
        .include(record.write_function())
        .include(disarm)
        .line("set -e")
        .line("record_restore");

    Task::new(
        Step::Start,
        task_name::RESTORED,
        title,
        Script::new(record.probe_script()),
        change.build(),
    )
}

/// Returns a script that checks for room, and one that restores the snapshot into a scratch etcd.
/// `nonce` keeps concurrent rehearsals apart.
pub fn rehearsal(cluster: &Cluster, facts: &Facts, snapshot: &Snapshot, nonce: u32) -> [Script; 2] {
    let bytes = snapshot.file.bytes as u64;
    let scratch = format!("/var/tmp/quorate-restore.{nonce}");
    let file = format!("{scratch}/snapshot.db");
    let prelude =
        Script::builder().include(shell::for_process(cluster, facts, "")).var("scratch", scratch);
    let prepare = prelude
        .clone()
        .var("scratch_bytes", 2 * bytes + (128 << 20))
        .include(include_str!("prepare_rehearsal.sh"));
    let rehearse = prelude
        .var("file", &file)
        .var("checksum", &snapshot.file.digest)
        .include(inspect::FATAL)
        .include(include_str!("rehearse_restore.sh"))
        .build()
        .with_upload(snapshot.file.clone(), file);
    [prepare.build(), rehearse.with_timeout(shell::timeout(Some(bytes)))]
}
