//! The machines' host keys, and which of them are confirmed.

use itertools::Itertools;

use super::{
    pasted_keys::{PastedKey, parse_key_type},
    rows::{Row, rows, strip_port},
};
use crate::{
    runtime::ssh::prompt::{HostKeyStatus, PresentedHostKey, Reply},
    ui::screen::{
        frame::Context,
        wizard::{Answers, Effect},
    },
};

/// A host key, and what the user has decided about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct HostKeyState {
    pub(crate) presented: PresentedHostKey,
    /// IDs of the prompts that wait for an answer.
    pub(crate) prompt_ids: Vec<u64>,
    /// The host key fingerprint of the machine that this one replaces.
    pub(crate) replaces: Option<String>,
    /// The user confirmed the key, or pasted a matching key.
    pub(crate) accepted: bool,
    /// Whether the key matches a pasted one; `None` if no pasted key applies to this host.
    pub(crate) matches_paste: Option<bool>,
}

impl HostKeyState {
    pub(super) fn new(presented: PresentedHostKey) -> Self {
        Self {
            presented,
            prompt_ids: Vec::new(),
            replaces: None,
            accepted: false,
            matches_paste: None,
        }
    }

    pub(crate) fn is_unconfirmed(&self) -> bool {
        self.presented.status == HostKeyStatus::New && !self.accepted
    }

    pub(crate) fn differs(&self) -> bool {
        self.is_unconfirmed() && self.matches_paste == Some(false)
    }

    pub(crate) fn is_trusted(&self) -> bool {
        match self.presented.status {
            HostKeyStatus::New => self.accepted,
            HostKeyStatus::Known(_) => true,
            HostKeyStatus::Changed { .. } | HostKeyStatus::Revoked(_) => false,
        }
    }
}

/// The keys that are unconfirmed, changed or revoked, in the order of their rows.
pub(crate) fn untrusted(answers: &Answers) -> Vec<&HostKeyState> {
    rows(answers).into_iter().filter_map(|row| row.key).filter(|key| !key.is_trusted()).collect()
}

/// Accepts a new key, unless its host has shown another one since.
pub(crate) fn accept(
    cx: &mut Context,
    answers: &mut Answers,
    shown: &PresentedHostKey,
) -> Vec<Effect> {
    match answers.access.keys.get_mut(&shown.host) {
        Some(key) if key.presented.fingerprint == shown.fingerprint => {
            key.accepted |= key.is_unconfirmed();
        }
        _ => cx.notice = Some("It shows a different key now. Compare again.".to_owned()),
    }
    reply_to_accepted(answers)
}

/// The key of a removed machine looks like that of a jump host, which shows its key at each login.
pub(super) fn forget_removed_machines(answers: &mut Answers) {
    let rows = rows(answers);
    let has_jump_host = rows.iter().any(|row| row.is_behind_jump_host);
    let others = rows.iter().filter(|row| row.address.is_none()).filter_map(|row| row.key);
    let removed = others.filter(|key| !has_jump_host || !key.is_trusted());
    let hosts: Vec<_> = removed.map(|key| key.presented.host.clone()).collect();
    answers.access.keys.retain(|host, _| !hosts.contains(host));
}

/// Two members with the same key: one is a clone of the other, or both are the same machine.
pub(crate) fn duplicate_keys(rows: &[Row<'_>]) -> Option<(String, String)> {
    let members: Vec<_> = rows
        .iter()
        .filter(|row| row.address.is_some())
        .filter_map(|row| Some((&row.name, row.key?)))
        .collect();
    let [(first, _), (second, _)] = members
        .into_iter()
        .array_combinations()
        .find(|[(_, a), (_, b)]| a.presented.fingerprint == b.presented.fingerprint)?;
    Some((first.clone(), second.clone()))
}

pub(crate) fn unconfirmed_count(answers: &Answers) -> usize {
    answers.access.keys.values().filter(|key| key.is_unconfirmed()).count()
}

/// Compares the new host keys with the pasted ones, and accepts every match. Without a match, a
/// host key counts as a mismatch if the paste has a key of the same type that either names this
/// machine, or names no machine and was presented by none.
pub(super) fn match_pasted_keys(answers: &mut Answers) {
    for (host, verdict) in compare_with_paste(answers) {
        if let Some(key) = answers.access.keys.get_mut(&host) {
            key.matches_paste = verdict;
            key.accepted |= key.is_unconfirmed() && verdict == Some(true);
        }
    }
}

/// Each host that has presented a key, with its [`HostKeyState::matches_paste`].
fn compare_with_paste(answers: &Answers) -> Vec<(String, Option<bool>)> {
    let presented_keys: Vec<_> = rows(answers)
        .into_iter()
        .filter_map(|row| row.key.map(|key| (row.name.to_ascii_lowercase(), &key.presented)))
        .collect();
    let is_presented = |pasted: &PastedKey| {
        presented_keys.iter().any(|(_, presented)| presented.fingerprint == pasted.fingerprint)
    };

    // A line that names a machine counts only for that machine; other lines count for all.
    let (per_host, general): (Vec<_>, Vec<_>) =
        answers.access.pasted_keys.iter().partition(|pasted| {
            presented_keys.iter().any(|(name, presented)| mentions(pasted, name, presented))
        });

    let mut verdicts = Vec::new();
    for (name, presented) in &presented_keys {
        let for_host = || per_host.iter().filter(|pasted| mentions(pasted, name, presented));
        let has_match =
            for_host().chain(&general).any(|pasted| pasted.fingerprint == presented.fingerprint);
        let has_conflict = for_host().any(|pasted| has_same_type(pasted, presented))
            || general
                .iter()
                .any(|pasted| !is_presented(pasted) && has_same_type(pasted, presented));

        let verdict = if has_match { Some(true) } else { has_conflict.then_some(false) };
        verdicts.push((presented.host.clone(), verdict));
    }
    verdicts
}

/// Whether the words around a pasted key include the row's `name` or its host.
fn mentions(pasted: &PastedKey, name: &str, presented: &PresentedHostKey) -> bool {
    // A shell's prompt has only the first label of a DNS name.
    let label = name.split('.').next().filter(|label| label.contains(char::is_alphabetic));
    let names = [name, label.unwrap_or(name), strip_port(&presented.host)];
    pasted.words.iter().any(|word| names.contains(&word.as_str()))
}

/// A pasted key without a type may be of any type.
fn has_same_type(pasted: &PastedKey, presented: &PresentedHostKey) -> bool {
    pasted.kind.is_none() || pasted.kind == parse_key_type(&presented.key_type)
}

/// Confirms the pending prompts of all accepted keys.
pub(super) fn reply_to_accepted(answers: &mut Answers) -> Vec<Effect> {
    let accepted = answers.access.keys.values_mut().filter(|key| key.accepted);
    let ids = accepted.flat_map(|key| std::mem::take(&mut key.prompt_ids));
    ids.map(|id| Effect::Reply { id, reply: Reply::Yes }).collect()
}
