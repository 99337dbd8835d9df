//! Decides each node's next action, as a pure function of the run's configuration and progress.
//!
//! The same scheduler serves `up`, `check`, `members` and `reset`. Barriers work by withholding
//! jobs. After a lost connection, a node is surveyed again and repeats its step.

mod action;
pub mod by_hand;
mod data_hash;
pub(super) mod node_lock;
pub mod pause;
pub(super) mod peer_copy;
pub mod progress;
pub mod round;
pub mod undo;

use self::progress::{NodeProgress, RunProgress, TaskStage, WriteCheck};
pub use self::{action::NextAction, data_hash::HashRequest};
use super::{
    config::RunConfig,
    job::{Job, VerifyCheck},
};
use crate::{
    cluster::MemberName,
    logic::{
        record::{Intent, StepOutcome},
        script::{Step, Task},
    },
};

/// Returns the next action for each idle node. Empty if all nodes are waiting or done.
pub fn schedule(config: &RunConfig, run: &RunProgress) -> Vec<(MemberName, NextAction)> {
    let next = run
        .nodes
        .iter()
        .filter(|(_, progress)| progress.takes_jobs())
        .filter_map(|(name, progress)| {
            let own_action = next_action(config, run, name, progress);
            let next =
                own_action.or_else(|| peer_copy::next_donor_action(config, run, name, progress))?;
            Some((name.clone(), next))
        })
        .collect();
    node_lock::lock_before_changes(config, run, next)
}

fn next_action(
    config: &RunConfig,
    run: &RunProgress,
    name: &MemberName,
    progress: &NodeProgress,
) -> Option<NextAction> {
    if run.observing {
        // Each further survey would wait for the other run again, and this one is refused in any case.
        return survey_if_needed(run, progress).filter(|_| !run.lost_lock_race());
    }
    if !run.takes_part(name) {
        return None;
    }

    if let Some((_, undo)) = &progress.undo {
        let undo_next =
            || undo.front().map(|task| NextAction::Job(Job::Undo(Box::new(task.clone()))));
        return survey_if_needed(run, progress).or_else(undo_next);
    }
    if let Some(copy) = &progress.peer_copies.pending {
        return peer_copy::abort_wait(run, copy);
    }
    if progress.failed() {
        return by_hand::next_check(run, progress);
    }
    if let Some(action) = by_hand::follow_user(config, run, name, progress) {
        return Some(action);
    }

    match progress.ended.get(&progress.step) {
        None => action_in_step(config, run, name, progress),
        Some(StepOutcome::Stopped) => by_hand::next_check(run, progress),
        Some(_) => enter_next_step(config, run, name, progress)
            .or_else(|| by_hand::next_check(run, progress)),
    }
}

fn survey_if_needed(run: &RunProgress, progress: &NodeProgress) -> Option<NextAction> {
    if progress.surveyed.is_some() {
        return None;
    }
    Some(NextAction::Job(Job::Survey {
        delay: run.survey_delay,
        unreachable: run.unreachable_at_survey.clone(),
        hash_revision: run.hash_revision,
    }))
}

fn enter_next_step(
    config: &RunConfig,
    run: &RunProgress,
    name: &MemberName,
    progress: &NodeProgress,
) -> Option<NextAction> {
    let step = step_after(config, run, progress.step)?;
    if may_enter(config, run, name, step) {
        Some(NextAction::GoTo(step))
    } else {
        by_hand::begin_if_requested(config, run, progress, step)
    }
}

/// The next action of a node whose current step has not ended.
fn action_in_step(
    config: &RunConfig,
    run: &RunProgress,
    name: &MemberName,
    progress: &NodeProgress,
) -> Option<NextAction> {
    // Take over a manual step once the user allows it.
    let is_allowed = run.allows(name, progress.step);
    if progress.is_manual() && is_allowed && may_enter(config, run, name, progress.step) {
        return Some(NextAction::GoTo(progress.step));
    }
    if progress.surveyed.is_none() {
        return survey_if_needed(run, progress);
    }

    match progress.step {
        Step::Preflight => Some(NextAction::EndStep(StepOutcome::Unchanged)),
        _ if progress.is_manual() => by_hand::next_check(run, progress),
        Step::Verify => verify(config, run, name, progress),
        _ if progress.tasks.stage == TaskStage::Unplanned => Some(NextAction::PlanStep),
        _ if progress.tasks.stage == TaskStage::Planned => {
            Some(NextAction::Job(Job::Probe(progress.tasks.todo.iter().cloned().collect())))
        }
        step if run.is_held(name, progress) => {
            by_hand::begin_if_requested(config, run, progress, step)
                .or_else(|| by_hand::next_check(run, progress))
        }
        _ if waits_for_another(config, run, progress) => None,
        _ => Some(next_task_action(config, run, progress)),
    }
}

/// Whether another node must run the next task first. There is no wait if that node does the task
/// manually, or will never run it.
fn waits_for_another(config: &RunConfig, run: &RunProgress, progress: &NodeProgress) -> bool {
    if !run.applies_tasks(config) || run.stopping {
        return false;
    }
    let Some(task) = progress.tasks.todo.front() else { return false };
    let Some((first, other)) = task.after.as_ref().and_then(|n| run.nodes.get_key_value(n)) else {
        return false;
    };

    let step = task.id.step;
    let will_run = run.takes_part(first)
        && run.allows(first, step)
        && !other.failed()
        && !other.is_manual()
        && !other.ended.contains_key(&step);
    let is_same = |open: &Task| open.id == task.id;
    let has_run = other.step == step
        && other.tasks.stage == TaskStage::Probed
        && !other.tasks.todo.iter().any(is_same);
    will_run && !has_run
}

fn next_task_action(config: &RunConfig, run: &RunProgress, progress: &NodeProgress) -> NextAction {
    match progress.tasks.todo.front() {
        None if progress.tasks.changed => NextAction::EndStep(StepOutcome::Done),
        None => NextAction::EndStep(StepOutcome::Unchanged),
        Some(_) if !run.applies_tasks(config) => NextAction::EndStep(StepOutcome::Differs),
        Some(_) if run.stopping => NextAction::EndStep(StepOutcome::Stopped),
        Some(task) => NextAction::Job(Job::Apply(Box::new(task.clone()))),
    }
}

fn verify(
    config: &RunConfig,
    run: &RunProgress,
    name: &MemberName,
    progress: &NodeProgress,
) -> Option<NextAction> {
    if progress.tasks.stage == TaskStage::Unplanned {
        return Some(NextAction::PlanStep);
    }
    if run.is_outside(name) {
        return Some(NextAction::EndStep(StepOutcome::Differs));
    }
    if !progress.verified {
        let check = VerifyCheck::Member(run.hash_request(config, name));
        return Some(NextAction::Job(Job::Verify(check)));
    }

    // The write check starts once all members have been verified.
    if !run.nodes.iter().all(|(name, node)| node.verified || node.failed() || run.is_outside(name))
    {
        return None;
    }
    if config.intent != Intent::Up || run.nodes.values().any(NodeProgress::failed) {
        return Some(NextAction::EndStep(StepOutcome::Unchanged));
    }
    write_check_action(config, run, name)
}

/// The node's part in the final check, in which one member writes a value and another reads it.
fn write_check_action(
    config: &RunConfig,
    run: &RunProgress,
    name: &MemberName,
) -> Option<NextAction> {
    let members = config.cluster.members.iter().filter(|member| !run.is_outside(&member.name));
    let members: Vec<_> = members.collect();

    match run.write_check {
        WriteCheck::Pending if run.stopping => Some(NextAction::EndStep(StepOutcome::Stopped)),
        WriteCheck::Pending => {
            let first = members.first()?;
            let write = Job::Verify(VerifyCheck::Write(config.nonce.clone()));
            (first.name == *name).then_some(NextAction::Job(write))
        }
        WriteCheck::Write => None,
        WriteCheck::Read => {
            // If possible, read through neither the writer nor its neighbor.
            let reader = members.get(members.len().saturating_sub(2).max(1)).or(members.first())?;
            let read = Job::Verify(VerifyCheck::Read(config.nonce.clone()));
            (reader.name == *name).then_some(NextAction::Job(read))
        }
        WriteCheck::Finished => Some(NextAction::EndStep(StepOutcome::Done)),
    }
}

/// Whether a node may start `step`: the user has allowed it, and all nodes have reached its
/// barrier.
fn may_enter(config: &RunConfig, run: &RunProgress, name: &MemberName, step: Step) -> bool {
    // In a round, a node probes its tasks before it waits for the user.
    let allowed = run.is_changing() || run.allows(name, step);
    let previous = run.steps(config).iter().take_while(|s| **s != step).last();
    let barrier = match previous {
        None => true,
        Some(_) if !step.behind_barrier() && step != Step::Reset => true,
        Some(_) if step == Step::Start && run.leaves_a_start_to_user() => true,
        Some(previous) if config.is_mutating() => run.all_ended(*previous),
        Some(previous) => run.all_past(*previous),
    };
    let stopped = run.stopping && config.is_mutating();
    allowed && barrier && run.preflight_passed() && !stopped
}

fn step_after(config: &RunConfig, run: &RunProgress, step: Step) -> Option<Step> {
    run.steps(config).iter().skip_while(|s| **s != step).nth(1).copied()
}
