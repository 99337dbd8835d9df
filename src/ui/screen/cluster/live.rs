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

use std::{path::PathBuf, time::Duration};

use crate::{
    cluster::MemberName,
    event::{
        Intent,
        observation::{MemberSeen, NodeSeen},
        state::{Link, NodeState},
    },
    logic::{
        run_view::{FRESH_MS, cluster::ClusterHealth, lab_work::LabWork},
        status::{DownCause, Obstacle},
        training::{course::Course, exercise::Exercise},
    },
    runtime::{
        engine::RunCommand,
        history::{
            exercises::{self, ExerciseRecord},
            runs::Run,
        },
    },
    ui::screen::{
        frame::{Context, Effect, Exit, PageId},
        lab::{exercise, repair_shell},
        model::job::Job,
    },
};
pub use crate::{
    logic::status::{Health, MemberStatus, Status},
    ui::screen::lab::{exercise::Attempt, repair_shell::RepairShell},
};

const POLL_INTERVAL: Duration = Duration::from_secs(3);
const PLAN_POLL_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Clone, Debug, Default, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct State {
    polled_at: Option<Duration>,
    /// The last poll has not returned yet.
    poll_pending: bool,
    /// The status comes from a log, not from polls.
    is_recorded: bool,
    /// The last poll that any member has answered, with its time in the run.
    last_answered: Option<(u64, Status)>,
    /// A poll has reached no member.
    was_cut_off: bool,
    /// The exercise in progress.
    pub exercise: Option<Attempt>,
    /// The earlier exercises of this lab, oldest first.
    pub history: Vec<ExerciseRecord>,
    /// What else the student has done in the earlier runs of this lab.
    pub earlier: LabWork,
    /// The report that was saved last.
    pub report: Option<PathBuf>,
    /// The lab's cluster was restarted after an exam. Its state is unknown until a new run checks
    /// it.
    pub awaits_check: bool,
    /// A sentence about how the last exercise ended.
    pub last_result: Option<String>,
    /// Set while a shell is open to repair a member, or to do an exercise.
    pub shell: Option<RepairShell>,
    pub vitals: vitals::Vitals,
    journal: journal::State,
    repair_options: repair_options::State,
}

impl State {
    /// Starts with the exercises of earlier runs. The last one may be in progress.
    pub fn resume(course: &'static Course, mut history: Vec<ExerciseRecord>) -> Self {
        let unfinished = history.pop_if(|record| record.end.is_none());
        let exercise = unfinished.and_then(|record| Attempt::resume(course, record));
        Self { exercise, history, ..Self::default() }
    }

    /// Starts with everything that the student has done in these runs.
    pub fn after(course: &'static Course, lab: &[Run]) -> Self {
        let earlier = LabWork::of(lab.iter().map(|run| &run.state));
        Self { earlier, ..Self::resume(course, exercises::list(lab)) }
    }

    /// The exercise in progress, if it is an exam.
    pub fn exam(&self) -> Option<&Attempt> {
        self.exercise.as_ref().filter(|attempt| attempt.exercise.is_exam())
    }

    /// Whether the lab's cluster is stopped for an exam, or has not been checked since. This run's
    /// view of the cluster is then out of date.
    pub fn is_set_aside_for_exam(&self) -> bool {
        self.exam().is_some() || self.awaits_check
    }

    /// The exercise in progress, if it is a fault.
    pub fn fault(&self) -> Option<&Attempt> {
        self.exercise.as_ref().filter(|attempt| attempt.exercise.is_fault())
    }

    /// The exercise in progress, if it is a tutorial.
    pub fn tutorial(&self) -> Option<&Attempt> {
        self.exercise.as_ref().filter(|attempt| attempt.exercise.is_tutorial())
    }

    /// Whether the user is still searching for the cause of a fault.
    pub fn hides_cause(&self) -> bool {
        self.exercise.as_ref().is_some_and(Attempt::hides_cause)
    }
}

/// Whether the members are polled, or were when the run was recorded.
pub(crate) fn has_polls(cx: &Context) -> bool {
    cx.capabilities.refresh || (cx.live.is_recorded && cx.run.status.is_some())
}

/// Whether the current page shows the status.
pub(crate) fn is_visible(cx: &Context) -> bool {
    let has_source =
        (cx.capabilities.refresh || cx.live.is_recorded) && !cx.live.is_set_aside_for_exam();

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
    let awaits_drill = cx.page == PageId::Drill && !is_drilling(cx);
    let is_open = pages.contains(&cx.page) || awaits_drill || cx.live.shell.is_some();
    let shows_result = is_open && cx.run.ended.is_some() && cluster_exists(cx);

    // While a guided change waits, the run does not survey the members.
    let is_paused = cx.running() && cx.run.guidance.pause().is_some() && cx.page != PageId::Review;
    has_source && (is_paused || shows_result)
}

/// Whether a check has found the cluster unhealthy or out of reach, and the first poll is still under way. That poll
/// decides which menu the Cluster page has, so the page offers none until then.
pub(crate) fn awaits_first_poll(cx: &Context) -> bool {
    use ClusterHealth::{Degraded, NoQuorum, NoWrites};

    cx.run.has_intent(Intent::Check)
        && cx.run.status.is_none()
        && !cx.live.is_recorded
        && is_visible(cx)
        && health::shows_failure(cx)
        && (matches!(cx.cluster().health, Degraded | NoQuorum | NoWrites)
            || cx.run.has_reached_no_node())
}

/// Whether the plan for an existing cluster waits for the user, while its survey grows old.
fn waits_at_plan(cx: &Context) -> bool {
    cx.capabilities.refresh
        && cx.page == PageId::Review
        && cx.running()
        && cx.run.was_running
        && !cx.run.went
}

fn is_drilling(cx: &Context) -> bool {
    cx.run.drill.as_ref().is_some_and(|drill| !drill.ended)
}

fn can_poll(cx: &Context) -> bool {
    let is_injecting = cx.live.fault().is_some_and(Attempt::is_setting_up);
    (is_visible(cx) || waits_at_plan(cx))
        && !cx.live.is_recorded
        && !cx.live.poll_pending
        && !is_injecting
}

/// Whether there is a cluster to poll. No member responds before the first setup is done.
fn cluster_exists(cx: &Context) -> bool {
    // A fault can leave no trace of the cluster.
    if cx.run.has_no_cluster() && cx.live.fault().is_none() {
        return false;
    }

    let is_running = |node: &NodeState| node.up() || node.seen.as_ref().is_some_and(NodeSeen::runs);
    let was_up = cx.succeeded() || cx.run.was_running || cx.live.fault().is_some();
    was_up
        || cx.run.nodes.iter().any(is_running)
        || cx.run.needs_poll()
        || cx.run.has_reached_no_node()
}

/// Starts the reads that are due.
pub(crate) fn tick(cx: &mut Context) -> Vec<Effect> {
    poll(cx).into_iter().chain(journal::tick(cx)).collect()
}

fn poll(cx: &mut Context) -> Vec<Effect> {
    if !can_poll(cx) || time_until_poll(cx) > Duration::ZERO {
        return Vec::new();
    }
    cx.live.polled_at = Some(cx.now);
    cx.live.poll_pending = true;
    [Effect::Job(Job::Refresh)].into_iter().chain(repair_shell::probe(cx)).collect()
}

/// The time until the next poll or journal read, or until the members' last known state is too old
/// to show.
pub(crate) fn redraw_after(cx: &Context) -> Option<Duration> {
    let poll = can_poll(cx).then(|| time_until_poll(cx));
    [poll, journal::time_until_read(cx), time_until_stale(cx)].into_iter().flatten().min()
}

/// The time until the status on the screen is too old to show.
fn time_until_stale(cx: &Context) -> Option<Duration> {
    if !is_visible(cx) {
        return None;
    }
    let fresh_until_ms = cx.cluster().seen_ms? + FRESH_MS;
    let remaining_ms = fresh_until_ms.checked_sub(cx.clock_ms())?;
    Some(Duration::from_millis(remaining_ms + 1))
}

/// The time until the next poll. A healthy verdict counts as the first poll.
fn time_until_poll(cx: &Context) -> Duration {
    if waits_at_plan(cx) {
        let last = cx.live.polled_at.or(cx.run_started_at).unwrap_or_default();
        return (last + PLAN_POLL_INTERVAL).saturating_sub(cx.now);
    }
    let last = cx.live.polled_at.or_else(|| healthy_verdict_at(cx));
    last.map_or(Duration::ZERO, |last| (last + POLL_INTERVAL).saturating_sub(cx.now))
}

fn healthy_verdict_at(cx: &Context) -> Option<Duration> {
    if cx.cluster().health != ClusterHealth::Healthy {
        return None;
    }
    Some(cx.run_started_at? + Duration::from_millis(cx.run.judged_ms.unwrap_or_default()))
}

pub(crate) fn on_status(cx: &mut Context, mut status: Status) -> Vec<Effect> {
    cx.live.poll_pending = false;
    let shows_drill = is_drilling(cx) && cx.page == PageId::Drill;
    if shows_drill || cx.live.is_set_aside_for_exam() {
        return Vec::new();
    }

    if cx.live.hides_cause() {
        status.conceal_expiry();
    }
    if !cx.running() {
        return apply_poll_after_run(cx, status);
    }
    let ms = cx.clock_ms();
    if waits_at_plan(cx) {
        cx.run.refresh_survey(ms, &status);
    } else if cx.run.guidance.pause().is_some() {
        cx.run.apply_poll_during_run(ms, &status);
    }
    Vec::new()
}

fn apply_poll_after_run(cx: &mut Context, status: Status) -> Vec<Effect> {
    let mut effects = Vec::new();
    if differs_from_log(cx, &status) {
        effects.push(Effect::Send(RunCommand::Record(vec![status.clone().into()])));
    }

    let ms = cx.clock_ms();
    let health = status.health();
    let is_first_poll = cx.run.status.is_none();
    if health != Health::Unknown {
        cx.live.vitals.add(ms, &status);
        cx.live.last_answered = Some((ms, status.clone()));
    }
    if !reaches_no_member(&status)
        && cx.run.status.as_ref().is_some_and(|(_, previous)| previous.health() != health)
    {
        applications::on_health_changed(cx);
    }
    cx.live.was_cut_off |= reaches_no_member(&status);
    cx.run.set_status(ms, status);

    if health != Health::Unknown {
        effects.extend(exercise::on_poll(cx, health == Health::Healthy));
    }
    if health != Health::Unknown && has_outdated_check(cx) {
        effects.push(Effect::Exit(Exit::AutomaticCheck));
    } else {
        effects.extend(repair_options::on_poll(cx, is_first_poll));
    }
    effects
}

/// Whether the page's check has failed during an outage of this computer's network, and can be repeated.
fn has_outdated_check(cx: &Context) -> bool {
    cx.live.was_cut_off && !cx.succeeded() && folder::may_check_again(cx)
}

/// Whether `status` differs from the state that the run log recorded last.
fn differs_from_log(cx: &Context, status: &Status) -> bool {
    match &cx.run.status {
        Some((_, previous)) => !status.has_same_state(previous),
        // The run's verdict has recorded a healthy cluster already.
        None => status.health() != Health::Healthy || !cx.succeeded(),
    }
}

/// Shows the status and the exercise that a recorded run has at this moment.
pub(crate) fn follow_recording(cx: &mut Context) {
    let exercise = exercises::in_replay(&cx.run).filter(|record| {
        cx.run.status.is_some()
            || cx.run.shell_purpose.is_some()
            || cx.course.exercise(&record.id.name).is_some_and(Exercise::is_exam)
    });
    cx.live = State { is_recorded: true, ..State::resume(cx.course, Vec::from_iter(exercise)) };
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

fn reaches_no_member(status: &Status) -> bool {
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
    cx.live.last_answered.as_ref().map(|(ms, _)| *ms).or(verdict_ms)
}

/// The source of the details, which stay while no member answers.
fn last_known(cx: &Context) -> Option<&Status> {
    status(cx).or(cx.live.last_answered.as_ref().filter(|_| is_visible(cx)).map(|(_, last)| last))
}

/// The last status, unless the cluster is healthy.
pub fn if_unhealthy(cx: &Context) -> Option<&Status> {
    status(cx).filter(|status| status.health() != Health::Healthy)
}

/// The members that are down, excluding those that only lack a quorum.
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
    let mut down = down_members(cx);
    // Without a quorum, members that an exercise has not touched can be down too.
    let broken = cx.live.fault().map(|fault| fault.record.nodes.as_slice()).unwrap_or_default();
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
    if cx.live.hides_cause() { status.symptoms() } else { status.sentences() }
}

/// The [`sentences`] on one line.
pub fn headline(cx: &Context, status: &Status) -> String {
    sentences(cx, status).join(" ").trim_end().to_owned()
}

/// Why the member is down; hidden while the user searches for an injected fault.
pub fn down_cause<'a>(cx: &Context, member: &'a MemberStatus) -> Option<&'a DownCause> {
    if cx.live.hides_cause() { None } else { member.cause.as_ref() }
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
    cx.capabilities.refresh && !cx.live.is_recorded
}

/// What the member `name` last reported: to a poll, or else to the run.
pub fn report<'a>(cx: &'a Context, name: &str) -> Option<&'a MemberSeen> {
    let mut members = last_known(cx).into_iter().flat_map(|status| &status.members);
    if let Some(polled) = members.find(|member| member.name == name) {
        return polled.response.as_ref().ok();
    }
    cx.run.nodes.iter().find(|node| node.plan.name.as_str() == name)?.member.as_ref()
}
