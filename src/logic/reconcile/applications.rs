//! What a plan does to the cluster's clients.

use super::Assessment;
use crate::logic::{
    findings::{Diagnosis, Key, found, values},
    plan::{CertificateState, ChangeKind, Plan, Trust},
    record::change::Subject,
};

/// Warns about each connected application that the plan would lock out, by changing the CA or the
/// members' addresses. A CA rotation also gets a general warning for all clients.
pub(super) fn costs(assessment: &Assessment, plan: &Plan) -> Vec<Diagnosis> {
    let observed = &assessment.observed;
    let differs = |is_about: fn(&Subject) -> bool| {
        assessment.differences.iter().any(|difference| is_about(&difference.subject))
    };
    let members = || observed.nodes.iter().flatten().filter(|node| node.data.is_some());
    let trusts_old_ca = members().any(|node| node.trust != Trust::New);
    // A separate CA for clients shows only as a difference.
    let has_old_ca = trusts_old_ca
        || members().any(|node| node.certificate == CertificateState::OldCa)
        || observed.kept_trust.is_none() && differs(|subject| *subject == Subject::Ca);
    let changes_tls = |kind: ChangeKind| {
        kind.switches()
            || kind.starts()
            || matches!(kind, ChangeKind::Restore | ChangeKind::RenewCertificates)
    };
    let changes_cas = has_old_ca && plan.changes.iter().any(|change| changes_tls(change.kind));
    let changes_hosts = !plan.changes.is_empty()
        && differs(|subject| match subject {
            Subject::Setting { flag } => flag.ends_with("-urls"),
            other => *other == Subject::Member,
        });
    let named = assessment.applications.iter();
    let named = named.filter_map(|application| application.cost(changes_cas, changes_hosts));
    let rotates = trusts_old_ca && (plan.has(ChangeKind::Restart) || plan.has(ChangeKind::Restore));
    let key = if observed.keeps_old_ca {
        Key::CLIENTS_NEED_NEW_CA_OLD_CA_STAYS
    } else {
        Key::CLIENTS_NEED_NEW_CA
    };
    named.chain(rotates.then(|| found(key, None, values!()))).collect()
}
