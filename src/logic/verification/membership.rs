//! Checks a member's identity and member list against the plan.

use std::collections::BTreeSet;

use crate::{
    cluster::{ClusterId, MemberId, MemberName},
    logic::{
        findings::{Diagnosis, Key, found, values},
        survey::MemberAnswer,
    },
};

/// Checks the member and cluster IDs.
pub(super) fn check_identity(
    name: &MemberName,
    status: &MemberAnswer,
    id: MemberId,
    cluster: ClusterId,
) -> Option<Diagnosis> {
    if status.cluster != cluster {
        return Some(found(
            Key::OTHER_CLUSTER,
            Some(name),
            values!(actual = status.cluster, expected = cluster),
        ));
    }
    (status.id != id)
        .then(|| found(Key::OTHER_MEMBER, Some(name), values!(actual = status.id, expected = id)))
}

/// Checks that the member lists every planned member. Extra ones may have been added since.
pub(super) fn check_member_list(
    name: &MemberName,
    status: &MemberAnswer,
    planned_ids: &BTreeSet<MemberId>,
) -> Option<Diagnosis> {
    let known: BTreeSet<_> = status.members.iter().map(|k| k.id).collect();
    let missing = planned_ids.difference(&known).count();
    (missing > 0).then(|| {
        found(Key::OTHER_MEMBERS, Some(name), values!(missing = missing, total = planned_ids.len()))
    })
}
