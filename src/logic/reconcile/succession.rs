//! Pairs a member that the cluster file has dropped with the node that takes its place.

use itertools::Itertools;

use super::{existing::responding_members, observe::Observer};
use crate::{
    cluster::{MemberId, MemberName},
    logic::{
        findings::{Diagnosis, Key, found, values},
        steps::Role,
        survey::observation::KnownMember,
    },
};

/// The member that `replace` removes. One that answers leaves only if the user has named it, and
/// every node was reached.
pub(super) fn predecessor(observer: Observer<'_>) -> Option<MemberId> {
    let name = observer.inputs.request.operation.replaced()?;
    let named = observer.existing?.extra_members().filter(|entry| entry.name == name.as_str());
    if let Ok(entry) = named.exactly_one() {
        let mut members = observer.inputs.cluster.members.iter();
        let is_all_reached = members.all(|member| observer.surveys.contains_key(&member.name));
        return (is_all_reached || !answers(observer, entry)).then_some(entry.id);
    }

    let (old, new) = dead_member_and_successor(observer)?;
    (new == name).then_some(old.id)
}

/// Reports a replacement that the file describes, with the ID of the member that has to leave.
pub(super) fn pending(observer: Observer<'_>) -> Option<(MemberId, Diagnosis)> {
    let (old, new) = dead_member_and_successor(observer)?;
    let key = if old.name == new.as_str() {
        Key::REPLACEMENT_PENDING_ADDRESS
    } else {
        Key::REPLACEMENT_PENDING
    };
    Some((old.id, found(key, Some(new), values!(member = old.name))))
}

/// `None` unless there is exactly one of each.
fn dead_member_and_successor(observer: Observer<'_>) -> Option<(&KnownMember, &MemberName)> {
    let existing = observer.existing?;
    let dead = existing
        .extra_members()
        .filter(|entry| !entry.name.is_empty() && !answers(observer, entry));
    let new = observer.surveys.keys().filter(|name| existing.role(name) == Role::NonMember);
    Some((dead.exactly_one().ok()?, new.exactly_one().ok()?))
}

fn answers(observer: Observer<'_>, entry: &KnownMember) -> bool {
    responding_members(observer.surveys).any(|etcd| etcd.id == entry.id)
}
