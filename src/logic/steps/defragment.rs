//! Frees space in the database: compaction, and the defragmentation of one member.

use super::backup::shell;
use crate::logic::{
    script::{Script, Step, Task, task_name},
    steps::{NodeContext, start::restart_guard},
};

/// Precedes the reason in the output of a failed script.
pub(crate) const FAILURE: &str = "not defragmented: ";
/// Contains the start time of the last run that defragmented the member, so that the probe can tell
/// whether this run has.
const STAMP_FILE: &str = "/run/quorate-defragmented";

pub fn task(node: &NodeContext<'_>, run_unix: i64) -> Task {
    let probe = format!(
        "grep -qsx {run_unix} {STAMP_FILE} || {{ echo 'not defragmented yet'; exit 1; }}\n"
    );
    let change = Script::builder()
        .include(shell::for_member(node, FAILURE))
        .include(restart_guard::functions(node))
        .var(
            "own_id",
            node.facts.owner().map_or_else(|| "unknown".to_owned(), |(id, _)| id.to_string()),
        )
        .var("own_url", node.member.address.client_url())
        .include(include_str!("defragment.sh"))
        .line(format!("echo {run_unix} >{STAMP_FILE}"));
    let change = change.build().with_timeout(shell::timeout(node.facts.db_bytes));
    Task::new(
        Step::Configure,
        task_name::DEFRAGMENT,
        "Defragment the database",
        Script::new(probe),
        change,
    )
}

/// Discards the history before the node's current revision, on all members.
pub fn compact(node: &NodeContext<'_>) -> Option<Task> {
    let revision = node.facts.revision().filter(|revision| *revision > 1)?;
    let functions = Script::builder().include(shell::for_member(node, FAILURE));
    let probe = functions.clone().line(format!(
        "own_ctl get quorate/proof --rev {} 2>&1 | grep -q 'has been compacted' || \
         {{ echo 'older revisions are still stored'; exit 1; }}",
        revision - 1
    ));
    let change = functions.line(format!(
        r#"output=$(own_ctl --command-timeout 4h compaction --physical {revision} 2>&1) || fail "$(error_in "$output")""#
    ));
    let change = change.build().with_timeout(shell::timeout(node.facts.db_bytes));
    let title = format!("Compact the history up to revision {revision}");
    Some(Task::new(Step::Members, task_name::COMPACT, &title, probe.build(), change))
}
