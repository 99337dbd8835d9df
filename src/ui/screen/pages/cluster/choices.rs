//! The actions offered on the Cluster page.

use super::failure::members_to_take_over;
use crate::{
    cluster::kubeadm,
    event::{Hint, Intent, words::number},
    logic::{
        findings::{Diagnosis, Fix},
        run_view::{Repair, cluster::ClusterHealth},
        steps::Operation,
    },
    pki::inspect::SOON,
    ui::screen::{
        Context,
        edits::{selector, unlisted_members},
        live::{
            self,
            exercise::help,
            repair_options::{self, RepairOptions},
        },
        operations::{self, COMPACT},
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClusterAction {
    /// Issue new certificates before the old ones expire.
    Renew,
    /// Make the cluster match its file.
    Repair,
    /// Move a cluster to TLS, or finish an interrupted move.
    EnableTls,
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
    /// Show the exercises, and which of them are done.
    Exercises,
    /// Save a report to hand in.
    Report,
    /// Cause a fault, such as the loss of the quorum.
    InjectFault,
    /// Replay this run.
    Replay,
    /// Give an application its certificate and settings.
    Connect,
    /// Remove a member that is not in the cluster file.
    Remove,
    /// Open the menu of changes.
    Change,
    /// Check every member again.
    CheckAgain,
    /// Show the charts, and all that a small page leaves out.
    Vitals,
    Leave,
    /// Reset the practice machines, to do every step again.
    StartOver,
}

impl ClusterAction {
    pub fn title(self, cx: &Context) -> String {
        match self {
            Self::Renew => "Renew certificates".to_owned(),
            Self::Repair if !members_to_take_over(cx).is_empty() => "Take over".to_owned(),
            Self::Repair => "Repair".to_owned(),
            Self::EnableTls => operations::label(&Operation::EnableTls).0,
            Self::Compact => operations::label(&COMPACT).0,
            Self::Backups => "Backups".to_owned(),
            Self::Shell => "Shell".to_owned(),
            Self::Help => match help::next(cx) {
                Some(Hint::Hint) => "Hint".to_owned(),
                _ => "Answer".to_owned(),
            },
            Self::StartOver => "Start over".to_owned(),
            Self::Log => "Log".to_owned(),
            Self::Drill => "Drill".to_owned(),
            Self::Exercises => "Exercises".to_owned(),
            Self::Report => "Report".to_owned(),
            Self::InjectFault => "Break something".to_owned(),
            Self::Replay => "Replay".to_owned(),
            Self::Connect => cx.used_for.map_or_else(
                || "Connect".to_owned(),
                |application| format!("Connect {application}"),
            ),
            Self::Remove => {
                let name = unlisted_members(cx).first().map(selector).unwrap_or_default();
                format!("Remove {name}")
            }
            Self::Change => "Make changes".to_owned(),
            Self::CheckAgain => "Check again".to_owned(),
            Self::Vitals => "Vital signs".to_owned(),
            Self::Leave => "Leave".to_owned(),
        }
    }

    /// The sentence below the menu while this action is selected.
    pub(super) fn description(self, cx: &Context) -> String {
        let node = cx.selected().map(|node| node.plan.name.as_str()).unwrap_or_default();
        let sentence = match self {
            Self::Renew => {
                "Issue new certificates. Nothing changes on the members until you say go."
            }
            Self::Repair => return describe_repair(cx),
            Self::EnableTls => "Keep all data, and give the members TLS. The plan comes first.",
            Self::Compact => "Discard old revisions to free space. The plan comes first.",
            Self::Backups => "Save a verified snapshot, rehearse one, or restore one.",
            Self::Shell => return format!("Open a shell on {node}, with a checklist above it."),
            Self::Help => "Get help with the exercise. The report notes it.",
            Self::Log => return format!("Follow etcd's journal on {node}."),
            Self::Drill => "Stop the leader while a client writes, and watch the election.",
            Self::Exercises => "See the whole course: what you have done, and what comes next.",
            Self::Report if cx.is_lab() && !cx.course.syllabus.questions.is_empty() => {
                "Save your report as Markdown. The file has questions for you to answer."
            }
            Self::Report => "Save a report of this run as Markdown.",
            Self::InjectFault => {
                "Cause a fault on the practice machines, then find it and repair it."
            }
            Self::Replay => "Watch this run again. No machine is contacted.",
            Self::Connect => "Give an application or Prometheus its certificate and settings.",
            Self::Remove => "This member is not in the cluster file. The plan comes first.",
            Self::Change => {
                "Add or remove members, upgrade etcd, change settings or renew certificates."
            }
            Self::CheckAgain => "Check everything on every machine. Nothing is changed.",
            Self::Vitals => "See latency and writes over time, and each member's version and size.",
            Self::Leave => "Close quorate. Nothing changes on the machines.",
            Self::StartOver => "Reset the practice machines, to do every step again.",
        };
        sentence.to_owned()
    }

    /// Whether the action is for teaching and presenting, and so not in an operator's first row.
    pub(super) fn is_behind_more(self, cx: &Context) -> bool {
        !cx.is_lab() && matches!(self, Self::Report | Self::Drill | Self::Replay)
    }

    /// The key hint for Enter while this action is selected.
    pub(super) fn enter_label(self) -> &'static str {
        match self {
            Self::Renew => "renew",
            Self::Repair | Self::EnableTls | Self::Compact => "see the plan",
            Self::Backups => "backups",
            Self::Shell => "shell",
            Self::Help => "show it",
            Self::StartOver => "start over",
            Self::Log => "log",
            Self::Drill => "drill",
            Self::Exercises => "exercises",
            Self::Report => "report",
            Self::InjectFault => "break it",
            Self::Replay => "replay",
            Self::Connect => "connect",
            Self::Remove => "remove",
            Self::Change => "changes",
            Self::CheckAgain => "check again",
            Self::Vitals => "vital signs",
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

fn describe_repair(cx: &Context) -> String {
    let members = match live::down_members(cx).as_slice() {
        _ if !members_to_take_over(cx).is_empty() => {
            return "Move the members to quorate's unit, one at a time. The plan comes first."
                .to_owned();
        }
        _ if !can_start(cx) => {
            return "Repair shows what it would change, and asks first.".to_owned();
        }
        [one] => one.name.clone(),
        [_, _] => "both".to_owned(),
        more => format!("all {}", number(more.len())),
    };
    format!("Start etcd on {members}. The plan comes first.")
}

/// The available choices, in display order: what needs doing, then the most used.
pub fn choices(cx: &Context) -> Vec<ClusterAction> {
    use ClusterAction as Action;
    if live::if_unhealthy(cx).is_some() {
        return unhealthy_choices(cx);
    }
    if cx.live.fault().is_some() {
        // An exercise has injected a fault, but no poll has seen its symptoms yet.
        return vec![Action::Exercises, Action::Leave];
    }
    let can = cx.capabilities;
    let is_practice = cx.practice();
    let can_connect = can.save && cx.succeeded();
    let needs_repair = cx.run.repair() != Repair::Nothing && !can_enable_tls(cx);
    let has_exercises =
        cx.is_lab() && (cx.succeeded() || live::recovered(cx)) && (can.exercises || can_drill(cx));
    let choices = [
        (can_enable_tls(cx), Action::EnableTls),
        (can.rerun && needs_repair && cx.succeeded(), Action::Repair),
        (can.edit && !unlisted_members(cx).is_empty(), Action::Remove),
        (should_offer_renewal(cx), Action::Renew),
        (can_connect && lists_connect_early(cx), Action::Connect),
        (is_practice && (can_drill(cx) || can_drill_after_check(cx)), Action::Drill),
        (has_exercises, Action::Exercises),
        (cx.is_lab() && !is_practice && can_drill(cx), Action::Drill),
        (can.rerun, Action::Change),
        (can_connect && !lists_connect_early(cx), Action::Connect),
        (can.archive && cx.is_lab(), Action::Report),
        (has_exercises && is_practice, Action::InjectFault),
        (can.backups, Action::Backups),
        (can.rerun, Action::CheckAgain),
        (live::has_vitals(cx), Action::Vitals),
        (can.archive && !cx.is_lab(), Action::Report),
        (!cx.is_lab() && can_drill(cx), Action::Drill),
        (can.archive, Action::Replay),
        (is_practice && can.rerun, Action::StartOver),
        (true, Action::Leave),
    ];
    choices.into_iter().filter(|(offered, _)| *offered).map(|(_, action)| action).collect()
}

fn unhealthy_choices(cx: &Context) -> Vec<ClusterAction> {
    // A repair would only deploy the expired local certificates again.
    let can_renew = cx.capabilities.rerun && cx.capabilities.renew && cx.certificates_expired();
    let RepairOptions { can_repair, needs_restore: needs_backup } =
        repair_options::current(cx).unwrap_or_default();
    let can_repair = can_repair || repair_options::offered_repair_unchecked(cx);
    let can_repair = cx.capabilities.rerun && !can_renew && !can_enable_tls(cx) && can_repair;
    // While the user searches for a cause, Enter must not do the exercise for them.
    let is_searching = cx.live.hides_cause();
    let choices = [
        (cx.live.tutorial().is_some(), ClusterAction::Exercises),
        (can_enable_tls(cx), ClusterAction::EnableTls),
        (cx.capabilities.backups && needs_backup && !can_enable_tls(cx), ClusterAction::Backups),
        (can_renew, ClusterAction::Renew),
        (can_compact(cx), ClusterAction::Compact),
        (can_repair && !is_searching, ClusterAction::Repair),
        (cx.capabilities.shell, ClusterAction::Shell),
        (help::next(cx).is_some(), ClusterAction::Help),
        (can_repair && is_searching, ClusterAction::Repair),
        (true, ClusterAction::Log),
        (cx.capabilities.rerun, ClusterAction::CheckAgain),
        (cx.capabilities.rerun, ClusterAction::Change),
        (cx.capabilities.backups && !needs_backup, ClusterAction::Backups),
        (live::has_vitals(cx), ClusterAction::Vitals),
        (true, ClusterAction::Leave),
    ];
    choices.into_iter().filter(|(offered, _)| *offered).map(|(_, action)| action).collect()
}

/// The choice that helps an unhealthy cluster, if there is one.
pub(super) fn remedy(cx: &Context) -> Option<ClusterAction> {
    use ClusterAction::{Backups, Compact, EnableTls, Renew, Repair};
    live::if_unhealthy(cx)?;
    let first = choices(cx).first().copied();
    first.filter(|action| matches!(action, EnableTls | Backups | Renew | Compact | Repair))
}

/// Whether the cluster needs the move to TLS. Until that is done, `up` is refused.
pub(super) fn can_enable_tls(cx: &Context) -> bool {
    let advises = |diagnosis: &Diagnosis| diagnosis.fixes().contains(&Fix::EnableTls);
    cx.capabilities.rerun && cx.run.diagnoses().iter().any(advises)
}

/// Whether the database is full, which compaction may fix.
pub(super) fn can_compact(cx: &Context) -> bool {
    cx.capabilities.rerun && live::status(cx).is_some_and(live::Status::is_full)
}

/// Whether the certificates expire soon, and can be renewed here.
pub(super) fn should_offer_renewal(cx: &Context) -> bool {
    let soon = cx.certificate_expiry().is_some_and(|(_, days_left)| days_left < i64::from(SOON));
    soon && cx.capabilities.renew && cx.capabilities.rerun
}

/// Whether Connect goes near the start of the menu: the cluster is meant for an application, or it
/// is a live cluster whose version kubeadm accepts.
fn lists_connect_early(cx: &Context) -> bool {
    cx.used_for.is_some() || !cx.is_lab() && cx.version().is_some_and(kubeadm::accepts)
}

/// Whether a drill is possible after a new check: this run found members down, but they have
/// recovered since.
fn can_drill_after_check(cx: &Context) -> bool {
    let can = cx.capabilities;
    can.drill && can.rerun && !cx.succeeded() && live::recovered(cx) && cx.run.nodes.len() > 2
}

/// Whether a member can be stopped on purpose.
pub(super) fn can_drill(cx: &Context) -> bool {
    let is_up = cx.succeeded() && cx.cluster().health == ClusterHealth::Healthy;
    // Outside a lab, a check promises to change nothing.
    let is_check = cx.run.has_intent(Intent::Check);
    let is_allowed = cx.capabilities.drill && (cx.is_lab() || !is_check);
    is_allowed && !cx.engine_exited && is_up && cx.run.nodes.len() > 2
}
