//! What the latest poll of the members says, as far as the current page may show it.

use crate::{
    cluster::MemberName,
    logic::{
        run_view::{
            cluster::ClusterHealth,
            node::{Link, NodeState},
        },
        status::{DownCause, Health, MemberStatus, Obstacle, Status},
        survey::MemberAnswer,
    },
    ui::screen::frame::{Context, PageId},
};

/// Whether the members are polled, or were when the run was recorded.
pub(crate) fn has_polls(cx: &Context) -> bool {
    cx.capabilities.refresh || (cx.is_recorded() && cx.run.status.is_some())
}

/// Whether the current page shows the status.
pub(crate) fn is_visible(cx: &Context) -> bool {
    let has_source = (cx.capabilities.refresh || cx.is_recorded()) && !cx.is_set_aside();

    let pages = [
        PageId::Cluster,
        PageId::Commands,
        PageId::Changes,
        PageId::Backups,
        PageId::Connect,
        PageId::Edit,
        PageId::Exercises,
    ];
    // A drill watches the members itself.
    let awaits_drill = cx.page.is_drill() && !is_drilling(cx);
    let is_open = pages.contains(&cx.page) || awaits_drill || cx.additions.has_repair_shell;
    let shows_result = is_open && cx.run.ended.is_some() && cluster_exists(cx);

    // While a guided change waits, the run does not survey the members.
    let is_paused = cx.running() && cx.run.guidance.pause().is_some() && cx.page != PageId::Review;
    has_source && (is_paused || shows_result)
}

pub(crate) fn is_drilling(cx: &Context) -> bool {
    cx.run.drill.as_ref().is_some_and(|drill| !drill.ended)
}

/// Whether there is a cluster to poll. No member responds before the first setup is done.
fn cluster_exists(cx: &Context) -> bool {
    // A fault can leave no trace of the cluster.
    if cx.run.has_no_cluster() && cx.planned_fault().is_none() {
        return false;
    }

    let is_running =
        |node: &NodeState| node.up() || node.seen.as_ref().is_some_and(|seen| seen.is_running);
    let was_up = cx.succeeded() || cx.run.was_running || cx.planned_fault().is_some();
    was_up
        || cx.run.nodes.iter().any(is_running)
        || cx.run.needs_poll()
        || cx.run.has_reached_no_node()
}

/// `None` during an election, and if it is not known.
pub(crate) fn leader(cx: &Context) -> Option<MemberName> {
    let cluster = cx.cluster();
    cluster.members.get(cluster.leader()?)?.name.parse().ok()
}

/// The latest status; `None` if no member could be queried, or not lately.
pub fn status(cx: &Context) -> Option<&Status> {
    if !is_visible(cx) {
        return None;
    }
    let (_, status) = cx.run.status.as_ref()?;
    (status.health() != Health::Unknown && cx.cluster().health != ClusterHealth::Unknown)
        .then_some(status)
}

pub(crate) fn reaches_no_member(status: &Status) -> bool {
    status.health() == Health::Unknown
        && matches!(status.obstacle(), Some(Obstacle::Network | Obstacle::NoRoute))
}

/// Whether this computer has lost all members, or has never reached one.
pub(crate) fn is_cut_off(cx: &Context) -> bool {
    let is_silent = cx.run.status.as_ref().is_some_and(|(_, status)| reaches_no_member(status));
    // If a failed run has all its logins, and no poll was ever answered, its findings know better.
    let lacks_login = cx.run.nodes.iter().any(|node| !matches!(node.link, Link::Up { .. }));
    is_silent && (last_answer_ms(cx).is_some() || lacks_login)
}

/// When this page last heard from a member, as a time in the run.
pub(crate) fn last_answer_ms(cx: &Context) -> Option<u64> {
    let verdict_ms = cx.run.judged_ms.filter(|_| cx.succeeded());
    cx.run.last_answered.as_ref().map(|(ms, _)| *ms).or(verdict_ms)
}

/// The source of the details, which stay while no member answers.
fn last_known(cx: &Context) -> Option<&Status> {
    status(cx).or(cx.run.last_answered.as_ref().filter(|_| is_visible(cx)).map(|(_, last)| last))
}

/// The last status, unless the cluster is healthy.
pub fn if_unhealthy(cx: &Context) -> Option<&Status> {
    status(cx).filter(|status| status.health() != Health::Healthy)
}

/// The members that are down, excluding those that only lack a quorum.
pub fn down_members(cx: &Context) -> Vec<&MemberStatus> {
    let members = || if_unhealthy(cx).into_iter().flat_map(Status::established);
    let unresponsive: Vec<_> = members().filter(|member| member.response.is_err()).collect();
    if unresponsive.is_empty() {
        members().filter(|member| !member.is_up()).collect()
    } else {
        unresponsive
    }
}

/// Selects a member that is down, unless one is selected already.
pub(crate) fn select_down_member(cx: &mut Context) {
    let mut down = down_members(cx);
    // Without a quorum, members that a planned fault has not touched can be down too.
    let broken = cx.planned_fault().map_or_default(|fault| fault.nodes.as_slice());
    let is_broken = |member: &&MemberStatus| broken.iter().any(|node| node.as_str() == member.name);
    if down.iter().any(is_broken) {
        down.retain(is_broken);
    }

    let is_down = |index: &usize| {
        let name = cx.run.nodes.get(*index).map(|node| node.plan.name.as_str());
        down.iter().any(|member| Some(member.name.as_str()) == name)
    };
    cx.node = [cx.node].into_iter().chain(0..cx.run.nodes.len()).find(is_down).unwrap_or(cx.node);
}

/// The cluster's state and what it means, without the cause of a fault that the user is to find.
pub fn sentences(cx: &Context, status: &Status) -> [String; 2] {
    if cx.hides_cause() { status.symptoms() } else { status.sentences() }
}

/// The [`sentences`] on one line.
pub fn headline(cx: &Context, status: &Status) -> String {
    sentences(cx, status).join(" ").trim_end().to_owned()
}

/// Why the member is down; hidden while the user searches for an injected fault.
pub fn down_cause<'a>(cx: &Context, member: &'a MemberStatus) -> Option<&'a DownCause> {
    if cx.hides_cause() { None } else { member.cause.as_ref() }
}

/// Why the member is not up, as a lower-case clause: its cause if known, or else the symptom.
pub fn describe_problem(cx: &Context, member: &MemberStatus) -> Option<String> {
    down_cause(cx, member).map(|cause| cause.message.clone()).or_else(|| member.problem())
}

/// The tail of etcd's log on the member `name`, if it is down.
pub fn etcd_log<'a>(cx: &'a Context, name: &str) -> &'a [String] {
    let down = down_members(cx).into_iter().find(|member| member.name == name);
    down.and_then(|member| member.cause.as_ref()).map_or(&[], |cause| &cause.log)
}

/// The latest status of the member `name`.
pub fn member<'a>(cx: &'a Context, name: &str) -> Option<&'a MemberStatus> {
    status(cx)?.members.iter().find(|member| member.name == name)
}

/// The database size limit in bytes: the smallest quota of any member.
pub fn quota(cx: &Context) -> Option<u64> {
    last_known(cx)?.members.iter().filter_map(|member| member.quota_bytes).min()
}

/// When the latest status arrived, as `17:04:10`.
pub fn last_poll_time(cx: &Context) -> Option<String> {
    cx.clock(cx.run.status.as_ref()?.0)
}

/// Whether members were down, and all are up again.
pub fn recovered(cx: &Context) -> bool {
    cx.run.was_unhealthy && status(cx).is_some_and(|status| status.health() == Health::Healthy)
}

/// Whether polls feed the vital signs. A log has only the polls that found a change.
pub fn has_vitals(cx: &Context) -> bool {
    cx.capabilities.refresh && !cx.is_recorded()
}

/// What the member `name` last reported: to a poll, or else to the run.
pub fn report<'a>(cx: &'a Context, name: &str) -> Option<&'a MemberAnswer> {
    let mut members = last_known(cx).into_iter().flat_map(|status| &status.members);
    if let Some(polled) = members.find(|member| member.name == name) {
        return polled.response.as_ref().ok();
    }
    cx.run.nodes.iter().find(|node| node.plan.name.as_str() == name)?.member.as_ref()
}
