//! State of the wizard's Access step, which has two pages: the host keys, and the login.

mod events;
pub(crate) mod keys;
pub(crate) mod login;
pub(crate) mod pasted_keys;
mod rows;
pub(crate) mod secrets;

use std::collections::{BTreeMap, BTreeSet};

pub(crate) use self::{
    events::{on_host_key, on_login_result, on_prompt},
    rows::{Row, host_label, rows},
};
use self::{keys::HostKeyState, pasted_keys::PastedKey, secrets::Secrets};
use super::nodes;
use crate::{
    cluster::Address,
    ui::screen::{
        frame::{Context, Destination, PageId, RunMode},
        wizard::{Answers, Effect},
    },
};

#[derive(Clone, Debug, Default)]
pub struct State {
    pub(crate) account: login::Account,
    pub(crate) secrets: Secrets,
    pub(crate) phase: Phase,
    /// Host keys by host, as written in `known_hosts`.
    pub(crate) keys: BTreeMap<String, HostKeyState>,
    pasted_keys: Vec<PastedKey>,
    /// Machines whose login began during this step, and so can ask the user.
    attempted: BTreeSet<Address>,
    /// A login has asked the user something. Any other login may have waited for the same answer.
    has_prompted: bool,
}

/// What the user did last on the login page, which decides what a login's result may do.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Phase {
    /// Nothing yet. The page is skipped if it turns out to have nothing to ask.
    Untouched,
    /// The page and the focus stay as they are.
    #[default]
    Editing,
    /// The user has chosen to continue: to the next page, or to a login's next question.
    Submitted,
}

pub(crate) fn is_open(cx: &Context) -> bool {
    matches!(cx.page, PageId::HOST_KEYS | PageId::ACCESS)
}

/// Whether any login needs something from the user.
pub fn has_prompts(cx: &Context, answers: &Answers) -> bool {
    let is_asking = answers.access.secrets.has_prompts();
    cx.mode == RunMode::Live && (is_asking || rows(answers).iter().any(Row::is_refused))
}

/// Whether a login needs the user, or still may. An unreachable machine does not count, because
/// nothing in this step can help it.
pub(crate) fn is_unfinished(cx: &Context, answers: &Answers) -> bool {
    cx.mode == RunMode::Live && rows(answers).iter().any(|row| row.is_refused() || row.is_pending())
}

/// Opens the first page with something to ask.
pub(crate) fn open(cx: &Context, answers: &mut Answers) -> Vec<Effect> {
    let mut effects = enter(answers);
    effects.extend(open_next_page(cx, answers));
    effects
}

/// Opens the login page from the step after it.
pub(crate) fn reopen(answers: &mut Answers) -> Vec<Effect> {
    answers.access.phase = Phase::Editing;
    let mut effects = enter(answers);
    effects.push(Effect::Open(Destination::Page(PageId::ACCESS)));
    effects
}

/// Retries the refused logins, now that the user can answer their prompts.
fn enter(answers: &mut Answers) -> Vec<Effect> {
    keys::forget_removed_machines(answers);
    let mut effects = vec![Effect::AcceptPrompts(true)];
    effects.extend(retry_refused(answers));
    effects
}

/// Opens the host keys, the login or the next step: the first with something to ask.
pub(crate) fn open_next_page(cx: &Context, answers: &mut Answers) -> Vec<Effect> {
    if !is_unfinished(cx, answers) {
        return leave(answers, Destination::Next);
    }

    let access = &mut answers.access;
    if access.phase == Phase::Editing {
        access.phase = Phase::Untouched;
    }
    let page = if keys::untrusted(answers).is_empty() { PageId::ACCESS } else { PageId::HOST_KEYS };
    vec![Effect::Open(Destination::Page(page))]
}

/// Leaves the step. Logins that are waiting continue without an answer.
pub(crate) fn leave(answers: &mut Answers, destination: Destination) -> Vec<Effect> {
    let access = &mut answers.access;
    access.attempted.clear();
    access.phase = Phase::Editing;
    vec![drop_prompts(access), Effect::Open(destination)]
}

fn drop_prompts(access: &mut State) -> Effect {
    access.secrets.reset();
    access.keys.values_mut().for_each(|key| key.prompt_ids.clear());
    Effect::AcceptPrompts(false)
}

/// Also starts the logins that have not been tried.
pub(crate) fn retry_refused(answers: &mut Answers) -> Vec<Effect> {
    let due = rows(answers).into_iter().filter(|row| row.is_refused() || row.login.is_none());
    let addresses: Vec<_> = due.filter_map(|row| row.address).collect();
    retry(answers, &addresses)
}

fn retry(answers: &mut Answers, addresses: &[Address]) -> Vec<Effect> {
    answers.nodes.logins.retain(|address, _| !addresses.contains(address));
    answers.access.attempted.extend(addresses);
    nodes::start_logins(answers)
}
