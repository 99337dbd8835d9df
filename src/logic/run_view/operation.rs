//! What the run was asked to do, and what has come of it.

use super::RunView;
use crate::logic::{
    findings::{Finding, FindingId, Key, Tag, has_tag, placeholder},
    record::{Intent, RunOutcome},
    steps::OperationKind,
};

impl RunView {
    pub fn operation_kind(&self) -> OperationKind {
        if self.has_intent(Intent::Reset) {
            return OperationKind::Reset;
        }
        self.operation
    }

    /// Whether the plan is for a cluster that exists, which `reset` would not undo but end.
    pub fn has_existing_cluster(&self) -> bool {
        !self.changes.is_empty() || !self.changes.voters().is_empty()
    }

    /// Whether the plan is empty, so that the run only verifies the cluster.
    pub fn has_nothing_to_do(&self) -> bool {
        self.has_intent(Intent::Up) && self.has_existing_cluster() && self.changes.is_empty()
    }

    /// What a planned restore costs; every restore has this finding. Its evidence describes the
    /// snapshot and the current data.
    pub fn restore_cost(&self) -> Option<&Finding> {
        self.findings.iter().find(|finding| finding.id == FindingId::RestoreLosesWrites)
    }

    /// What a planned move to TLS costs; every plan that stops the members for the move has this
    /// finding. Its evidence has the outage, and what clients must change.
    pub fn tls_cost(&self) -> Option<&Finding> {
        self.findings.iter().find(|finding| finding.id == FindingId::TlsOutage)
    }

    /// What a setup does with an earlier etcd. Its evidence has each unit, process and path.
    pub fn replacement_cost(&self) -> Option<&Finding> {
        self.findings.iter().find(|finding| finding.id == FindingId::ReplacesEtcd)
    }

    /// Whether the plan ends an earlier attempt before the setup's first step.
    pub fn starts_over(&self) -> bool {
        self.has_replacement_cost(Key::REPLACES_ETCD_UNUSED) || self.ends_used_cluster()
    }

    pub fn ends_used_cluster(&self) -> bool {
        self.has_replacement_cost(Key::REPLACES_ETCD_USED)
    }

    fn has_replacement_cost(&self, key: Key) -> bool {
        self.replacement_cost().is_some_and(|cost| cost.diagnosis.is(key))
    }

    /// Whether the machines have an earlier attempt, instead of the file's cluster.
    pub fn has_earlier_attempt(&self) -> bool {
        self.findings.iter().any(|finding| finding.id == FindingId::EarlierAttempt)
    }

    /// The findings that keep an application out, now or soon.
    pub fn application_problems(&self) -> impl Iterator<Item = &Finding> {
        self.findings.iter().filter(|finding| has_tag(&finding.id, Tag::AffectsApplications))
    }

    /// Whether the plan has announced `finding` as a cost, with the same remedy.
    pub fn has_announced(&self, finding: &Finding) -> bool {
        let found = &finding.diagnosis;
        let cost = if found.key == <Key>::APPLICATION_OUT_OF_DATE.as_str() {
            <Key>::CLOSES_WAY_IN_HOSTS.as_str()
        } else if found.is(Key::APPLICATION_OUT_OF_DATE_ALL_HOSTS) {
            <Key>::CLOSES_WAY_IN_ONLY_HOST.as_str()
        } else {
            return false;
        };

        let client = found.value(placeholder::client);
        let mut earlier = self.findings.iter().map(|earlier| &earlier.diagnosis);
        earlier.any(|earlier| earlier.key == cost && earlier.value(placeholder::client) == client)
    }

    /// Whether the run has only maintained a cluster, so that its members and proofs are no news.
    pub fn is_routine(&self) -> bool {
        self.was_running && self.ended == Some(RunOutcome::Succeeded) && !self.machines().is_lab()
    }

    /// What the user still has to do after a successful run, such as restarting clients.
    pub fn reminders(&self) -> impl Iterator<Item = String> {
        let is_due = |finding: &&Finding| {
            self.ended == Some(RunOutcome::Succeeded) && has_tag(&finding.id, Tag::Reminder)
        };
        self.findings.iter().filter(is_due).map(|due| format!("{} {}", due.headline, due.remedy))
    }

    /// `Restored revision 5817. `, to go before the verdict; empty unless a restore has succeeded.
    pub fn restore_result(&self) -> String {
        if self.ended != Some(RunOutcome::Succeeded) {
            return String::new();
        }

        let revision = self.snapshot_revision.as_ref();
        revision.map_or_default(|revision| format!("Restored revision {revision}. "))
    }
}
