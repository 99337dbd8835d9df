//! The cluster's live status. While one of its pages is open, the members are polled every few
//! seconds with read-only client requests.

pub mod applications;
pub mod backups;
pub mod findings;
pub mod firewalls;
pub mod folder;
pub mod health;
pub mod journal;
pub mod repair_options;
pub mod vitals;

use std::time::Duration;

use self::findings::StatusFindings;
use super::{ClusterJob, Effect, edits::EditKind};
use crate::{
    logic::{
        record::{Event, Intent},
        run_view::{FRESH_MS, cluster::ClusterHealth},
        status::{Health, Status},
    },
    runtime::engine::RunCommand,
    ui::screen::{
        frame::{Context, Exit, PageId, additions::FaultStage},
        run::polls,
    },
};

const POLL_INTERVAL: Duration = Duration::from_secs(3);
const PLAN_POLL_INTERVAL: Duration = Duration::from_secs(10);

/// What the pages about a running cluster know of it, and what they are asking for.
#[derive(Clone, Debug, Default)]
pub struct Live {
    polled_at: Option<Duration>,
    /// The last poll has not returned yet.
    poll_pending: bool,
    /// A poll has reached no member.
    was_cut_off: bool,
    pub vitals: vitals::Vitals,
    journal: journal::State,
    repair_options: repair_options::State,
    backups: backups::State,
    applications: applications::State,
    /// `None` until the Cluster page has asked.
    status_findings: Option<StatusFindings>,
    folder: folder::State,
    pub(crate) firewalls: firewalls::State,
    /// The change that the Edit page is opened for.
    pub(crate) chosen_edit: EditKind,
}

/// Whether a check has found the cluster unhealthy or out of reach, and the first poll is still under way. That poll
/// decides which menu the Cluster page has, so the page offers none until then.
pub(crate) fn awaits_first_poll(cx: &Context, live: &Live) -> bool {
    use ClusterHealth::{Degraded, NoQuorum, NoWrites};

    cx.run.has_intent(Intent::Check)
        && cx.run.status.is_none()
        && !cx.is_recorded()
        && polls::is_visible(cx)
        && health::shows_failure(cx, live)
        && (matches!(cx.cluster().health, Degraded | NoQuorum | NoWrites)
            || cx.run.has_reached_no_node())
}

/// Whether the plan for an existing cluster waits for the user, while its survey grows old.
fn waits_at_plan(cx: &Context) -> bool {
    cx.capabilities.refresh
        && cx.page == PageId::Review
        && cx.running()
        && cx.run.was_running
        && !cx.run.is_confirmed()
}

fn can_poll(cx: &Context, live: &Live) -> bool {
    let is_injecting =
        cx.planned_fault().is_some_and(|fault| fault.stage == FaultStage::BeingCaused);
    (polls::is_visible(cx) || waits_at_plan(cx))
        && !cx.is_recorded()
        && !live.poll_pending
        && !is_injecting
}

/// Starts the reads that are due, except for the poll.
pub(crate) fn tick(cx: &Context, live: &mut Live) -> Vec<Effect> {
    let mut effects = Vec::from_iter(journal::tick(cx, live));
    effects.extend(backups::tick(cx, live));
    effects.extend(applications::tick(cx, live));
    effects.extend(folder::tick(cx, live));
    effects
}

/// Starts a poll if one is due.
pub(crate) fn poll(cx: &Context, live: &mut Live) -> Option<Effect> {
    if !can_poll(cx, live) || time_until_poll(cx, live) > Duration::ZERO {
        return None;
    }
    live.polled_at = Some(cx.now);
    live.poll_pending = true;
    Some(Effect::Job(ClusterJob::Refresh))
}

/// The time until the next poll or journal read, or until the members' last known state is too old
/// to show.
pub(crate) fn redraw_after(cx: &Context, live: &Live) -> Option<Duration> {
    let poll = can_poll(cx, live).then(|| time_until_poll(cx, live));
    [poll, journal::time_until_read(cx, live), time_until_stale(cx)].into_iter().flatten().min()
}

/// The time until the status on the screen is too old to show.
fn time_until_stale(cx: &Context) -> Option<Duration> {
    if !polls::is_visible(cx) {
        return None;
    }
    let fresh_until_ms = cx.cluster().seen_ms? + FRESH_MS;
    let remaining_ms = fresh_until_ms.checked_sub(cx.clock_ms())?;
    Some(Duration::from_millis(remaining_ms + 1))
}

/// The time until the next poll. A healthy verdict counts as the first poll.
fn time_until_poll(cx: &Context, live: &Live) -> Duration {
    if waits_at_plan(cx) {
        let last = live.polled_at.or(cx.run_started_at).unwrap_or_default();
        return (last + PLAN_POLL_INTERVAL).saturating_sub(cx.now);
    }
    let last = live.polled_at.or_else(|| healthy_verdict_at(cx));
    last.map_or(Duration::ZERO, |last| (last + POLL_INTERVAL).saturating_sub(cx.now))
}

fn healthy_verdict_at(cx: &Context) -> Option<Duration> {
    if cx.cluster().health != ClusterHealth::Healthy {
        return None;
    }
    Some(cx.run_started_at? + Duration::from_millis(cx.run.judged_ms.unwrap_or_default()))
}

/// A poll after the run's end, to which the lab and then the pages react.
#[derive(Clone, Copy)]
pub(crate) struct Poll {
    pub(crate) health: Health,
    is_first: bool,
}

/// Stores a poll's result. The effect logs it.
pub(crate) fn on_status(
    cx: &mut Context,
    live: &mut Live,
    mut status: Status,
) -> (Option<Poll>, Option<Effect>) {
    live.poll_pending = false;
    let shows_drill = polls::is_drilling(cx) && cx.page.is_drill();
    if shows_drill || cx.is_set_aside() {
        return (None, None);
    }
    if cx.hides_cause() {
        status.conceal_expiry();
    }

    let ms = cx.clock_ms();
    if !cx.running() {
        let poll = Poll { health: status.health(), is_first: cx.run.status.is_none() };
        let record = differs_from_log(cx, &status)
            .then(|| RunCommand::Record(vec![Event::StatusPolled(status.clone())]));
        apply_poll_after_run(cx, live, ms, status);
        return (Some(poll), record.map(Effect::Send));
    }

    if waits_at_plan(cx) {
        cx.run.refresh_survey(ms, &status);
    } else if cx.run.guidance.pause().is_some() {
        cx.run.apply_poll_during_run(ms, &status);
    }
    (None, None)
}

fn apply_poll_after_run(cx: &mut Context, live: &mut Live, ms: u64, status: Status) {
    let health = status.health();
    if health != Health::Unknown {
        live.vitals.add(ms, &status);
        cx.run.last_answered = Some((ms, status.clone()));
    }
    if polls::reaches_no_member(&status) {
        live.was_cut_off = true;
    } else if cx.run.status.as_ref().is_some_and(|(_, previous)| previous.health() != health) {
        applications::on_health_changed(live);
    }
    cx.run.set_status(ms, status);
}

/// Starts the check that `poll` calls for, if any.
pub(crate) fn check_after(cx: &Context, live: &mut Live, poll: Poll) -> Option<Effect> {
    if poll.health != Health::Unknown && has_outdated_check(cx, live) {
        return Some(Effect::Exit(Exit::AutomaticCheck));
    }
    repair_options::on_poll(cx, live, poll.is_first)
}

/// Whether the page's check has failed during an outage of this computer's network, and can be repeated.
fn has_outdated_check(cx: &Context, live: &Live) -> bool {
    live.was_cut_off && !cx.succeeded() && folder::may_check_again(cx)
}

/// Whether `status` differs from the state that the run log recorded last.
fn differs_from_log(cx: &Context, status: &Status) -> bool {
    match &cx.run.status {
        Some((_, previous)) => !status.has_same_state(previous),
        // The run's verdict has recorded a healthy cluster already.
        None => {
            status.health() != Health::Healthy || !status.cut_links().is_empty() || !cx.succeeded()
        }
    }
}
