//! Tells `QUORATE_LOG` what a run was asked to do, what it has observed, and what it has decided.
//!
//! Users attach that file to bug reports. Log only names of members and flags, IDs, numbers and enums made of
//! those. Free text, such as an error or a finding's evidence, can quote a script's output.

use itertools::Itertools;
use tracing::{Level, debug, field, info};

use crate::{
    cluster::{Cluster, EtcdVersion, MemberId},
    logic::{
        plan::{Change, MemberEntry, NodeIndex, Observed, Plan, Reason, Round, Unit},
        reconcile::Assessment,
        record::{Event, Intent},
        steps::{Consents, Operation},
    },
    runtime::engine::config::RunConfig,
};

/// What a run does after a survey.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// The plan that Preflight has made.
    Planned(Plan),
    Run(Round),
    /// The user has not allowed the next change yet.
    Paused(Change),
    /// The planner is not asked until another survey is complete, for this reason.
    SurveyAgain(&'static str),
    /// The obstacle may pass, so the planner is asked again.
    Waiting(Reason),
    Refused(Reason),
    /// No change is possible. Verify reports why.
    Blocked(Reason),
    Done,
}

/// Remembers the last lines, so that a poll that finds nothing new logs nothing.
#[derive(Default)]
pub(super) struct PlannerLog {
    members: Vec<ObservedMember>,
    outcome: Option<Outcome>,
}

impl PlannerLog {
    pub(super) fn record(&mut self, config: &RunConfig, assessment: &Assessment, outcome: Outcome) {
        if !tracing::enabled!(Level::INFO) {
            return;
        }
        let members = observed_members(assessment);
        // A round is carried out each time, so it is never a mere repetition.
        let is_new = matches!(outcome, Outcome::Run(_)) || self.outcome.as_ref() != Some(&outcome);

        if is_new || members != self.members {
            for member in &members {
                member.log(&config.cluster);
            }
        }
        if is_new {
            log_outcome(config, assessment, &outcome);
        }

        self.members = members;
        self.outcome = Some(outcome);
    }
}

/// A node in the cluster file, or a listed member without one. It has no revision or Raft index,
/// because those change with every poll.
#[derive(PartialEq, Eq)]
struct ObservedMember {
    index: Option<NodeIndex>,
    id: Option<MemberId>,
    state: &'static str,
    role: &'static str,
    is_leader: bool,
    /// `None` if the node was not read.
    unit: Option<Unit>,
    has_data: Option<bool>,
    version: Option<EtcdVersion>,
}

impl ObservedMember {
    fn new(
        observed: &Observed,
        index: Option<NodeIndex>,
        id: Option<MemberId>,
        entry: Option<&MemberEntry>,
    ) -> Self {
        let node = index.and_then(|index| *observed.nodes.get(index)?);
        let report = observed.reports.iter().find(|report| Some(report.id) == id);

        let state = match (report, node) {
            (Some(report), _) if Some(report.cluster) != observed.cluster => "other-cluster",
            (Some(report), _) if report.consistent => "serving",
            (Some(_), _) => "answering",
            (None, Some(node)) if node.unit.has_process() => "silent",
            (None, Some(_)) => "down",
            (None, None) => "unknown",
        };
        let role = match entry {
            Some(entry) if entry.learner => "learner",
            Some(_) => "voter",
            None => "none",
        };

        Self {
            index,
            id,
            state,
            role,
            is_leader: report.is_some_and(|report| report.is_leader),
            unit: node.map(|node| node.unit),
            has_data: node.map(|node| node.data.is_some()),
            version: report.and_then(|report| report.version),
        }
    }

    fn log(&self, cluster: &Cluster) {
        let member = self.index.and_then(|index| cluster.members.get(index));
        debug!(
            node = member.map(|member| field::display(&member.name)),
            // A `Reason` refers to a node by this index.
            index = self.index,
            id = self.id.map(field::display),
            state = %self.state,
            role = %self.role,
            leader = self.is_leader,
            unit = self.unit.map(field::debug),
            has_data = self.has_data,
            version = self.version.map(field::display),
            "planner: observed"
        );
    }
}

/// The nodes in the order of the cluster file, and then the other members.
fn observed_members(assessment: &Assessment) -> Vec<ObservedMember> {
    let observed = &assessment.observed;
    let list = member_list(assessment);

    let mut members = Vec::new();
    for (index, node) in observed.nodes.iter().enumerate() {
        // A node whose address has changed is found by its data, not by its peer URL.
        let id_in_data = node.and_then(|node| node.data).map(|data| data.member);
        let entry = match id_in_data {
            Some(id) => list.iter().find(|entry| entry.id == id),
            None => list.iter().find(|entry| entry.node == Some(index)),
        };
        let id = id_in_data.or(entry.map(|entry| entry.id));
        members.push(ObservedMember::new(observed, Some(index), id, entry));
    }

    for entry in &list {
        if members.iter().all(|member| member.id != Some(entry.id)) {
            members.push(ObservedMember::new(observed, None, Some(entry.id), Some(entry)));
        }
    }
    members
}

/// The current member list or, without a quorum, the one that the planner assumes.
fn member_list(assessment: &Assessment) -> Vec<MemberEntry> {
    let Some(cluster) = assessment.observed.cluster else { return Vec::new() };
    let reports = assessment.observed.reports.iter();
    let mut serving = reports.filter(|report| report.consistent && report.cluster == cluster);
    let current = serving.find_map(|report| report.members.clone());
    current.unwrap_or_else(|| assessment.situation().last_known_members())
}

fn log_outcome(config: &RunConfig, assessment: &Assessment, outcome: &Outcome) {
    let cluster = &config.cluster;
    match outcome {
        // The other runs do not carry out their plans.
        Outcome::Planned(_) if config.intent != Intent::Up => {}
        Outcome::Planned(plan) => log_plan(cluster, assessment, plan),
        Outcome::Run(round) => log_round(cluster, round),
        Outcome::Paused(change) => log_change(cluster, change, "waiting for the user"),
        Outcome::SurveyAgain(reason) => info!(reason, "planner: waiting"),
        Outcome::Waiting(reason) => info!(?reason, "planner: waiting"),
        Outcome::Refused(reason) => info!(?reason, "planner: refused"),
        Outcome::Blocked(reason) => info!(?reason, "planner: blocked"),
        Outcome::Done => info!("planner: done"),
    }
}

/// Logs what the planner sees and decides outside a run, as for `plan --live`.
pub(crate) fn log_assessment(cluster: &Cluster, assessment: &Assessment) {
    if !tracing::enabled!(Level::INFO) {
        return;
    }
    for member in observed_members(assessment) {
        member.log(cluster);
    }
    log_plan(cluster, assessment, &assessment.plan());
}

fn log_plan(cluster: &Cluster, assessment: &Assessment, plan: &Plan) {
    // Without the values, which can be secrets.
    let subjects =
        assessment.differences.iter().map(|difference| format!("{:?}", difference.subject));
    for subject in subjects.unique() {
        info!(%subject, "planner: differs");
    }

    if let Some(reason) = plan.refusal() {
        info!(?reason, "planner: refused");
        return;
    }

    info!(changes = plan.changes.len(), blocker = plan.blocker.map(field::debug), "planner: plan");
    for change in &plan.changes {
        log_change(cluster, change, "planned");
    }
}

fn log_change(cluster: &Cluster, change: &Change, message: &str) {
    info!(
        change = ?change.kind,
        nodes = %node_names(cluster, &change.nodes),
        member = change.about.map(field::display),
        "planner: {message}"
    );
}

fn log_round(cluster: &Cluster, Round { change, actions, nodes }: &Round) {
    let rounds = change.kind.rounds();
    let number = rounds.iter().position(|round| round == actions).map_or(0, |index| index + 1);
    info!(
        change = ?change.kind,
        nodes = %node_names(cluster, nodes),
        member = change.about.map(field::display),
        round = %format_args!("{number}/{}", rounds.len()),
        ?actions,
        "planner: next"
    );
}

fn node_names(cluster: &Cluster, nodes: &[NodeIndex]) -> String {
    let members = nodes.iter().filter_map(|index| cluster.members.get(*index));
    format!("[{}]", members.map(|member| &member.name).join(", "))
}

pub(super) fn log_request(config: &RunConfig) {
    let request = &config.request;
    let consents = &request.consents;
    let replaced = match &request.operation {
        Operation::Replace(node) => Some(node),
        _ => None,
    };

    info!(
        intent = ?config.intent,
        operation = ?request.operation.kind(),
        node = replaced.map(field::display),
        cluster = %config.cluster.name,
        members = config.cluster.members.len(),
        approved = config.approved,
        machines = ?config.policy.machines,
        "run: started"
    );
    if *consents != Consents::default() {
        info!(
            move_aside = %format_args!("[{}]", consents.move_aside.iter().join(", ")),
            // These two are free text, and can be URLs.
            remove = consents.remove.len(),
            gone = consents.gone.len(),
            adopt = consents.adopt.map(field::display),
            accept_older_file = consents.accept_older_file,
            ends_used_cluster = consents.ends_used_cluster,
            "run: consents"
        );
    }
}

/// Logs the events that change the course of a run.
pub(super) fn log_event(event: &Event) {
    match event {
        Event::Found { finding } => info!(
            id = %finding.id,
            severity = ?finding.severity,
            node = finding.node.as_ref().map(field::display),
            "run: finding"
        ),
        Event::Confirmed => info!("run: approved"),
        Event::Lost { node, will_retry: again, .. } => {
            info!(%node, will_retry = again, "run: connection lost");
        }
        Event::Retried { node, .. } => info!(%node, "run: retry"),
        Event::StopAsked { at_once, .. } => info!(at_once, "run: stop requested"),
        Event::Judged { ended, .. } => info!(verdict = ?ended, "run: verdict"),
        Event::RunEnded { ended, .. } => info!(verdict = ?ended, "run: ended"),
        _ => {}
    }
}
