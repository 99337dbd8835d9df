//! What a move to TLS costs the clients.

use crate::{
    base::units::bytes,
    cluster::{Cluster, Member},
    logic::{
        findings::{Diagnosis, Key, found, values},
        plan::{ChangeKind, Plan},
        reconcile::Assessment,
    },
};

pub(in crate::logic::reconcile) fn of_plan(
    cluster: &Cluster,
    assessment: &Assessment,
    plan: &Plan,
) -> Vec<Diagnosis> {
    if !plan.has(ChangeKind::MoveToTls) {
        return Vec::new();
    }

    let size = assessment.db_bytes.map_or_else(|| "the database".to_owned(), bytes);
    let url = |member: &Member| member.address_for_clients().client_url();
    let urls: Vec<_> = cluster.members.iter().map(url).collect();
    let evidence = vec![
        format!("Outage: about ten seconds, plus copying {size} here and to each node"),
        format!("Afterwards, clients connect to {}", urls.join(", ")),
        format!("They trust {}, and present a certificate from it", cluster.tls.ca.display()),
    ];

    let mut costs = vec![found(Key::TLS_OUTAGE, None, values!()).with_evidence(evidence)];
    // The planner refuses the move if it has seen v2 keys, but it cannot always look.
    let mut data = assessment.observed.nodes.iter().flatten().filter_map(|node| node.data);
    if assessment.v2_api.is_on() && !data.any(|data| data.has_v2_keys == Some(false)) {
        costs.push(found(Key::V2_KEYS_LOST, None, values!()));
    }
    costs
}
