//! Handles the characters that no field takes. A single letter is a command. Once a word has a
//! character that is none, the whole word is text: it can name a choice, and does nothing else.

use std::{mem::take, time::Duration};

use super::{keys, on_command, pager, paste};
use crate::{
    logic::run_view::RunPhase,
    ui::screen::{
        Model, PageId,
        frame::dialog::ChoiceKind,
        kit::{
            Command,
            keymap::command_for_char,
            outline::{Control, Outline},
            word::Word,
        },
        model::{Effect, pages::page, status_line},
        wizard::order,
    },
};

/// How long a letter such as `q` waits for a second character, where users expect a field.
/// Otherwise, the rest of a password would go to a shell.
const COMMAND_DELAY: Duration = Duration::from_millis(400);
const NO_FIELD: &str = "There is no text field here. Choose with the arrow keys.";

pub(super) fn on_char(model: &mut Model, ch: char) -> Vec<Effect> {
    let outline = model.outline();
    if ch == 'q'
        && model.word.text == "q"
        && let Some(effects) = end(model, None)
    {
        return effects;
    }
    if !model.word.continues_with(ch, model.now) {
        model.word = Word { selection_before: selection(&outline), ..Word::default() };
    }
    let was_pending = model.word.pending.take().is_some();
    model.word.text.push(ch);
    model.word.typed_at = model.now;
    model.word.is_text |= was_pending || outline.has_fields();

    // `?` always works, and so does the number of an answer after a mistyped one.
    let is_number = model.word.text.chars().all(|ch| ch.is_ascii_digit());
    let is_exempt = (ch == '?' || is_number) && !outline.has_fields();
    if (!model.word.is_text || is_exempt)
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
        if model.overlay.is_none() {
            model.word = Word::default();
        }
        return Some(Vec::new());
    }

    let Some(command) = command_for_char(ch).filter(|command| model.accepts(*command)) else {
        let is_in_list = outline.focused().is_some_and(Control::is_entry);
        let position = usize::try_from(ch.to_digit(10)?).ok()?.checked_sub(1)?;
        if !is_in_list || !may_select_by_number(model, position) {
            return None;
        }
        let (index, _) = outline.entries().nth(position).filter(|(_, title)| !title.is_empty())?;
        let mut effects = keys::focus_at(model, index);
        if choice_kind(model, position) == Some(ChoiceKind::Numbered) {
            model.word = Word::default();
            effects.extend(on_command(model, Command::Enter));
        }
        return Some(effects);
    };

    if is_delayed(model, command) {
        model.word.pending = Some((command, model.now + COMMAND_DELAY));
        return Some(Vec::new());
    }

    let before = (model.page, model.dialogs.len());
    let effects = on_command(model, command);
    if before != (model.page, model.dialogs.len()) || !effects.is_empty() || ch == '?' {
        model.word = Word::default();
    }
    Some(effects)
}

/// In a dialog, a stray digit must not select a choice that changes something.
fn may_select_by_number(model: &Model, position: usize) -> bool {
    if model.dialogs.is_empty() {
        return model.overlay.is_none();
    }
    matches!(choice_kind(model, position), Some(ChoiceKind::Harmless | ChoiceKind::Numbered))
}

fn choice_kind(model: &Model, position: usize) -> Option<ChoiceKind> {
    Some(model.dialog()?.1.choices().get(position)?.kind)
}

/// Whether `command` has to wait: it cannot be undone, and its letter may well begin a word.
fn is_delayed(model: &Model, command: Command) -> bool {
    let is_connecting = model.page == PageId::Run && model.run.phase == RunPhase::Preflight;
    let has_question = order::is_open(model) || page!(model, question()).is_some();
    let is_final = matches!(
        command,
        Command::Quit | Command::Add | Command::Shell | Command::Bookmark | Command::Bundle
    );
    is_final && (is_connecting || has_question)
}

/// Selects the choice that the word names, or else what was selected before the word.
fn select_by_name(model: &mut Model, last: char) -> Vec<Effect> {
    let outline = model.outline();
    let named = named_choice(&model.word, &outline);
    // The purposes are names, and Enter on one changes no machine.
    let named =
        named.or(model.word.find_in(outline.entries()).filter(|_| model.page == PageId::ETCD));
    if named.is_none() {
        model.notice = Some(if is_single_key(&model.word) && !outline.has_fields() {
            status_line::unbound_key_message(model, command_for_char(last))
        } else {
            NO_FIELD.to_owned()
        });
    } else if outline.yes_no.is_some() {
        model.notice = Some("Press Enter to confirm your answer.".to_owned());
    }

    let Some(index) = named.or(model.word.selection_before) else { return Vec::new() };
    if let Some(Control::Options { .. }) = outline.focused() {
        return page!(mut model, choose_option(index));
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
    if let Some((pending, _)) = word.pending {
        return Some(on_command(model, pending));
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

/// Runs a delayed command if no character has followed it in time.
pub(super) fn tick(model: &mut Model) -> Vec<Effect> {
    let is_due = model.word.pending.is_some_and(|(_, time)| model.now >= time);
    if is_due { end(model, None).unwrap_or_default() } else { Vec::new() }
}
