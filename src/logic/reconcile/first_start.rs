//! Continues a student's setup in which some members have started.
//!
//! Three of five members are a cluster, and the planner would add the other two as new members. The
//! handout starts them with the same settings as the first three. That is safe for a member that has
//! never run, because it has no vote to forget.

use std::collections::BTreeMap;

use super::Assessment;
use crate::{
    cluster::{Identity, MemberName},
    logic::{
        plan::{Change, ChangeKind, Plan},
        steps::{Role, SurveyedNode},
    },
};

impl Assessment {
    /// Whether the cluster has exactly its `first` members, and each has its data or has never run.
    /// If all have run, only the lab's logs tell that the setup `is_unfinished`.
    pub fn is_in_first_start(&self, first: &Identity, plan: &Plan, is_unfinished: bool) -> bool {
        let Some(existing) = self.existing.as_ref().filter(|found| found.id == first.cluster)
        else {
            return false;
        };
        if self.attempt.is_some() || self.observed.nodes.iter().any(Option::is_none) {
            return false;
        }
        let Some(listed) = &existing.members else { return plan.has(ChangeKind::SetUp) };

        // A member publishes its client URLs when it first joins a quorum.
        let has_never_run =
            |id| listed.iter().any(|entry| entry.id == id && entry.client_urls.is_empty());
        let is_intact = listed.len() == first.members.len()
            && first.members.iter().all(|(name, id)| {
                let role = existing.role(name);
                role == Role::Member(*id) || (role == Role::Lost(*id) && has_never_run(*id))
            });
        let has_work = first.members.values().copied().any(has_never_run)
            || (is_unfinished && !plan.changes.is_empty());
        is_intact && has_work
    }

    /// Lets the nodes' tasks be those of a setup that was never interrupted, and returns its plan.
    pub fn continue_setup(&mut self, surveys: &mut BTreeMap<MemberName, SurveyedNode>) -> Plan {
        self.existing = None;
        self.differences.clear();
        for node in surveys.values_mut() {
            node.inputs.existing = None;
        }

        let setup = Change::for_nodes(ChangeKind::SetUp, (0..self.observed.nodes.len()).collect());
        let version = self.observed.target_version;
        Plan { changes: vec![Change { version, ..setup }], blocker: None }
    }
}
