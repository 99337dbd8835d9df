//! Frees space in the database: compaction, and the defragmentation of one member.

use super::backup::shell;
use crate::{
    event::Step,
    script::{Script, Task},
    steps::{NodeContext, start::restart_guard},
};

/// Precedes the reason in the output of a failed script.
pub(crate) const FAILURE: &str = "not defragmented: ";
/// Has the start time of the last run that defragmented the member.
const STAMP_FILE: &str = "/run/quorate-defragmented";

#[must_use]
pub fn task(node: &NodeContext<'_>, run_unix: i64) -> Task {
    let probe = format!(
        "grep -qsx {run_unix} {STAMP_FILE} || {{ echo 'not defragmented yet'; exit 1; }}\n"
    );
    let change = format!(
        "{}{}own_id={} own_url='{}'\n{}echo {run_unix} >{STAMP_FILE}\n",
        shell::for_member(node, FAILURE),
        restart_guard::quorum_check(node),
        node.facts.owner().map_or_else(|| "unknown".to_owned(), |(id, _)| id.to_string()),
        node.member.address.client_url(),
        include_str!("defragment.sh"),
    );
    let change = Script::new(change).with_timeout(shell::timeout(node.facts.db_bytes));
    Task::new(Step::Configure, "defragment", "Defragment the database", Script::new(probe), change)
}

/// Discards the history before the node's current revision, on all members.
#[must_use]
pub fn compact(node: &NodeContext<'_>) -> Option<Task> {
    let revision = node.facts.revision().filter(|revision| *revision > 1)?;
    let functions = shell::for_member(node, FAILURE);
    let probe = format!(
        "{functions}own_ctl get quorate/proof --rev {} 2>&1 | grep -q 'has been compacted' ||\n\
         \x20 {{ echo 'older revisions are still stored'; exit 1; }}\n",
        revision - 1
    );
    let change = format!(
        "{functions}output=$(own_ctl --command-timeout 4h compaction --physical {revision} 2>&1) ||\n\
         \x20 fail \"$(error_in \"$output\")\"\n"
    );
    let change = Script::new(change).with_timeout(shell::timeout(node.facts.db_bytes));
    let title = format!("Compact the history up to revision {revision}");
    Some(Task::new(Step::Members, "compact", &title, Script::new(probe), change))
}
