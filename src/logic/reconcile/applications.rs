//! What a plan does to the cluster's clients.

use super::Assessment;
use crate::logic::{
    findings::{Diagnosis, found},
    plan::{ChangeKind, Plan, Trust},
    record::change::Subject,
};

/// Names each connected application whose way in the plan closes.
pub(super) fn costs(assessment: &Assessment, plan: &Plan) -> Vec<Diagnosis> {
    let observed = &assessment.observed;
    let changes_cas = |kind: ChangeKind| kind.switches() || kind.starts();
    let changes_cas = observed.kept_trust.is_none()
        && (plan.has(ChangeKind::Restore) || plan.changes.iter().any(|c| changes_cas(c.kind)));
    let mut members = observed.nodes.iter().flatten().filter(|node| node.data.is_some());
    let has_old_ca = members.any(|node| node.trust != Trust::New);
    let rotates = has_old_ca && (plan.has(ChangeKind::Restart) || plan.has(ChangeKind::Restore));
    let key = if observed.keeps_old_ca {
        "clients-need-new-ca/old-ca-stays"
    } else {
        "clients-need-new-ca"
    };
    let differs = |is_about: fn(&Subject) -> bool| {
        assessment.differences.iter().any(|difference| is_about(&difference.subject))
    };
    // A separate CA for clients changes nothing between the members.
    let changes_cas = changes_cas && (has_old_ca || differs(|subject| *subject == Subject::Ca));
    let changes_hosts = !plan.changes.is_empty()
        && differs(|subject| match subject {
            Subject::Setting { flag } => flag.ends_with("-urls"),
            other => *other == Subject::Member,
        });
    let named = assessment.applications.iter();
    let named = named.filter_map(|application| application.cost(changes_cas, changes_hosts));
    named.chain(rotates.then(|| found(key, None, &[]))).collect()
}
