//! Adds the findings of `status` to those of the run, so that a deeper look drops nothing.

use std::{sync::Arc, thread};

use super::Coordinator;
use crate::logic::{
    findings::{Occasion, decide},
    record::{Intent, RunOutcome},
};

impl Coordinator {
    /// Asks in the background, so that a check waits only once for a member that is down.
    pub(super) fn start_status_query(&mut self) {
        let Some(source) = self.config.status.as_ref().map(Arc::clone) else { return };
        let days = self.config.expiry_warning_days;
        let spawned =
            thread::Builder::new().name("status".to_owned()).spawn(move || source.findings(days));
        self.status_query = spawned.ok();
    }

    /// Emits those that the run has not reported itself. Returns the verdict with them.
    pub(super) fn add_status_findings(&mut self, ended: RunOutcome) -> RunOutcome {
        // A new cluster has no backups yet, and the run has just verified everything else.
        let has_more_to_check =
            self.run.reconciles() || !self.config.vault.applications().is_empty();
        if self.config.intent == Intent::Up && ended == RunOutcome::Succeeded && has_more_to_check {
            self.start_status_query();
        }
        let Some(query) =
            self.status_query.take().filter(|_| ended != RunOutcome::Stopped && !self.leaving)
        else {
            return ended;
        };

        // The panic hook has already reported any panic.
        let of_status = query.join().unwrap_or_default();
        let reported = self.state.diagnoses();
        let findings = decide(of_status, Occasion::StatusInRun { reported: &reported });
        let needs_attention = findings.need_attention();
        self.report(findings);

        if self.config.intent == Intent::Check && ended == RunOutcome::Succeeded && needs_attention
        {
            RunOutcome::WithWarnings
        } else {
            ended
        }
    }
}
