//! The cause of the fault that the polls show, and whether `up` repairs it. A poll cannot tell, so
//! `check` runs in the background.

use std::{fmt::Display, time::Duration};

use super::health::shows_failure;
use crate::{
    logic::{
        findings::{Diagnosis, Finding, Fix},
        record::{Intent, RunOutcome},
        run_view::{Repair, RunView, cluster::MemberState},
        status::Health,
        training::exercise,
    },
    ui::screen::{
        cluster::{ClusterJob, Effect, Live},
        frame::{Context, JobError},
        run::{findings::of_run, polls},
    },
};

/// The pause before the same fault is checked again, in case the user has fixed a part of it.
const RECHECK_INTERVAL: Duration = Duration::from_mins(1);

/// The ways to make the cluster healthy again, as found by a read-only check.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RepairOptions {
    /// The planner has a change that helps.
    pub can_repair: bool,
    pub findings: Vec<Finding>,
    /// Why the check could not run.
    pub error: Option<JobError>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct State {
    /// The members' states when the last check began.
    fault: Vec<MemberState>,
    /// `None` until the first check of `fault` has ended.
    repair_options: Option<RepairOptions>,
    checked_at: Option<Duration>,
    is_pending: bool,
    /// A repair shell was open at the last poll.
    had_shell: bool,
}

impl RepairOptions {
    pub fn of(check: &RunView) -> Self {
        Self { can_repair: up_helps(check), findings: of_run(check), error: None }
    }

    pub fn failed(error: impl Display) -> Self {
        Self { error: Some(JobError::new(error)), ..Self::default() }
    }
}

fn up_helps(run: &RunView) -> bool {
    let all = run.diagnoses();
    let ends_warning = run.has_intent(Intent::Check)
        && !all.iter().any(Diagnosis::is_blocker)
        && all.iter().any(|found| found.fixes().contains(&Fix::Up));
    ends_warning || matches!(run.repair(), Repair::Partial | Repair::Complete)
}

/// Whether the last poll has found the cluster unhealthy, or could ask no member.
pub(crate) fn has_fault(cx: &Context) -> bool {
    let is_out_of_reach =
        cx.run.status.as_ref().is_some_and(|(_, status)| status.health() == Health::Unknown);
    polls::if_unhealthy(cx).is_some() || (is_out_of_reach && polls::is_visible(cx))
}

fn member_states(cx: &Context) -> Vec<MemberState> {
    cx.cluster().members.iter().map(|member| member.state).collect()
}

/// Whether the current fault needs a background check. An exercise's fault does not, because the
/// exercise defines its repair. Neither does the fault after a failed `up`: a repair is another
/// `up`, which would fail in the same way.
fn needs_check(cx: &Context) -> bool {
    let has_failed = matches!(cx.run.ended, Some(RunOutcome::Refused | RunOutcome::Incomplete));
    cx.capabilities.rerun
        && has_fault(cx)
        && !polls::is_cut_off(cx)
        && cx.planned_fault().is_none()
        && !(has_failed && cx.run.has_intent(Intent::Up))
}

/// Starts a check if a poll shows a fault that has not been checked lately.
pub(super) fn on_poll(cx: &Context, live: &mut Live, is_first_poll: bool) -> Option<Effect> {
    if live.repair_options.is_pending {
        return None;
    }
    if !needs_check(cx) {
        live.repair_options = State::default();
        return None;
    }

    let fault = member_states(cx);
    if live.repair_options.fault != fault {
        let mut state = State { fault, ..State::default() };
        // A `check` run that has just failed need not be repeated.
        if is_first_poll && cx.run.has_intent(Intent::Check) && !cx.succeeded() {
            state.repair_options = Some(RepairOptions::of(&cx.run));
            state.checked_at = Some(cx.now);
        }
        live.repair_options = state;
    }

    // The user may have followed the remedy in the shell that was just closed.
    let state = &mut live.repair_options;
    let has_shell = cx.additions.has_repair_shell;
    if state.had_shell && !has_shell {
        state.checked_at = None;
    }
    state.had_shell = has_shell;

    state.is_pending = state.checked_at.is_none_or(|last| cx.now >= last + RECHECK_INTERVAL);
    state.is_pending.then_some(Effect::Job(ClusterJob::CheckRepair))
}

pub(crate) fn on_checked(cx: &Context, live: &mut Live, repair_options: RepairOptions) {
    let state = &mut live.repair_options;
    state.repair_options = Some(repair_options);
    state.checked_at = Some(cx.now);
    state.is_pending = false;
}

/// The repair options for the current fault; `None` if there is no fault, or while it is not known.
pub fn current(cx: &Context, live: &Live) -> Option<RepairOptions> {
    if !has_fault(cx) || polls::is_cut_off(cx) {
        return None;
    }
    if let Some(fault) = cx.planned_fault() {
        polls::if_unhealthy(cx)?;
        let can_repair = fault.repair == Some(exercise::Repair::Up);
        return Some(RepairOptions { can_repair, ..RepairOptions::default() });
    }
    let state = &live.repair_options;
    if state.fault == member_states(cx) { state.repair_options.clone() } else { None }
}

/// Whether `up` helps with what the page shows.
pub(crate) fn can_repair(cx: &Context, live: &Live) -> bool {
    if current(cx, live).is_some_and(|options| options.can_repair) {
        return true;
    }
    if shows_failure(cx, live) || (cx.succeeded() && !has_fault(cx)) {
        return up_helps(&cx.run);
    }
    // A replay runs no check.
    let is_logged = cx.run.is_repair_offered && current(cx, live).is_none();
    is_logged && polls::if_unhealthy(cx).is_some() && cx.planned_fault().is_none()
}

/// Whether only a backup repairs the exercise's fault. False while that would reveal its cause.
pub(crate) fn planned_fault_needs_restore(cx: &Context) -> bool {
    let repair = cx.planned_fault().and_then(|fault| fault.repair);
    repair == Some(exercise::Repair::Restore) && has_fault(cx) && !cx.hides_cause()
}

/// Whether the repair options are still being worked out.
pub fn is_pending(cx: &Context, live: &Live) -> bool {
    cx.capabilities.refresh && needs_check(cx) && current(cx, live).is_none()
}
