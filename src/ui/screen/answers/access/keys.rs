//! The machines' host keys, and which of them are confirmed.

use std::{net::IpAddr, time::Duration};

use itertools::Itertools;

use super::{PastedKey, parse_key_type};
use crate::{
    cluster::{Address, MemberName},
    runtime::ssh::prompt::{HostKeyStatus, PresentedHostKey, Reply},
    ui::screen::{
        Context, Effect,
        answers::nodes::{self, LoginResult},
    },
};

/// A host key, and what the user has decided about it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostKeyState {
    pub presented: PresentedHostKey,
    /// When the host last presented the key, as time since the screen opened.
    pub presented_at: Duration,
    /// IDs of the prompts that wait for an answer.
    pub prompt_ids: Vec<u64>,
    /// The host key fingerprint of the machine that this one replaces.
    pub replaces: Option<String>,
    /// The user confirmed the key, or pasted a matching key.
    pub accepted: bool,
    /// The user closed the comparison without confirming the key.
    pub skipped: bool,
    /// Whether the key matches a pasted one; `None` if no pasted key applies to this host.
    pub matches_paste: Option<bool>,
}

impl HostKeyState {
    pub(super) fn new(presented: PresentedHostKey) -> Self {
        Self {
            presented,
            presented_at: Duration::ZERO,
            prompt_ids: Vec::new(),
            replaces: None,
            accepted: false,
            skipped: false,
            matches_paste: None,
        }
    }

    pub fn is_unconfirmed(&self) -> bool {
        self.presented.status == HostKeyStatus::New && !self.accepted
    }

    /// Whether a login is waiting for the key, and the user has not skipped it.
    pub fn blocks_login(&self) -> bool {
        self.is_unconfirmed() && !self.skipped && !self.prompt_ids.is_empty()
    }

    pub fn differs(&self) -> bool {
        self.is_unconfirmed() && self.matches_paste == Some(false)
    }

    /// Whether the key has a dialog: it is unconfirmed, changed or revoked.
    pub fn has_details(&self) -> bool {
        self.is_unconfirmed()
            || matches!(
                self.presented.status,
                HostKeyStatus::Changed { .. } | HostKeyStatus::Revoked(_)
            )
    }
}

#[derive(Clone, Debug)]
pub struct Row<'a> {
    /// The member's name, or the SSH host name of a jump host.
    pub name: String,
    /// `false` for a jump host.
    pub is_member: bool,
    /// The host key, once it has been seen.
    pub key: Option<&'a HostKeyState>,

    pub login: Option<&'a LoginResult>,
}

/// The table's rows: jump hosts first, then the members.
pub fn rows(cx: &Context) -> Vec<Row<'_>> {
    let members = nodes::members(&cx.answers.nodes.form).unwrap_or_default();
    let keys_by_member: Vec<_> =
        cx.answers.access.keys.values().map(|key| (member_of(cx, &key.presented), key)).collect();

    let mut rows = Vec::new();
    for (_, key) in keys_by_member.iter().filter(|(member, _)| member.is_none()) {
        let name = key.presented.host.clone();
        rows.push(Row { name, is_member: false, key: Some(key), login: None });
    }

    for (name, address) in &members {
        let entry = keys_by_member.iter().find(|(member, _)| member.as_ref() == Some(name));
        rows.push(Row {
            name: name.to_string(),
            is_member: true,
            key: entry.map(|(_, key)| *key),
            login: cx.answers.nodes.logins.get(address),
        });
    }
    rows
}

/// The member that showed the key; `None` for a jump host.
fn member_of(cx: &Context, presented: &PresentedHostKey) -> Option<MemberName> {
    let members = nodes::members(&cx.answers.nodes.form).ok()?;
    let key_name = |name: &MemberName| cx.answers.nodes.routes.get(name)?.key_name.as_ref();
    let mut names = members.into_iter().map(|(name, _)| name);
    // Machines can share a host, and differ only in the port.
    names.find(|name| key_name(name) == Some(&presented.host)).or_else(|| {
        let member = find_member(cx, strip_port(&presented.host), presented.address);
        member.filter(|name| key_name(name).is_none())
    })
}

/// The only member that ssh knows by this name or address.
pub fn member_by_host(cx: &Context, host: &str) -> Option<MemberName> {
    find_member(cx, host, None)
}

fn find_member(cx: &Context, host: &str, address_seen: Option<IpAddr>) -> Option<MemberName> {
    let host = host.to_ascii_lowercase();
    let ssh_target = |name: &MemberName| {
        let route = cx.answers.nodes.routes.get(name)?;
        route.target.as_deref().or(route.host.as_deref()).map(str::to_ascii_lowercase)
    };
    let members = nodes::members(&cx.answers.nodes.form).ok()?;
    let is_match = |(name, address): &(MemberName, Address)| {
        address_seen == Some(address.ip())
            || host.parse() == Ok(address.ip())
            || ssh_target(name).as_deref() == Some(&host)
    };

    let (name, _) = members.into_iter().filter(is_match).exactly_one().ok()?;
    Some(name)
}

/// Two members with the same key: one is a clone of the other, or both are the same machine.
pub fn duplicate_keys(rows: &[Row<'_>]) -> Option<(String, String)> {
    let members: Vec<_> = rows
        .iter()
        .filter(|row| row.is_member)
        .filter_map(|row| Some((&row.name, row.key?)))
        .collect();
    let ((first, _), (second, _)) = members
        .into_iter()
        .tuple_combinations()
        .find(|((_, a), (_, b))| a.presented.fingerprint == b.presented.fingerprint)?;
    Some((first.clone(), second.clone()))
}

/// The host without port and brackets.
fn strip_port(host: &str) -> &str {
    let inner = host.strip_prefix('[').and_then(|rest| rest.split_once(']'));
    inner.map_or(host, |(inner, _)| inner)
}

pub fn unconfirmed_count(cx: &Context) -> usize {
    cx.answers.access.keys.values().filter(|key| key.is_unconfirmed()).count()
}

/// Compares the new host keys with the pasted ones, and accepts every match. Without a match, a
/// host key counts as a mismatch if the paste has a key of the same type that either names this
/// machine, or names no machine and was presented by none.
pub(super) fn match_pasted_keys(cx: &mut Context) {
    for (host, verdict) in compare_with_paste(cx) {
        if let Some(key) = cx.answers.access.keys.get_mut(&host) {
            key.matches_paste = verdict;
            key.accepted |= key.is_unconfirmed() && verdict == Some(true);
        }
    }
}

/// Each host that has presented a key, with its [`HostKeyState::matches_paste`].
fn compare_with_paste(cx: &Context) -> Vec<(String, Option<bool>)> {
    let presented_keys: Vec<_> = rows(cx)
        .into_iter()
        .filter_map(|row| row.key.map(|key| (row.name.to_ascii_lowercase(), &key.presented)))
        .collect();
    let is_presented = |pasted: &PastedKey| {
        presented_keys.iter().any(|(_, presented)| presented.fingerprint == pasted.fingerprint)
    };

    // A line that names a machine counts only for that machine; other lines count for all.
    let (per_host, general): (Vec<_>, Vec<_>) =
        cx.answers.access.pasted_keys.iter().partition(|pasted| {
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
    pasted.words.iter().any(|word| word == name || word == strip_port(&presented.host))
}

/// A pasted key without a type may be of any type.
fn has_same_type(pasted: &PastedKey, presented: &PresentedHostKey) -> bool {
    pasted.kind.is_none() || pasted.kind == parse_key_type(&presented.key_type)
}

/// Confirms the pending prompts of all accepted keys.
pub(super) fn reply_to_accepted(cx: &mut Context) -> Vec<Effect> {
    let accepted = cx.answers.access.keys.values_mut().filter(|key| key.accepted);
    let ids = accepted.flat_map(|key| std::mem::take(&mut key.prompt_ids));
    ids.map(|id| Effect::Reply { id, reply: Reply::Yes }).collect()
}
