//! The one-sentence status line: the current activity, or a notice such as an unbound key.

use super::pages::page;
use crate::{
    runtime::ssh::prompt::HostKeyStatus,
    ui::screen::{
        Dialog, DialogKind, Model, Overlay, PageId,
        cluster::live,
        kit::keymap::{Command, KEYS},
        replay,
    },
};

pub fn status_line(model: &Model) -> String {
    if let Some(message) = &model.notice {
        return message.clone();
    }
    if let Some(dialog) = model.dialogs.front() {
        return dialog_status(dialog).to_owned();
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
        Overlay::Diffs if model.page == PageId::Etcd => "Continue saves this file.",
        Overlay::Diffs => "Certificates and keys are shown only by name and checksum.",
        Overlay::Connection => return Some(model.connection_status_line()),
        Overlay::Why | Overlay::Table | Overlay::Vitals | Overlay::Script => return None,
    };
    Some(status.to_owned())
}

/// The status line below a dialog.
fn dialog_status(dialog: &Dialog) -> &'static str {
    match dialog {
        Dialog::Input { kind: DialogKind::Student { report: Some(_) }, .. } => {
            "The report is saved. Enter adds your name to it."
        }
        Dialog::Input { kind: DialogKind::Student { report: None }, .. } => {
            "The name goes into your run logs and your report. You can leave it empty."
        }
        Dialog::Choose { kind: DialogKind::Stop, .. } => "Still running. Ctrl-C stops it.",
        Dialog::Choose { kind: DialogKind::Remedy { .. }, .. } => {
            "Nothing is written yet. Afterwards, the node is tried again."
        }
        Dialog::Choose { kind: DialogKind::SkipWork(_), .. } => {
            "The steps that you have finished stay yours."
        }
        Dialog::Choose { kind: DialogKind::Undo { .. }, .. } => "You can always do it again.",
        Dialog::Input { kind: DialogKind::Bookmark, .. } => {
            "Type a name and press Enter, or Esc to cancel."
        }
        Dialog::Input { kind: DialogKind::LoseQuorum { .. }, .. } => {
            "Type the name and press Enter. Esc leaves it running."
        }
        Dialog::Input { .. } => "Type the name and press Enter. Esc changes nothing.",
        Dialog::Choose { kind: DialogKind::HostKey(presented), .. }
            if presented.status != HostKeyStatus::New =>
        {
            "Nothing is sent to a machine whose key has changed."
        }
        Dialog::Choose { kind: DialogKind::HostKey(_), .. } => {
            "Nothing secret has been sent to this machine. Paste its key to compare."
        }
        Dialog::Choose { .. } if dialog.outline().yes_no.is_some() => {
            "Nothing has been changed yet. Choose, or type y or n, and then press Enter."
        }
        Dialog::Choose { .. } => "Nothing has been changed yet.",
        Dialog::Prompt(_) if dialog.takes_text() => {
            "Kept in memory only: never written to disk, logged or recorded."
        }
        Dialog::Prompt(_) => "Nothing secret has been sent to this machine.",
    }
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
