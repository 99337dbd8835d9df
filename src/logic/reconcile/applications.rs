//! What a plan does to the cluster's clients.

use super::Assessment;
use crate::{
    cluster::{Cluster, application::Application},
    logic::{
        findings::{Diagnosis, Key, found, values},
        plan::{CertificateState, Change, ChangeKind, Node, Observed, Plan, Trust},
        record::change::Subject,
    },
};

/// Warns about each connected application that the plan would lock out, by changing the CA or the
/// members' addresses. A restore names those that it interrupts. A CA rotation also gets a general warning for all clients.
pub(super) fn costs(assessment: &Assessment, plan: &Plan) -> Vec<Diagnosis> {
    let changes_cas = changes_cas(assessment, plan);
    let changes_hosts = changes_hosts(assessment, plan);
    let applications = assessment.applications.iter();
    let mut costs: Vec<_> = applications
        .filter_map(|application| application.cost(changes_cas, changes_hosts))
        .collect();

    if plan.has(ChangeKind::Restore) {
        let clients = assessment.applications.iter().map(|application| &application.client);
        let with_data = clients.filter(|client| client.kind.keeps_data());
        costs.extend(with_data.map(|client| {
            let key = if client.kind == Application::Patroni {
                Key::APPLICATION_INTERRUPTED_PATRONI
            } else {
                Key::APPLICATION_INTERRUPTED
            };
            found(key, None, values!(client = client))
        }));
    }

    let observed = &assessment.observed;
    if trusts_old_ca(observed) && (plan.has(ChangeKind::Restart) || plan.has(ChangeKind::Restore)) {
        let key = if observed.keeps_old_ca {
            Key::CLIENTS_NEED_NEW_CA_OLD_CA_STAYS
        } else {
            Key::CLIENTS_NEED_NEW_CA
        };
        costs.push(found(key, None, values!()));
    }
    costs
}

/// Patroni does not repeat a keep-alive that a stopping member has cut off, and demotes its primary.
/// See <https://github.com/patroni/patroni/issues/3118>.
pub(super) fn patroni_note(
    cluster: &Cluster,
    assessment: &Assessment,
    plan: &Plan,
) -> Option<Diagnosis> {
    let has_restarts = plan.changes.iter().map(Change::restarts).any(|restarts| restarts > 0);
    let has_patroni = known_with_data(cluster, assessment).contains(&Application::Patroni);
    (has_restarts && has_patroni).then(|| found(Key::PATRONI_MAY_RESTART, None, values!()))
}

/// Whether the cluster is known to serve applications, of which none is Kubernetes.
pub(super) fn is_without_kubernetes(cluster: &Cluster, assessment: &Assessment) -> bool {
    let known = known_with_data(cluster, assessment);
    let is_kubernetes = |kind| matches!(kind, Application::Kubernetes | Application::K3s);
    !known.is_empty() && !known.into_iter().any(is_kubernetes)
}

/// The applications that keep their data in the cluster: the connected ones, and that of `used_for`.
fn known_with_data(cluster: &Cluster, assessment: &Assessment) -> Vec<Application> {
    let connected = assessment.applications.iter().map(|application| application.client.kind);
    connected.chain(cluster.purpose.application()).filter(|kind| kind.keeps_data()).collect()
}

fn changes_cas(assessment: &Assessment, plan: &Plan) -> bool {
    let observed = &assessment.observed;
    // A separate CA for clients shows only as a difference.
    let ca_differs =
        assessment.differences.iter().any(|difference| difference.subject == Subject::Ca);
    let has_old_ca = trusts_old_ca(observed)
        || nodes_with_data(observed).any(|node| node.certificate == CertificateState::OldCa)
        || (observed.kept_trust.is_none() && ca_differs);

    has_old_ca && plan.changes.iter().any(|change| writes_certificates(change.kind))
}

fn changes_hosts(assessment: &Assessment, plan: &Plan) -> bool {
    !plan.changes.is_empty()
        && assessment.differences.iter().any(|difference| match &difference.subject {
            Subject::Setting { flag } => flag.ends_with("-urls"),
            subject => *subject == Subject::Member,
        })
}

fn writes_certificates(kind: ChangeKind) -> bool {
    kind.switches()
        || kind.starts()
        || matches!(
            kind,
            ChangeKind::Restore | ChangeKind::RenewCertificates | ChangeKind::RenewInPlace
        )
}

fn trusts_old_ca(observed: &Observed) -> bool {
    nodes_with_data(observed).any(|node| node.trust != Trust::New)
}

fn nodes_with_data(observed: &Observed) -> impl Iterator<Item = &Node> {
    observed.nodes.iter().flatten().filter(|node| node.data.is_some())
}
