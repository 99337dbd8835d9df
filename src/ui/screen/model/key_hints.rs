//! The active key bindings, labeled by the current page. Command dispatch, the hint line and the
//! help all use them.

use super::pages::page;
use crate::ui::screen::{
    Context, Model, Overlay,
    kit::{
        Command, KeyHint,
        keymap::{KeyBinding, key_of},
        outline::{Control, Outline},
    },
    lab::{additions, predictions},
    replay,
};

/// The active key bindings of the topmost dialog, overlay or page.
pub fn key_hints(model: &Model) -> Vec<KeyHint> {
    if let Some((open, view)) = model.dialog() {
        return with_global_hints(open.key_hints(&view));
    }

    if model.overlay.is_some() && model.scroll.prompt.is_some() {
        let search = KeyHint::new(&[Command::Enter], "search");
        return with_global_hints(vec![search, KeyHint::new(&[Command::Back], "cancel")]);
    }

    let mut key_hints = page_hints(model);
    if let Some(overlay) = model.overlay {
        key_hints.retain(|hint| applies_under(overlay, hint));
        key_hints.splice(0..0, overlay_hints(model, overlay));
    }
    with_global_hints(key_hints)
}

/// Whether a page's key binding stays active while `overlay` covers the page.
fn applies_under(overlay: Overlay, hint: &KeyHint) -> bool {
    hint.commands.contains(&Command::Play)
        || (overlay == Overlay::Connection
            && matches!(hint.commands, [Command::Add | Command::TypeCommand]))
}

/// The page's own key bindings, ignoring any overlay.
pub fn hints_without_overlay(model: &Model) -> Vec<KeyHint> {
    with_global_hints(page_hints(model))
}

fn page_hints(model: &Model) -> Vec<KeyHint> {
    if let Some(replay) = &model.replay {
        let help = KeyHint::new(&[Command::Help], "help");
        return replay::key_hints(model, replay, model.has_checks())
            .into_iter()
            .chain([help])
            .collect();
    }

    let mut key_hints = page!(model, key_hints());
    key_hints.extend(additions::key_hint(model, &model.pages.run.guided));
    key_hints.extend(predictions::key_hint(model, &model.lab, model.prediction_topic()));
    let outline = page!(model, outline());
    add_form_hints(&outline, &mut key_hints);

    if outline.has_fields() {
        let is_text = |command: &Command| key_of(*command).is_some_and(KeyBinding::is_printable);
        key_hints.retain(|hint| !hint.commands.iter().all(is_text));
        key_hints.push(KeyHint::new(&[Command::Help], ""));
        key_hints.push(KeyHint::new(&[Command::Interrupt], "quit"));
    } else if !model.shell_has_focus() {
        key_hints.extend(bookmark(model));
        key_hints.push(KeyHint::new(&[Command::Help], "help"));
    }
    key_hints
}

/// Enables the form's keys, and labels Enter on the buttons that the page knows nothing of.
fn add_form_hints(outline: &Outline, key_hints: &mut Vec<KeyHint>) {
    let enter = match outline.focused() {
        _ if outline.is_on_more => Some("more".to_owned()),
        Some(Control::Button { label, command: Some(_) }) => Some(label.to_lowercase()),
        _ => None,
    };
    if let Some(label) = enter {
        key_hints.retain(|hint| hint.commands != [Command::Enter]);
        key_hints.insert(0, KeyHint::new(&[Command::Enter], label));
    }

    if !outline.controls.is_empty() {
        key_hints.push(KeyHint::new(&[Command::Enter], ""));
    }
    if !outline.controls.is_empty() || outline.picker.is_some() {
        key_hints.push(KeyHint::new(Command::MOVEMENTS, ""));
    }
}

fn with_global_hints(mut key_hints: Vec<KeyHint>) -> Vec<KeyHint> {
    let commands = &[Command::Interrupt, Command::Suspend, Command::Mouse, Command::Redraw];
    key_hints.push(KeyHint::new(commands, ""));
    key_hints
}

fn overlay_hints(model: &Model, overlay: Overlay) -> Vec<KeyHint> {
    let mut key_hints = vec![KeyHint::new(&[Command::PageUp, Command::PageDown], "scroll")];
    if overlay == Overlay::Why && model.lesson().is_some() {
        key_hints.push(KeyHint::new(&[Command::Left, Command::Right], "other steps"));
    }
    if matches!(overlay, Overlay::Log | Overlay::Script | Overlay::Diffs)
        && !model.run.nodes.is_empty()
    {
        key_hints.push(KeyHint::new(&[Command::Left, Command::Right], "node"));
    }
    key_hints.push(KeyHint::new(&[Command::Search], "search"));
    key_hints.extend(model.overlay_text().map(|_| KeyHint::copy()));
    key_hints.push(KeyHint::new(&[Command::Back], "back"));
    // In a log, `?` searches, as in less.
    key_hints
        .push(KeyHint::new(&[Command::Help], if overlay == Overlay::Log { "" } else { "help" }));
    key_hints.push(KeyHint::new(&[Command::Quit], "close"));

    key_hints.push(KeyHint::new(&[Command::Up, Command::Down, Command::First, Command::Last], ""));
    key_hints.push(KeyHint::new(
        &[
            Command::Why,
            Command::Log,
            Command::Table,
            Command::Script,
            Command::Checks,
            Command::Enter,
        ],
        "",
    ));
    key_hints
}

/// Enables bookmarks while the run log, which stores them, is still open.
fn bookmark(cx: &Context) -> Option<KeyHint> {
    let open = cx.run.started.is_some() && !cx.engine_exited && !cx.is_replay();
    open.then(|| KeyHint::new(&[Command::Bookmark], ""))
}
