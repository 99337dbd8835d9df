//! The tasks that move a cluster to TLS. Each is a function of `tls_move.sh`.
//!
//! Each member is prepared as for a takeover. Then all stop, and get the same restored data.

pub(super) mod costs;

use std::time::Duration;

use itertools::Itertools;

use super::{restart_member, takeover};
use crate::logic::{
    script::{Relay, Script, ScriptBuilder, Step, Task, Transition, layout::STATE_DIR, task_name},
    steps::{
        Assignment, NodeContext,
        backup::{compare, save, shell},
        start::restart_guard,
        switch::file_functions,
    },
    survey::{TLS_PROGRESS, inspect, process},
};

/// Precedes the reason in the output of a failed script.
const FAILURE: &str = "not moved to TLS: ";

/// A link to the backup that was saved while the old cluster served.
fn backup_link() -> String {
    format!("{STATE_DIR}/before-tls.db")
}

/// A link to the copy of the stopped member's database.
fn last_data_link() -> String {
    format!("{STATE_DIR}/last-before-tls.db")
}

/// Saves a snapshot on the node and on this computer. That also tests the transfer that the move
/// needs later, before any member stops.
pub(super) fn back_up(node: &NodeContext<'_>) -> Task {
    let change = Script::builder()
        .include(shell::for_process(node.cluster, node.facts, save::FAILURE))
        .include(compare::for_process(node.facts))
        .line("lock_database")
        .include(compare::before_change())
        .line(format!("file={}", save::path(node, "before-tls")))
        .line(format!(r#"keep_backup save_snapshot "$file" && ln -sfn "$file" {}"#, backup_link()));
    let change = change.build().with_timeout(timeout(node));
    Task::new(
        Step::Configure,
        task_name::BACKUP,
        "Save a snapshot, and copy it to this computer",
        probe_is_new(&backup_link()),
        change.with_relay(Relay::Fetch { from: backup_link() }),
    )
}

pub(super) fn stop_old(assignment: &Assignment, node: &NodeContext<'_>) -> Task {
    let probe = probe(r#"[ -n "$stopped_revision" ]"#, "the old etcd is not stopped yet");
    let change = call(assignment, node, "stop_old");
    let title = "Stop etcd, and record its last revision";
    Task::new(Step::Configure, task_name::STOP_OLD, title, probe, change)
        .with_transition(Transition::Stopping)
}

pub(super) fn fetch_data(assignment: &Assignment, node: &NodeContext<'_>) -> Task {
    let link = last_data_link();
    let save = format!("target={}\nsave_last \"$target\" {link}", save::path(node, "before-tls"));
    let change = call(assignment, node, &save).with_relay(Relay::Fetch { from: link.clone() });
    let title = "Copy the newest data to this computer";
    Task::new(Step::Configure, task_name::FETCH_DATA, title, probe_is_new(&link), change)
}

pub(super) fn stage(assignment: &Assignment, node: &NodeContext<'_>) -> Task {
    let probe = probe(r#"[ -n "$restored_revision" ]"#, "the newest data is not restored yet");
    let to = format!("{STATE_DIR}/restore.db");
    let change = call(assignment, node, &format!("stage {to}"));
    let change = change.with_relay(Relay::Send { from: last_data_link(), to });
    let title = "Restore the newest data beside the old data";
    Task::new(Step::Configure, task_name::RESTORE, title, probe, change)
}

pub(super) fn exchange(assignment: &Assignment, node: &NodeContext<'_>) -> Task {
    let is_done = r#"[ -d "$aside/member" ] && [ ! -e "$data/aside.restoring" ]"#;
    let probe = record().var("data", node.cluster.data_dir.display());
    let probe = require(probe, is_done, "the old data is still in place");
    let change = call(assignment, node, "exchange_unchanged");
    let title = "Exchange the old data, unit and files for the new ones";
    Task::new(Step::Configure, task_name::REPLACE_DATA, title, probe, change)
        .with_transition(Transition::Stopping)
}

pub(super) fn start_new(assignment: &Assignment, node: &NodeContext<'_>) -> Task {
    let probe = probe("systemctl is-active -q etcd", "etcd is not running");
    let change = call(assignment, node, "start_new");
    Task::new(Step::Start, task_name::START_NEW, "Start etcd with TLS", probe, change)
        .with_transition(Transition::Starting)
}

pub(super) fn halt_new(assignment: &Assignment, node: &NodeContext<'_>) -> Task {
    let is_done = r#"case $(tls_progress "$record") in stopped*) ;; halted*) ! is_running etcd ;; *) false ;; esac"#;
    let probe = require(record().include(TLS_PROGRESS), is_done, "the new etcd may be running");
    let change = call(assignment, node, "halt_new");
    let title = "Stop the new etcd, and record whether it has stored a write";
    Task::new(Step::Configure, task_name::HALT_NEW, title, probe, change)
        .with_transition(Transition::Stopping)
}

pub(super) fn roll_back(assignment: &Assignment, node: &NodeContext<'_>) -> Task {
    let change = call(assignment, node, "roll_back");
    let title = "Put the old data, unit and files back, and start them";
    Task::new(Step::Start, task_name::RESTORE_OLD, title, probe_is_settled(), change)
}

pub(super) fn keep_new(assignment: &Assignment, node: &NodeContext<'_>) -> Task {
    let change = call(assignment, node, "keep_new");
    let title = "Keep the new member, and give the old files dated names";
    Task::new(Step::Start, task_name::KEEP_NEW, title, probe_is_settled(), change)
}

fn probe_is_settled() -> Script {
    probe(r#"[ ! -e "$record" ]"#, "the move to TLS is unfinished")
}

/// A probe that passes only if `link` was created in the last five seconds. An older copy on the
/// node does not count, because this computer has to fetch it too.
fn probe_is_new(link: &str) -> Script {
    let is_new = format!("find {link} -newerct '-5 seconds' 2>/dev/null | grep -q .");
    require(Script::builder(), &is_new, "there is no current copy")
}

fn probe(condition: &str, difference: &str) -> Script {
    require(record(), condition, difference)
}

fn require(prelude: ScriptBuilder, condition: &str, difference: &str) -> Script {
    prelude.line(format!("{{ {condition}; }} || {{ echo '{difference}'; exit 1; }}")).build()
}

/// Loads the shell variables from the node's record of the move. They override any that the script
/// has set before.
fn record() -> ScriptBuilder {
    Script::builder().var("state", STATE_DIR).include(include_str!("tls_move/record.sh"))
}

fn timeout(node: &NodeContext<'_>) -> Duration {
    shell::timeout(node.facts.db_bytes)
}

/// A script that runs `command` with the functions of `tls_move.sh`. The node's record overrides
/// the variables set here, because a survey no longer shows the unit and files of a stopped member.
fn call(assignment: &Assignment, node: &NodeContext<'_>, command: &str) -> Script {
    let files = restart_member::staged_files(assignment, node);
    let paths = files.into_iter().map(|(path, _)| path).join(" ");
    let old_unit = node.facts.process.as_ref().and_then(|process| process.unit.as_deref());

    Script::builder()
        .var("member", &node.member.name)
        .var("token", &node.cluster.token)
        .var("initial_cluster", node.cluster.initial_cluster())
        .var("peer_url", node.member.address.peer_url())
        .var("own_url", node.member.address.client_url())
        .var("old_unit", old_unit.unwrap_or(process::UNIT))
        .var("paths", paths)
        .include(shell::for_member(node, FAILURE))
        .include(file_functions())
        .include(inspect::FATAL)
        .include(restart_guard::functions(node))
        .include(restart_guard::await_exit_without_peers())
        .include(restart_member::UNIT_FUNCTIONS)
        .include(takeover::ownership_functions(node))
        .include(record())
        .include(include_str!("tls_move.sh"))
        .line(command)
        .build()
        .with_timeout(timeout(node))
}
