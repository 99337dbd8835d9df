//! Handles the characters that no field takes. A single letter is a command. Once a word has a
//! character that is none, the whole word is text: it can name a choice, and does nothing else.

use std::{mem::take, time::Duration};

use super::{keys, on_command, pager, paste};
use crate::ui::screen::{
    Effect, Model,
    input::{
        keymap::{Command, command_for_char},
        outline::{Control, Outline},
        word::Word,
    },
    navigation::wizard,
    status_line,
};

/// How long `q` waits for a second character, on pages that users expect a field on. Otherwise, the
/// rest of a password would go to their shell.
const QUIT_DELAY: Duration = Duration::from_millis(400);
const NO_FIELD: &str = "There is no text field here. Choose with the arrow keys.";

pub(super) fn on_char(model: &mut Model, ch: char) -> Vec<Effect> {
    let outline = model.outline();
    if !model.word.continues_with(ch, model.now) {
        model.word = Word { selection_before: selection(&outline), ..Word::default() };
    }
    let follows_q = model.word.quits_at.take().is_some();
    if follows_q && ch == 'q' {
        return on_command(model, Command::Quit);
    }

    model.word.text.push(ch);
    model.word.typed_at = model.now;
    model.word.is_text |= follows_q || outline.has_fields();

    let is_help = ch == '?' && !outline.has_fields();
    if (!model.word.is_text || is_help)
        && let Some(effects) = run_as_command(model, &outline, ch)
    {
        return effects;
    }

    model.word.is_text = true;
    // Only an earlier letter of this word can have opened an overlay.
    if model.dialogs.is_empty() {
        model.overlay = None;
    }
    select_by_name(model, ch)
}

/// Returns `None` if `ch` is no command here.
fn run_as_command(model: &mut Model, outline: &Outline, ch: char) -> Option<Vec<Effect>> {
    if model.is_overlay_on_top() && pager::on_char(model, ch) {
        model.word = Word::default();
        return Some(Vec::new());
    }

    let Some(command) = command_for_char(ch).filter(|command| model.accepts(*command)) else {
        if !model.dialogs.is_empty() || model.overlay.is_some() {
            return None;
        }
        let position = usize::try_from(ch.to_digit(10)?).ok()?.checked_sub(1)?;
        let (index, _) = outline.entries().nth(position)?;
        return Some(keys::focus_at(model, index));
    };

    let is_near_fields = wizard::is_open(model) || model.current_page().question(model).is_some();
    if command == Command::Quit && is_near_fields {
        model.word.quits_at = Some(model.now + QUIT_DELAY);
        return Some(Vec::new());
    }

    let before = (model.page, model.dialogs.len());
    let effects = on_command(model, command);
    if before != (model.page, model.dialogs.len()) || !effects.is_empty() || ch == '?' {
        model.word = Word::default();
    }
    Some(effects)
}

/// Selects the choice that the word names, or else what was selected before the word.
fn select_by_name(model: &mut Model, last: char) -> Vec<Effect> {
    let outline = model.outline();
    let named = named_choice(&model.word, &outline);
    if named.is_none() {
        model.notice = Some(if is_single_key(&model.word) && !outline.has_fields() {
            status_line::unbound_key_message(model, command_for_char(last))
        } else {
            NO_FIELD.to_owned()
        });
    }

    let Some(index) = named.or(model.word.selection_before) else { return Vec::new() };
    if let Some(Control::Options { .. }) = outline.focused() {
        let (page, cx) = model.current_page_mut();
        return page.choose_option(cx, index);
    }
    keys::focus_at(model, index)
}

/// The chosen value in a row of options; anywhere else, the focus.
fn selection(outline: &Outline) -> Option<usize> {
    match outline.focused() {
        Some(Control::Options { current, .. }) => Some(*current),
        _ => outline.focus,
    }
}

fn named_choice(word: &Word, outline: &Outline) -> Option<usize> {
    if let Some(Control::Options { labels, .. }) = outline.focused() {
        return word.find_in(labels.iter().map(String::as_str).enumerate());
    }
    if let Some((yes, no)) = outline.yes_no {
        return word.answer().map(|is_yes| if is_yes { yes } else { no });
    }
    word.find_in(outline.entries()).filter(|_| !is_single_key(word))
}

fn is_single_key(word: &Word) -> bool {
    word.text.chars().count() == 1
}

/// Ends the word with a key that types nothing. Returns the effects if that key is used up.
pub(super) fn end(model: &mut Model, command: Option<Command>) -> Option<Vec<Effect>> {
    let word = take(&mut model.word);
    if word.quits_at.is_some() {
        return Some(on_command(model, Command::Quit));
    }

    let is_entered = command == Some(Command::Enter) && word.is_text && !is_single_key(&word);
    if !is_entered || named_choice(&word, &model.outline()).is_some() {
        return None;
    }
    // This Enter ends a line of text, and is not meant for the selected choice.
    Some(paste::offer(model, &word.text).unwrap_or_else(|| {
        model.notice = Some(NO_FIELD.to_owned());
        Vec::new()
    }))
}

/// Quits if no character has followed a `q` in time.
pub(super) fn tick(model: &mut Model) -> Vec<Effect> {
    if model.word.quits_at.is_none_or(|time| model.now < time) {
        return Vec::new();
    }
    model.word = Word::default();
    on_command(model, Command::Quit)
}
