//! The cluster's health, as the header and the Cluster page show it.

use super::folder;
use crate::{
    logic::{record::Intent, run_view::FRESH_MS, status::Health},
    ui::screen::{cluster::Live, frame::Context, run::polls},
};

/// Whether to show the run's failure instead of the cluster's health. After a failed run, the
/// health is shown if all members have recovered. After a failed check, it is also shown if members
/// are down, or if the user is still searching for the cause of an exercise's fault.
pub(crate) fn shows_failure(cx: &Context, live: &Live) -> bool {
    if cx.succeeded() || polls::recovered(cx) {
        return false;
    }

    // The check of an older folder fails on members that have rightly left.
    if folder::is_older(cx, live) && polls::status(cx).is_some() {
        return false;
    }

    let is_out_of_reach =
        cx.run.status.as_ref().is_some_and(|(_, status)| status.health() == Health::Unknown);
    let is_searching_for_cause = cx.hides_cause() && !is_out_of_reach;
    let shows_symptoms =
        polls::if_unhealthy(cx).is_some() || polls::is_cut_off(cx) || is_searching_for_cause;
    !(cx.run.has_intent(Intent::Check) && shows_symptoms)
}

/// When the cluster's health was last checked, as `17:04:10`.
pub fn checked_at(cx: &Context, live: &Live) -> Option<String> {
    if shows_failure(cx, live) && !cx.additions.has_repair_shell {
        return None;
    }
    let poll_time = if polls::status(cx).is_some() { polls::last_poll_time(cx) } else { None };
    poll_time.or_else(|| cx.verdict_time())
}

/// Whether polls keep the health current, so that [`checked_at`] needs no time of day.
pub(crate) fn is_checked_just_now(cx: &Context) -> bool {
    polls::has_polls(cx)
        && !cx.is_replay()
        && cx.cluster().seen_ms.is_some_and(|ms| cx.clock_ms() <= ms + FRESH_MS)
}
