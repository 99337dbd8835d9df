//! Handles messages and returns effects: the dispatch that all pages share.

mod dialogs;
mod keys;
mod mouse;
pub(crate) mod msg;
mod open;
mod pager;
mod paste;
mod replay;
mod run_events;
mod words;

use std::{ops::ControlFlow, time::Duration};

use ratatui::layout::Rect;

pub use self::replay::{follow::follow_replay, open as open_replay};
use crate::{
    logic::{
        record::{Event, PageView},
        status::{Health, Status},
    },
    runtime::ssh::prompt::Prompt,
    ui::screen::{
        Context, Destination, Exit, JobProgress, JobResult, Model, Msg, Overlay, PageId,
        RunCommand,
        cluster::{self, live, pages::cluster::Outlook},
        frame::SharedDialog,
        kit::{Command, layout, outline::Control, scroll::Scroll},
        lab::{self, additions, exercise, menu, predictions, repair_shell, required_work},
        model::{Effect, dialogs::OpenDialog, job::Job, pages::page, status_line, widen},
        run::RunResult,
        wizard::{
            self, Answers, WizardResult,
            answers::{access, nodes::silent},
        },
    },
};

/// Applies `msg` to the model, and returns the effects for the front end to perform.
pub fn update(model: &mut Model, msg: Msg) -> Vec<Effect> {
    let records_view = may_change_view(&msg) || model.is_setup_by_hand();
    let view_before = if records_view { recorded_view(model) } else { None };

    if model.replay.is_none() {
        page!(model, pin_focus());
    }
    let is_from_login = matches!(
        msg,
        Msg::HostKey(_)
            | Msg::Prompt { .. }
            | Msg::Done(JobResult::Wizard(WizardResult::LoginFinished { .. }))
    );
    let is_from_run = matches!(msg, Msg::Run(_));
    let is_key = matches!(msg, Msg::Key(_));
    let had_commands = model.shows_commands();
    let mut effects = dispatch(model, msg);
    if is_from_login || is_from_run {
        dialogs::withdraw_settled(model);
    }
    if is_from_login {
        effects
            .extend(widen(model.pages.wizard.access.follow_logins(&model.cx, &mut model.answers)));
    }
    let mut effects = perform_own(model, effects);
    effects.extend(widen(model.pages.lab.by_hand.catch_up(&mut model.cx, &model.lab)));
    // A terminal copies the blanks that have overwritten old text. After a backslash, they break a command.
    if model.shows_commands() && (is_key || !had_commands) {
        effects.push(Effect::Redraw);
    }

    // A lab that continues opens its shell without a key.
    if (records_view || model.is_setup_by_hand())
        && let Some(view) = recorded_view(model)
        && view_before.as_ref() != Some(&view)
    {
        effects.push(Effect::Send(RunCommand::RecordView(view)));
    }
    let Model { cx, pages, lab, .. } = model;
    effects.extend(widen(additions::observe(cx, lab, &pages.run.guided, &pages.lab)));
    model.sync();
    effects
}

/// Whether `msg` can change the view in a way that a replay only reproduces if it is recorded.
fn may_change_view(msg: &Msg) -> bool {
    match msg {
        Msg::Key(_) | Msg::Mouse(_) => true,
        Msg::Run(record) => matches!(record.event, Event::Paused { .. }),
        _ => false,
    }
}

/// Performs the effects that are meant for the screen itself, and returns those for the front end.
fn perform_own(model: &mut Model, effects: Vec<Effect>) -> Vec<Effect> {
    model.sync();
    let mut remaining = Vec::new();
    for effect in effects {
        let Model { cx, pages, lab, .. } = model;
        let next = match effect {
            Effect::Open(destination) => open::open(model, destination),
            Effect::HandOver(work) => widen(required_work::hand_over(cx, work)),
            Effect::Choose(id) => widen(menu::choose(cx, lab, &pages.cluster.dashboard, id)),
            Effect::Ask(dialog) => {
                model.ask(dialog);
                Vec::new()
            }
            Effect::AskShared(dialog) => {
                model.ask(dialog);
                Vec::new()
            }
            Effect::AskLater(dialog) => {
                model.dialogs.push_back(OpenDialog::new(dialog));
                Vec::new()
            }
            Effect::CompletePath { prefix } => vec![Effect::Job(Job::CompletePath { prefix })],
            Effect::Start(request) => {
                model.inputs_mut().request = request.into();
                vec![Effect::Exit(Exit::Requested)]
            }
            other => {
                remaining.push(other);
                continue;
            }
        };
        remaining.extend(perform_own(model, next));
    }
    remaining
}

/// The user's view of the run, for the recording.
fn recorded_view(model: &Model) -> Option<PageView> {
    let by_hand = model.page == PageId::ByHand;
    let page = if by_hand { model.pages.lab.by_hand.return_to } else { model.page };
    let guided = match page {
        PageId::Run => false,
        PageId::Guided => true,
        _ => return None,
    };
    if !model.running() || model.replay.is_some() {
        return None;
    }

    let node = model.selected()?;
    let step = if by_hand {
        model.pages.lab.by_hand.step()
    } else if guided {
        model.pages.run.guided.step
    } else {
        None
    };
    let step = step.or(node.step).or_else(|| model.step())?;
    let leads_chapters = model.run.changes.is_empty();
    Some(PageView { node: node.plan.name.clone(), step, guided, by_hand, leads_chapters })
}

fn dispatch(model: &mut Model, msg: Msg) -> Vec<Effect> {
    let msg = match replay::nested::forward_to_parent(model, msg) {
        ControlFlow::Continue(msg) => msg,
        ControlFlow::Break(effects) => return effects,
    };

    let (columns, rows) = model.window;
    let is_hidden = columns > 0 && layout::too_small(Rect::new(0, 0, columns, rows));
    let Model { cx, pages, answers, lab, .. } = model;
    match msg {
        Msg::Key(key) if is_hidden => return keys::on_key_while_hidden(model, &key),
        Msg::Mouse(_) | Msg::Paste(_) if is_hidden => {}
        Msg::Tick(now) => return on_tick(model, now),

        Msg::SeekDone(seek) => return replay::on_seek_done(model, *seek),
        Msg::LogExtended { timeline, chapters, running, notes } => {
            if !notes.is_empty() {
                model.notice = Some(notes);
            }
            return replay::on_log_extended(model, timeline, chapters, running);
        }
        Msg::ReplayLoaded(Ok(loaded)) => replay::nested::open(model, *loaded),
        Msg::ReplayLoaded(Err(error)) => model.notice = Some(format!("Cannot show it: {error}.")),

        Msg::Progress(progress) => return on_job_progress(model, progress),
        Msg::Done(result) => return on_job_done(model, result),

        Msg::Key(key) => return keys::on_key(model, &key),
        Msg::Mouse(event) => return mouse::on_event(model, event),
        Msg::Paste(text) => return paste::on_paste(model, &text),

        Msg::HostKey(presented) => return widen(access::on_host_key(answers, &presented)),
        Msg::Run(record) => return run_events::apply(model, &record),
        Msg::EngineExited => return on_engine_exited(model),
        Msg::Prompt { id, prompt } => return on_prompt(cx, answers, id, prompt),

        Msg::Resized(columns, rows) => model.set_window((columns, rows)),
        Msg::Shell(node, bytes) => {
            return widen(pages.lab.by_hand.on_output(cx, lab, &node, &bytes));
        }
        Msg::ShellSilent(node, is_silent) => pages.lab.by_hand.on_silent(cx, &node, is_silent),
        Msg::ShellEnded(node, failure) => {
            return widen(pages.lab.by_hand.on_ended(cx, lab, &node, failure.as_deref()));
        }
        Msg::SudoPassword(node, password) => pages.lab.by_hand.on_sudo_password(&node, password),

        Msg::Copied(place) => cx.on_copied(place),
        Msg::Redraw => return vec![Effect::Redraw],
        Msg::Suspend => return vec![Effect::Suspend],
        Msg::Interrupt => return on_command(model, Command::Interrupt),
        Msg::Terminate => {
            let stop = Effect::Send(RunCommand::Stop { at_once: false });
            return vec![stop, Effect::Exit(Exit::Terminated)];
        }
    }
    Vec::new()
}

fn on_tick(model: &mut Model, now: Duration) -> Vec<Effect> {
    model.now = now;
    let mut effects = replay::tick(model);
    effects.extend(words::tick(model));
    effects.extend(widen(silent::tick(&model.cx, &mut model.answers)));
    if let Some(poll) = live::poll(&model.cx, &mut model.live) {
        effects.push(poll.widen());
        effects.extend(widen(repair_shell::probe(&mut model.lab)));
    }
    effects.extend(widen(live::tick(&model.cx, &mut model.live)));
    effects.extend(widen(model.pages.lab.by_hand.record_if_due(&model.cx, &model.lab)));
    effects
}

fn on_prompt(cx: &mut Context, answers: &mut Answers, id: u64, prompt: Prompt) -> Vec<Effect> {
    match cx.page {
        PageId::HOST_KEYS | PageId::ACCESS => widen(access::on_prompt(answers, id, prompt)),
        // The prompt was sent just before the user left the Access page.
        PageId::NODES => vec![Effect::AcceptPrompts(false)],
        _ => vec![Effect::AskLater(SharedDialog::Prompt { id, prompt: Box::new(prompt) }.into())],
    }
}

fn on_job_progress(
    Model { cx, pages, answers, .. }: &mut Model,
    progress: JobProgress,
) -> Vec<Effect> {
    match progress {
        JobProgress::Build { percent, task } => pages.lab.building.set_progress(cx, percent, task),
        JobProgress::Wizard(progress) => {
            return widen(wizard::jobs::on_progress(cx, answers, &mut pages.wizard, progress));
        }
        JobProgress::Cluster(progress) => cluster::jobs::on_progress(&mut pages.cluster, progress),
    }
    Vec::new()
}

fn on_job_done(model: &mut Model, result: JobResult) -> Vec<Effect> {
    let Model { cx, pages, answers, live, lab, .. } = model;
    match result {
        JobResult::PageWorkFinished => vec![Effect::Exit(Exit::Rerun)],
        JobResult::PathCompleted { prefix, completion } => {
            let field = model.outline().focus.and_then(|index| model.field_at(index));
            if field.is_some_and(|field| field.complete(&prefix, &completion.suffix)) {
                model.notice = completion.message;
            }
            Vec::new()
        }
        JobResult::Refreshed(status) => on_status(model, *status),
        JobResult::Run(RunResult::PlanSaved(result)) => {
            widen(pages.run.review.on_saved(cx, result))
        }
        JobResult::Wizard(result) => {
            widen(wizard::jobs::on_done(cx, answers, &mut pages.wizard, result))
        }
        JobResult::Cluster(result) => {
            widen(cluster::jobs::on_done(cx, live, &mut pages.cluster, result))
        }
        JobResult::Lab(result) => widen(lab::jobs::on_done(cx, lab, &mut pages.lab, result)),
    }
}

/// A poll can end an exercise's fault, which changes what the cluster's pages do next.
fn on_status(model: &mut Model, status: Status) -> Vec<Effect> {
    let before = model.pages.cluster.dashboard.before_poll(model, &model.live);
    let had_fault = model.lab.fault().is_some();
    let (poll, record) = live::on_status(&mut model.cx, &mut model.live, status);
    let mut effects = widen(record);
    if let Some(poll) = poll {
        if poll.health != Health::Unknown {
            effects.extend(widen(exercise::on_poll(
                &mut model.cx,
                &mut model.lab,
                poll.health == Health::Healthy,
            )));
        }
        model.sync();
        effects.extend(widen(live::check_after(&model.cx, &mut model.live, poll)));
    }
    // The menu changes when the run ends, so the selection stays until then.
    if model.running() {
        return effects;
    }

    let Model { cx, pages, live, .. } = model;
    let page = &mut pages.cluster.dashboard;
    page.after_poll(cx, live, before);
    if had_fault && !before.showed.is_fine() && Outlook::of(cx, live).is_fine() {
        menu::on_repaired(cx, page);
    }
    page.follow_down_member(cx, live);
    effects
}

/// The run's threads have ended, with or without a last event.
fn on_engine_exited(model: &mut Model) -> Vec<Effect> {
    model.engine_exited = true;
    if model.page == PageId::ByHand && model.run.ended.is_none() {
        model.pages.lab.by_hand.return_to = PageId::Cluster;
        return Vec::new();
    }
    if model.page == PageId::Cluster || model.page.is_drill() || model.run.ended.is_some() {
        return Vec::new();
    }
    model.dialogs.clear();
    vec![Effect::Open(Destination::Page(PageId::Cluster))]
}

fn on_command(model: &mut Model, command: Command) -> Vec<Effect> {
    match command {
        Command::Suspend => return vec![Effect::Suspend],
        Command::Redraw => return vec![Effect::Redraw],
        Command::Mouse => {
            mouse::toggle(model);
            return Vec::new();
        }
        Command::Interrupt if model.run.is_stopping && model.running() => {
            return dialogs::stop(model);
        }
        _ => {}
    }
    if !model.accepts(command) {
        model.notice = Some(status_line::unbound_key_message(model, Some(command)));
        return Vec::new();
    }

    if !model.dialogs.is_empty() {
        return dialogs::handle_command(model, command);
    }
    if model.overlay.is_some() && pager::on_command(model, command) {
        return Vec::new();
    }
    if command == Command::TypeCommand
        && let Some(text) = model.overlay_text()
    {
        return vec![Effect::Copy(text)];
    }
    handle_form_command(model, command).unwrap_or_else(|| handle_shared_command(model, command))
}

/// Handles Enter and the movement keys. Returns `None` if the page has no control for `command`.
fn handle_form_command(model: &mut Model, command: Command) -> Option<Vec<Effect>> {
    let outline = model.outline();
    let has_controls = !outline.controls.is_empty();
    if Command::MOVEMENTS.contains(&command) && (has_controls || outline.picker.is_some()) {
        return Some(page!(mut model, navigate(command)));
    }
    if command != Command::Enter || !has_controls {
        return None;
    }

    Some(match outline.focused() {
        _ if outline.is_on_more => page!(mut model, navigate(Command::Next)),
        Some(Control::Button { command: Some(key), .. }) => {
            // On the user's return, Enter must lead forward again.
            let home = outline.field.or(outline.entry).filter(|_| *key == Command::Back);
            let mut effects = home.map_or_else(Vec::new, |index| page!(mut model, focus_at(index)));
            effects.extend(handle_shared_command(model, *key));
            effects
        }
        _ => page!(mut model, press_enter()),
    })
}

/// Handles the commands that work alike on all pages, and passes the rest to the replay or page.
fn handle_shared_command(model: &mut Model, command: Command) -> Vec<Effect> {
    match (command, model.page) {
        (Command::Help, _) => toggle_overlay(model, Overlay::Help),
        (Command::Why, _) => toggle_overlay(model, Overlay::Why),
        (Command::Log, _) | (Command::Enter, PageId::Run) => toggle_overlay(model, Overlay::Log),
        (Command::Enter, PageId::Guided) if model.pages.run.guided.choices(model).is_empty() => {
            toggle_overlay(model, Overlay::Log);
        }

        (Command::Member(number), page)
            if !matches!(page, PageId::Building | PageId::Exercises | PageId::ByHand) =>
        {
            return widen(predictions::answer(model, &model.lab, model.prediction_topic(), number));
        }
        (Command::Hint, PageId::Guided) => return widen(additions::toggle_commands(model)),
        (Command::Hint, PageId::Cluster) => {
            return widen(menu::give_help(
                &model.cx,
                &mut model.lab,
                &model.pages.cluster.dashboard,
            ));
        }
        (Command::Table, _) => toggle_overlay(model, Overlay::Table),
        (Command::Bookmark, _) => model.ask(SharedDialog::Bookmark),

        (Command::Diffs, PageId::Review) if model.pages.run.review.is_short(model) => {
            return forward_to_page(model, command);
        }
        (Command::Diffs, _) => toggle_overlay(model, Overlay::Diffs),

        (Command::Script, PageId::Guided | PageId::ByHand)
            if model.hides_commands() && model.replay.is_none() =>
        {
            model.notice =
                Some("The commands are hidden. In guided mode, h shows them.".to_owned());
        }
        (Command::Script, PageId::Guided)
            if model.overlay != Some(Overlay::Script) && model.replay.is_none() =>
        {
            return widen(model.pages.run.guided.show_commands(&mut model.cx, &model.pacing));
        }
        (Command::Script, PageId::Review)
            if model.overlay != Some(Overlay::Script) && model.replay.is_none() =>
        {
            return forward_to_page(model, command);
        }
        (Command::Script, _) => toggle_overlay(model, Overlay::Script),
        (Command::Checks, _) => toggle_overlay(model, Overlay::Checks),

        _ if model.replay.is_some() => return replay::handle_command(model, command),
        _ => return forward_to_page(model, command),
    }
    Vec::new()
}

fn forward_to_page(model: &mut Model, command: Command) -> Vec<Effect> {
    page!(mut model, handle_command(command))
}

fn toggle_overlay(model: &mut Model, overlay: Overlay) {
    model.overlay = if model.overlay == Some(overlay) { None } else { Some(overlay) };
    model.scroll = Scroll::default();
    model.picked_lesson = None;
}

#[cfg(test)]
mod tests;
