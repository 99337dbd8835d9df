//! Compares a failed node with the healthy ones, and puts the first difference into its finding as
//! the likely cause (the `Lead`).

use super::Case;
use crate::{
    cluster::MemberName,
    logic::{
        diagnose::evidence::{Evidence, FIREWALL, Scope, UnitState},
        findings::{Diagnosis, Key, Lead, Wording},
        plan::ChangeKind,
        steps::configure::env_file,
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
        scope.map_or_default(|scope| self.differences_in(name, scope))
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
        let error = error.unwrap_or_default();
        let old_addresses = self.old_addresses();
        let lines = evidence.properties.differences(&references, scope, &error, &old_addresses);

        let shorten = |(source, line): &(String, String)| Lead {
            node: name.clone(),
            source: source.clone(),
            description: line.chars().take(MAX_DIFFERENCE_CHARS).collect(),
        };
        lines.iter().take(MAX_DIFFERENCES).map(shorten).collect()
    }

    /// The addresses that members still use, although the cluster file has new ones.
    fn old_addresses(self) -> Vec<String> {
        let old = self.cluster.members.iter().filter_map(|member| {
            let facts = self.facts.get(&member.name)?;
            let used = facts.advertised_address().or_else(|| env_file::address(facts))?;
            (used != member.address).then(|| used.ip().to_string())
        });
        old.collect()
    }

    /// Whether `up` would add rules to the firewall of `name`.
    pub(super) fn opens_firewall(self, name: &MemberName) -> bool {
        self.planned_changes(name).any(|kind| kind == ChangeKind::OpenFirewall)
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
        // A restart costs nothing if the member does not serve. A known cause keeps its own remedy.
        let needs_restart = self.differences_in(name, Scope::Process).first() == Some(first)
            && self.state.node(name).is_some_and(|node| !self.serves(node))
            && finding.wording != Wording::LogLine
            && finding.fixes().is_empty();
        let mut finding = finding;
        finding.lead = Some(first.clone());
        if first.source == FIREWALL && self.opens_firewall(name) {
            finding.with_remedy_of(Key::PATH_FIREWALL)
        } else if needs_restart {
            finding.with_remedy_of(Key::NODE_DIFFERS_RESTART)
        } else {
            finding
        }
    }
}

/// If a failure's leading difference is in an edited file, the remedy for that file repairs the
/// failure too.
pub(super) fn advise_moving_edits_aside(causes: &mut [Diagnosis], edited: &[Diagnosis]) {
    for finding in edited {
        if let Some(cause) = causes.iter_mut().find(|cause| cause.leads_with_file_of(finding)) {
            *cause = cause.clone().with_remedy_of(Key::NODE_DIFFERS_EDITED);
        }
    }
}

/// Formats differences as further evidence.
pub(super) fn as_evidence(differences: &[Lead]) -> Vec<String> {
    differences.iter().map(|lead| format!("also on {}: {}", lead.node, lead.description)).collect()
}
