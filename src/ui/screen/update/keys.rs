//! Sends each key to the topmost layer: the shell, a dialog, an overlay or the page's form.

use crossterm::event::{KeyCode, KeyEvent, KeyEventKind, KeyModifiers};
use tui_input::InputRequest;

use super::{on_command, pager, words};
use crate::ui::screen::{
    Exit, Model, RunCommand,
    kit::{
        Command,
        field::{edit_for, typed_char},
        keymap::{command_for, is_kept_from_shell, is_shell_prefix},
        outline::Control,
        word::Word,
    },
    model::{Effect, pages::page, status_line, widen},
    wizard::order,
};

pub(super) fn on_key(model: &mut Model, key: &KeyEvent) -> Vec<Effect> {
    if key.kind == KeyEventKind::Release {
        return Vec::new();
    }
    model.notice = None;

    // As in tmux, the prefix itself reaches the shell if it is pressed twice.
    let in_shell = model.shell_has_focus();
    let by_hand = &mut model.pages.lab.by_hand;
    let is_prefix = is_shell_prefix(key);
    let was_prefix = std::mem::replace(&mut by_hand.is_after_prefix, in_shell && is_prefix);
    let is_for_shell = if in_shell { !is_kept_from_shell(key) } else { is_prefix && was_prefix };
    if is_for_shell {
        return widen(by_hand.on_key(&mut model.cx, &mut model.lab, key));
    }

    let was_quit_pending = std::mem::take(&mut model.is_quit_pending);
    if let Some(edit) = edit_for(key)
        && is_for_field(model, edit)
    {
        model.word = Word::default();
        return apply_edits(model, &[edit]);
    }
    // Holding Enter down must not skip a page.
    if key.kind == KeyEventKind::Repeat {
        return Vec::new();
    }

    if let Some(ch) = typed_char(key)
        && is_part_of_word(model, ch)
    {
        return words::on_char(model, ch);
    }
    let command = synonym(model, key).or_else(|| command_for(key, false));
    if let Some(effects) = words::end(model, command) {
        return effects;
    }
    if model.is_overlay_on_top() && pager::on_key(model, key) {
        return Vec::new();
    }

    if command == Some(Command::Interrupt) && !was_quit_pending && has_unsaved_text(model) {
        model.is_quit_pending = true;
        model.notice = Some("Press Ctrl-C again to quit, or Esc to leave this form.".to_owned());
        return Vec::new();
    }
    if let Some(command) = command {
        return on_command(model, command);
    }
    model.notice = Some(status_line::unbound_key_message(model, None));
    Vec::new()
}

/// In a window that is too small for the page, a key can only quit. A run finishes its current change.
pub(super) fn on_key_while_hidden(model: &Model, key: &KeyEvent) -> Vec<Effect> {
    if !matches!(command_for(key, model.takes_letters()), Some(Command::Quit | Command::Interrupt))
    {
        return Vec::new();
    }
    let screen = model.parent.as_deref().unwrap_or(model);
    if screen.running() && screen.replay.is_none() {
        return vec![
            Effect::Send(RunCommand::Stop { at_once: false }),
            Effect::Exit(Exit::Terminated),
        ];
    }
    vec![Effect::Exit(Exit::Quit)]
}

/// The keys that other programs have for a form's arrows and Enter. The help does not list them.
fn synonym(model: &Model, key: &KeyEvent) -> Option<Command> {
    let outline = model.outline();
    let focused = outline.focused().filter(|_| !model.is_overlay_on_top());
    let is_in_list = focused.is_some_and(Control::is_entry) && !model.accepts(Command::PageUp);
    let is_on_button = focused.is_some_and(Control::is_button) && model.word.text.is_empty();

    match (key.code, key.modifiers) {
        (KeyCode::Char('n'), KeyModifiers::CONTROL) => Some(Command::Down),
        (KeyCode::Char('p'), KeyModifiers::CONTROL) => Some(Command::Up),
        (KeyCode::PageUp, _) if is_in_list => Some(Command::First),
        (KeyCode::PageDown, _) if is_in_list => Some(Command::Last),
        (KeyCode::Char(' '), KeyModifiers::NONE) if is_on_button => Some(Command::Enter),
        _ => None,
    }
}

/// Whether quitting now would lose typed text. The wizard saves its answers.
fn has_unsaved_text(model: &mut Model) -> bool {
    if order::is_open(model) || !model.dialogs.is_empty() {
        return false;
    }
    (0..model.outline().controls.len()).any(|index| {
        model.field_at(index).is_some_and(|field| !field.is_empty() && !field.is_suggestion())
    })
}

/// A field with the focus gets every edit. From a button or a list, only text goes back to it.
fn is_for_field(model: &Model, edit: InputRequest) -> bool {
    if !model.typing() {
        return false;
    }
    if !model.dialogs.is_empty() || model.overlay.is_some() {
        return true;
    }
    match model.outline().focused() {
        Some(Control::Field { .. }) => true,
        Some(Control::Options { .. }) => false,
        _ => matches!(edit, InputRequest::InsertChar(ch) if ch != ' '),
    }
}

/// In a replay or an overlay, each key stands alone, unless the word began on the page.
fn is_part_of_word(model: &Model, ch: char) -> bool {
    // Users press Space to select an entry, also after `j` or `y`.
    if ch == ' ' && (!model.word.is_text || model.word.answer().is_some()) {
        return false;
    }
    let may_begin = !model.is_overlay_on_top() && ch != ' ';
    model.replay.is_none() && (may_begin || model.word.continues_with(ch, model.now))
}

/// Edits the field of the dialog, the search or the page.
pub(super) fn apply_edits(model: &mut Model, edits: &[InputRequest]) -> Vec<Effect> {
    if model.dialogs.is_empty() && model.overlay.is_none() {
        return page!(mut model, apply_edits(edits));
    }

    for edit in edits {
        if let Some(open) = model.dialogs.front_mut() {
            open.input.edit(*edit);
        } else if let Some(search) = &mut model.scroll.prompt {
            search.edit(*edit);
        }
    }
    Vec::new()
}

/// Moves the focus to a control of [`Model::outline`].
pub(super) fn focus_at(model: &mut Model, index: usize) -> Vec<Effect> {
    if let Some(open) = model.dialogs.front_mut() {
        open.selected = index;
        return Vec::new();
    }
    page!(mut model, focus_at(index))
}
