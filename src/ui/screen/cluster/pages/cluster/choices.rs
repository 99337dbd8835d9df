//! The actions offered on the Cluster page.

use crate::{
    cluster::kubeadm,
    event::{Hint, Intent},
    logic::{findings::FixKind, run_view::cluster::ClusterHealth},
    ui::screen::{
        cluster::{
            edits::{selector, unlisted_members},
            fixes,
            live::{self, findings, folder},
        },
        frame::Context,
        lab::exercise::help,
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClusterAction {
    /// Do what a finding advises.
    Fix(FixKind),
    /// Show the steps of a repair by hand.
    Commands,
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
    /// Reset a lab's machines, to do every step again.
    StartOver,
}

impl ClusterAction {
    pub fn title(self, cx: &Context) -> String {
        match self {
            Self::Fix(kind) => {
                fixes::find(cx, kind).map(|offer| offer.title(cx)).unwrap_or_default()
            }
            Self::Commands => "Show the commands".to_owned(),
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
            Self::Connect => match cx.used_for {
                Some(application) => format!("Connect {application}"),
                None => "Connect".to_owned(),
            },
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
            Self::Fix(kind) => {
                return fixes::find(cx, kind)
                    .map(|offer| offer.description(cx))
                    .unwrap_or_default();
            }
            Self::Commands => "See what to run, and on which machine. Nothing is changed.",
            Self::Backups => "Save a verified snapshot, rehearse one, or restore one.",
            Self::Shell => return format!("Open a shell on {node}, with a checklist above it."),
            Self::Help => "Get help with the exercise. The report notes it.",
            Self::Log => return format!("Follow etcd's journal on {node}."),
            Self::Drill => "Stop the leader while a client writes, and watch the election.",
            Self::Exercises => "See the whole course: what you have done, and what comes next.",
            Self::Report if cx.is_lab() && cx.course.syllabus.required.questions => {
                "Save your report as Markdown. The file has questions for you to answer."
            }
            Self::Report if cx.is_lab() => "Save your report as Markdown, to hand it in.",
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
            Self::StartOver => "Remove etcd from the machines, to do every step again.",
        };
        sentence.to_owned()
    }

    /// Whether the action is for teaching and presenting, and so not in the first row for an
    /// operator, or during a fault.
    pub(super) fn is_behind_more(self, cx: &Context) -> bool {
        (!cx.is_lab() || live::if_unhealthy(cx).is_some())
            && matches!(self, Self::Report | Self::Drill | Self::Replay)
    }

    /// The key hint for Enter while this action is selected.
    pub(super) fn enter_label(self) -> &'static str {
        match self {
            Self::Fix(kind) => fixes::enter_label(kind),
            Self::Commands => "commands",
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
    healthy_choices(cx)
}

fn healthy_choices(cx: &Context) -> Vec<ClusterAction> {
    use ClusterAction as Action;
    let can = cx.capabilities;
    let may_break = cx.machines().may_break();
    let can_connect = can.save && cx.succeeded();
    let can_remove = can.edit && has_unlisted_member(cx) && !folder::is_older(cx);
    let has_exercises =
        cx.is_lab() && (cx.succeeded() || live::recovered(cx)) && (can.exercises || can_drill(cx));

    let choices = [
        (can_remove, Action::Remove),
        (can_connect && lists_connect_early(cx), Action::Connect),
        (may_break && (can_drill(cx) || can_drill_after_check(cx)), Action::Drill),
        (has_exercises, Action::Exercises),
        (cx.is_lab() && !may_break && can_drill(cx), Action::Drill),
        (can.rerun, Action::Change),
        (can_connect && !lists_connect_early(cx), Action::Connect),
        (can.archive && cx.is_lab(), Action::Report),
        (has_exercises && may_break, Action::InjectFault),
        (can.backups, Action::Backups),
        (can.rerun, Action::CheckAgain),
        (live::has_polls(cx), Action::Vitals),
        (can.archive && !cx.is_lab(), Action::Report),
        (!cx.is_lab() && can_drill(cx), Action::Drill),
        (can.archive, Action::Replay),
        (cx.is_lab() && can.rerun, Action::StartOver),
        (true, Action::Leave),
    ];

    let mut fixes = fix_choices(cx);
    fixes.conditional.retain(|action| !can_remove || *action != Action::Fix(FixKind::Remove));
    let mut others = offered(choices);
    // The first entry is selected, so it must not be one that needs a decision.
    others.splice(1..1, fixes.conditional);
    [fixes.advised, others].concat()
}

/// A poll alone cannot tell such a member from one that another run has just added.
fn has_unlisted_member(cx: &Context) -> bool {
    let is_confirmed = !cx.capabilities.folder || fixes::find(cx, FixKind::Remove).is_some();
    !unlisted_members(cx).is_empty() && is_confirmed
}

fn unhealthy_choices(cx: &Context) -> Vec<ClusterAction> {
    use ClusterAction as Action;
    let can = cx.capabilities;
    let FixChoices { mut advised, mut conditional } = fix_choices(cx);
    let needs_backup = advised.contains(&Action::Fix(FixKind::Restore));

    // While the user searches for a cause, Enter must not do the exercise for them.
    if cx.live.hides_cause() {
        conditional.extend(advised.extract_if(.., |action| *action == Action::Fix(FixKind::Up)));
    }

    // The report and the replay could give the cause away.
    let has_archive = can.archive && cx.is_lab() && !cx.live.hides_cause();
    let tutorial = offered([(cx.live.tutorial().is_some(), Action::Exercises)]);
    let has_node = folder::down_outside_file(cx).is_none();
    let by_hand =
        offered([(can.shell && has_node, Action::Shell), (help::next(cx).is_some(), Action::Help)]);
    let others = offered([
        (has_node, Action::Log),
        (can.rerun, Action::CheckAgain),
        (can.rerun && has_node, Action::Change),
        (can.backups && !needs_backup, Action::Backups),
        (live::has_polls(cx), Action::Vitals),
        (has_archive, Action::Report),
        (has_archive, Action::Replay),
        (true, Action::Leave),
    ]);
    [tutorial, advised, by_hand, conditional, others].concat()
}

fn offered(choices: impl IntoIterator<Item = (bool, ClusterAction)>) -> Vec<ClusterAction> {
    choices.into_iter().filter(|(is_offered, _)| *is_offered).map(|(_, action)| action).collect()
}

#[derive(Default)]
struct FixChoices {
    advised: Vec<ClusterAction>,
    conditional: Vec<ClusterAction>,
}

fn fix_choices(cx: &Context) -> FixChoices {
    let mut choices = FixChoices::default();
    for offer in fixes::offers(cx) {
        let list = if offer.is_advised() { &mut choices.advised } else { &mut choices.conditional };
        list.push(ClusterAction::Fix(offer.fix.kind()));
    }
    choices.advised.extend(findings::manual_repair(cx).map(|_| ClusterAction::Commands));
    choices
}

/// The first choice, if it is an advised fix.
pub(super) fn remedy(cx: &Context) -> Option<ClusterAction> {
    let best = *fix_choices(cx).advised.first()?;
    (choices(cx).first() == Some(&best)).then_some(best)
}

/// Whether Connect goes near the start of the menu: the cluster is meant for an application, or it
/// is a live cluster whose version kubeadm accepts.
fn lists_connect_early(cx: &Context) -> bool {
    cx.used_for.is_some() || (!cx.is_lab() && cx.version().is_some_and(kubeadm::accepts))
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
