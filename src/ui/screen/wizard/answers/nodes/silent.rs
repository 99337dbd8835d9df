//! Machines that do not answer. The wizard keeps trying them, and names them before it continues.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use super::{LoginResult, LoginStage, State, login::request_for};
use crate::{
    cluster::Address,
    logic::machine_list::is_neutral_name,
    ui::screen::{
        frame::{Context, Source},
        wizard::{Answers, Effect, WizardJob, answers::access, order},
    },
};

/// From the end of one attempt to the start of the next.
const RETRY_INTERVAL: Duration = Duration::from_secs(3);

#[derive(Clone, Debug, Default)]
pub(super) struct Silence {
    /// The last failure stays on the screen during a retry, so that the row does not flicker.
    retries: BTreeMap<Address, Retry>,
    /// The user has chosen to continue without these machines.
    accepted: BTreeSet<Address>,
    /// A machine that has answered since the user left the Access step.
    latecomer: Option<Address>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Retry {
    DueAt(Duration),
    Running,
}

impl Silence {
    pub(super) fn forget_retry(&mut self, address: Address) {
        self.retries.remove(&address);
    }

    pub(super) fn forget_retries(&mut self) {
        self.retries.clear();
    }
}

impl State {
    /// Tries every machine without a login again, as soon as the wizard's screen opens.
    pub fn retry_on_reopening(&mut self) {
        let addresses = self.valid_members().into_iter().map(|(_, address)| address);
        let due = addresses.filter(|address| !self.is_logged_in(*address));
        self.silence.retries = due.map(|address| (address, Retry::DueAt(Duration::ZERO))).collect();
    }

    /// Whether a member has only a number, because no login has shown its machine's host name.
    pub fn has_unnamed_member(&self) -> bool {
        self.valid_members().iter().any(|(_, address)| self.placeholder(*address).is_some())
    }

    /// The name that the member has until its machine answers, unless it has a real one.
    pub(crate) fn placeholder(&self, address: Address) -> Option<String> {
        let row = self.row_at(address)?;
        let is_unknown =
            row.given_name().is_none() && row.host_name.is_none() && !self.is_logged_in(address);
        let name = self.names().remove(&row.id)?;
        (is_unknown && is_neutral_name(&name)).then(|| name.to_string())
    }

    fn is_logged_in(&self, address: Address) -> bool {
        matches!(self.logins.get(&address), Some(LoginResult::LoggedIn { .. }))
    }

    pub(crate) fn accept_silence(&mut self, addresses: &[Address]) {
        self.silence.accepted.extend(addresses);
    }

    pub(crate) fn take_latecomer(&mut self) -> Option<Address> {
        self.silence.latecomer.take()
    }
}

/// The machines that have not even shown a host key.
pub(crate) fn machines(answers: &Answers) -> Vec<Address> {
    let rows = access::rows(answers).into_iter();
    let silent = rows.filter(|row| matches!(row.login, Some(LoginResult::Failed { .. })));
    silent.filter(|row| !row.is_refused()).filter_map(|row| row.address).collect()
}

/// The silent machines that the user has not chosen to continue without.
pub(crate) fn unaccepted(answers: &Answers) -> Vec<Address> {
    let accepted = &answers.nodes.silence.accepted;
    machines(answers).into_iter().filter(|address| !accepted.contains(address)).collect()
}

/// The silent machines that cost nothing to try again. A `ProxyCommand` would log in somewhere for
/// each attempt, which can take a code or the touch of a key.
pub(crate) fn retried(answers: &Answers) -> Vec<Address> {
    let nodes = &answers.nodes;
    let is_free = |address: &Address| {
        matches!(
            nodes.logins.get(address),
            Some(LoginResult::Failed { stage: LoginStage::Connect, .. })
        ) && nodes.route(*address).is_none_or(|route| !route.has_proxy_command)
    };
    machines(answers).into_iter().filter(is_free).collect()
}

fn is_wizard_open(cx: &Context) -> bool {
    cx.source == Source::Engine && order::page_index(cx.page).is_some()
}

/// Schedules a retry for each silent machine, and starts those that are due.
pub(crate) fn tick(cx: &Context, answers: &mut Answers) -> Vec<Effect> {
    if !is_wizard_open(cx) {
        return Vec::new();
    }
    for address in retried(answers) {
        let next = Retry::DueAt(cx.now + RETRY_INTERVAL);
        answers.nodes.silence.retries.entry(address).or_insert(next);
    }

    let mut effects = Vec::new();
    for (address, retry) in answers.nodes.silence.retries.clone() {
        if !matches!(retry, Retry::DueAt(time) if time <= cx.now) {
            continue;
        }
        let request = answers.nodes.row_at(address).and_then(|row| request_for(answers, row));
        let retries = &mut answers.nodes.silence.retries;
        if let Some(request) = request {
            retries.insert(address, Retry::Running);
            effects.push(Effect::Job(WizardJob::TryLogin(request)));
        } else {
            retries.remove(&address);
            answers.nodes.logins.remove(&address);
        }
    }
    effects
}

/// The time until [`tick`] has something to do.
pub(crate) fn next_retry_in(cx: &Context, answers: &Answers) -> Option<Duration> {
    if !is_wizard_open(cx) {
        return None;
    }
    let retries = &answers.nodes.silence.retries;
    if retried(answers).iter().any(|address| !retries.contains_key(address)) {
        return Some(Duration::ZERO);
    }

    let waits = retries.values().filter_map(|retry| match retry {
        Retry::DueAt(time) => Some(time.saturating_sub(cx.now)),
        Retry::Running => None,
    });
    waits.min()
}

/// A retry whose machine has shown its host key is a login like any other.
pub(crate) fn on_host_key(answers: &mut Answers) {
    let rows = access::rows(answers).into_iter();
    let answering: Vec<_> =
        rows.filter(|row| row.key.is_some()).filter_map(|row| row.address).collect();
    for address in answering {
        if answers.nodes.silence.retries.get(&address) == Some(&Retry::Running) {
            answers.nodes.logins.insert(address, LoginResult::Pending);
        }
    }
}

/// Ends a retry, after its result has been stored.
pub(crate) fn on_login_result(cx: &Context, answers: &mut Answers, address: Address) {
    let has_answered = !machines(answers).contains(&address);
    let silence = &mut answers.nodes.silence;
    if silence.retries.remove(&address).is_some() && has_answered && order::is_past_access(cx) {
        silence.latecomer = Some(address);
    }
}
