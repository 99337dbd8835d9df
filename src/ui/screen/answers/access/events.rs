//! Handles login results, host keys and prompts, which can arrive before the Access page opens.
//! Also handles the user's answer to a key comparison.

use super::{HostKeyState, keys, login, needs_user_input, selection::auto_focus};
use crate::{
    cluster::Address,
    runtime::ssh::prompt::{HostKeyStatus, PresentedHostKey, Prompt, Reply},
    ui::screen::{
        Context, Effect,
        answers::{
            etcd::version,
            nodes::{self, LoginResult},
        },
        dialog::{PendingPrompt, TextInput},
        pages::PageId,
    },
};

/// Handles a login result. Retries a login that needed the user before the page was open.
pub(crate) fn on_login_result(
    cx: &mut Context,
    address: Address,
    mut login: LoginResult,
) -> Vec<Effect> {
    if let LoginResult::LoggedIn { took_ms, .. } = &mut login
        && (cx.answers.access.has_prompted || cx.answers.access.attempted.contains(&address))
    {
        *took_ms = None;
    }

    let retry = cx.page == PageId::Access
        && needs_user_input(&login)
        && !cx.answers.access.attempted.contains(&address);
    cx.answers.nodes.logins.insert(address, login);
    version::avoid_package(cx);

    if retry {
        cx.answers.nodes.logins.remove(&address);
        cx.answers.access.attempted.insert(address);
        return nodes::start_logins(cx);
    }
    if cx.page == PageId::Access {
        auto_focus(cx);
    }
    Vec::new()
}

/// Records a presented host key, and checks it against the pasted keys.
pub(crate) fn on_host_key(cx: &mut Context, presented: &PresentedHostKey) -> Vec<Effect> {
    let previous = cx.answers.access.keys.get(&presented.host);
    let mut effects = Vec::new();
    if let Some(key) = previous.filter(|key| key.presented.fingerprint != presented.fingerprint) {
        // The host's key changed, so decline the prompts for the old one.
        let decline = |id: &u64| Effect::Reply { id: *id, reply: Reply::No };
        effects.extend(key.prompt_ids.iter().map(decline));
        cx.answers.access.keys.remove(&presented.host);
    }

    let key = cx
        .answers
        .access
        .keys
        .entry(presented.host.clone())
        .or_insert_with(|| HostKeyState::new(presented.clone()));
    key.presented.status = presented.status.clone();
    key.presented.user = presented.user.clone().or(key.presented.user.take());
    key.presented_at = cx.now;

    keys::match_pasted_keys(cx);
    auto_focus(cx);
    effects
}

/// Handles a prompt; a login thread is waiting for the answer.
pub(crate) fn on_prompt(cx: &mut Context, id: u64, prompt: Prompt) -> Vec<Effect> {
    cx.answers.access.has_prompted = true;
    if login::is_stale(cx, &prompt) {
        return vec![Effect::Reply { id, reply: Reply::No }];
    }

    let mut effects = Vec::new();
    if let Prompt::HostKey { host, address, key_type, fingerprint, replaces } = prompt {
        let status = HostKeyStatus::New;
        let user = None;
        let presented = PresentedHostKey { host, address, key_type, fingerprint, status, user };
        effects = on_host_key(cx, &presented);
        if let Some(key) = cx.answers.access.keys.get_mut(&presented.host) {
            key.prompt_ids.push(id);
            key.replaces = replaces;
        }
        effects.extend(keys::reply_to_accepted(cx));
    } else {
        cx.answers.access.secrets.push_back(PendingPrompt {
            id,
            prompt,
            input: TextInput::default(),
            selected: 0,
        });
    }
    auto_focus(cx);
    effects
}

pub(crate) fn on_key_compared(
    cx: &mut Context,
    presented: &PresentedHostKey,
    confirmed: bool,
) -> Vec<Effect> {
    let Some(key) = cx.answers.access.keys.get_mut(&presented.host) else { return Vec::new() };
    if key.presented.fingerprint != presented.fingerprint {
        cx.notice = Some("It shows a different key now. Compare again.".to_owned());
        return Vec::new();
    }

    key.accepted |= confirmed && key.presented.status == HostKeyStatus::New;
    key.skipped = !confirmed;
    cx.answers.access.focus_moved = false;
    let effects = keys::reply_to_accepted(cx);
    auto_focus(cx);
    effects
}
