//! Applies the events of a run to the screen; some open another page.

use std::time::Duration;

use crate::{
    logic::{
        record::{Event, Intent, Record, RunOutcome, drill::DrillEvent},
        run_view::cluster::ClusterHealth,
    },
    ui::screen::{
        Destination, Exit, Model, OpenedFrom, PageId, RunCommand,
        lab::{exercise, predictions},
        model::{Effect, widen},
        view::exit_summary,
    },
};

pub(super) fn apply(model: &mut Model, record: &Record) -> Vec<Effect> {
    let now = Duration::from_millis(record.ms);
    let started_at = model.now.saturating_sub(now);
    model.run_started_at.get_or_insert(started_at);

    // `RunEnded` must not reopen the result if `Judged` has already shown it.
    let had_verdict = model.run.ended.is_some();
    model.run.apply(record);
    if let Event::Prediction(event) = &record.event {
        predictions::on_recorded(&mut model.lab, event);
    }

    match &record.event {
        // The user is back from a plan, and the page needs its data again.
        Event::RunStarted(_) if model.page.is_below_cluster() => {
            return vec![Effect::Open(Destination::Page(model.page))];
        }
        // The progress of a check would give the fault of an exercise away.
        Event::RunStarted(started)
            if started.intent == Intent::Check && is_searching_for_cause(model) =>
        {
            return vec![Effect::Open(Destination::Page(PageId::Cluster))];
        }
        Event::Ready if model.run.is_confirmed() && model.run.starts_over() => {
            return vec![Effect::Open(Destination::Page(PageId::Guided))];
        }
        Event::Ready => {
            if let Some(effect) = on_ready(model) {
                return vec![effect];
            }
        }
        Event::RunStarted(_) | Event::TaskStarted { .. }
            if model.page == PageId::Run && model.overlay.is_none() =>
        {
            model.select_busy_node();
        }
        Event::Confirmed if model.page == PageId::Review => model.page = PageId::Run,
        Event::Drill { what: DrillEvent::Ended } => {
            model.pages.lab.drill.on_ended();
            model.pages.lab.split.on_ended();
        }
        Event::Judged { ended, .. } => return on_verdict(model, *ended, record.ms),
        Event::RunEnded { .. } if !had_verdict => return show_result(model),
        _ => {}
    }

    let shell = model.pages.run.guided.on_record(&mut model.cx, record);
    let mut effects = widen(model.pages.lab.by_hand.on_event(&mut model.cx, &record.event));
    effects.extend(widen(shell));
    effects
}

/// Preflight is done. Returns the effect that leaves the Run page, if there is one.
fn on_ready(model: &mut Model) -> Option<Effect> {
    exercise::on_surveyed(&model.cx, &mut model.lab);
    model.sync();
    model.select_busy_node();

    if model.capabilities.back == Some(OpenedFrom::Wizard { has_unnamed: true }) {
        // Every machine answers now, so the wizard can find out its host name.
        Some(Effect::Exit(Exit::BackToNodes))
    } else if plan_would_reveal_fault(model) || has_nothing_to_continue(model) {
        Some(Effect::Exit(Exit::Check))
    } else if model.page == PageId::Run && model.needs_review() {
        Some(continue_lab(model).unwrap_or(Effect::Open(Destination::Page(PageId::Review))))
    } else {
        None
    }
}

fn on_verdict(model: &mut Model, ended: RunOutcome, ms: u64) -> Vec<Effect> {
    if ended == RunOutcome::Succeeded && is_reset(model) {
        // With the old lock, the next setup would be refused. The summary has the remedy.
        let exit =
            if exit_summary::leftover_lock(model).is_some() { Exit::Quit } else { Exit::Rerun };
        return vec![Effect::Exit(exit)];
    }
    if plan_would_reveal_fault(model) && !model.succeeded() {
        return vec![Effect::Exit(Exit::Check)];
    }

    model.finished_ms = Some(ms);
    let mut effects = widen(exercise::on_verdict(&model.cx, &mut model.lab));
    model.sync();
    effects.extend(show_result(model));
    effects
}

/// Takes a student who returns to a lab past the review: to the cluster if it is set up, or to
/// the step that was left unfinished. Steps that change real machines need the review's question.
fn continue_lab(model: &Model) -> Option<Effect> {
    let is_from_welcome = model.capabilities.back == Some(OpenedFrom::Welcome);
    if !is_from_welcome || !model.is_lab() || !model.run.has_intent(Intent::Up) {
        return None;
    }
    let guided = Effect::Open(Destination::Page(PageId::Guided));
    if model.run.has_nothing_to_do() {
        return Some(if model.resumes_at_verify() { guided } else { Effect::Send(RunCommand::Go) });
    }
    let is_unfinished =
        model.run.changes.is_empty() && !model.lab.earlier.unfinished_nodes().is_empty();
    (is_unfinished && model.machines().may_break()).then_some(guided)
}

/// Whether an operator has opened an unhealthy cluster whose interrupted run has left nothing to do. An empty
/// plan would only hide the cluster's state.
fn has_nothing_to_continue(model: &Model) -> bool {
    model.capabilities.back == Some(OpenedFrom::Welcome)
        && !model.is_lab()
        && model.needs_review()
        && model.run.has_nothing_to_do()
        && model.cluster().health != ClusterHealth::Healthy
}

/// Whether the user has not asked for the cause of an exercise's fault yet.
fn is_searching_for_cause(model: &Model) -> bool {
    model.replay.is_none() && model.hides_cause()
}

/// Whether the user has reopened a cluster with an unsolved exercise, whose fault this run's plan
/// would reveal.
fn plan_would_reveal_fault(model: &Model) -> bool {
    let is_from_welcome = model.capabilities.back == Some(OpenedFrom::Welcome);
    is_from_welcome
        && is_searching_for_cause(model)
        && model.run.has_intent(Intent::Up)
        && !model.run.is_confirmed()
}

/// Whether this run resets the cluster, so that the review comes next.
fn is_reset(model: &Model) -> bool {
    model.replay.is_none() && model.run.has_intent(Intent::Reset)
}

fn show_result(model: &mut Model) -> Vec<Effect> {
    let is_quitting = model.page == PageId::ByHand || model.pages.run.guided.is_quitting;
    if is_quitting && model.run.is_stopping && model.replay.is_none() {
        return vec![Effect::CloseShells, Effect::Exit(Exit::Quit)];
    }
    // Keep an open shell; the result appears when the user leaves it.
    if model.page == PageId::ByHand {
        model.pages.lab.by_hand.return_to = PageId::Cluster;
        return Vec::new();
    }
    if model.is_unattended {
        return vec![Effect::Exit(Exit::Quit)];
    }

    if model.page.is_below_cluster() {
        return Vec::new();
    }
    if model.blame_field() {
        return vec![Effect::Exit(Exit::Back)];
    }

    model.dialogs.clear();
    if std::mem::take(&mut model.lab.opens_drill) && model.succeeded() {
        return vec![Effect::Open(Destination::Drill { breaks_quorum: false })];
    }
    vec![Effect::Open(Destination::Page(PageId::Cluster))]
}
