//! Handles login results, host keys and prompts. The first two can arrive before the Access step.

use super::{
    is_open,
    keys::{self, HostKeyState},
    login, retry, rows,
};
use crate::{
    cluster::Address,
    runtime::ssh::prompt::{HostKeyStatus, PresentedHostKey, Prompt, Reply},
    ui::screen::{
        frame::Context,
        wizard::{
            Answers, Effect,
            answers::{
                etcd::version,
                nodes::{LoginResult, silent},
            },
        },
    },
};

/// Handles a login result. Retries a login that needed the user before the page was open.
pub(crate) fn on_login_result(
    cx: &Context,
    answers: &mut Answers,
    address: Address,
    mut login: LoginResult,
) -> Vec<Effect> {
    if let LoginResult::LoggedIn { took_ms, .. } = &mut login
        && (answers.access.has_prompted || answers.access.attempted.contains(&address))
    {
        *took_ms = None;
    }

    answers.nodes.logins.insert(address, login);
    silent::on_login_result(cx, answers, address);
    version::avoid_package(cx, answers);

    let is_refused =
        rows(answers).iter().any(|row| row.address == Some(address) && row.is_refused());
    if is_open(cx) && is_refused && !answers.access.attempted.contains(&address) {
        return retry(answers, &[address]);
    }
    Vec::new()
}

/// Records a presented host key, and checks it against the pasted keys.
pub(crate) fn on_host_key(answers: &mut Answers, presented: &PresentedHostKey) -> Vec<Effect> {
    let previous = answers.access.keys.get(&presented.host);
    let mut effects = Vec::new();
    if let Some(key) = previous.filter(|key| key.presented.fingerprint != presented.fingerprint) {
        // The host's key changed, so decline the prompts for the old one.
        let decline = |id: &u64| Effect::Reply { id: *id, reply: Reply::No };
        effects.extend(key.prompt_ids.iter().map(decline));
        answers.access.keys.remove(&presented.host);
    }

    let key = answers
        .access
        .keys
        .entry(presented.host.clone())
        .or_insert_with(|| HostKeyState::new(presented.clone()));
    key.presented.status = presented.status.clone();
    key.presented.user = presented.user.clone().or(key.presented.user.take());

    keys::match_pasted_keys(answers);
    silent::on_host_key(answers);
    effects
}

/// Handles a prompt; a login thread is waiting for the answer.
pub(crate) fn on_prompt(answers: &mut Answers, id: u64, prompt: Prompt) -> Vec<Effect> {
    answers.access.has_prompted = true;
    if login::is_stale(answers, &prompt) {
        return vec![Effect::Reply { id, reply: Reply::No }];
    }

    let mut effects = Vec::new();
    if let Prompt::HostKey { host, address, key_type, fingerprint, replaces } = prompt {
        let status = HostKeyStatus::New;
        let user = None;
        let presented = PresentedHostKey { host, address, key_type, fingerprint, status, user };
        effects = on_host_key(answers, &presented);
        if let Some(key) = answers.access.keys.get_mut(&presented.host) {
            key.prompt_ids.push(id);
            key.replaces = replaces;
        }
        effects.extend(keys::reply_to_accepted(answers));
    } else {
        answers.access.secrets.add_prompt(id, prompt);
    }
    effects
}
