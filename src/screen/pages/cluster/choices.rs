//! The actions offered on the Cluster page.

use crate::{
    cluster::kubeadm,
    event::{Hint, Intent, words::number},
    pki::inspect::SOON,
    screen::{
        Context,
        edits::{selector, unlisted_members},
        live::{self, Exercise},
        operations::{self, COMPACT},
    },
    view::Repair,
};

/// Choices per row, while the cluster is healthy. Otherwise, each has a row with an explanation.
const CHOICES_PER_ROW: usize = 4;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClusterAction {
    /// Issue new certificates before the old ones expire.
    Renew,
    /// Make the cluster match its file.
    Repair,
    /// Free space in a database that is full.
    Compact,
    /// Save, rehearse or restore a backup.
    Backups,
    /// Open a shell on a member that is down.
    Shell,
    /// Give a hint for the injected fault, then the answer.
    Help,
    /// Show why etcd stopped.
    Log,
    /// Stop the leader, and watch the cluster recover.
    Drill,
    /// Show the member table, as in the lab.
    Table,
    /// Save a report to hand in.
    Report,
    /// Cause a fault, such as the loss of the quorum.
    InjectFault,
    /// Replay this run.
    Replay,
    /// Create what Kubernetes needs to use the cluster.
    Kubernetes,
    /// Remove a member that is not in the cluster file.
    Remove,
    /// Open the menu of changes.
    Change,
    /// Check every member again.
    CheckAgain,
    Leave,
    /// Reset the practice machines, to do every step again.
    StartOver,
}

impl ClusterAction {
    #[must_use]
    pub fn title(self, cx: &Context) -> String {
        let node = || cx.selected().map(|node| node.plan.name.to_string()).unwrap_or_default();
        match self {
            Self::Renew => "Renew certificates".to_owned(),
            Self::Repair => repair_title(cx),
            Self::Compact => operations::label(&COMPACT).0,
            Self::Backups => "Backups".to_owned(),
            Self::Shell => format!("Shell on {}", node()),
            Self::Help => match cx.live.exercise.as_ref().and_then(Exercise::next_help) {
                Some(Hint::Hint) => "Give me a hint".to_owned(),
                _ => "Show the answer".to_owned(),
            },
            Self::StartOver => "Start the lab over".to_owned(),
            Self::Log => "Show its log".to_owned(),
            Self::Drill => "Drill: stop the leader".to_owned(),
            Self::Table => "Member table".to_owned(),
            Self::Report => "Report".to_owned(),
            Self::InjectFault => "Break something".to_owned(),
            Self::Replay => "Replay".to_owned(),
            Self::Kubernetes => "Connect Kubernetes".to_owned(),
            Self::Remove => {
                let name = unlisted_members(cx).first().map(selector).unwrap_or_default();
                format!("Remove {name}")
            }
            Self::Change => "Make changes".to_owned(),
            Self::CheckAgain => "Check again".to_owned(),
            Self::Leave => "Leave".to_owned(),
        }
    }

    /// The explanation beside the title, shown when each action has its own row.
    pub(super) fn description(self, cx: &Context) -> &'static str {
        match self {
            Self::Renew => "then shows the plan",
            Self::Repair if can_start(cx) => "touches nothing else",
            Self::Repair => "shows the plan first",
            Self::Compact => operations::label(&COMPACT).1,
            Self::Backups => "save one, or restore one",
            Self::Shell => "with a checklist above the shell",
            Self::Help => "the report notes it",
            Self::CheckAgain => "checks everything on every machine",
            Self::Change => "members, version, settings",
            _ => "",
        }
    }

    /// The key hint for Enter while this action is selected.
    pub(super) fn enter_label(self) -> &'static str {
        match self {
            Self::Renew => "renew",
            Self::Repair | Self::Compact => "see the plan",
            Self::Backups => "backups",
            Self::Shell => "shell",
            Self::Help => "show it",
            Self::StartOver => "start over",
            Self::Log => "log",
            Self::Drill => "drill",
            Self::Table => "table",
            Self::Report => "report",
            Self::InjectFault => "break it",
            Self::Replay => "replay",
            Self::Kubernetes => "connect",
            Self::Remove => "remove",
            Self::Change => "changes",
            Self::CheckAgain => "check again",
            Self::Leave => "leave",
        }
    }
}

/// Whether every member that is down has its data and only needs to be started.
fn can_start(cx: &Context) -> bool {
    let down = live::down_members(cx);
    !down.is_empty()
        && down.iter().all(|member| live::down_cause(cx, member).is_some_and(|w| w.can_start))
}

fn repair_title(cx: &Context) -> String {
    let down = live::down_members(cx);
    match down.as_slice() {
        _ if !can_start(cx) => "Repair".to_owned(),
        [one] => format!("Repair: start etcd on {}", one.name),
        [_, _] => "Repair: start etcd on both".to_owned(),
        more => format!("Repair: start etcd on all {}", number(more.len())),
    }
}

/// The available choices, in display order.
#[must_use]
pub fn choices(cx: &Context) -> Vec<ClusterAction> {
    if live::if_unhealthy(cx).is_some() {
        return unhealthy_choices(cx);
    }
    // The drill replaces the table, which `t` shows anyway.
    let first = if can_drill(cx) { ClusterAction::Drill } else { ClusterAction::Table };
    let can_connect = cx.capabilities.save && cx.succeeded();
    let mut choices = Vec::new();
    choices.extend(
        (cx.capabilities.rerun && cx.run.repair() != Repair::Nothing && cx.succeeded())
            .then_some(ClusterAction::Repair),
    );
    let has_unlisted = cx.capabilities.edit && !unlisted_members(cx).is_empty();
    choices.extend(has_unlisted.then_some(ClusterAction::Remove));
    choices.extend(should_offer_renewal(cx).then_some(ClusterAction::Renew));
    choices.extend((can_connect && is_for_kubernetes(cx)).then_some(ClusterAction::Kubernetes));
    choices.push(first);
    if cx.capabilities.archive {
        choices.push(ClusterAction::Report);
    }
    if cx.practice() && cx.succeeded() && (cx.capabilities.inject_faults || can_drill(cx)) {
        choices.push(ClusterAction::InjectFault);
    }
    if cx.capabilities.archive {
        choices.push(ClusterAction::Replay);
    }
    if cx.capabilities.rerun {
        choices.push(ClusterAction::CheckAgain);
    }
    choices.extend((can_connect && !is_for_kubernetes(cx)).then_some(ClusterAction::Kubernetes));
    choices.extend(cx.capabilities.rerun.then_some(ClusterAction::Change));
    choices.extend(cx.capabilities.backups.then_some(ClusterAction::Backups));
    choices.push(ClusterAction::Leave);
    choices.extend((cx.practice() && cx.capabilities.rerun).then_some(ClusterAction::StartOver));
    choices
}

fn unhealthy_choices(cx: &Context) -> Vec<ClusterAction> {
    let log =
        cx.selected().is_some_and(|node| !live::etcd_log(cx, node.plan.name.as_str()).is_empty());
    // A repair would only deploy the expired local certificates again.
    let can_renew = cx.capabilities.rerun && cx.capabilities.renew && cx.certificates_expired();
    let exercise = cx.live.exercise.as_ref();
    let can_repair =
        live::may_repair(cx) && exercise.is_none_or(|e| e.is_revealed() && e.fault.is_repairable());
    let needs_backup = exercise.is_some_and(|e| e.is_revealed() && e.fault.needs_backup());
    let choices = [
        (cx.capabilities.backups && needs_backup, ClusterAction::Backups),
        (can_renew, ClusterAction::Renew),
        (can_compact(cx), ClusterAction::Compact),
        (cx.capabilities.rerun && !can_renew && can_repair, ClusterAction::Repair),
        (cx.capabilities.shell, ClusterAction::Shell),
        (exercise.and_then(Exercise::next_help).is_some(), ClusterAction::Help),
        (log, ClusterAction::Log),
        (cx.capabilities.rerun, ClusterAction::CheckAgain),
        (cx.capabilities.rerun, ClusterAction::Change),
        (cx.capabilities.backups && !needs_backup, ClusterAction::Backups),
        (true, ClusterAction::Leave),
    ];
    choices.into_iter().filter(|(offered, _)| *offered).map(|(_, action)| action).collect()
}

/// Whether the database is full, which compaction may fix.
pub(super) fn can_compact(cx: &Context) -> bool {
    cx.capabilities.rerun && live::status(cx).is_some_and(live::Status::is_full)
}

pub(super) fn choices_per_row(cx: &Context) -> usize {
    if live::if_unhealthy(cx).is_some() { 1 } else { CHOICES_PER_ROW }
}

/// Whether the certificates expire soon, and can be renewed here.
pub(super) fn should_offer_renewal(cx: &Context) -> bool {
    let soon = cx.certificate_expiry().is_some_and(|(_, days_left)| days_left < i64::from(SOON));
    soon && cx.capabilities.renew && cx.capabilities.rerun
}

/// Whether Kubernetes is probably the next step. Practice clusters are for learning.
fn is_for_kubernetes(cx: &Context) -> bool {
    !cx.practice() && cx.version().is_some_and(kubeadm::accepts)
}

/// Whether a member can be stopped on purpose.
pub(super) fn can_drill(cx: &Context) -> bool {
    let is_up = cx.succeeded() && live::if_unhealthy(cx).is_none();
    // A check of live machines promises to change nothing.
    let is_check = cx.run.has_intent(Intent::Check);
    let is_allowed = cx.capabilities.drill && (cx.practice() || !is_check);
    is_allowed && !cx.engine_exited && is_up && cx.run.nodes.len() > 2
}
