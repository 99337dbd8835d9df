//! A run's findings, as the pages show them.

use crate::{
    event::Finding,
    logic::{
        findings::{Diagnosis, Tag},
        run_view::RunView,
    },
};

/// Two rows of a panel, at 80 columns.
const MAX_REMEDY_BYTES: usize = 130;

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
    let mut all: Vec<_> = run.findings.iter().map(|finding| for_page(run, finding)).collect();
    all.sort_by_key(|DiagnosedFinding { diagnosis, .. }| {
        (!diagnosis.is_blocker(), diagnosis.has_tag(Tag::Consequence))
    });
    all
}

/// One of the run's findings, as a page shows it.
pub(super) fn for_page(run: &RunView, finding: &Finding) -> DiagnosedFinding {
    let mut found =
        DiagnosedFinding { finding: finding.clone(), diagnosis: run.diagnosis(finding) };
    if finding.remedy.len() > MAX_REMEDY_BYTES && !found.diagnosis.manual_steps().is_empty() {
        found.finding.remedy =
            found.diagnosis.remedy_without_steps("\"Show the commands\" has the steps.");
    }
    found
}
