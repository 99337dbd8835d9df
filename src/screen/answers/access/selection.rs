//! What is selected on the page, and what gets selected automatically.

use super::{Key, login, rows};
use crate::screen::Context;

/// The selected item.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum At {
    /// A machine, by the name in its row.
    Row(String),
    /// The field for the SSH user.
    Login,
    /// The password field.
    Secret,
    #[default]
    Continue,
}

/// Selects what to do next, unless the user has moved the selection.
pub(super) fn focus(cx: &mut Context) {
    let access = &cx.access;
    if access.at == At::Secret && access.secrets.is_empty() {
        cx.access.moved = false;
    }
    if cx.access.moved || cx.access.form.editing() {
        return;
    }
    let waiting = rows(cx).into_iter().find(|row| row.key.is_some_and(Key::waits));
    cx.access.at = match waiting {
        Some(row) => At::Row(row.name),
        None if !cx.access.secrets.is_empty() => At::Secret,
        None if login::refused(cx) => At::Login,
        None => At::Continue,
    };
}
