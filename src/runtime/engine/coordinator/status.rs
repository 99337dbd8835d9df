//! Adds the findings of `status` to those of the run, so that a deeper look drops nothing.

use std::{sync::Arc, thread};

use super::Coordinator;
use crate::{
    event::{Ended, Intent},
    logic::findings::{Diagnosis, FindingId, Fix, Tag},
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
    pub(super) fn add_status_findings(&mut self, ended: Ended) -> Ended {
        // A new cluster has no backups yet, and the run has just verified everything else.
        let has_more_to_check =
            self.run.reconciles() || !self.config.vault.applications().is_empty();
        if self.config.intent == Intent::Up && ended == Ended::Well && has_more_to_check {
            self.start_status_query();
        }
        let Some(query) =
            self.status_query.take().filter(|_| ended != Ended::Stopped && !self.leaving)
        else {
            return ended;
        };

        // The panic hook has already reported any panic.
        let mut findings = query.join().unwrap_or_default();
        let reported = self.state.diagnoses();
        findings.retain(|finding| !reported.iter().any(|own| supersedes(own, finding)));
        let needs_attention = findings.iter().any(|finding| !finding.has_tag(Tag::Informational));
        self.emit_all(findings.into_iter().map(Diagnosis::look));

        if self.config.intent == Intent::Check && ended == Ended::Well && needs_attention {
            Ended::WithFindings
        } else {
            ended
        }
    }
}

/// Whether the run's `own` finding says the same as one of `status`, or knows better.
fn supersedes(own: &Diagnosis, of_status: &Diagnosis) -> bool {
    let is_same_node = own.node == of_status.node;
    if own.id() == of_status.id() {
        return is_same_node || own.node.is_none() || of_status.node.is_none();
    }

    if own.id() == FindingId::RepairFirst {
        return of_status.is_blocker();
    }

    if of_status.id() == FindingId::OlderFolder {
        return own.id() == FindingId::OlderFile;
    }

    let refuses_up = own.id() == FindingId::OlderFile || own.id() == FindingId::KeyNotHere;
    (refuses_up && of_status.fixes().contains(&Fix::Up))
        || (is_same_node
            && of_status.id() == FindingId::NotAMember
            && own.id() != FindingId::NoWayIn)
}
