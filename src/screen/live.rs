//! The cluster's live status. While one of its pages is open, the members are polled every few
//! seconds with read-only client requests.

pub mod exercise;
pub mod repair_shell;

use std::time::Duration;

pub use self::{exercise::Exercise, repair_shell::RepairShell};
pub use crate::status::{Health, MemberStatus, Status};
use crate::{
    cluster::MemberName,
    event::{observation::NodeSeen, state::NodeState},
    history::exercises::{self, ExerciseRecord},
    screen::{Context, Effect, Job, PageId, RunCommand},
    status::DownCause,
};

const POLL_INTERVAL: Duration = Duration::from_secs(3);

#[derive(Clone, Debug, Default, PartialEq)]
pub struct State {
    polled_at: Option<Duration>,
    /// The last poll has not returned yet.
    poll_pending: bool,
    /// The status comes from a log, not from polls.
    is_recorded: bool,
    /// The injected fault, until it is repaired.
    pub exercise: Option<Exercise>,
    /// A sentence about the last exercise: who repaired which fault.
    pub last_repair: Option<String>,
    /// Set while a shell is open to repair a member.
    pub shell: Option<RepairShell>,
}

impl State {
    /// Starts with the exercise that an earlier run left unrepaired.
    #[must_use]
    pub fn resume(exercise: Option<ExerciseRecord>) -> Self {
        Self { exercise: exercise.and_then(Exercise::resume), ..Self::default() }
    }
}

/// Whether the current page shows the status.
fn is_visible(cx: &Context) -> bool {
    let has_source = cx.capabilities.refresh || cx.live.is_recorded;
    let pages = [PageId::Cluster, PageId::Changes, PageId::Backups, PageId::Edit];
    let is_open = pages.contains(&cx.page) || cx.live.shell.is_some();
    has_source && is_open && cx.run.ended.is_some() && cluster_exists(cx)
}

fn can_poll(cx: &Context) -> bool {
    let is_injecting = cx.live.exercise.as_ref().is_some_and(Exercise::is_injecting);
    is_visible(cx) && !cx.live.is_recorded && !cx.live.poll_pending && !is_injecting
}

/// Whether there is a cluster to poll. No member responds before the first setup is done.
fn cluster_exists(cx: &Context) -> bool {
    let is_running = |node: &NodeState| node.up() || node.seen.as_ref().is_some_and(NodeSeen::runs);
    cx.succeeded() || cx.run.was_running || cx.run.nodes.iter().any(is_running)
}

/// Starts a poll if one is due.
pub(crate) fn tick(cx: &mut Context) -> Vec<Effect> {
    if !can_poll(cx) || time_until_poll(cx) > Duration::ZERO {
        return Vec::new();
    }
    (cx.live.polled_at, cx.live.poll_pending) = (Some(cx.now), true);
    [Effect::Job(Job::Refresh)].into_iter().chain(repair_shell::probe(cx)).collect()
}

/// The time until the next poll, if one is scheduled.
pub(crate) fn redraw_after(cx: &Context) -> Option<Duration> {
    can_poll(cx).then(|| time_until_poll(cx))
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

pub(crate) fn on_status(cx: &mut Context, status: Status) -> Vec<Effect> {
    let health = status.health();
    let is_news = match &cx.run.status {
        Some((_, previous)) => !status.has_same_state(previous),
        // The run's verdict has recorded a healthy cluster already.
        None => health != Health::Healthy || !cx.succeeded(),
    };
    let record = is_news.then(|| Effect::Send(RunCommand::Record(vec![status.clone().into()])));
    cx.run.set_status(cx.clock_ms(), status);
    cx.live.poll_pending = false;
    let exercise =
        (health != Health::Unknown).then(|| exercise::on_poll(cx, health == Health::Healthy));
    record.into_iter().chain(exercise.into_iter().flatten()).collect()
}

/// Shows the status and the exercise that a recorded run has at this moment.
pub(crate) fn follow_recording(cx: &mut Context) {
    let exercise = cx.run.status.as_ref().and_then(|_| exercises::in_replay(&cx.run));
    cx.live = State { is_recorded: true, ..State::resume(exercise) };
}

/// Whether a run of `up` may help a cluster that a poll has found unhealthy.
#[must_use]
pub fn may_repair(cx: &Context) -> bool {
    if_unhealthy(cx).is_some_and(|status| !status.is_partitioned())
}

/// The leader at the last poll, or else at the end of the run.
fn leader(cx: &Context) -> Option<MemberName> {
    let polled = status(cx).into_iter().flat_map(|status| &status.members);
    let polled = polled.filter_map(|member| member.response.as_ref().ok());
    let mut reports = polled.chain(cx.run.nodes.iter().filter_map(|node| node.member.as_ref()));
    reports.find(|seen| seen.leader == Some(seen.id)).map(|seen| seen.node.clone())
}

/// The latest status; `None` if no member could be queried.
#[must_use]
pub fn status(cx: &Context) -> Option<&Status> {
    let (_, status) = cx.run.status.as_ref().filter(|_| is_visible(cx))?;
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

/// Selects a member that is down, unless one is selected already.
pub(crate) fn select_down_member(cx: &mut Context) {
    let down = down_members(cx);
    let is_down = |index: &usize| {
        let name = cx.run.nodes.get(*index).map(|node| node.plan.name.as_str());
        down.iter().any(|member| Some(member.name.as_str()) == name)
    };
    cx.node = [cx.node].into_iter().chain(0..cx.run.nodes.len()).find(is_down).unwrap_or(cx.node);
}

/// Why the member is down; hidden while the user searches for an injected fault.
#[must_use]
pub fn down_cause<'a>(cx: &Context, member: &'a MemberStatus) -> Option<&'a DownCause> {
    member.cause.as_ref().filter(|_| cx.live.exercise.as_ref().is_none_or(Exercise::is_revealed))
}

/// Why the member is not up, as a lower-case clause: its cause if known, or else the symptom.
#[must_use]
pub fn describe_problem(cx: &Context, member: &MemberStatus) -> Option<String> {
    down_cause(cx, member).map(|cause| cause.message.clone()).or_else(|| member.problem())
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
    cx.clock(cx.run.status.as_ref()?.0)
}

/// Whether members were down, and all are up again.
#[must_use]
pub fn recovered(cx: &Context) -> bool {
    cx.run.was_unhealthy && status(cx).is_some_and(|status| status.health() == Health::Healthy)
}
