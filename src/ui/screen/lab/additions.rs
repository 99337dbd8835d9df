//! What the lab adds to the pages of other folders: through the context, and on top of a page.

use std::sync::Arc;

use super::{
    Effect, LabState, exercise::help, menu, other_ca, pages::Pages, predictions, repair_shell,
    required_work,
};
use crate::{
    cluster::ClusterName,
    logic::{record::Event, script::Step},
    runtime::engine::RunCommand,
    ui::screen::{
        frame::{
            Context, PageId,
            additions::{Additions, Disturbance, FaultStage, PlannedFault},
        },
        kit::{Command, KeyHint},
        run::{
            self, Pacing,
            pages::{
                guided::{Guided, GuidedChoice},
                review,
            },
        },
    },
};

/// The values that other folders' pages read from the context.
pub(crate) fn for_context(
    cx: &Context,
    pacing: &Pacing,
    lab: &LabState,
    pages: &run::pages::Pages,
    lab_pages: &Pages,
) -> Additions {
    let topic = predictions::topic(cx, lab, &pages.guided, lab_pages);
    let mut additions = Additions {
        lesson_cover: predictions::lesson_cover(cx, lab, topic),
        entries: Some(menu::entries),
        disturbance: disturbance(cx, lab),
        has_repair_shell: lab.shell.is_some(),
        repair_lesson: repair_shell::guided_repair(lab),
        earlier: Arc::clone(&lab.earlier),
        ..Additions::default()
    };

    if cx.page == PageId::Guided {
        let step = pages.guided.step(cx);
        additions.hold = predictions::is_required(cx, lab, step)
            .then_some("Your course requires predictions. Press the number of your answer first.");
        let choice = pages.guided.selected(cx, pacing);
        additions.hint = choice.and_then(|choice| required_work::guided_hint(cx, step, &choice));
    } else if cx.page == PageId::Review {
        additions.hint = required_work::review_hint(cx, pages.review.selected(cx, pacing));
        additions.confirms_run =
            review::work_so_far(cx).is_some() && required_work::is_skipped_by_plan(cx);
    }
    additions
}

fn disturbance(cx: &Context, lab: &LabState) -> Option<Disturbance> {
    if lab.is_set_aside_for_exam() {
        return Some(Disturbance::SetAside);
    }
    let Some(attempt) = lab.fault() else { return lab.tutorial().map(|_| Disturbance::Tutorial) };

    let stage = match attempt {
        _ if attempt.is_setting_up() => FaultStage::BeingCaused,
        _ if attempt.hides_cause() => FaultStage::Hidden,
        _ => FaultStage::Revealed,
    };
    let is_secret = attempt.hides_cause() && attempt.record.id.is_surprise;
    Some(Disturbance::Fault(PlannedFault {
        nodes: attempt.record.nodes.clone(),
        stage,
        repair: attempt.exercise.repair().filter(|_| !is_secret),
        is_guided: attempt.exercise.guided_repair().is_some(),
        task: attempt.task(cx),
        help: help::for_fault(cx, lab),
        next_help: help::next_label(cx, lab),
    }))
}

/// Called after each message. Asks the prediction that is due, and watches for another CA's files.
pub(crate) fn observe(
    cx: &Context,
    lab: &mut LabState,
    guided: &Guided,
    pages: &Pages,
) -> Vec<Effect> {
    let topic = predictions::topic(cx, lab, guided, pages);
    let by_hand = &pages.by_hand;
    let is_copying = cx.page == PageId::ByHand && by_hand.step() == Some(Step::Certificates);
    let node = by_hand.node.as_ref().filter(|_| is_copying);
    predictions::advance(cx, lab, topic).into_iter().chain(other_ca::watch(cx, lab, node)).collect()
}

/// The line below the headline of a healthy cluster.
pub(crate) fn note(cx: &Context, lab: &LabState) -> Option<String> {
    let by_hand = || cx.lab_work().summary().map(|work| format!("Done by you: {work}."));
    lab.last_result.clone().or_else(by_hand)
}

/// The key with which a student hides the commands of the Guided page, or shows them again.
pub(crate) fn key_hint(cx: &Context, guided: &Guided) -> Option<KeyHint> {
    let offers_work_by_hand =
        || cx.is_lab() && guided.choices(cx).iter().any(GuidedChoice::is_by_hand);
    let label = if cx.hides_commands() { "show commands" } else { "hide commands" };
    (cx.page == PageId::Guided && (cx.hides_commands() || offers_work_by_hand()))
        .then(|| KeyHint::new(&[Command::Hint], label))
}

pub(crate) fn toggle_commands(cx: &Context) -> Vec<Effect> {
    let choice = Event::CommandsChosen { are_hidden: !cx.hides_commands() };
    vec![Effect::Send(RunCommand::Record(vec![choice]))]
}

/// The summary for the terminal, if the user has left during an exam or right after it.
pub(crate) fn exam_summary(lab: &LabState, cluster: &ClusterName) -> Option<String> {
    if lab.exam().is_some() {
        return Some(format!("Your exam is not finished, so {cluster} stays set aside."));
    }
    lab.awaits_check.then(|| format!("The exam is over, and {cluster} is starting again."))
}
