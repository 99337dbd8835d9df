//! The one-sentence status line: the current activity, or a notice such as an unbound key.

use super::pages::page;
use crate::ui::screen::{
    Model, Overlay, PageId,
    cluster::live,
    kit::{Command, keymap::KEYS},
    replay,
};

pub fn status_line(model: &Model) -> String {
    if let Some(message) = &model.notice {
        return message.clone();
    }
    if let Some((_, view)) = model.dialog() {
        return view.status_line().to_owned();
    }
    if let Some(status) = overlay_status(model) {
        return status;
    }
    if let Some(replay) = &model.replay {
        return replay::status_line(replay);
    }
    if model.outline().is_on_more {
        return "Show the other choices.".to_owned();
    }
    page!(model, status_line())
}

/// `None` if no overlay is open, or if it keeps the page's status line.
fn overlay_status(model: &Model) -> Option<String> {
    let overlay = model.overlay?;
    if let Some(prompt) = &model.scroll.prompt {
        return Some(format!("/{}", prompt.display()));
    }

    let status = match overlay {
        Overlay::Help => "In a text field, letter keys type text.",
        Overlay::Log if live::journal::is_available(model, &model.live) => {
            "etcd's newest entries, as `journalctl -u etcd -f` shows them on the node."
        }
        Overlay::Log => "The last 500 lines. The full log is on disk.",
        Overlay::Checks => "Exactly what ran on the node, and what it returned.",
        Overlay::Diffs if model.page == PageId::ETCD => "Continue saves this file.",
        Overlay::Diffs => "Certificates and keys are shown only by name and checksum.",
        Overlay::Connection => return Some(model.connection_status_line()),
        Overlay::Why | Overlay::Table | Overlay::Vitals | Overlay::Script => return None,
    };
    Some(status.to_owned())
}

pub fn unbound_key_message(model: &Model, command: Option<Command>) -> String {
    if command == Some(Command::Pause) && model.page == PageId::Guided && model.overlay.is_none() {
        return "Guided pauses after each step anyway.".to_owned();
    }
    // A command with two keys does not tell which one was pressed.
    let mut keys = KEYS.iter().filter(|key| Some(key.command) == command);
    let name = match (keys.next(), keys.next()) {
        (Some(key), None) => key.name,
        _ => "That key",
    };
    let advice = if !model.dialogs.is_empty() {
        "Esc closes this dialog."
    } else if model.shell_has_focus() {
        "F2 has the other keys."
    } else if model.typing() {
        "Press F1 for help."
    } else {
        "Press ? for help."
    };
    format!("{name} does nothing here. {advice}")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn why_a_key_does_nothing_fits_at_80_columns() {
        for key in KEYS {
            let message = unbound_key_message(&Model::default(), Some(key.command));
            assert!(message.chars().count() <= 78, "{message}");
        }
    }
}
