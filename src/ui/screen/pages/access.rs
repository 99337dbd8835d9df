//! The page for SSH access: host keys, passwords and passphrases.

pub(crate) mod status;
pub(crate) mod view;

use std::time::Duration;

use ratatui::buffer::Buffer;
use tui_input::InputRequest;

use crate::{
    runtime::ssh::prompt::{PresentedHostKey, Prompt},
    ui::screen::{
        Choice, Context, Destination, Dialog, DialogKind, Effect, Exit, KeyHint, Page,
        answers::access::{
            Focus, edit, is_typing_secret, leave, on_key_compared, on_user_edited, paste,
            retry_failed, rows, secrets,
        },
        input::{
            keymap::Command,
            mouse,
            old_form::{Form, LetterKeys},
        },
        widgets::{layout::Parts, row_writer::RowWriter, sidebar, theme::Theme},
    },
};

/// The Access page. Its state is in [`Context::answers`].
#[derive(Debug, Default)]
pub struct Access;

crate::ui::screen::input::form::without_controls!(Access);

impl Page for Access {
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        if cx.answers.access.form.editing() {
            return typing_hints("keep", "undo");
        }
        if is_typing_secret(cx) {
            return secret_hints(cx);
        }

        let enter = match &cx.answers.access.focus {
            Focus::Continue => Some("continue"),
            Focus::Login => Some("edit"),
            Focus::Row(name) if key_to_compare(cx, name).is_some() => Some("compare"),
            Focus::Row(_) | Focus::Secret => None,
        };

        let mut key_hints = Vec::new();
        if let Some(label) = enter {
            key_hints.push(KeyHint::new(&[Command::Enter], label));
        }
        key_hints.extend(navigation_hints());
        key_hints.extend([
            KeyHint::new(&[Command::Retry], "again"),
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Back], "back"),
            KeyHint::new(&[Command::Quit], "quit"),
        ]);
        key_hints
    }

    fn status_line(&self, cx: &Context) -> String {
        let access = &cx.answers.access;
        match &access.focus {
            Focus::Secret => match access.secrets.front().map(|secret| &secret.prompt) {
                Some(Prompt::Passphrase { .. }) => {
                    "Kept in memory only. Leave it empty to try another way to log in.".to_owned()
                }
                _ => "Kept in memory only: never written to disk, logged or recorded.".to_owned(),
            },
            Focus::Login => status::login_status(cx),
            Focus::Row(_) => match status::selected_row(cx) {
                Some(row) => status::row_status(&row, cx),
                None => String::new(),
            },
            Focus::Continue => status::login_summary(cx),
        }
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        match command {
            Command::Up | Command::Previous => move_focus(cx, false),
            Command::Down | Command::Next => move_focus(cx, true),
            Command::Retry => return retry_failed(cx),
            Command::Back if secrets::clear(cx) => {}
            Command::Back => {
                let mut effects = leave(cx);
                effects.push(Effect::Open(Destination::Previous));
                return effects;
            }
            Command::Quit | Command::Interrupt => {
                let mut effects = leave(cx);
                effects.push(Effect::Exit(Exit::Quit));
                return effects;
            }
            Command::Enter => return on_enter(cx),
            _ => {}
        }
        Vec::new()
    }

    fn select(&mut self, cx: &mut Context, index: usize) -> bool {
        let clicked = focus_order(cx).into_iter().nth(index).unwrap_or(Focus::Continue);
        cx.answers.access.focus_moved = true;
        mouse::select(&mut cx.answers.access.focus, clicked)
            && cx.answers.access.focus != Focus::Secret
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(cx, theme, RowWriter::new(parts.body, buf));
    }

    fn sidebar_title(&self, _: &Context) -> String {
        "Is it the right key?".to_owned()
    }

    fn draw_sidebar(&self, cx: &Context, _: &Theme, writer: &mut RowWriter<'_>) {
        sidebar::paragraphs(writer, &view::key_help(cx));
    }

    fn form<'a>(&self, cx: &'a mut Context) -> Option<&'a mut Form> {
        if cx.answers.access.focus == Focus::Login {
            Some(&mut cx.answers.access.form)
        } else {
            None
        }
    }

    fn letter_keys(&self, cx: &Context) -> LetterKeys {
        if cx.answers.access.form.editing() || is_typing_secret(cx) {
            LetterKeys::Type
        } else if cx.answers.access.focus == Focus::Login {
            LetterKeys::StartTyping
        } else {
            LetterKeys::Command
        }
    }

    fn type_in(&mut self, cx: &mut Context, request: InputRequest) {
        if cx.answers.access.form.editing() {
            cx.answers.access.form.edit(request);
        } else {
            edit(cx, request);
        }
    }

    fn on_old_edit(&mut self, cx: &mut Context, _: usize, before: &str) -> Vec<Effect> {
        on_user_edited(cx, before)
    }

    fn on_paste(&mut self, cx: &mut Context, text: &str) -> Option<Vec<Effect>> {
        paste(cx, text)
    }

    fn on_answer(&mut self, cx: &mut Context, kind: DialogKind, choice: Choice) -> Vec<Effect> {
        match kind {
            DialogKind::HostKey(presented) => {
                on_key_compared(cx, &presented, choice == Choice::Accept)
            }
            _ => Vec::new(),
        }
    }

    fn redraw_after(&self, cx: &Context) -> Option<Duration> {
        status::redraw_after(cx)
    }
}

fn navigation_hints() -> [KeyHint; 2] {
    [
        KeyHint::new(&[Command::Up, Command::Down], "row"),
        KeyHint::new(&[Command::Next, Command::Previous], ""),
    ]
}

/// The key hints while letters are typed into a field.
fn typing_hints(enter_label: &'static str, back_label: &'static str) -> Vec<KeyHint> {
    let mut key_hints = vec![KeyHint::new(&[Command::Enter], enter_label)];
    key_hints.extend(navigation_hints());
    key_hints.push(KeyHint::new(&[Command::Back], back_label));
    key_hints
}

fn secret_hints(cx: &Context) -> Vec<KeyHint> {
    match cx.answers.access.secrets.front() {
        Some(secret) if !secret.input.0.value().is_empty() => typing_hints("continue", "undo"),
        // A passphrase can be skipped, but a password is required.
        Some(secret) if matches!(secret.prompt, Prompt::Passphrase { .. }) => {
            typing_hints("skip", "back")
        }
        _ => typing_hints("", "back"),
    }
}

fn on_enter(cx: &mut Context) -> Vec<Effect> {
    let name = match &cx.answers.access.focus {
        Focus::Continue => {
            let mut effects = leave(cx);
            effects.push(Effect::Open(Destination::Next));
            return effects;
        }
        Focus::Secret => return secrets::submit(cx),
        Focus::Login => {
            cx.answers.access.form.begin();
            return Vec::new();
        }
        Focus::Row(name) => name.clone(),
    };

    if let Some(presented) = key_to_compare(cx, &name).cloned() {
        cx.dialogs.push_front(Dialog::host_key(presented));
    }
    Vec::new()
}

/// The row's host key, if there is something to compare.
fn key_to_compare<'a>(cx: &'a Context, name: &str) -> Option<&'a PresentedHostKey> {
    let row = rows(cx).into_iter().find(|row| row.name == name)?;
    row.key.filter(|key| key.has_details()).map(|key| &key.presented)
}

fn focus_order(cx: &Context) -> Vec<Focus> {
    let mut items: Vec<_> = rows(cx).into_iter().map(|row| Focus::Row(row.name)).collect();
    items.push(Focus::Login);
    if !cx.answers.access.secrets.is_empty() {
        items.push(Focus::Secret);
    }
    items.push(Focus::Continue);
    items
}

/// Selects the next item if `forward`, otherwise the previous one.
fn move_focus(cx: &mut Context, forward: bool) {
    let items = focus_order(cx);
    let current =
        items.iter().position(|item| *item == cx.answers.access.focus).unwrap_or_default();
    let next = if forward { current + 1 } else { current.saturating_sub(1) };
    if let Some(item) = items.into_iter().nth(next) {
        cx.answers.access.focus = item;
    }
    cx.answers.access.focus_moved = true;
}
