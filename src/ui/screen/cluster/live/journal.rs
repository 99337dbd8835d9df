//! Follows etcd's journal while the screen shows it: on the selected node, or in a drill, on the
//! member that has won the election.

use std::time::Duration;

use super::health::shows_failure;
use crate::{
    cluster::MemberName,
    logic::{
        run_view::drill::DrillState,
        survey::journal::{JournalTail, Topic},
    },
    ui::screen::{
        cluster::{ClusterJob, Effect, Live},
        frame::{Context, JobError, Overlay, PageId},
        run::polls,
    },
};

/// The pause between two reads while the journal fills the page.
const OVERLAY_INTERVAL: Duration = Duration::from_secs(1);
/// The pause between two reads while the journal is one panel of the page.
const PANEL_INTERVAL: Duration = Duration::from_secs(3);
/// The pause after a failed login, which a server may count toward a ban.
const RETRY_INTERVAL: Duration = Duration::from_mins(1);
/// After an outage, reading resumes as soon as the member answers a poll.
const QUICK_RETRIES: usize = 2;
/// The smallest window with a journal panel, in rows.
const MIN_ROWS_FOR_PANEL: u16 = 32;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct State {
    source: Option<(MemberName, Topic)>,
    /// `None` until the first read has ended.
    tail: Option<Result<JournalTail, JobError>>,
    read_at: Duration,
    is_pending: bool,
    /// How many reads have failed since the one that gave `tail`.
    failures: usize,
}

/// Whether `l` shows etcd's journal on this page. Elsewhere, it shows quorate's output.
pub fn is_available(cx: &Context, live: &Live) -> bool {
    let is_about_etcd =
        cx.page.is_drill() || (cx.page == PageId::Cluster && !shows_failure(cx, live));
    is_about_etcd && cx.capabilities.refresh && !cx.is_replay()
}

/// Whether a large window shows the journal in a panel. It does not while the user is searching for
/// the cause of a fault, which the journal would reveal.
pub fn has_panel(cx: &Context, live: &Live) -> bool {
    cx.page.is_drill() && is_available(cx, live) && !cx.hides_cause()
}

/// The member whose journal is shown. A stopped member's has only its own end, and no vote.
pub fn node(cx: &Context) -> Option<&MemberName> {
    let selected = &cx.selected()?.plan.name;
    let is_picked = cx.overlay.is_some() && cx.is_node_picked;
    let drill = cx.run.drill.as_ref().filter(|_| cx.page.is_drill() && !is_picked);
    Some(drill.and_then(DrillState::witness).unwrap_or(selected))
}

/// The panel of a drill has only the elections, which other entries would push out within a second.
pub fn topic(cx: &Context) -> Topic {
    if cx.overlay == Some(Overlay::Log) { Topic::All } else { Topic::Elections }
}

impl State {
    fn follows(&self, node: &MemberName, topic: Topic) -> bool {
        self.source.as_ref().is_some_and(|source| (&source.0, source.1) == (node, topic))
    }
}

/// The time until the next read, if one is scheduled.
pub(super) fn time_until_read(cx: &Context, live: &Live) -> Option<Duration> {
    let state = &live.journal;
    let node = node(cx)?;
    let interval = match cx.overlay {
        Some(Overlay::Log) if is_available(cx, live) => OVERLAY_INTERVAL,
        None if has_panel(cx, live) && cx.window.1 >= MIN_ROWS_FOR_PANEL => PANEL_INTERVAL,
        _ => return None,
    };
    if !state.follows(node, topic(cx)) {
        return Some(Duration::ZERO);
    }

    // New entries would move the lines that the user has scrolled to.
    let is_scrolled = cx.overlay.is_some() && cx.scroll.is_scrolled() && state.tail.is_some();
    let is_up = polls::member(cx, node.as_str()).is_some_and(|member| member.response.is_ok());
    let allowed = if is_up { QUICK_RETRIES } else { 0 };
    let has_failed = matches!(state.tail, Some(Err(_))) || state.failures > allowed;
    let interval = if has_failed { RETRY_INTERVAL } else { interval };
    (!state.is_pending && !is_scrolled).then(|| (state.read_at + interval).saturating_sub(cx.now))
}

/// Starts a read if one is due.
pub(super) fn tick(cx: &Context, live: &mut Live) -> Option<Effect> {
    if !time_until_read(cx, live)?.is_zero() {
        return None;
    }

    let (node, topic) = (node(cx)?.clone(), topic(cx));
    let state = &mut live.journal;
    if !state.follows(&node, topic) {
        state.source = Some((node.clone(), topic));
        state.tail = None;
    }
    state.is_pending = true;
    let cursor = state.tail.iter().flatten().map(|tail| tail.cursor.clone()).collect();
    Some(Effect::Job(ClusterJob::ReadJournal { node, cursor, topic }))
}

pub(crate) fn on_read(
    cx: &Context,
    live: &mut Live,
    node: &MemberName,
    topic: Topic,
    mut tail: Result<Option<JournalTail>, JobError>,
) {
    let state = &mut live.journal;
    if state.follows(node, topic) {
        if tail.is_err() && matches!(state.tail, Some(Ok(_))) {
            state.failures += 1;
        } else {
            state.failures = 0;
            if let (Topic::Elections, Ok(Some(newer))) = (topic, &mut tail)
                && let Some(Ok(earlier)) = state.tail.take()
            {
                newer.keep_older(earlier);
            }
            state.tail = tail.transpose().or(state.tail.take());
        }
        state.read_at = cx.now;
        state.is_pending = false;
    }
}

pub fn is_stale(live: &Live) -> bool {
    live.journal.failures > 0
}

/// The journal that is shown; `None` until it has been read.
pub fn tail<'a>(cx: &Context, live: &'a Live) -> Option<&'a Result<JournalTail, JobError>> {
    let state = &live.journal;
    if state.follows(node(cx)?, topic(cx)) { state.tail.as_ref() } else { None }
}

pub(crate) fn hint(cx: &Context, live: &Live) -> Option<&'static str> {
    is_available(cx, live).then_some("l shows etcd's own log")
}
