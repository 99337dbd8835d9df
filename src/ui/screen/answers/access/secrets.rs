//! Passwords and passphrases: asked for one at a time, and sent once all host keys are settled.
//!
//! One password goes to all machines, to each only after its own key was checked. So it is held
//! back until every machine has shown its key or cannot be reached. That way, the user notices a
//! man-in-the-middle at one machine before a password is sent to any of them.

use tui_input::InputRequest;

use super::{Focus, HostKeyState, Row, rows, selection::auto_focus};
use crate::{
    cluster::Secret,
    runtime::ssh::prompt::{Prompt, Reply},
    ui::screen::{Context, Effect, PendingPrompt, answers::nodes::LoginResult},
};

/// Whether letter keys type into the password field.
pub fn is_typing_secret(cx: &Context) -> bool {
    cx.answers.access.focus == Focus::Secret
        && !cx.answers.access.secrets.is_empty()
        && cx.overlay.is_none()
}

/// Applies a key press to the password field.
pub(crate) fn edit(cx: &mut Context, request: InputRequest) {
    if let Some(secret) = cx.answers.access.secrets.front_mut() {
        secret.input.0.handle(request);
    }
}

/// Clears the password field; returns whether it contained anything.
pub(crate) fn clear(cx: &mut Context) -> bool {
    if !is_typing_secret(cx) {
        return false;
    }
    let secret = cx.answers.access.secrets.front_mut();
    secret.is_some_and(|secret| !Secret::from(secret.input.0.value_and_reset()).reveal().is_empty())
}

/// Sends the typed secret to the login that requested it, or shows why it has to wait.
pub(crate) fn submit(cx: &mut Context) -> Vec<Effect> {
    let Some(front) = cx.answers.access.secrets.front() else { return Vec::new() };
    if let Some(message) = wait_reason(cx, &front.prompt) {
        cx.notice = Some(message);
        move_sendable_to_front(cx);
        return Vec::new();
    }

    let Some(mut secret) = cx.answers.access.secrets.pop_front() else { return Vec::new() };
    let is_passphrase = matches!(secret.prompt, Prompt::Passphrase { .. });
    let typed = Secret::from(secret.input.0.value_and_reset());
    if typed.reveal().is_empty() && secret.prompt.needs_text() {
        cx.notice = Some("Type it first, or press Esc to go back.".to_owned());
        cx.answers.access.secrets.push_front(secret);
        return Vec::new();
    }

    let is_skipped = is_passphrase && typed.reveal().is_empty();
    let reply = if is_skipped { Reply::No } else { Reply::Secret(typed) };
    cx.answers.access.answered.push(secret.prompt);
    cx.answers.access.focus_moved = false;
    auto_focus(cx);
    vec![Effect::Reply { id: secret.id, reply }]
}

/// Shows the first prompt that need not wait, if there is one.
fn move_sendable_to_front(cx: &mut Context) {
    let can_send = |secret: &PendingPrompt| wait_reason(cx, &secret.prompt).is_none();
    if let Some(index) = cx.answers.access.secrets.iter().position(can_send)
        && let Some(first) = cx.answers.access.secrets.remove(index)
    {
        cx.answers.access.secrets.push_front(first);
        let message = "This one first: other machines can only be reached through it.";
        cx.notice = Some(message.to_owned());
    }
}

/// Returns a message for the user if the secret cannot be sent yet.
fn wait_reason(cx: &Context, prompt: &Prompt) -> Option<String> {
    let is_jump_host = match prompt {
        // A passphrase stays on this computer, where it unlocks a key file.
        Prompt::Passphrase { .. } => return None,
        Prompt::Password { is_jump_host, .. } | Prompt::Interactive { is_jump_host, .. } => {
            *is_jump_host
        }
        _ => false,
    };

    let rows = rows(cx);
    let to_compare =
        rows.iter().filter(|row| row.key.is_some_and(HostKeyState::blocks_login)).count();
    if to_compare > 0 {
        return Some(format!(
            "Compare the keys first, or skip them: {to_compare} left. Nothing has been sent."
        ));
    }

    let awaited = awaited_row(cx, &rows, is_jump_host)?;
    Some(format!("Waiting for the key of {}. Nothing has been sent.", awaited.name))
}

/// The first machine whose key a password has to wait for.
fn awaited_row<'r, 'a>(
    cx: &Context,
    rows: &'r [Row<'a>],
    is_for_jump_host: bool,
) -> Option<&'r Row<'a>> {
    let is_skipped = |key: &HostKeyState| key.is_unconfirmed() && key.skipped;
    let is_jump_host_skipped =
        rows.iter().any(|row| !row.is_member && row.key.is_some_and(is_skipped));

    let mut logging_in = rows.iter().filter(|row| row.login == Some(&LoginResult::Pending));
    logging_in.find(|row| match row.key {
        Some(key) => key.is_unconfirmed() && !key.skipped,
        // Machines behind a jump host show their keys only after the login to the jump host.
        None if is_for_jump_host => false,
        None => !(is_jump_host_skipped && is_behind_jump_host(cx, &row.name)),
    })
}

fn is_behind_jump_host(cx: &Context, member: &str) -> bool {
    let mut routes = cx.answers.nodes.routes.iter();
    routes.any(|(name, route)| name.as_str() == member && !route.via.is_empty())
}
