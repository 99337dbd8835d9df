//! Page 3: logging in to the machines. You compare all host keys in one go. Passwords are asked for
//! once, and never sent before the keys are settled.

mod events;
mod keys;
mod login;
mod pasted_keys;
pub(crate) mod secrets;
mod selection;

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use self::selection::focus;
pub(crate) use self::{
    events::{asked, compared, saw, tried},
    login::{edited, named},
    pasted_keys::paste,
    secrets::edit,
};
pub use self::{
    keys::{Key, Row, member_called, rows, to_go, twins},
    login::refused,
    pasted_keys::{PastedKey, kind},
    secrets::typing,
    selection::At,
};
use super::nodes::{self, Gate, Tried};
use crate::{
    cluster::Address,
    screen::{
        Context, Effect, PageId, RunMode,
        dialog::Asked,
        input::form::{Field, Form},
    },
    ssh::prompt::Prompt,
};

#[derive(Clone, Debug)]
pub struct State {
    /// One field: the SSH user.
    pub form: Form,
    /// By host, as written in `known_hosts`.
    pub keys: BTreeMap<String, Key>,
    /// Open prompts for passwords and passphrases; the first is on screen.
    pub secrets: VecDeque<Asked>,
    /// Answered prompts, without the answers.
    pub given: Vec<Prompt>,
    /// Host keys that the user has pasted.
    pub pasted: Vec<PastedKey>,
    /// The selected item.
    pub at: At,
    /// The user has moved the selection, so it no longer moves by itself.
    pub moved: bool,
    /// Machines tried since the page opened.
    pub began: BTreeSet<Address>,
}

impl Default for State {
    fn default() -> Self {
        let form = Form::new(1, vec![Field::new("Log in as", "")]);
        Self {
            form,
            keys: BTreeMap::new(),
            secrets: VecDeque::new(),
            given: Vec::new(),
            pasted: Vec::new(),
            at: At::default(),
            moved: false,
            began: BTreeSet::new(),
        }
    }
}

impl State {
    /// The SSH user; empty if ssh decides. A name that is still being edited does not count yet.
    #[must_use]
    pub fn user(&self) -> &str {
        self.form.before.as_deref().map_or_else(|| self.form.text(0), str::trim)
    }
}

/// Whether the login needs something from the user.
pub(crate) fn needs_somebody(login: &Tried) -> bool {
    matches!(login, Tried::Out { at: Gate::NewKey | Gate::WrongKey | Gate::Login | Gate::Root, .. })
}

/// Whether any login needs something from the user.
#[must_use]
pub fn asks(cx: &Context) -> bool {
    let members = nodes::members(&cx.nodes.form).unwrap_or_default();
    let login = |address: &Address| cx.nodes.tried.get(address);
    cx.setting == RunMode::Live
        && members.iter().any(|(_, address)| login(address).is_some_and(needs_somebody))
}

/// Opens the page and retries failed logins, now that the user can answer prompts.
pub(crate) fn open(cx: &mut Context) -> Vec<Effect> {
    cx.page = PageId::Access;
    cx.access.at = At::Continue;
    cx.access.moved = false;
    cx.access.began.clear();
    if cx.nodes.ways.values().all(|route| route.via.is_empty()) {
        let member_hosts: BTreeSet<String> = rows(cx)
            .into_iter()
            .filter(|row| row.member)
            .filter_map(|row| row.key.map(|key| key.seen.host.clone()))
            .collect();
        cx.access.keys.retain(|host, _| member_hosts.contains(host));
    }
    let mut effects = vec![Effect::BeAsked(true)];
    effects.extend(try_again(cx));
    focus(cx);
    effects
}

/// Stops asking the user; logins that are waiting continue without an answer.
pub(crate) fn leave(cx: &mut Context) -> Vec<Effect> {
    cx.access.secrets.clear();
    cx.access.began.clear();
    cx.access.keys.values_mut().for_each(|key| key.asked.clear());
    vec![Effect::BeAsked(false)]
}

/// Retries every failed login.
pub(crate) fn try_again(cx: &mut Context) -> Vec<Effect> {
    cx.nodes.tried.retain(|_, login| !matches!(login, Tried::Out { .. }));
    let effects = nodes::try_rows(cx);
    for effect in &effects {
        if let Effect::Try { address: Some(address), .. } = effect {
            cx.access.began.insert(*address);
        }
    }
    effects
}

#[cfg(test)]
mod tests;
