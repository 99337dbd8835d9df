//! Compares a failed node with the healthy ones, and puts the first difference into its finding as
//! the likely cause (the `Lead`).

use super::Case;
use crate::{
    cluster::MemberName,
    logic::{
        diagnose::evidence::{Evidence, Scope, UnitState},
        findings::{Diagnosis, FindingId, Key, Lead, diagnosis::CLUSTER_VALUE, placeholder},
    },
};

/// The most differences in one finding. More would distract from etcd's error.
const MAX_DIFFERENCES: usize = 4;
/// Limits the length of one difference, because a hardened systemd unit has dozens of directives.
const MAX_DIFFERENCE_CHARS: usize = 600;

impl Case<'_> {
    /// The differences that could explain the state of etcd on `name`.
    pub(super) fn differences(self, name: &MemberName) -> Vec<Lead> {
        let scope = self.evidence.get(name).map(Evidence::scope);
        scope.map(|scope| self.differences_in(name, scope)).unwrap_or_default()
    }

    /// How `name` differs from the members that serve, or else from at least two other nodes.
    pub(super) fn differences_in(self, name: &MemberName, scope: Scope) -> Vec<Lead> {
        let others = || self.state.nodes.iter().filter(|node| node.plan.name != *name);
        let has_healthy = others().any(|node| self.serves(node));
        let references: Vec<_> = others()
            .filter(|node| !has_healthy || self.serves(node))
            .filter_map(|node| Some(&self.evidence.get(&node.plan.name)?.properties))
            .collect();
        if !has_healthy && references.len() < 2 {
            return Vec::new();
        }
        let Some(evidence) = self.evidence.get(name) else { return Vec::new() };
        let error =
            if evidence.state() == UnitState::Failed { evidence.decisive_line() } else { None };
        let lines = evidence.properties.differences(&references, scope, &error.unwrap_or_default());
        let shorten = |(source, line): &(String, String)| Lead {
            node: name.clone(),
            source: source.clone(),
            description: line.chars().take(MAX_DIFFERENCE_CHARS).collect(),
        };
        lines.iter().take(MAX_DIFFERENCES).map(shorten).collect()
    }

    /// Replaces a finding's presumed cause with an observed difference, if there is one.
    pub(super) fn lead_with_difference(
        self,
        name: &MemberName,
        mut finding: Diagnosis,
    ) -> Diagnosis {
        let differences = self.differences(name);
        let Some((first, rest)) = differences.split_first() else { return finding };
        finding.evidence.extend(as_evidence(rest));
        Diagnosis { lead: Some(first.clone()), ..finding }
    }

    /// Returns the deferred findings that no cause covers. If a failure's leading difference is in an
    /// edited file, the remedy for that file repairs the failure too.
    pub(super) fn merge_deferred(self, causes: &mut [Diagnosis]) -> Vec<Diagnosis> {
        let mut unrelated = Vec::new();
        let (edited, blocked): (Vec<_>, Vec<_>) =
            self.deferred.iter().partition(|finding| finding.id() == FindingId::FileInTheWay);
        for blocked in blocked {
            let mut leads = causes.iter().filter_map(|cause| cause.lead.as_ref());
            if !leads.any(|lead| blocked.node.as_ref() == Some(&lead.node)) {
                unrelated.push(blocked.clone());
            }
        }
        for edited in edited {
            let listed = edited.value(placeholder::files);
            let files = || listed.into_iter().flat_map(|files| files.split(", "));
            let is_about_file = |cause: &&mut Diagnosis| {
                cause.lead.as_ref().is_some_and(|Lead { node, source, .. }| {
                    edited.node.as_ref() == Some(node) && files().any(|file| file == source)
                })
            };
            match causes.iter_mut().find(is_about_file) {
                Some(cause) => {
                    cause.values.push((CLUSTER_VALUE.to_owned(), self.cluster.name.to_string()));
                    *cause = cause.clone().with_remedy_of(Key::NODE_DIFFERS_EDITED);
                }
                None => unrelated.push(edited.clone()),
            }
        }
        unrelated
    }
}

/// Formats differences as further evidence.
pub(super) fn as_evidence(differences: &[Lead]) -> Vec<String> {
    differences.iter().map(|lead| format!("also on {}: {}", lead.node, lead.description)).collect()
}
