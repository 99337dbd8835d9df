//! The time that the user has spent on each step by hand.
//!
//! A step's own `took_ms` is the time of quorate's checks, which says nothing about the user's.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    cluster::MemberName,
    logic::{
        record::{By, Event, PageView},
        script::Step,
    },
    runtime::history::runs::Run,
};

/// Milliseconds, for each node and step.
pub(super) type Effort = BTreeMap<(MemberName, Step), u64>;

/// Adds up the times in which the step's shell was open and the step not done, over all runs of
/// the setup.
pub(super) fn measure(runs: &[Run]) -> Effort {
    let mut effort = Effort::new();
    for run in runs.iter().filter(|run| run.state.changes.is_empty()) {
        add_run(&mut effort, run);
    }
    effort
}

fn add_run(effort: &mut Effort, run: &Run) {
    // If a log does not tell which page was open, the step that quorate watches stands in for it.
    let has_views = run.events.iter().any(|record| matches!(record.event, Event::Viewed(_)));

    let mut open = None;
    let mut done = BTreeSet::new();
    let mut last_ms = 0;
    for record in &run.events {
        if let Some(work) = open.clone().filter(|work| !done.contains(work)) {
            let total = effort.entry(work).or_default();
            *total = total.saturating_add(record.ms.saturating_sub(last_ms));
        }
        last_ms = record.ms;

        match &record.event {
            Event::Viewed(PageView { node, step, by_hand, .. }) => {
                open = by_hand.then(|| (node.clone(), *step));
            }
            Event::Watching { node, step, .. } if !has_views => {
                open = Some((node.clone(), *step));
            }
            Event::StepEnded { node, step, by: By::User, .. } => {
                done.insert((node.clone(), *step));
            }
            Event::StepUndone { node, step } => {
                done.retain(|(done_node, done_step)| done_node != node || done_step < step);
            }
            _ => {}
        }
    }
}
