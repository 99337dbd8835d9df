//! State of the wizard's Access page: SSH logins, host keys and passwords. No password is sent
//! until the user has confirmed or skipped all new host keys, and each is asked for only once.

mod events;
mod keys;
mod login;
mod pasted_keys;
pub(crate) mod secrets;
mod selection;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use self::selection::auto_focus;
pub(crate) use self::{
    events::{on_host_key, on_key_compared, on_login_result, on_prompt},
    login::{adopt_user, on_user_edited},
    pasted_keys::paste,
    secrets::edit,
};
pub use self::{
    keys::{HostKeyState, Row, duplicate_keys, member_by_host, rows, unconfirmed_count},
    login::is_refused,
    pasted_keys::{PastedKey, parse_key_type},
    secrets::is_typing_secret,
    selection::Focus,
};
use super::nodes::{self, LoginResult, LoginStage};
use crate::{
    cluster::Address,
    runtime::ssh::prompt::Prompt,
    ui::screen::{
        Context, Effect, Job, LoginRequest, PageId, RunMode,
        dialog::PendingPrompt,
        input::old_form::{Field, Form},
    },
};

#[derive(Clone, Debug)]
pub struct State {
    /// One field: the SSH user.
    pub form: Form,
    /// Host keys by host, as written in `known_hosts`.
    pub keys: BTreeMap<String, HostKeyState>,
    /// Open prompts for passwords and passphrases; the first is on screen.
    pub secrets: VecDeque<PendingPrompt>,
    /// Answered prompts, without the answers.
    pub answered: Vec<Prompt>,
    pub pasted_keys: Vec<PastedKey>,
    pub focus: Focus,
    /// Whether the user has moved the focus, which turns off auto-focus.
    pub focus_moved: bool,
    /// Machines tried since the page opened.
    pub attempted: BTreeSet<Address>,
    /// A login has asked the user something. Any other login may have waited for the same answer.
    pub has_prompted: bool,
}

impl Default for State {
    fn default() -> Self {
        let form = Form::new(1, vec![Field::new("Log in as", "")]);
        Self {
            form,
            keys: BTreeMap::new(),
            secrets: VecDeque::new(),
            answered: Vec::new(),
            pasted_keys: Vec::new(),
            focus: Focus::default(),
            focus_moved: false,
            attempted: BTreeSet::new(),
            has_prompted: false,
        }
    }
}

impl State {
    /// The SSH user; empty if ssh decides. A name that is still being edited does not count yet.
    pub fn user(&self) -> &str {
        match &self.form.original {
            Some(before_edit) => before_edit.trim(),
            None => self.form.text(0),
        }
    }
}

pub(crate) fn needs_user_input(login: &LoginResult) -> bool {
    matches!(
        login,
        LoginResult::Failed {
            stage: LoginStage::NewKey
                | LoginStage::ChangedKey
                | LoginStage::Login
                | LoginStage::Root,
            ..
        }
    )
}

/// Whether any login needs something from the user.
pub fn has_prompts(cx: &Context) -> bool {
    let members = nodes::members(&cx.answers.nodes.form).unwrap_or_default();
    let login = |address: &Address| cx.answers.nodes.logins.get(address);
    cx.mode == RunMode::Live
        && members.iter().any(|(_, address)| login(address).is_some_and(needs_user_input))
}

/// Opens the page and retries failed logins, now that the user can answer prompts.
pub(crate) fn open(cx: &mut Context) -> Vec<Effect> {
    cx.page = PageId::Access;
    cx.answers.access.focus = Focus::Continue;
    cx.answers.access.focus_moved = false;
    cx.answers.access.attempted.clear();

    if cx.answers.nodes.routes.values().all(|route| route.via.is_empty()) {
        let member_hosts: BTreeSet<String> = rows(cx)
            .into_iter()
            .filter(|row| row.is_member)
            .filter_map(|row| row.key.map(|key| key.presented.host.clone()))
            .collect();
        cx.answers.access.keys.retain(|host, _| member_hosts.contains(host));
    }

    let mut effects = vec![Effect::AcceptPrompts(true)];
    effects.extend(retry_failed(cx));
    auto_focus(cx);
    effects
}

/// Turns off prompts; logins that are waiting continue without an answer.
pub(crate) fn leave(cx: &mut Context) -> Vec<Effect> {
    cx.answers.access.secrets.clear();
    cx.answers.access.attempted.clear();
    cx.answers.access.keys.values_mut().for_each(|key| key.prompt_ids.clear());
    vec![Effect::AcceptPrompts(false)]
}

pub(crate) fn retry_failed(cx: &mut Context) -> Vec<Effect> {
    cx.answers.nodes.logins.retain(|_, login| !matches!(login, LoginResult::Failed { .. }));
    let effects = nodes::start_logins(cx);
    for effect in &effects {
        if let Effect::Job(Job::TryLogin(LoginRequest { address: Some(address), .. })) = effect {
            cx.answers.access.attempted.insert(*address);
        }
    }
    effects
}

#[cfg(test)]
mod tests;
