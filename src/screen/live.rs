//! The cluster's live status. While the Cluster page is open, the members are polled every few
//! seconds with read-only client requests.

use std::time::Duration;

pub use crate::engine::status::{Health, MemberStatus, Status};
use crate::{
    cluster::MemberName,
    event::{observation::NodeSeen, state::NodeState},
    screen::{Context, Effect, PageId, RunCommand},
    steps::{diagnose::why_down::DownCause, training::faults::InjectedFault},
};

const POLL_INTERVAL: Duration = Duration::from_secs(3);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct State {
    /// The latest status, and when it arrived.
    last: Option<(Duration, Status)>,
    /// Some member was down while this page was open.
    was_unhealthy: bool,
    polled_at: Option<Duration>,
    /// The last poll has not returned yet.
    poll_pending: bool,
    /// The injected fault, until it is repaired.
    fault: Option<ActiveFault>,
}

#[derive(Clone, Debug, PartialEq)]
struct ActiveFault {
    kind: InjectedFault,
    nodes: Vec<MemberName>,
    /// When the fault became visible.
    since: Option<Duration>,
}

/// How long a fault is visible before there is a hint.
const HINT_DELAY: Duration = Duration::from_mins(1);

/// Whether the current page shows the status.
fn is_visible(cx: &Context) -> bool {
    let finished = cx.run.ended.is_some() && cx.replay.is_none();
    cx.capabilities.refresh && cx.page == PageId::Cluster && finished && cluster_exists(cx)
}

/// Whether there is a cluster to poll. No member responds before the first setup is done.
fn cluster_exists(cx: &Context) -> bool {
    let is_running = |node: &NodeState| node.up() || node.seen.as_ref().is_some_and(NodeSeen::runs);
    cx.succeeded() || cx.was_running || cx.run.nodes.iter().any(is_running)
}

/// Starts a poll if one is due.
pub(crate) fn tick(cx: &mut Context) -> Vec<Effect> {
    if !is_visible(cx) || cx.live.poll_pending || time_until_poll(cx) > Duration::ZERO {
        return Vec::new();
    }
    (cx.live.polled_at, cx.live.poll_pending) = (Some(cx.now), true);
    vec![Effect::Refresh]
}

/// The time until the next poll, if one is scheduled.
pub(crate) fn redraw_after(cx: &Context) -> Option<Duration> {
    (is_visible(cx) && !cx.live.poll_pending).then(|| time_until_poll(cx))
}

/// The time until the next poll. The run's verdict counts as the first poll.
fn time_until_poll(cx: &Context) -> Duration {
    let verdict_at = || {
        let after = Duration::from_millis(cx.run.judged_ms.unwrap_or_default());
        cx.run_started_at.map(|started_at| started_at + after)
    };
    let last = cx.live.polled_at.or_else(verdict_at);
    last.map_or(Duration::ZERO, |last| (last + POLL_INTERVAL).saturating_sub(cx.now))
}

pub(crate) fn on_status(cx: &mut Context, status: Status) {
    cx.live.was_unhealthy |= matches!(status.health(), Health::Degraded | Health::NoWrites);
    (cx.live.poll_pending, cx.live.last) = (false, Some((cx.now, status)));
}

/// Records when the injected fault first showed, which starts the hint timer.
pub(crate) fn mark_fault_visible(cx: &mut Context) {
    if let Some(active) = &mut cx.live.fault {
        active.since.get_or_insert(cx.now);
    }
}

/// Reports the injected fault as repaired once the cluster is healthy again.
pub(crate) fn check_repaired(cx: &mut Context) -> Vec<Effect> {
    let healthy = status(cx).is_some_and(|status| status.health() == Health::Healthy);
    let is_repaired = |active: &mut ActiveFault| healthy && active.since.is_some();
    let Some(ActiveFault { kind: fault, since: Some(since), .. }) =
        cx.live.fault.take_if(is_repaired)
    else {
        return Vec::new();
    };
    let seconds = cx.now.saturating_sub(since).as_secs();
    cx.notice = Some(format!("Repaired after {seconds} s. The fault was: {}.", fault.title()));
    vec![Effect::Send(RunCommand::Bookmark(format!(
        "Repaired after {seconds} s: {}",
        fault.title()
    )))]
}

/// Breaks practice machines, but never the leader.
pub(crate) fn inject_fault(cx: &mut Context, fault: InjectedFault) -> Vec<Effect> {
    let leader = cx.run.leader().and_then(|id| cx.run.name_of(id)).cloned();
    let names = cx.run.nodes.iter().rev().map(|node| node.plan.name.clone());
    let nodes = names.filter(|name| Some(name) != leader.as_ref()).take(fault.affected_members());
    let nodes: Vec<_> = nodes.collect();
    cx.live.fault = Some(ActiveFault { kind: fault, nodes: nodes.clone(), since: None });
    cx.notice = Some("Breaking it now. It takes a moment to show.".to_owned());
    let bookmark = Effect::Send(RunCommand::Bookmark(format!("Fault: {}", fault.title())));
    vec![bookmark, Effect::InjectFault { fault, nodes }]
}

pub(crate) fn on_fault_injected(cx: &mut Context, result: Result<(), String>) {
    if let Err(error) = result {
        (cx.live.fault, cx.notice) = (None, Some(format!("Nothing was broken: {error}.")));
    }
}

/// A hint for diagnosing the injected fault.
#[must_use]
pub fn hint(cx: &Context) -> Option<String> {
    let ActiveFault { kind: fault, nodes, since } = cx.live.fault.as_ref()?;
    let hint_due = cx.now.saturating_sub((*since)?) >= HINT_DELAY;
    Some(match nodes.first().filter(|_| hint_due) {
        Some(node) => format!("Hint: {}", fault.hint(node)),
        None => "Find out what is wrong: s opens a shell there. Repair does it for you.".to_owned(),
    })
}

/// The latest status; `None` if no member could be queried.
#[must_use]
pub fn status(cx: &Context) -> Option<&Status> {
    let (_, status) = cx.live.last.as_ref().filter(|_| is_visible(cx))?;
    (status.health() != Health::Unknown).then_some(status)
}

/// The last status, unless the cluster is healthy.
#[must_use]
pub fn if_unhealthy(cx: &Context) -> Option<&Status> {
    status(cx).filter(|status| status.health() != Health::Healthy)
}

/// The members that are down, excluding those that only lack a quorum.
#[must_use]
pub fn down_members(cx: &Context) -> Vec<&MemberStatus> {
    let members = || if_unhealthy(cx).into_iter().flat_map(|status| &status.members);
    let unresponsive: Vec<_> = members().filter(|member| member.response.is_err()).collect();
    if unresponsive.is_empty() {
        members().filter(|member| !member.is_up()).collect()
    } else {
        unresponsive
    }
}

/// Why the member is down; hidden while the user searches for an injected fault.
#[must_use]
pub fn down_cause<'a>(cx: &Context, member: &'a MemberStatus) -> Option<&'a DownCause> {
    let before_hint = |active: &ActiveFault| {
        active.since.is_none_or(|since| cx.now.saturating_sub(since) < HINT_DELAY)
    };
    member.cause.as_ref().filter(|_| !cx.live.fault.as_ref().is_some_and(before_hint))
}

/// The tail of etcd's log on the member `name`, if it is down.
#[must_use]
pub fn etcd_log<'a>(cx: &'a Context, name: &str) -> &'a [String] {
    let down = down_members(cx).into_iter().find(|member| member.name == name);
    down.and_then(|member| member.cause.as_ref()).map_or(&[], |cause| &cause.log)
}

/// The latest status of the member `name`.
#[must_use]
pub fn member<'a>(cx: &'a Context, name: &str) -> Option<&'a MemberStatus> {
    status(cx)?.members.iter().find(|member| member.name == name)
}

/// The database size limit in bytes: the smallest quota of any member.
#[must_use]
pub fn quota(cx: &Context) -> Option<u64> {
    status(cx)?.members.iter().filter_map(|member| member.quota_bytes).min()
}

/// When the latest status arrived, as `17:04:10`.
#[must_use]
pub fn last_poll_time(cx: &Context) -> Option<String> {
    let (received_at, _) = cx.live.last.as_ref()?;
    let since = received_at.saturating_sub(cx.run_started_at?);
    cx.clock(u64::try_from(since.as_millis()).ok()?)
}

/// Whether members were down, and all are up again.
#[must_use]
pub fn recovered(cx: &Context) -> bool {
    cx.live.was_unhealthy && status(cx).is_some_and(|status| status.health() == Health::Healthy)
}
