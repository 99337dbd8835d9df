//! Keyboard focus on the Access page.

use super::{HostKeyState, login, rows};
use crate::ui::screen::Context;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Focus {
    /// A machine, by the name in its row.
    Row(String),
    /// The field for the SSH user.
    Login,
    /// The password field.
    Secret,
    #[default]
    Continue,
}

/// Focuses the next item that needs input, unless the user has moved the focus.
pub(super) fn auto_focus(cx: &mut Context) {
    let access = &cx.answers.access;
    if access.focus == Focus::Secret && access.secrets.is_empty() {
        cx.answers.access.focus_moved = false;
    }
    if cx.answers.access.focus_moved || cx.answers.access.form.editing() {
        return;
    }
    let waiting = rows(cx).into_iter().find(|row| row.key.is_some_and(HostKeyState::blocks_login));
    cx.answers.access.focus = match waiting {
        Some(row) => Focus::Row(row.name),
        None if !cx.answers.access.secrets.is_empty() => Focus::Secret,
        None if login::is_refused(cx) => Focus::Login,
        None => Focus::Continue,
    };
}
