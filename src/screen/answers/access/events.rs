//! Handles what the logins report, even before the page opens: results, host keys and prompts. Also
//! handles the user's answer to a key comparison.

use super::{Key, keys, login, needs_somebody, selection::focus};
use crate::{
    cluster::Address,
    screen::{
        Context, Effect,
        answers::nodes::{self, Tried},
        dialog::{Asked, Typed},
        pages::PageId,
    },
    ssh::prompt::{PresentedHostKey, Prompt, Reply, Standing},
};

/// Handles a login result. Retries a login that needed the user before the page was open.
pub(crate) fn tried(cx: &mut Context, address: Address, mut login: Tried) -> Vec<Effect> {
    if let Tried::In { took_ms, .. } = &mut login
        && cx.access.began.contains(&address)
    {
        *took_ms = None;
    }
    let retry =
        cx.page == PageId::Access && needs_somebody(&login) && !cx.access.began.contains(&address);
    cx.nodes.tried.insert(address, login);
    if retry {
        cx.nodes.tried.remove(&address);
        cx.access.began.insert(address);
        return nodes::try_rows(cx);
    }
    if cx.page == PageId::Access {
        focus(cx);
    }
    Vec::new()
}

/// Handles a host key that a machine has shown.
pub(crate) fn saw(cx: &mut Context, presented: &PresentedHostKey) -> Vec<Effect> {
    let known = cx.access.keys.get(&presented.host);
    let mut effects = Vec::new();
    if let Some(key) = known.filter(|key| key.seen.fingerprint != presented.fingerprint) {
        // The host now shows a different key: turn down the logins that wait for the old one.
        let decline = |id: &u64| Effect::Reply { id: *id, reply: Reply::No };
        effects.extend(key.asked.iter().map(decline));
        cx.access.keys.remove(&presented.host);
    }
    let key =
        cx.access.keys.entry(presented.host.clone()).or_insert_with(|| Key::new(presented.clone()));
    key.seen.standing = presented.standing.clone();
    key.seen.user = presented.user.clone().or(key.seen.user.take());
    key.shown = cx.now;
    keys::compare(cx);
    focus(cx);
    effects
}

/// Handles a prompt; a login thread is waiting for the answer.
pub(crate) fn asked(cx: &mut Context, id: u64, prompt: Prompt) -> Vec<Effect> {
    if login::is_late(cx, &prompt) {
        return vec![Effect::Reply { id, reply: Reply::No }];
    }
    let mut effects = Vec::new();
    if let Prompt::HostKey { host, address, key_type, fingerprint, replaces } = prompt {
        let standing = Standing::New;
        let user = None;
        let presented = PresentedHostKey { host, address, key_type, fingerprint, standing, user };
        effects = saw(cx, &presented);
        if let Some(key) = cx.access.keys.get_mut(&presented.host) {
            key.asked.push(id);
            key.replaces = replaces;
        }
        effects.extend(keys::answer(cx));
    } else {
        cx.access.secrets.push_back(Asked { id, ask: prompt, typed: Typed::default(), at: 0 });
    }
    focus(cx);
    effects
}

/// Handles the user's answer to a key comparison.
pub(crate) fn compared(
    cx: &mut Context,
    presented: &PresentedHostKey,
    confirmed: bool,
) -> Vec<Effect> {
    let Some(key) = cx.access.keys.get_mut(&presented.host) else { return Vec::new() };
    if key.seen.fingerprint != presented.fingerprint {
        cx.said = Some("It shows a different key now. Compare again.".to_owned());
        return Vec::new();
    }
    key.accepted |= confirmed && key.seen.standing == Standing::New;
    key.put_off = !confirmed;
    cx.access.moved = false;
    let effects = keys::answer(cx);
    focus(cx);
    effects
}
