//! The current status of the cluster. While its page is open, the members are asked every few
//! seconds, as by any client, and nothing is changed.

use std::time::Duration;

pub use crate::engine::status::{Asked, Health, Status};
use crate::{
    cluster::MemberName,
    event::{observation::NodeSeen, state::NodeState},
    screen::{Context, Effect, Order, PageId},
    steps::{diagnose::why_down::WhyDown, training::faults::Mishap},
};

/// How often the members are asked.
const POLL_INTERVAL: Duration = Duration::from_secs(3);

/// The last status, and the fault to practice on.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct State {
    /// The last answer, and when it arrived.
    last: Option<(Duration, Status)>,
    /// Some member was down while this page was open.
    was_ill: bool,
    /// When the members were last asked.
    asked: Option<Duration>,
    /// The last poll has not returned yet.
    waits: bool,
    /// The fault that was caused on purpose.
    broken: Option<Broken>,
}

#[derive(Clone, Debug, PartialEq)]
struct Broken {
    mishap: Mishap,
    nodes: Vec<MemberName>,
    /// When the fault became visible.
    since: Option<Duration>,
}

/// How long a fault is visible before there is a hint.
const HINT_DELAY: Duration = Duration::from_mins(1);

/// Whether the current page shows the status.
fn shows(cx: &Context) -> bool {
    let finished = cx.run.ended.is_some() && cx.replay.is_none();
    cx.can.refresh && cx.page == PageId::Cluster && finished && exists(cx)
}

/// Whether there is a cluster to ask. Until the first setup is done, no answer is expected.
fn exists(cx: &Context) -> bool {
    let is_running = |node: &NodeState| node.up() || node.seen.as_ref().is_some_and(NodeSeen::runs);
    cx.ended_well() || cx.serves || cx.run.nodes.iter().any(is_running)
}

/// Asks the members if it is time to.
pub(crate) fn tick(cx: &mut Context) -> Vec<Effect> {
    if !shows(cx) || cx.live.waits || due_in(cx) > Duration::ZERO {
        return Vec::new();
    }
    (cx.live.asked, cx.live.waits) = (Some(cx.now), true);
    vec![Effect::Refresh]
}

/// How long the screen stays the same.
pub(crate) fn still_for(cx: &Context) -> Option<Duration> {
    (shows(cx) && !cx.live.waits).then(|| due_in(cx))
}

/// The run's verdict counts as the first answer.
fn due_in(cx: &Context) -> Duration {
    let verdict_at = || {
        let after = Duration::from_millis(cx.run.judged_ms.unwrap_or_default());
        cx.run_began.map(|started_at| started_at + after)
    };
    let last = cx.live.asked.or_else(verdict_at);
    last.map_or(Duration::ZERO, |last| (last + POLL_INTERVAL).saturating_sub(cx.now))
}

pub(crate) fn answered(cx: &mut Context, status: Status) {
    cx.live.was_ill |= matches!(status.health(), Health::Degraded | Health::NoWrites);
    (cx.live.waits, cx.live.last) = (false, Some((cx.now, status)));
}

/// The fault that was caused on purpose is visible now.
pub(crate) fn fault_shows(cx: &mut Context) {
    if let Some(broken) = &mut cx.live.broken {
        broken.since.get_or_insert(cx.now);
    }
}

/// A fault is repaired once the cluster is healthy again.
pub(crate) fn repaired(cx: &mut Context) -> Vec<Effect> {
    let healthy = status(cx).is_some_and(|status| status.health() == Health::Healthy);
    let is_repaired = |broken: &mut Broken| healthy && broken.since.is_some();
    let Some(Broken { mishap: fault, since: Some(since), .. }) =
        cx.live.broken.take_if(is_repaired)
    else {
        return Vec::new();
    };
    let seconds = cx.now.saturating_sub(since).as_secs();
    cx.said = Some(format!("Repaired after {seconds} s. The fault was: {}.", fault.title()));
    vec![Effect::Order(Order::Mark(format!("Repaired after {seconds} s: {}", fault.title())))]
}

/// Breaks practice machines, but never the leader.
pub(crate) fn damage(cx: &mut Context, fault: Mishap) -> Vec<Effect> {
    let leader = cx.run.leader().and_then(|id| cx.run.name_of(id)).cloned();
    let names = cx.run.nodes.iter().rev().map(|node| node.plan.name.clone());
    let nodes = names.filter(|name| Some(name) != leader.as_ref()).take(fault.members());
    let nodes: Vec<_> = nodes.collect();
    cx.live.broken = Some(Broken { mishap: fault, nodes: nodes.clone(), since: None });
    cx.said = Some("Something breaks now. It takes a moment to show.".to_owned());
    let mark = Effect::Order(Order::Mark(format!("Fault: {}", fault.title())));
    vec![mark, Effect::Damage { mishap: fault, nodes }]
}

pub(crate) fn damaged(cx: &mut Context, result: Result<(), String>) {
    if let Err(error) = result {
        (cx.live.broken, cx.said) = (None, Some(format!("Nothing was broken: {error}.")));
    }
}

/// Helps to find a fault that was caused on purpose.
#[must_use]
pub fn hint(cx: &Context) -> Option<String> {
    let Broken { mishap: fault, nodes, since } = cx.live.broken.as_ref()?;
    let hint_due = cx.now.saturating_sub((*since)?) >= HINT_DELAY;
    Some(match nodes.first().filter(|_| hint_due) {
        Some(node) => format!("Hint: {}", fault.hint(node)),
        None => "Find out what is wrong: s opens a shell there. Repair does it for you.".to_owned(),
    })
}

/// The last status; `None` if no member could be asked.
#[must_use]
pub fn status(cx: &Context) -> Option<&Status> {
    let (_, status) = cx.live.last.as_ref().filter(|_| shows(cx))?;
    (status.health() != Health::Unknown).then_some(status)
}

/// The last status, unless the cluster is healthy.
#[must_use]
pub fn ill(cx: &Context) -> Option<&Status> {
    status(cx).filter(|status| status.health() != Health::Healthy)
}

/// The members that are down. Those that only wait for them are not listed.
#[must_use]
pub fn down(cx: &Context) -> Vec<&Asked> {
    let members = || ill(cx).into_iter().flat_map(|status| &status.members);
    let silent: Vec<_> = members().filter(|member| member.said.is_err()).collect();
    if silent.is_empty() { members().filter(|member| !member.is_up()).collect() } else { silent }
}

/// Why the member is down; hidden while the user searches for an injected fault.
#[must_use]
pub fn why<'a>(cx: &Context, member: &'a Asked) -> Option<&'a WhyDown> {
    let before_hint = |broken: &Broken| {
        broken.since.is_none_or(|since| cx.now.saturating_sub(since) < HINT_DELAY)
    };
    member.why.as_ref().filter(|_| !cx.live.broken.as_ref().is_some_and(before_hint))
}

/// The end of etcd's log on that member's machine, if it is down.
#[must_use]
pub fn log<'a>(cx: &'a Context, name: &str) -> &'a [String] {
    let why = down(cx).into_iter().find(|member| member.name == name);
    why.and_then(|member| member.why.as_ref()).map_or(&[], |why| &why.log)
}

/// That member's last answer.
#[must_use]
pub fn member<'a>(cx: &'a Context, name: &str) -> Option<&'a Asked> {
    status(cx)?.members.iter().find(|member| member.name == name)
}

/// How large the database may become: the smallest quota counts.
#[must_use]
pub fn quota(cx: &Context) -> Option<u64> {
    status(cx)?.members.iter().filter_map(|member| member.quota_bytes).min()
}

/// When the last answer arrived, as `17:04:10`.
#[must_use]
pub fn at(cx: &Context) -> Option<String> {
    let (received_at, _) = cx.live.last.as_ref()?;
    let since = received_at.saturating_sub(cx.run_began?);
    cx.clock(u64::try_from(since.as_millis()).ok()?)
}

/// Whether members were down, and all are up again.
#[must_use]
pub fn recovered(cx: &Context) -> bool {
    cx.live.was_ill && status(cx).is_some_and(|status| status.health() == Health::Healthy)
}
