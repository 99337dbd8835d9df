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
pub(crate) fn tried(cx: &mut Context, address: Address, mut tried: Tried) -> Vec<Effect> {
    if let Tried::In { took_ms, .. } = &mut tried
        && cx.access.began.contains(&address)
    {
        *took_ms = None;
    }
    let again =
        cx.page == PageId::Access && needs_somebody(&tried) && !cx.access.began.contains(&address);
    cx.nodes.tried.insert(address, tried);
    if again {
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
pub(crate) fn saw(cx: &mut Context, seen: &PresentedHostKey) -> Vec<Effect> {
    let known = cx.access.keys.get(&seen.host);
    let mut effects = Vec::new();
    if let Some(key) = known.filter(|key| key.seen.fingerprint != seen.fingerprint) {
        // The host now shows a different key: turn down the logins that wait for the old one.
        let no = |id: &u64| Effect::Reply { id: *id, reply: Reply::No };
        effects.extend(key.asked.iter().map(no));
        cx.access.keys.remove(&seen.host);
    }
    let key = cx.access.keys.entry(seen.host.clone()).or_insert_with(|| Key::new(seen.clone()));
    key.seen.standing = seen.standing.clone();
    key.seen.user = seen.user.clone().or(key.seen.user.take());
    key.shown = cx.now;
    keys::compare(cx);
    focus(cx);
    effects
}

/// Handles a prompt; a login thread is waiting for the answer.
pub(crate) fn asked(cx: &mut Context, id: u64, ask: Prompt) -> Vec<Effect> {
    if login::is_late(cx, &ask) {
        return vec![Effect::Reply { id, reply: Reply::No }];
    }
    let mut effects = Vec::new();
    if let Prompt::HostKey { host, address, key_type, fingerprint, replaces } = ask {
        let standing = Standing::New;
        let user = None;
        let seen = PresentedHostKey { host, address, key_type, fingerprint, standing, user };
        effects = saw(cx, &seen);
        if let Some(key) = cx.access.keys.get_mut(&seen.host) {
            key.asked.push(id);
            key.replaces = replaces;
        }
        effects.extend(keys::answer(cx));
    } else {
        cx.access.secrets.push_back(Asked { id, ask, typed: Typed::default(), at: 0 });
    }
    focus(cx);
    effects
}

/// Handles the user's answer to a key comparison.
pub(crate) fn compared(cx: &mut Context, seen: &PresentedHostKey, same: bool) -> Vec<Effect> {
    let Some(key) = cx.access.keys.get_mut(&seen.host) else { return Vec::new() };
    if key.seen.fingerprint != seen.fingerprint {
        cx.said = Some("It shows a different key now. Compare again.".to_owned());
        return Vec::new();
    }
    key.accepted |= same && key.seen.standing == Standing::New;
    key.put_off = !same;
    cx.access.moved = false;
    let effects = keys::answer(cx);
    focus(cx);
    effects
}
