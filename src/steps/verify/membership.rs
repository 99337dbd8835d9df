//! Whether a member is in the right cluster, and knows the right members.

use std::collections::BTreeSet;

use crate::{
    cluster::{ClusterId, MemberId, MemberName},
    event::{Finding, observation::MemberSeen},
    findings::found,
};

/// Whether it is who it must be.
pub(super) fn identity(
    name: &MemberName,
    seen: &MemberSeen,
    id: MemberId,
    cluster: ClusterId,
) -> Option<Finding> {
    if seen.cluster != cluster {
        return Some(found(
            "other-cluster",
            Some(name),
            &[("actual", &seen.cluster), ("expected", &cluster)],
        ));
    }
    (seen.id != id)
        .then(|| found("other-member", Some(name), &[("actual", &seen.id), ("expected", &id)]))
}

/// Whether it knows all members of the plan. Others may have been added since.
pub(super) fn members(
    name: &MemberName,
    seen: &MemberSeen,
    wanted: &BTreeSet<MemberId>,
) -> Option<Finding> {
    let known: BTreeSet<_> = seen.knows.iter().map(|k| k.id).collect();
    let missing = wanted.difference(&known).count();
    (missing > 0).then(|| {
        found("other-members", Some(name), &[("missing", &missing), ("total", &wanted.len())])
    })
}
