//! A run's findings, as the pages show them.

use crate::logic::{
    findings::{Finding, Tag},
    run_view::RunView,
};

/// Two rows of a panel, at 80 columns.
const MAX_REMEDY_BYTES: usize = 130;

/// A run's findings: causes first, then their consequences, then warnings.
pub(crate) fn of_run(run: &RunView) -> Vec<Finding> {
    let mut all: Vec<_> = run.findings.iter().map(for_page).collect();
    all.sort_by_key(|Finding { diagnosis, .. }| {
        (!diagnosis.is_blocker(), diagnosis.has_tag(Tag::Consequence))
    });
    all
}

/// One of the run's findings, as a page shows it.
pub(super) fn for_page(finding: &Finding) -> Finding {
    let mut shown = finding.clone();
    let diagnosis = &finding.diagnosis;
    if finding.remedy.len() > MAX_REMEDY_BYTES && !diagnosis.manual_steps().is_empty() {
        shown.remedy = diagnosis.remedy_without_steps("\"Show the commands\" has the steps.");
    }
    shown
}
