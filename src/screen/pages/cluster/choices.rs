//! What you can do with a cluster.

use crate::{
    cluster::kubeadm,
    event::{Finding, Intent, RunState, Severity, StepOutcome, state::NodeState, words::number},
    pki::inspect::SOON,
    screen::{Context, live},
};

/// Choices per row, while the cluster is healthy. Otherwise, each has a row with an explanation.
const CHOICES_PER_ROW: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Next {
    /// Issue new certificates before the old ones expire.
    Renew,
    /// Make the cluster match its file.
    Repair,
    /// Open a shell on a member that is down.
    Shell,
    /// Show why etcd stopped.
    Log,
    /// Stop the leader, and watch the cluster recover.
    Drill,
    /// Show the member table, as in the lab.
    Table,
    /// Save a report to hand in.
    Report,
    /// Cause a fault, such as the loss of the quorum.
    Break,
    /// Replay this run.
    Watch,
    /// Create what Kubernetes needs to use the cluster.
    Kubernetes,
    /// Restart the cluster, replace a machine, or apply the cluster file.
    Change,
    /// Check every member again.
    Again,
    Leave,
}

impl Next {
    /// The label on the page.
    #[must_use]
    pub fn title(self, cx: &Context) -> String {
        let node = || cx.selected().map(|node| node.plan.name.to_string()).unwrap_or_default();
        match self {
            Self::Renew => "Renew certificates".to_owned(),
            Self::Repair => repair(cx),
            Self::Shell => format!("Shell on {}", node()),
            Self::Log => "Show its log".to_owned(),
            Self::Drill => "Drill: stop the leader".to_owned(),
            Self::Table => "Member table".to_owned(),
            Self::Report => "Report".to_owned(),
            Self::Break => "Break something".to_owned(),
            Self::Watch => "Replay".to_owned(),
            Self::Kubernetes => "Connect Kubernetes".to_owned(),
            Self::Change => "Make changes".to_owned(),
            Self::Again => "Check again".to_owned(),
            Self::Leave => "Leave".to_owned(),
        }
    }

    /// What to expect, beside the label of a choice that has a row of its own.
    pub(super) fn about(self, cx: &Context) -> &'static str {
        match self {
            Self::Renew => "then shows the plan",
            Self::Repair if can_start(cx) => "touches nothing else",
            Self::Repair => "shows the plan first",
            Self::Shell => "with a checklist above the shell",
            Self::Again => "checks everything on every machine",
            Self::Change => "restart, replace, or apply the file",
            _ => "",
        }
    }

    /// What Enter does.
    pub(super) fn word(self) -> &'static str {
        match self {
            Self::Renew => "renew",
            Self::Repair => "see the plan",
            Self::Shell => "shell",
            Self::Log => "log",
            Self::Drill => "drill",
            Self::Table => "table",
            Self::Report => "report",
            Self::Break => "break it",
            Self::Watch => "replay",
            Self::Kubernetes => "connect",
            Self::Change => "changes",
            Self::Again => "check again",
            Self::Leave => "leave",
        }
    }
}

/// Whether every member that is down has its data and only needs to be started.
fn can_start(cx: &Context) -> bool {
    let down = live::down(cx);
    !down.is_empty() && down.iter().all(|member| live::why(cx, member).is_some_and(|w| w.can_start))
}

fn repair(cx: &Context) -> String {
    let down = live::down(cx);
    match down.as_slice() {
        _ if !can_start(cx) => "Repair".to_owned(),
        [one] => format!("Repair: start etcd on {}", one.name),
        [_, _] => "Repair: start etcd on both".to_owned(),
        more => format!("Repair: start etcd on all {}", number(more.len())),
    }
}

/// The choices, in the order shown.
#[must_use]
pub fn choices(cx: &Context) -> Vec<Next> {
    if live::ill(cx).is_some() {
        return while_ill(cx);
    }
    // The drill replaces the table, which `t` shows anyway.
    let first = if can_drill(cx) { Next::Drill } else { Next::Table };
    let can_connect = cx.can.keep && cx.ended_well();
    let mut choices = Vec::new();
    choices
        .extend((cx.can.again && needs_repair(&cx.run) && cx.ended_well()).then_some(Next::Repair));
    choices.extend(certificates_end_soon(cx).then_some(Next::Renew));
    choices.extend((can_connect && for_kubernetes(cx)).then_some(Next::Kubernetes));
    choices.push(first);
    if cx.can.archive {
        choices.push(Next::Report);
    }
    if cx.practice() && cx.ended_well() && (cx.can.damage || can_drill(cx)) {
        choices.push(Next::Break);
    }
    if cx.can.archive {
        choices.push(Next::Watch);
    }
    if cx.can.again {
        choices.push(Next::Again);
    }
    choices.extend((can_connect && !for_kubernetes(cx)).then_some(Next::Kubernetes));
    choices.extend(cx.can.again.then_some(Next::Change));
    choices.push(Next::Leave);
    choices
}

fn while_ill(cx: &Context) -> Vec<Next> {
    let log = cx.selected().is_some_and(|node| !live::log(cx, node.plan.name.as_str()).is_empty());
    // A repair would copy the certificates on this computer.
    let can_renew = cx.can.again && cx.can.renew && cx.certificates_expired();
    let choices = [
        (can_renew, Next::Renew),
        (cx.can.again && !can_renew, Next::Repair),
        (cx.can.by_hand, Next::Shell),
        (log, Next::Log),
        (cx.can.again, Next::Again),
        (cx.can.again, Next::Change),
        (true, Next::Leave),
    ];
    choices.into_iter().filter(|(offered, _)| *offered).map(|(_, action)| action).collect()
}

/// How many choices share a row.
pub(super) fn in_a_row(cx: &Context) -> usize {
    if live::ill(cx).is_some() { 1 } else { CHOICES_PER_ROW }
}

/// Whether a check found something that `up` may fix.
#[must_use]
pub fn needs_repair(run: &RunState) -> bool {
    let differs = |node: &NodeState| {
        node.ended.iter().any(|(_, outcome, _)| *outcome == StepOutcome::Differs)
    };
    let is_blocker = |finding: &Finding| finding.severity == Severity::Stop;
    run.started.as_ref().is_some_and(|started| started.intent == Intent::Check)
        && (run.nodes.iter().any(differs) || run.findings.iter().any(is_blocker))
}

/// Whether the certificates expire soon, and can be renewed here.
pub(super) fn certificates_end_soon(cx: &Context) -> bool {
    let soon = cx.certificates_end().is_some_and(|(_, days_left)| days_left < i64::from(SOON));
    soon && cx.can.renew && cx.can.again
}

/// Whether Kubernetes is probably the next step. Practice clusters are for learning.
fn for_kubernetes(cx: &Context) -> bool {
    !cx.practice() && cx.version().is_some_and(kubeadm::accepts)
}

/// Whether a member can be stopped on purpose.
pub(super) fn can_drill(cx: &Context) -> bool {
    let is_up = cx.ended_well() && live::ill(cx).is_none();
    cx.can.drill && !cx.run_gone && is_up && cx.run.nodes.len() > 2
}
