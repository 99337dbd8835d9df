//! Turns the mouse into selections and keys, so that it can do nothing that a key cannot.

use std::time::Duration;

use crossterm::event::{KeyEvent, MouseButton, MouseEvent, MouseEventKind};
use ratatui::layout::Position;

use super::{keys, pager, replay};
use crate::ui::screen::{
    Model,
    frame::{dialog::ChoiceKind, mouse::Target},
    kit::{Command, keymap::key_of, outline::Control, word::Word},
    model::{Effect, pages::page, widen},
};

/// How far one notch of the wheel scrolls, in lines.
const WHEEL_LINES: usize = 3;
/// A second click at the same position within this time is ignored. Otherwise, a double click would
/// also hit the page that its first click has opened.
const DOUBLE_CLICK: Duration = Duration::from_millis(400);

pub(super) fn toggle(model: &mut Model) {
    model.mouse.is_off = !model.mouse.is_off;
    let notice = if model.mouse.is_off {
        "The mouse now selects and pastes text. Ctrl-O turns clicks on again."
    } else {
        "The mouse now clicks and scrolls. Ctrl-O turns that off."
    };
    model.notice = Some(notice.to_owned());
}

pub(super) fn on_event(model: &mut Model, event: MouseEvent) -> Vec<Effect> {
    let position = Position::new(event.column, event.row);
    match event.kind {
        _ if !model.takes_mouse() => {}
        MouseEventKind::ScrollUp => return on_wheel(model, Command::Up),
        MouseEventKind::ScrollDown => return on_wheel(model, Command::Down),
        MouseEventKind::Down(MouseButton::Left) => model.mouse.held_at = Some(position),
        MouseEventKind::Down(_) => advise_release(model, "paste"),
        MouseEventKind::Drag(MouseButton::Left) => return on_drag(model, position),
        // A click takes effect on release. If it quit on the press, the terminal would send the
        // release's escape sequence to the user's shell.
        MouseEventKind::Up(MouseButton::Left) => {
            let mut effects = on_drag(model, position);
            if let Some(start) = model.mouse.held_at.take() {
                effects.extend(on_click(model, start));
            }
            return effects;
        }
        _ => {}
    }
    Vec::new()
}

/// Shift would not do on macOS, and VS Code keeps F5 to itself.
fn advise_release(model: &mut Model, action: &str) {
    let keys = if model.shell_has_focus() { "F2, Ctrl-O and F2" } else { "Ctrl-O" };
    model.notice = Some(format!("To {action} text with the mouse, press {keys} first."));
}

fn on_wheel(model: &mut Model, arrow: Command) -> Vec<Effect> {
    if model.shell_has_focus() {
        return widen(model.pages.lab.by_hand.on_wheel(&model.cx, &model.lab, arrow, WHEEL_LINES));
    }
    if model.overlay.is_some() && model.dialogs.is_empty() {
        for _ in 0..WHEEL_LINES {
            pager::on_command(model, arrow);
        }
    } else if model.accepts(arrow) && !model.typing() {
        return press(model, arrow);
    }
    Vec::new()
}

/// Seeks on a replay's bar. Anywhere else, a drag is an attempt to select text, and no click.
fn on_drag(model: &mut Model, to: Position) -> Vec<Effect> {
    let Some(start) = model.mouse.held_at else { return Vec::new() };
    if let (Some((bar, Target::Timeline)), Some(state)) = (model.target_at(start), &model.replay) {
        let cell = to.x.saturating_sub(bar.x);
        let last = bar.width.saturating_sub(1).max(1);
        let ms = state.length().saturating_mul(cell.into()).div_ceil(last.into());
        return replay::seek(model, ms);
    }

    if to.y != start.y || to.x.abs_diff(start.x) > 1 {
        model.mouse.held_at = None;
        advise_release(model, "select");
    }
    Vec::new()
}

fn on_click(model: &mut Model, position: Position) -> Vec<Effect> {
    let is_double = model
        .mouse
        .last_key_click
        .is_some_and(|(place, time)| place == position && model.now < time + DOUBLE_CLICK);
    if is_double {
        return Vec::new();
    }

    let Some((_, target)) = model.target_at(position) else { return Vec::new() };
    model.notice = None;
    model.word = Word::default();
    let mut effects = Vec::new();

    match target {
        Target::Entry(index) => {
            return click_control(model, index, position);
        }
        Target::Key(command) => return click_key(model, command, position),
        Target::Chapter(ms) => return replay::seek(model, ms),
        Target::Node(index) if model.replay.is_some() => model.pick_node(index),
        Target::Node(index) => {
            page!(mut model, select_node(index), std::convert::identity);
        }
        Target::Value { entry, index } if model.replay.is_none() => {
            effects = keys::focus_at(model, entry);
            effects.extend(page!(mut model, choose_option(index)));
        }
        Target::Fold(index) => return keys::focus_at(model, index),
        Target::Timeline | Target::Value { .. } => {}
    }
    effects
}

/// The first click selects a control, and the second acts as Enter. The buttons below a question
/// need only one.
fn click_control(model: &mut Model, index: usize, position: Position) -> Vec<Effect> {
    if model.is_overlay_on_top() || model.replay.is_some() {
        return Vec::new();
    }
    let outline = model.outline();
    let was_selected = outline.focus == Some(index) && !outline.is_on_more;
    let is_pressed = match outline.controls.get(index) {
        Some(Control::Entry { .. }) => was_selected,
        Some(Control::Button { .. }) => was_selected || page!(model, question()).is_some(),
        _ => false,
    };

    // Leaving a field can open a dialog, which this click must not answer.
    let mut effects = keys::focus_at(model, index);
    if is_pressed && !effects.iter().any(Effect::opens_dialog) {
        effects.extend(click_key(model, Command::Enter, position));
    }
    effects
}

fn click_key(model: &mut Model, command: Command, position: Position) -> Vec<Effect> {
    if !model.accepts(command) {
        return Vec::new();
    }
    if !is_harmless(model, command) {
        model.notice = key_of(command)
            .map(|key| format!("Press {} to do that. A click is not enough.", key.name));
        return Vec::new();
    }
    model.mouse.last_key_click = Some((position, model.now));
    press(model, command)
}

/// Whether a click may act as the key for `command`: only if an accidental click does no harm.
fn is_harmless(model: &Model, command: Command) -> bool {
    use Command as C;
    match (command, model.dialog()) {
        (C::Enter, Some((open, view))) => view
            .choices()
            .get(open.selected)
            .is_some_and(|choice| choice.kind != ChoiceKind::Change),
        (C::Enter, None) => model.machines().may_break() || !page!(model, enter_changes_machines()),
        _ => matches!(
            command,
            C::Back
                | C::Up
                | C::PageUp
                | C::Right
                | C::Next
                | C::Last
                | C::Why
                | C::Log
                | C::Shell
                | C::Retry
                | C::Checks
                | C::Diffs
                | C::Script
                | C::Table
                | C::Bookmark
                | C::Add
                | C::Focus
                | C::Enlarge
                | C::Help
                | C::Search
                | C::Member(_)
                | C::Quit
                | C::Play
        ),
    }
}

fn press(model: &mut Model, command: Command) -> Vec<Effect> {
    key_of(command)
        .map_or_else(Vec::new, |key| keys::on_key(model, &KeyEvent::new(key.code, key.mods)))
}
