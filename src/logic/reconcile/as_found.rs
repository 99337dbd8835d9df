//! Describes a cluster where it is not yet what its folder predicts: its IDs, and its members' CA.

use super::{Assessment, Inputs};
use crate::{
    cluster::{Identity, MemberPlan},
    logic::{
        connect::members_ca::MembersCa,
        plan::{CertificateState, ChangeKind, Plan, Trust},
        record::{Intent, Observation},
        steps::Operation,
        survey::{Facts, facts::Tls},
    },
};

/// Describes the existing cluster, if its members or IDs differ from those the file predicts.
/// `changes` is set unless the run is read-only.
pub fn existing_cluster(
    inputs: Inputs<'_>,
    assessment: &Assessment,
    plan: &Plan,
    changes: bool,
) -> Option<Observation> {
    let existing = assessment.existing.as_ref()?;
    let predicted = Identity::predict(inputs.cluster);
    let survivor = plan.survivor().and_then(|index| inputs.cluster.members.get(index));
    let removes =
        |id| plan.changes.iter().any(|c| c.kind == ChangeKind::Remove && c.about == Some(id));

    let members = inputs.cluster.members.iter().filter_map(|m| {
        let id = match existing.role(&m.name).entry() {
            _ if survivor.is_some_and(|survivor| survivor.name != m.name) => return None,
            // The node will rejoin with a new member ID.
            Some(id) if changes && removes(id) => return None,
            Some(id) => id,
            None if existing.members.is_some() => return None,
            // Without a quorum, the member list is unknown.
            None => *predicted.members.get(&m.name)?,
        };
        Some(MemberPlan { name: m.name.clone(), address: m.address, id })
    });
    let members: Vec<_> = members.collect();

    let is_predicted = existing.id == predicted.cluster
        && members.len() == predicted.members.len()
        && members.iter().all(|m| predicted.members.get(&m.name) == Some(&m.id));
    // A move to TLS ends with the predicted IDs, which have to replace those that were shown before.
    let needs_report = !is_predicted || inputs.request.operation == Operation::EnableTls;
    needs_report.then_some(Observation::Existing { cluster: existing.id, members })
}

/// How far the members are in a move to a new CA.
pub fn members_ca<'a>(
    nodes: impl Iterator<Item = &'a Facts>,
    keeps_former_ca: bool,
    intent: Intent,
) -> MembersCa {
    let nodes: Vec<_> = nodes.filter_map(Facts::tls).collect();
    let has_new_ca = |tls: &&Tls| {
        (tls.has_same_cas || tls.trust == Trust::Both) && tls.certificate != CertificateState::OldCa
    };
    let check_sees_both =
        intent == Intent::Check && nodes.iter().any(|tls| tls.trust == Trust::Both);

    if !nodes.iter().all(has_new_ca) {
        MembersCa::Old
    } else if keeps_former_ca || check_sees_both {
        MembersCa::Both
    } else {
        MembersCa::Current
    }
}
