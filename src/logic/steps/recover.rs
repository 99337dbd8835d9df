//! Disaster recovery: the member with the newest data continues alone.
//!
//! That member first starts as usual, and so finds the others if they have a quorum where quorate
//! does not look. It then restores its own data, because only a restore can raise the revision.
//! That would drop the keys of the v2 API, so it is skipped if the API is on. If etcd refuses all
//! data, the restore is the only way to recover: it needs the database, but not the log.

use super::{
    Assignment, NodeContext,
    backup::{restore, save, shell},
    configure::env_file,
    install::tarball,
    start::{READ_UNIT, restart_guard},
    verify::Query,
};
use crate::logic::{
    script::{Script, ScriptBuilder, Step, Task, layout::client_pair, task_name},
    survey::{inspect, response::DENIALS},
};

/// Turns a member into a single-member cluster that keeps its data. `--force-new-cluster` must not
/// apply to later starts, when others may have joined, so etcd runs once in a transient unit.
///
/// A normal start comes first, to detect that there is a quorum after all or the member was
/// removed. With a restore record, the revision is bumped too. Data that etcd refuses is only
/// restored.
pub(crate) fn force_new_cluster(node: &NodeContext<'_>, assignment: &Assignment) -> Task {
    let record = assignment.restore.as_ref();
    let can_start = !assignment.recovers_damaged_data;
    let can_read = can_read_function(node);
    let probe =
        can_read.clone().line("can_read || { echo 'it waits for members that are gone'; exit 1; }");

    let mut change = can_read
        .flag("restores", record.is_some())
        .include(READ_UNIT)
        .include(shell::for_member(node, save::FAILURE))
        .line("systemctl daemon-reload")
        .include_if(can_start, include_str!("recover/try_normal_start.sh"))
        .line(format!("backup={}", save::path(node, "before-recover")))
        .include(include_str!("recover/back_up.sh"));
    if can_start {
        change = change
            .var("program", tarball::executable(node))
            .include(include_str!("recover/force_new_cluster.sh"));
    }
    if let Some(record) = record {
        change = change
            .include(restore::functions(node, record, &env_file::own_entry(node.member)))
            .include(include_str!("recover/restore_own_data.sh"))
            .include(restore::exchange(node, record));
    }

    let timeout = restart_guard::TIMEOUT + 4 * inspect::read_timeout(node.facts);
    Task::new(
        Step::Start,
        task_name::ALONE,
        "Save a backup, and drop the other members",
        probe.build(),
        change.line("systemctl start etcd").build().with_timeout(timeout),
    )
}

/// Defines `can_read`, which succeeds if the member serves a read or denies access to it.
fn can_read_function(node: &NodeContext<'_>) -> ScriptBuilder {
    let pair = client_pair(&node.inputs.etcd, node.facts.has_root_user());
    let read = Query::Read.etcdctl(node.member.address, pair);
    let denials: String = DENIALS.iter().map(|denial| format!(" -e '{denial}'")).collect();
    Script::builder().line(format!(
        "can_read() {{ {} 2>&1 | grep -q -e '^{{\"header\"'{denials}; }}",
        read.trim_end()
    ))
}
