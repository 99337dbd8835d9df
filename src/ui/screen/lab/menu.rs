//! The lab's entries in the menu of the Cluster page. An operator gets the report and the drill too.
//!
//! To add one, add a variant to `MenuEntry`, and offer it in `entries`.

use super::{
    Effect, LabDialog, LabJob, LabState,
    dialogs::FaultChoice,
    exercise::{self, help},
};
use crate::{
    base::words::capitalize,
    logic::{record::Intent, run_view::cluster::ClusterHealth},
    ui::screen::{
        cluster::pages::cluster::{Cluster, ClusterAction},
        frame::{
            Context, Destination, EntryId, Exit, PageId,
            additions::{AddedEntry, Disturbance, Place},
        },
        run::polls,
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq, strum::FromRepr)]
pub enum MenuEntry {
    /// Stop the leader, and watch the cluster recover.
    Drill,
    /// Show the exercises, and which of them are done.
    Exercises,
    Report,
    /// Cause a fault, such as the loss of the quorum.
    InjectFault,
    /// Give a hint for the injected fault, then the answer.
    Help,
    /// Reset a lab's machines, to do every step again.
    StartOver,
}

impl From<MenuEntry> for ClusterAction {
    fn from(entry: MenuEntry) -> Self {
        Self::Added(EntryId(entry as usize))
    }
}

/// The entries on offer, in display order.
pub(super) fn entries(cx: &Context) -> Vec<AddedEntry> {
    use MenuEntry as E;

    let can = cx.capabilities;
    let offers = if polls::if_unhealthy(cx).is_some() {
        let is_tutorial = matches!(cx.additions.disturbance, Some(Disturbance::Tutorial));
        vec![
            (is_tutorial, E::Exercises, Place::First),
            (next_help(cx).is_some(), E::Help, Place::Middle),
            // The report could give the cause away.
            (can.archive && cx.is_lab() && !cx.hides_cause(), E::Report, Place::More),
        ]
    } else if cx.planned_fault().is_some() {
        // No poll has seen the fault's symptoms yet.
        vec![(true, E::Exercises, Place::First)]
    } else {
        let (may_break, can_drill) = (cx.machines().may_break(), can_drill(cx));
        let has_exercises =
            cx.is_lab() && (cx.succeeded() || polls::recovered(cx)) && (can.exercises || can_drill);
        vec![
            (may_break && (can_drill || can_drill_after_check(cx)), E::Drill, Place::First),
            (has_exercises, E::Exercises, Place::First),
            (cx.is_lab() && !may_break && can_drill, E::Drill, Place::First),
            (can.archive && cx.is_lab(), E::Report, Place::Middle),
            (has_exercises && may_break, E::InjectFault, Place::Middle),
            (can.archive && !cx.is_lab(), E::Report, Place::More),
            (!cx.is_lab() && can_drill, E::Drill, Place::More),
            (cx.is_lab() && can.rerun, E::StartOver, Place::Last),
        ]
    };

    let offers = offers.into_iter().filter(|(is_offered, ..)| *is_offered);
    offers.map(|(_, entry, place)| entry.describe(cx, place)).collect()
}

impl MenuEntry {
    fn describe(self, cx: &Context, place: Place) -> AddedEntry {
        let (title, enter_label, description) = match self {
            Self::Drill if cx.is_lab() => {
                ("Drill", "drill", "Stop the leader, or split the network, while a client writes.")
            }
            Self::Drill => {
                ("Drill", "drill", "Stop the leader while a client writes, and watch the election.")
            }
            Self::Exercises => (
                "Exercises",
                "exercises",
                "See the whole course: what you have done, and what comes next.",
            ),
            Self::Report => ("Report", "report", describe_report(cx)),
            Self::InjectFault => (
                "Break something",
                "break it",
                "Cause a fault on the practice machines, then find it and repair it.",
            ),
            Self::Help => (
                next_help(cx).unwrap_or_default(),
                "show it",
                "Get help with the exercise. The report notes it.",
            ),
            Self::StartOver => (
                "Start over",
                "start over",
                "Remove etcd from the machines, to do every step again.",
            ),
        };
        AddedEntry {
            id: EntryId(self as usize),
            place,
            title: capitalize(title),
            description,
            enter_label,
        }
    }
}

/// Handles Enter on an entry.
pub(crate) fn choose(
    cx: &mut Context,
    lab: &mut LabState,
    page: &Cluster,
    id: EntryId,
) -> Vec<Effect> {
    let Some(entry) = MenuEntry::from_repr(id.0) else { return Vec::new() };
    let open = |destination| vec![Effect::Open(destination)];
    match entry {
        MenuEntry::Drill if !can_drill(cx) => vec![Effect::Exit(Exit::CheckForDrill)],
        MenuEntry::Drill => open(Destination::Drill { breaks_quorum: false }),
        MenuEntry::Exercises => open(Destination::Page(PageId::Exercises)),
        MenuEntry::Report => vec![Effect::Job(LabJob::Report)],
        MenuEntry::InjectFault if cx.capabilities.exercises => {
            let faults = exercise::offered(cx, lab).filter(|exercise| exercise.is_fault());
            vec![Effect::Ask(LabDialog::faults(faults, can_drill(cx)))]
        }
        MenuEntry::InjectFault => open(Destination::Drill { breaks_quorum: true }),
        MenuEntry::Help => give_help(cx, lab, page),
        MenuEntry::StartOver => ask_to_start_over(cx, lab),
    }
}

/// Gives the fault's next help: a hint, then the answer. After that, *Help* leaves the menu, so the
/// first choice is selected, which can now be *Repair*.
pub(crate) fn give_help(cx: &Context, lab: &mut LabState, page: &Cluster) -> Vec<Effect> {
    let effects = help::give(cx, lab);
    if help::next(cx, lab).is_none() {
        page.focus.reset();
    }
    effects
}

/// A fault has a menu of its own, whose first choice is then selected.
pub(super) fn inject(
    cx: &mut Context,
    lab: &mut LabState,
    page: &Cluster,
    choice: FaultChoice,
) -> Vec<Effect> {
    let effects = match choice {
        FaultChoice::StopOneByOne => vec![Effect::Open(Destination::Drill { breaks_quorum: true })],
        FaultChoice::Fault(fault) => exercise::begin(cx, lab, Some(fault)),
        FaultChoice::Surprise => exercise::begin(cx, lab, None),
    };
    if lab.fault().is_some() {
        page.focus.reset();
    }
    effects
}

/// Once a fault is repaired, the next exercise is the likeliest choice.
pub(crate) fn on_repaired(cx: &Context, page: &Cluster) {
    page.focus.reset();
    if entries(cx).iter().any(|entry| ClusterAction::Added(entry.id) == MenuEntry::Exercises.into())
    {
        page.choose(MenuEntry::Exercises.into());
    }
}

fn next_help(cx: &Context) -> Option<&'static str> {
    cx.planned_fault()?.next_help
}

fn describe_report(cx: &Context) -> &'static str {
    if !cx.is_lab() {
        "Save a report of this run as Markdown."
    } else if cx.inputs.course.syllabus.required.questions {
        "Save your report as Markdown. The file has questions for you to answer."
    } else {
        "Save your report as Markdown, to hand it in."
    }
}

fn ask_to_start_over(cx: &mut Context, lab: &LabState) -> Vec<Effect> {
    // A reset would not undo what the exercise has set up, so the exercise must end first.
    if lab.exercise.is_some() {
        cx.notice = exercise::obstacle(cx, lab).map(str::to_owned);
        return Vec::new();
    }

    let name = cx.run.started.as_ref().map(|run| run.cluster.to_string());
    vec![Effect::Ask(LabDialog::StartOver(name.unwrap_or_default()))]
}

/// Whether a drill is possible after a new check: this run found members down, but they have
/// recovered since.
fn can_drill_after_check(cx: &Context) -> bool {
    let can = cx.capabilities;
    can.drill && can.rerun && !cx.succeeded() && polls::recovered(cx) && cx.run.nodes.len() > 2
}

/// Whether a member can be stopped on purpose.
pub(crate) fn can_drill(cx: &Context) -> bool {
    let is_up = cx.succeeded() && cx.cluster().health == ClusterHealth::Healthy;
    // Outside a lab, a check promises to change nothing.
    let is_check = cx.run.has_intent(Intent::Check);
    let is_allowed = cx.capabilities.drill && (cx.is_lab() || !is_check);
    is_allowed && !cx.engine_exited && is_up && cx.run.nodes.len() > 2
}
