//! Puts the pages of a replay into the state that they had during the run.

use crate::{
    logic::{
        record::{PageView, shell::ShellPurpose},
        run_view::{RunPhase, RunView},
        script::Step,
    },
    ui::screen::{
        Capabilities, Model, PageId,
        frame::Source,
        lab::{
            LabState,
            pages::by_hand::{
                ByHand,
                mode::{KeyOwner, Mode},
            },
            repair_shell::RepairShell,
        },
        model::pages::page,
        replay,
        run::polls,
    },
};

/// Restores the page and node that were shown during the run, as far as the log records them.
pub fn follow_replay(model: &mut Model) {
    // The pages look as they did in the run, but their commands are not offered.
    let intent = model.run.started.as_ref().map(|started| started.intent);
    model.capabilities = intent.map_or_default(Capabilities::for_intent);
    if model.source == Source::Engine {
        model.source = Source::Log;
    }
    model.lab = LabState::recorded(model);

    let view = model.run.view.clone();
    model.page = recorded_page(&model.run);
    model.pages.run.guided.step = view.as_ref().map(|view| view.step);
    model.sync();
    show_by_hand(model, view.as_ref());
    replay::wizard::follow_recording(&mut model.cx, &mut model.answers);
    if model.page == PageId::Run && model.run.phase != RunPhase::Preflight && model.needs_review() {
        model.page = PageId::Review;
        model.overlay = None;
        drop(page!(mut model, on_open()));
    }

    model.sync();
    model.pages.cluster.dashboard.focus.reset();
    if model.page == PageId::Cluster {
        model.pages.cluster.dashboard.select_default(&model.cx, &model.live);
    }
    if !model.is_node_picked {
        select_recorded_node(model, view.as_ref());
    }
    model.sync();
}

fn recorded_page(run: &RunView) -> PageId {
    let last_question = run.predictions.all().last();
    let has_moved_on = run.is_over || !run.exercise_events.is_empty() || run.was_unhealthy;
    if last_question.is_some_and(|last| !last.has_begun && last.question.is_about_split())
        && !has_moved_on
    {
        return PageId::Split;
    }
    // The result of a drill stays visible until an exercise or the next run begins.
    if let Some(drill) = &run.drill
        && (!drill.ended || run.exercise_events.is_empty())
    {
        return if drill.split.is_some() { PageId::Split } else { PageId::Drill };
    }

    if run.ended.is_some() {
        // The first question of a drill comes before the drill begins.
        let awaits_drill = last_question.is_some_and(|last| last.question.step == Step::Drill);
        return if awaits_drill && !has_moved_on { PageId::Drill } else { PageId::Cluster };
    }

    match run.view {
        Some(PageView { by_hand: true, .. }) => PageId::ByHand,
        Some(PageView { guided: true, .. }) => PageId::Guided,
        _ => PageId::Run,
    }
}

fn select_recorded_node(model: &mut Model, view: Option<&PageView>) {
    let index =
        view.and_then(|view| model.run.nodes.iter().position(|node| node.plan.name == view.node));
    model.node = index.unwrap_or_default();

    let follows_run = match model.page {
        PageId::Run | PageId::Review => true,
        PageId::Guided => model.run.guidance.pause().is_none(),
        _ => false,
    };
    if follows_run {
        model.select_busy_node();
    }
    if model.page == PageId::Cluster && !model.succeeded() {
        model.pages.cluster.dashboard.failure.select_node(&mut model.cx);
    }
    polls::select_down_member(model);
}

/// Shows a recorded shell or a step done by hand, and the hints that the user got for it.
fn show_by_hand(model: &mut Model, view: Option<&PageView>) {
    model.pages.lab.by_hand = ByHand::default();
    // The recording of a shell follows a change of the view only after a moment.
    let has_view = model.page == PageId::ByHand;
    let (node, purpose) = if !has_view
        && let Some((node, _)) = model.run.shell_screen.as_ref()
        && let Some(purpose) = &model.run.shell_purpose
    {
        let recorded = (node.clone(), purpose.clone());
        model.page = PageId::ByHand;
        recorded
    } else if let Some(PageView { node, step, by_hand: true, .. }) = view {
        (node.clone(), ShellPurpose::Step { step: *step })
    } else {
        return;
    };

    model.pages.lab.by_hand.mode = match purpose {
        ShellPurpose::Step { step } => {
            let is_setup = view.is_some_and(|view| view.guided)
                && model.running()
                && model.run.changes.is_empty();
            if is_setup { Mode::Setup(step) } else { Mode::Step(step) }
        }
        ShellPurpose::Exercise(progress) => {
            model.lab.shell = RepairShell::recorded(model, node.clone(), progress);
            if model.lab.shell.is_some() { Mode::Repair } else { Mode::ShellOnly }
        }
    };
    model.pages.lab.by_hand.node = Some(node.clone());
    model.pages.lab.by_hand.keys = KeyOwner::Replay;

    if let Some((shell_node, rows)) = &model.cx.run.shell_screen
        && *shell_node == node
        && !rows.is_empty()
    {
        model.pages.lab.by_hand.show_recorded(&model.cx, &model.lab, rows);
    }

    let open = model.pages.lab.by_hand.open_task(model).map(|task| task.plan.id.clone());
    let hints = model.run.node(&node).map_or_default(|n| n.hints.as_slice());
    model.pages.lab.by_hand.hint =
        hints.iter().rfind(|(task, _)| Some(task) == open.as_ref()).map(|(_, hint)| *hint);
}
