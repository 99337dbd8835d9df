//! The findings that apply now: the run's own, or newer ones from a poll or a background check.

use super::{
    Context, applications, backups,
    health::shows_failure,
    live::{self, Status, repair_options},
};
use crate::{
    event::Finding,
    logic::{
        connect::client_status::ClientStatus,
        findings::{Diagnosis, FindingId, Tag},
        run_view::RunView,
    },
};

/// A finding with its typed source. An older log's finding cannot be worded again from that source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiagnosedFinding {
    pub finding: Finding,
    pub diagnosis: Diagnosis,
}

impl From<Diagnosis> for DiagnosedFinding {
    fn from(diagnosis: Diagnosis) -> Self {
        Self { finding: diagnosis.finding(), diagnosis }
    }
}

/// A run's findings: causes first, then their consequences, then warnings.
pub(crate) fn of_run(run: &RunView) -> Vec<DiagnosedFinding> {
    let with_source = |finding: &Finding| DiagnosedFinding {
        finding: finding.clone(),
        diagnosis: run.diagnosis(finding),
    };
    let mut all: Vec<_> = run.findings.iter().map(with_source).collect();
    all.sort_by_key(|DiagnosedFinding { diagnosis, .. }| {
        (!diagnosis.is_blocker(), diagnosis.has_tag(Tag::Consequence))
    });
    all
}

pub(crate) fn current(cx: &Context) -> Vec<DiagnosedFinding> {
    if shows_failure(cx) {
        of_run(&cx.run)
    } else if repair_options::has_fault(cx) {
        repair_options::current(cx).map(|options| options.findings).unwrap_or_default()
    } else {
        warnings(cx)
    }
}

/// What needs attention although all members are up.
fn warnings(cx: &Context) -> Vec<DiagnosedFinding> {
    let mut all: Vec<_> = applications::diagnoses(cx).map(DiagnosedFinding::from).collect();
    all.extend(of_run(&cx.run).into_iter().filter(|found| !is_outdated(cx, &found.diagnosis)));

    let mut others = live::status(cx).map(Status::findings).unwrap_or_default();
    others.extend(cx.expiring_clients.iter().cloned());
    if let Some((listing, _)) = backups::listing(cx) {
        others.extend(listing.warnings.iter().cloned());
    }

    for diagnosis in others {
        let warning = DiagnosedFinding::from(diagnosis.for_cluster(&cx.cluster_arg()));
        if all.iter().all(|listed| listed.finding.says != warning.finding.says) {
            all.push(warning);
        }
    }
    all
}

/// Whether newer information replaces a finding of the run, given that all members are up.
fn is_outdated(cx: &Context, diagnosis: &Diagnosis) -> bool {
    let has_recovered = !cx.succeeded();
    let is_rechecked = applications::are_checked(cx) && ClientStatus::is_client_finding(diagnosis);
    let is_polled = diagnosis.id() == FindingId::DatabaseNearlyFull && live::status(cx).is_some();
    has_recovered || is_rechecked || is_polled
}
