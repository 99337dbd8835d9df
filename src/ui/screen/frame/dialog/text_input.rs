//! Typed and pasted text while a dialog is open.

use tui_input::InputRequest;

use crate::{
    runtime::ssh::prompt::Prompt,
    ui::screen::{frame::Dialog, model::Model},
};

/// Compares a fingerprint pasted from the machine's console with the one in the dialog. A match
/// preselects Accept, but the user still has to confirm.
pub(crate) fn compare_fingerprint(model: &mut Model, text: &str) -> Option<String> {
    let Some(Dialog::Prompt(pending)) = model.dialogs.front_mut() else { return None };
    let Prompt::HostKey { fingerprint, .. } = &pending.prompt else { return None };
    // A password or a word that was typed ahead is not a reason to suspect an impostor.
    if !text.contains("SHA256:") {
        return None;
    }
    let is_match = text.split_whitespace().any(|word| word == fingerprint);
    pending.selected = usize::from(is_match);
    Some(if is_match {
        "It matches what you pasted. Press Enter to accept it.".to_owned()
    } else {
        "It does not match what you pasted: this may be another machine.".to_owned()
    })
}

/// Handles a key that types text.
pub(crate) fn edit(model: &mut Model, request: InputRequest) {
    match model.dialogs.front_mut() {
        Some(Dialog::Prompt(pending)) => drop(pending.input.edit(request)),
        Some(Dialog::Input { input, .. }) => drop(input.edit(request)),
        _ => {}
    }
}
