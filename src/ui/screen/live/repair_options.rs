//! Whether quorate can repair the fault that the polls show. A poll cannot tell, so a read-only
//! check runs in the background, and asks the planner.

use std::time::Duration;

use crate::{
    event::{Ended, Intent},
    logic::{
        findings::Fix,
        run_view::{Repair, RunView, cluster::MemberState},
        training::exercise,
    },
    ui::screen::{Context, Effect, Job},
};

/// The pause before the same fault is checked again, in case the user has fixed a part of it.
const RECHECK_INTERVAL: Duration = Duration::from_mins(1);

/// The ways to make the cluster healthy again, as found by a read-only check.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RepairOptions {
    /// The planner has a change that helps.
    pub can_repair: bool,
    /// Only a backup brings the data back.
    pub needs_restore: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct State {
    /// The members' states when the last check began.
    fault: Vec<MemberState>,
    /// `None` until the first check of `fault` has ended.
    repair_options: Option<RepairOptions>,
    checked_at: Option<Duration>,
    is_pending: bool,
}

impl RepairOptions {
    pub fn of(check: &RunView) -> Self {
        let can_repair = check.repair() != Repair::Nothing;
        Self { can_repair, needs_restore: check.fixes().contains(&Fix::Restore) }
    }
}

fn member_states(cx: &Context) -> Vec<MemberState> {
    cx.cluster().members.iter().map(|member| member.state).collect()
}

/// Whether the current fault needs a background check. An exercise's fault does not, because the
/// exercise defines its repair. Neither does the fault after a failed `up`: a repair is another
/// `up`, which would fail in the same way.
fn needs_check(cx: &Context) -> bool {
    let has_failed = matches!(cx.run.ended, Some(Ended::Refused | Ended::Incomplete));
    cx.capabilities.rerun
        && super::if_unhealthy(cx).is_some()
        && cx.live.fault().is_none()
        && !(has_failed && cx.run.has_intent(Intent::Up))
}

/// Starts a check if a poll shows a fault that has not been checked lately.
pub(super) fn on_poll(cx: &mut Context, is_first_poll: bool) -> Option<Effect> {
    let fault = member_states(cx);
    let now = cx.now;
    let needs_check = needs_check(cx);
    let failed_check = is_first_poll && cx.run.has_intent(Intent::Check) && !cx.succeeded();
    let known = failed_check.then(|| RepairOptions::of(&cx.run));
    let state = &mut cx.live.repair_options;
    if state.is_pending {
        return None;
    }
    if !needs_check {
        *state = State::default();
        return None;
    }
    if state.fault != fault {
        *state = State {
            fault,
            repair_options: known,
            checked_at: known.map(|_| now),
            is_pending: false,
        };
    }
    state.is_pending = state.checked_at.is_none_or(|last| now >= last + RECHECK_INTERVAL);
    state.is_pending.then_some(Effect::Job(Job::CheckRepair))
}

pub(crate) fn on_checked(cx: &mut Context, repair_options: RepairOptions) {
    let state = &mut cx.live.repair_options;
    (state.repair_options, state.checked_at, state.is_pending) =
        (Some(repair_options), Some(cx.now), false);
}

/// The repair options for the current fault; `None` if there is no fault, or while it is not known.
pub fn current(cx: &Context) -> Option<RepairOptions> {
    super::if_unhealthy(cx)?;
    if let Some(attempt) = cx.live.fault() {
        // While the cause is hidden, a surprise fault offers no repair, and no fault offers a
        // restore: either would reveal the cause.
        let is_known = !attempt.hides_cause();
        let repair =
            attempt.exercise.repair().filter(|_| is_known || !attempt.record.id.is_surprise);
        return Some(RepairOptions {
            can_repair: repair == Some(exercise::Repair::Up),
            needs_restore: repair == Some(exercise::Repair::Restore) && is_known,
        });
    }
    let state = &cx.live.repair_options;
    if state.fault == member_states(cx) { state.repair_options } else { None }
}

/// Whether the repair options are still being worked out.
pub fn is_pending(cx: &Context) -> bool {
    cx.capabilities.refresh && needs_check(cx) && current(cx).is_none()
}

/// Whether this replays an older version, which offered a repair for any fault outside an exercise.
pub fn offered_repair_unchecked(cx: &Context) -> bool {
    cx.run.has_legacy_polls() && cx.live.fault().is_none()
}
