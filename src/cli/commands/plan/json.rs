//! The output of `quorate plan --json`. Scripts depend on it: add fields, and never rename one.

use serde_json::json;

use crate::{
    app::Exit,
    cli::{error::Cause, failure::Failure},
    cluster::{Cluster, Identity, url_login},
    logic::{
        findings::{Diagnosis, FindingSummary},
        render::plan_text::PlanText,
    },
};

/// `obstacles` are the findings that are not costs of the plan itself.
pub(super) fn format(
    cluster: &Cluster,
    plan: &PlanText<'_>,
    obstacles: &[Diagnosis],
    exit: Exit,
) -> String {
    let identity = Identity::predict(cluster);
    let findings = obstacles.iter().map(Diagnosis::finding).chain(plan.costs());
    let mut value = json!({
        "plan": plan.number(),
        "cluster": cluster.name,
        "cluster_id": identity.cluster,
        "members": identity.members,
        "has_changes": plan.has_changes(),
        "changes": plan.change_lines(),
        "planned_changes": plan.typed_changes(),
        "findings": findings.map(FindingSummary::from).collect::<Vec<_>>(),
        "notes": plan.note_lines(),
        "files": plan.files(),
        "steps": plan.steps(),
    });

    if exit == Exit::Refused {
        let blockers = obstacles.iter().filter(|finding| finding.is_blocker());
        let failure = Failure::new(Cause::Refused, exit, "`up` would refuse this plan");
        value["error"] = json!(failure.with_findings(blockers.map(Diagnosis::finding)));
    }
    format!("{}\n", url_login::hide(&format!("{value:#}")))
}
