//! Handles messages and returns effects: the dispatch that all pages share.

use std::ops::ControlFlow;

use crossterm::event::{KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use tui_input::InputRequest;

use super::{
    Dialog, Effect, Exit, Keep, Model, Msg, Open, Order, Overlay, PageId,
    answers::{access, certificates, etcd, nodes},
    dialog,
    input::keymap::{Command, command_for},
    live, navigation, pages, replay, run_events, status_line,
};
use crate::event::{Looked, Step, state::NodeState};

/// How far Page Up and Page Down scroll, in lines.
const PAGE_LINES: usize = 8;

/// Handles a message; returns what the front end has to do.
pub fn update(model: &mut Model, msg: Msg) -> Vec<Effect> {
    // Record what a key leads to, so that a replay shows the same.
    let view_before = matches!(msg, Msg::Key(_)).then(|| looked(model));
    let effects = take(model, msg);
    let mut effects = opened(model, effects);
    if let Some(before) = view_before {
        let view = looked(model).filter(|now| Some(now) != before.as_ref());
        effects.extend(view.map(|view| Effect::Order(Order::Looked(view))));
    }
    effects
}

/// Opens the pages among these effects; the others are for the front end.
fn opened(model: &mut Model, effects: Vec<Effect>) -> Vec<Effect> {
    let mut remaining = Vec::new();
    for effect in effects {
        match effect {
            Effect::Open(open) => {
                let effects = navigation::open(model, open);
                remaining.extend(opened(model, effects));
            }
            other => remaining.push(other),
        }
    }
    remaining
}

/// The user's view of the run, for the recording.
fn looked(model: &Model) -> Option<Looked> {
    let by_hand = model.page == PageId::ByHand;
    let page = if by_hand { model.pages.by_hand.from } else { model.page };
    let guided = match page {
        PageId::Run => false,
        PageId::Guided => true,
        _ => return None,
    };
    let node = model.selected().filter(|_| model.running() && model.replay.is_none())?;
    let step = match (by_hand, guided) {
        (true, _) => model.pages.by_hand.step,
        (_, true) => model.pages.guided.step,
        _ => None,
    };
    let step = step.or(node.step).or_else(|| model.step())?;
    Some(Looked { node: node.plan.name.clone(), step, guided, by_hand })
}

fn take(model: &mut Model, msg: Msg) -> Vec<Effect> {
    let msg = match replay::inside::meanwhile(model, msg) {
        ControlFlow::Continue(msg) => msg,
        ControlFlow::Break(effects) => return effects,
    };
    let Model { cx, pages, .. } = model;
    match msg {
        Msg::Tick(now) => {
            model.now = now;
            let mut effects = replay::tick(model);
            effects.extend(live::tick(&mut model.cx));
            return effects;
        }
        Msg::Sought(seek) => return replay::wound(model, *seek),
        Msg::Grown { timeline, chapters, goes_on: running, notes } => {
            model.said = Some(notes).filter(|notes| !notes.is_empty()).or(model.said.take());
            return replay::grown(model, timeline, chapters, running);
        }
        Msg::Opened(Ok(opened)) => replay::inside::open(model, *opened),
        Msg::Opened(Err(message)) => model.said = Some(message),
        Msg::Refreshed(status) => return pages.cluster.refreshed(cx, *status),
        Msg::Damaged(result) => live::damaged(&mut model.cx, result),
        Msg::Reported(result) => pages::cluster::reported(cx, result),
        Msg::Key(key) => return on_key(model, &key),
        Msg::Paste(text) => return paste(model, &text),
        Msg::Tried { address, tried: login } => return access::tried(cx, address, login),
        Msg::KeySeen(presented) => return access::saw(cx, &presented),
        Msg::Building { percent, doing: task } => pages.building.told(cx, percent, task),
        Msg::Built(result) => pages.building.on_finished(result),
        Msg::Known(known) => pages.welcome.known(cx, known),
        Msg::Sorted { wanted: request, how: result } => {
            certificates::sorted(cx, *request, result.map(|contents| *contents));
        }
        Msg::Completed { so_far: prefix, how: completion } => {
            if pages
                .get(cx.page)
                .form(cx)
                .is_some_and(|form| form.complete(&prefix, &completion.more))
            {
                cx.said = completion.says;
            }
        }
        Msg::Requested(result) => certificates::requested(cx, result),
        Msg::Saved(result) => return etcd::saved(cx, result),
        Msg::Checked(checks) => return pages.welcome.checked(cx, checks),
        Msg::Found { name, way: route } => return nodes::found(cx, name, route),
        Msg::Run(stamped) => return run_events::happened(model, &stamped),
        Msg::RunGone => return gone(model),
        Msg::Asked { id, ask: prompt } if cx.page == PageId::Access => {
            return access::asked(cx, id, prompt);
        }
        Msg::Asked { .. } if cx.page == PageId::Nodes => {
            // The prompt was sent just before the user left the Access page.
            return vec![Effect::BeAsked(false)];
        }
        Msg::Asked { id, ask: prompt } => cx.dialogs.push_back(Dialog::ask(id, prompt)),
        Msg::Resized(columns, rows) => {
            cx.window = (columns, rows);
            return pages.by_hand.fit(cx);
        }
        Msg::Kept { keep: Keep::Ticket { .. }, how: result } => {
            return pages.review.on_saved(cx, result);
        }
        Msg::Kept { keep: Keep::Kubernetes, how: result } => pages.cluster.connected(cx, result),
        Msg::Kept { keep: Keep::Certificates, how: result } => {
            return pages::cluster::renewed(cx, result);
        }
        Msg::Kept { keep: Keep::Bundle, how: result } => {
            pages::cluster::failure::bundled(cx, result)
        }
        Msg::Shell(bytes) => pages.by_hand.said(&bytes),
        Msg::Overheard(finding) => return pages::by_hand::overheard(cx, finding),
        Msg::ShellEnded(result) => pages.by_hand.ended = Some(result),
        Msg::Redraw => return vec![Effect::Redraw],
        Msg::Suspend => return vec![Effect::Suspend],
        Msg::Interrupt => return on_command(model, Command::Interrupt),
        Msg::Terminate => {
            let stop = Effect::Order(Order::Stop { at_once: false });
            return vec![stop, Effect::Exit(Exit::Terminated)];
        }
    }
    Vec::new()
}

/// The run's threads have ended, with or without a last event.
fn gone(model: &mut Model) -> Vec<Effect> {
    model.run_gone = true;
    if model.page == PageId::ByHand && model.run.ended.is_none() {
        model.pages.by_hand.from = PageId::Cluster;
        return Vec::new();
    }
    if matches!(model.page, PageId::Cluster | PageId::Drill) || model.run.ended.is_some() {
        return Vec::new();
    }
    model.dialogs.clear();
    vec![Effect::Open(Open::Page(PageId::Cluster))]
}

fn on_key(model: &mut Model, key: &KeyEvent) -> Vec<Effect> {
    if key.kind == KeyEventKind::Release {
        return Vec::new();
    }
    model.said = None;
    if model.shell_has_keys() && !matches!(key.code, KeyCode::F(2 | 3)) {
        let application = model.pages.by_hand.shell.screen().application_cursor();
        let bytes = pages::by_hand::bytes_of(key, application);
        return model.pages.by_hand.typed(&model.cx, bytes);
    }
    let typing = model.typing();
    let command = command_for(key, typing);
    if typing {
        return on_typed(model, key, command);
    }
    // A letter that does something elsewhere can be text here.
    let is_bound = command.is_some_and(|command| model.has(command));
    if !is_bound && key.kind == KeyEventKind::Press && begin_typing(model, key) {
        return Vec::new();
    }
    if let Some(command) = command {
        return on_command(model, command);
    }
    if key.kind == KeyEventKind::Press {
        model.said = Some(status_line::idle(model, None));
    }
    Vec::new()
}

/// Starts editing the selected field with a letter that does nothing else.
fn begin_typing(model: &mut Model, key: &KeyEvent) -> bool {
    let covered = !model.dialogs.is_empty() || model.overlay.is_some();
    let Some(request @ InputRequest::InsertChar(_)) = edit(key).filter(|_| !covered) else {
        return false;
    };
    let (page, cx) = model.front_mut();
    page.begin_typing(cx, request)
}

/// A key while letters are text: arrows move the cursor, Enter and Tab end editing, Esc undoes it.
fn on_typed(model: &mut Model, key: &KeyEvent, command: Option<Command>) -> Vec<Effect> {
    // Up and down also leave the field, if it is the only one on its page.
    let single_field = model.page == PageId::Access && model.dialogs.is_empty();
    let moves = matches!(command, Some(Command::Up | Command::Down)) && single_field;
    let edits = !moves
        && !matches!(
            command,
            Some(
                Command::Enter
                    | Command::Back
                    | Command::Next
                    | Command::Previous
                    | Command::Interrupt
                    | Command::Suspend
            )
        );
    if edits {
        if let Some(request) = edit(key) {
            type_in(model, request);
        }
        return Vec::new();
    }
    let Some(command) = command else { return Vec::new() };
    if !model.dialogs.is_empty() || matches!(command, Command::Interrupt | Command::Suspend) {
        return on_command(model, command);
    }
    let (page, cx) = model.front_mut();
    let Some(form) = page.form(cx) else { return on_command(model, command) };
    if let (Command::Next, Some(prefix)) = (command, form.path_so_far()) {
        model.said = Some("Looking for matching folders.".to_owned());
        return vec![Effect::Complete { so_far: prefix }];
    }
    if command == Command::Back {
        form.undo();
        return Vec::new();
    }
    let (index, before) = (form.at, form.before.clone().unwrap_or_default());
    let changed = form.end();
    if !single_field {
        form.go(command);
    }
    if changed {
        page.edited(cx, index, &before)
    } else if single_field && command != Command::Enter {
        on_command(model, command)
    } else {
        Vec::new()
    }
}

/// Types into the field being edited, or into the dialog above the page.
fn type_in(model: &mut Model, request: InputRequest) {
    if model.dialogs.is_empty() {
        let (page, cx) = model.front_mut();
        page.type_in(cx, request);
    } else {
        dialog::edit(model, request);
    }
}

fn on_command(model: &mut Model, command: Command) -> Vec<Effect> {
    if command == Command::Suspend {
        return vec![Effect::Suspend];
    }
    if command == Command::Interrupt && model.run.stopping && model.running() {
        return dialog::stop(model);
    }
    if !model.has(command) {
        model.said = Some(status_line::idle(model, Some(command)));
        return Vec::new();
    }
    if !model.dialogs.is_empty() {
        return dialog::handle_command(model, command);
    }
    if model.overlay.is_some() && handle_overlay(model, command) {
        return Vec::new();
    }
    match (command, model.page) {
        (Command::Help, _) => toggle_overlay(model, Overlay::Help),
        (Command::Why, _) => toggle_overlay(model, Overlay::Why),
        (Command::Log, _) | (Command::Enter, PageId::Run) => toggle_overlay(model, Overlay::Log),
        (Command::Enter, PageId::Guided) if model.pages.guided.ways(model).is_empty() => {
            toggle_overlay(model, Overlay::Log);
        }
        (Command::Table, _) => toggle_overlay(model, Overlay::Table),
        (Command::Mark, _) => model.dialogs.push_front(Dialog::bookmark()),
        (Command::Diffs, PageId::Review) if model.pages.review.is_short(model) => {
            let (page, cx) = model.front_mut();
            return page.handle_command(cx, command);
        }
        (Command::Diffs, _) => toggle_overlay(model, Overlay::Diffs),
        (Command::Script, _) => toggle_overlay(model, Overlay::Script),
        (Command::Checks, _) => toggle_overlay(model, Overlay::Checks),
        (_, _) if model.replay.is_some() => return replay::handle_command(model, command),
        _ => {
            let (page, cx) = model.front_mut();
            return page.handle_command(cx, command);
        }
    }
    Vec::new()
}

/// Shows an overlay, or hides it if it is already shown.
fn toggle_overlay(model: &mut Model, overlay: Overlay) {
    model.overlay = if model.overlay == Some(overlay) { None } else { Some(overlay) };
    (model.scrolled, model.lesson) = (0, None);
}

/// Handles a command while there is an overlay; false if it is for the page.
fn handle_overlay(model: &mut Model, command: Command) -> bool {
    // The log begins at its end, everything else at its start.
    let from_end = model.overlay == Some(Overlay::Log);
    let scrolled = model.scrolled;
    let (more, less) = (|by: usize| scrolled.saturating_add(by), |by| scrolled.saturating_sub(by));
    match command {
        Command::Back | Command::Enter => model.overlay = None,
        Command::Up => model.scrolled = if from_end { more(1) } else { less(1) },
        Command::Down => model.scrolled = if from_end { less(1) } else { more(1) },
        Command::PageUp => {
            model.scrolled = if from_end { more(PAGE_LINES) } else { less(PAGE_LINES) }
        }
        Command::PageDown => {
            model.scrolled = if from_end { less(PAGE_LINES) } else { more(PAGE_LINES) }
        }
        Command::Left | Command::Right if model.overlay == Some(Overlay::Why) => {
            let Some(current) = model.lesson() else { return false };
            let index =
                Step::BOOTSTRAP.iter().position(|step| *step == current).unwrap_or_default();
            let to = if command == Command::Left { index.saturating_sub(1) } else { index + 1 };
            model.lesson = Step::BOOTSTRAP.get(to).copied().or(Some(current));
            model.scrolled = 0;
        }
        Command::Left => model.select_previous_node(),
        Command::Right => model.select_next_node(),
        _ => return false,
    }
    // Nothing is longer than a node's log, so there is nothing to see beyond that.
    model.scrolled = model.scrolled.min(NodeState::LOG_LINES);
    true
}

fn paste(model: &mut Model, text: &str) -> Vec<Effect> {
    model.said = None;
    if model.shell_has_keys() {
        let bracketed = model.pages.by_hand.shell.screen().bracketed_paste();
        let bytes = pages::by_hand::pasted(text, bracketed);
        return model.pages.by_hand.typed(&model.cx, bytes);
    }
    // Terminals send a carriage return for each line end of pasted text.
    let text = &text.replace("\r\n", "\n").replace('\r', "\n");
    // Pasted host keys are compared, whatever is selected.
    if model.page == PageId::Access {
        let (page, cx) = model.front_mut();
        if let Some(effects) = page.pasted(cx, text) {
            return effects;
        }
    }
    if model.typing() {
        // A passphrase copied with its line end is still the passphrase.
        for ch in text.trim_end_matches(['\r', '\n']).chars().filter(|c| !c.is_control()) {
            type_in(model, InputRequest::InsertChar(ch));
        }
        return Vec::new();
    }
    if let Some(message) = dialog::compare(model, text) {
        model.said = Some(message);
        return Vec::new();
    }
    if model.dialogs.is_empty() {
        let (page, cx) = model.front_mut();
        if let Some(effects) = page.pasted(cx, text) {
            return effects;
        }
    }
    model.said = Some("Nothing here takes pasted text.".to_owned());
    Vec::new()
}

/// What a key does to a line being typed: the common keys of readline(3).
fn edit(key: &KeyEvent) -> Option<InputRequest> {
    let ctrl = key.modifiers.contains(KeyModifiers::CONTROL);
    let alt = key.modifiers.contains(KeyModifiers::ALT);
    Some(match (key.code, ctrl || alt) {
        (KeyCode::Backspace, true) => InputRequest::DeletePrevWord,
        (KeyCode::Backspace, false) => InputRequest::DeletePrevChar,
        (KeyCode::Delete, true) => InputRequest::DeleteNextWord,
        (KeyCode::Delete, false) => InputRequest::DeleteNextChar,
        (KeyCode::Left, true) => InputRequest::GoToPrevWord,
        (KeyCode::Left, false) => InputRequest::GoToPrevChar,
        (KeyCode::Right, true) => InputRequest::GoToNextWord,
        (KeyCode::Right, false) => InputRequest::GoToNextChar,
        (KeyCode::Home, _) => InputRequest::GoToStart,
        (KeyCode::End, _) => InputRequest::GoToEnd,
        (KeyCode::Char('w'), _) if ctrl => InputRequest::DeletePrevWord,
        (KeyCode::Char('u'), _) if ctrl => InputRequest::DeleteFromStart,
        (KeyCode::Char('k'), _) if ctrl => InputRequest::DeleteTillEnd,
        (KeyCode::Char(ch), false) => InputRequest::InsertChar(ch),
        // Some terminals report AltGr, which types a character, as Ctrl+Alt.
        (KeyCode::Char(ch), true) if ctrl && alt => InputRequest::InsertChar(ch),
        _ => return None,
    })
}

#[cfg(test)]
mod tests;
