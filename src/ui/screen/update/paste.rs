//! Handles pasted text. In a field, it means the same as typed text.

use tui_input::InputRequest;

use super::{dialogs, keys};
use crate::{
    logic::machine_list,
    ui::screen::{
        Model, PageId,
        kit::{Field, word::Word},
        model::{Effect, dialogs::Dialog, pages::page, widen},
        wizard::WizardDialog,
    },
};

pub(super) fn on_paste(model: &mut Model, text: &str) -> Vec<Effect> {
    model.notice = None;
    model.word = Word::default();
    if model.shell_has_focus() {
        return widen(model.pages.lab.by_hand.paste(&model.cx, &model.lab, text));
    }

    // Terminals send a carriage return for each line end of pasted text.
    let text = &text.replace("\r\n", "\n").replace('\r', "\n");
    let size = machine_list::check_paste_size(text).map_err(String::from);
    // Host keys come in console logs of any size.
    if (size.is_ok() || model.page == PageId::HOST_KEYS)
        && let Some(effects) = offer(model, text)
    {
        return effects;
    }
    if size.is_err() || !model.typing() {
        model.notice = size.err().or_else(|| Some("Nothing here takes pasted text.".to_owned()));
        return Vec::new();
    }

    if !Field::takes_paste(text) {
        model.notice = Some(format!(
            "Nothing pasted: the text has {} characters, and a field takes {}.",
            text.chars().count(),
            Field::MAX_CHARS
        ));
        return Vec::new();
    }

    // A copied password often ends with a newline. Other lines must not run together.
    let line = text.trim_end_matches('\n').replace(['\n', '\t'], " ");
    let edits: Vec<_> =
        line.chars().filter(|ch| !ch.is_control()).map(InputRequest::InsertChar).collect();
    keys::apply_edits(model, &edits)
}

/// Offers the text as a whole to the dialog or the page. Returns `None` if neither takes it.
pub(super) fn offer(model: &mut Model, text: &str) -> Option<Vec<Effect>> {
    if let Some(message) = dialogs::compare_fingerprint(model, text) {
        model.notice = Some(message);
        return Some(Vec::new());
    }

    let is_for_page = match model.dialogs.front() {
        Some(open) => matches!(open.dialog, Dialog::Wizard(WizardDialog::HostKey(_))),
        None => model.overlay.is_none() && model.replay.is_none(),
    };
    if !is_for_page {
        return None;
    }

    let effects = page!(mut model, on_paste(text), |effects: Option<_>| effects.map(widen));
    dialogs::withdraw_settled(model);
    effects
}
