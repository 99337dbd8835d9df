//! Checks a member's identity and member list against the plan.

use std::collections::BTreeSet;

use crate::{
    cluster::{ClusterId, MemberId, MemberName},
    event::observation::MemberSeen,
    logic::findings::{Diagnosis, found},
};

/// Checks the member and cluster IDs.
pub(super) fn check_identity(
    name: &MemberName,
    status: &MemberSeen,
    id: MemberId,
    cluster: ClusterId,
) -> Option<Diagnosis> {
    if status.cluster != cluster {
        return Some(found(
            "other-cluster",
            Some(name),
            &[("actual", &status.cluster), ("expected", &cluster)],
        ));
    }
    (status.id != id)
        .then(|| found("other-member", Some(name), &[("actual", &status.id), ("expected", &id)]))
}

/// Checks that the member lists every planned member. Extra ones may have been added since.
pub(super) fn check_member_list(
    name: &MemberName,
    status: &MemberSeen,
    planned_ids: &BTreeSet<MemberId>,
) -> Option<Diagnosis> {
    let known: BTreeSet<_> = status.knows.iter().map(|k| k.id).collect();
    let missing = planned_ids.difference(&known).count();
    (missing > 0).then(|| {
        found("other-members", Some(name), &[("missing", &missing), ("total", &planned_ids.len())])
    })
}
