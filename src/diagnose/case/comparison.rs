//! Leads a finding with how its node differs from the healthy ones.

use std::fmt::Display;

use super::Case;
use crate::{
    cluster::MemberName,
    diagnose::evidence::{Evidence, Scope, UnitState},
    event::Finding,
    findings::found,
};

/// More would bury the decisive line.
const MAX_DIFFERENCES: usize = 4;
/// A hardened unit has dozens of directives.
const MAX_DIFFERENCE_CHARS: usize = 600;

impl<'a> Case<'a> {
    /// The differences that could explain the state of etcd on `name`.
    pub(super) fn differences(self, name: &MemberName) -> Vec<String> {
        let scope = self.evidence.get(name).map(Evidence::scope);
        scope.map(|scope| self.differences_in(name, scope)).unwrap_or_default()
    }

    /// How `name` differs from the members that serve, or else from at least two other nodes.
    pub(super) fn differences_in(self, name: &MemberName, scope: Scope) -> Vec<String> {
        let others = || self.state.nodes.iter().filter(|node| node.plan.name != *name);
        let has_healthy = others().any(|node| self.serves(node));
        let references: Vec<_> = others()
            .filter(|node| !has_healthy || self.serves(node))
            .filter_map(|node| Some(&self.evidence.get(&node.plan.name)?.properties))
            .collect();
        let own = self.evidence.get(name).filter(|_| has_healthy || references.len() > 1);
        let Some(own) = own else { return Vec::new() };
        let error = own.decisive_line().filter(|_| own.state() == UnitState::Failed);
        let lines = own.properties.differences(&references, scope, &error.unwrap_or_default());
        let shorten = |line: &String| line.chars().take(MAX_DIFFERENCE_CHARS).collect();
        lines.iter().take(MAX_DIFFERENCES).map(shorten).collect()
    }

    /// Replaces a finding's presumed cause with an observed difference, if there is one.
    pub(super) fn lead_with_difference(self, name: &MemberName, mut finding: Finding) -> Finding {
        let differences = self.differences(name);
        let Some((first, rest)) = differences.split_first() else { return finding };
        let lead = found(
            "node-differs",
            Some(name),
            &[("difference", first), ("remedy", &finding.remedy)],
        );
        finding.evidence.extend(also(name, rest));
        Finding { cause: lead.cause, remedy: lead.remedy, ..finding }
    }

    /// Returns the deferred findings that no cause covers. If a failure's leading difference is in an
    /// edited file, the remedy for that file repairs the failure too.
    pub(super) fn merge_deferred(self, causes: &mut [Finding]) -> Vec<Finding> {
        let mut unrelated = Vec::new();
        let (edited, blocked): (Vec<_>, Vec<_>) =
            self.deferred.iter().partition(|finding| finding.id == "file-in-the-way");
        for blocked in blocked {
            let mut differing = causes.iter().filter_map(|cause| self.leading_difference(cause));
            if !differing.any(|(node, _)| blocked.node.as_ref() == Some(node)) {
                unrelated.push(blocked.clone());
            }
        }
        for edited in edited {
            let is_about_file = |cause: &&mut Finding| {
                self.leading_difference(cause).is_some_and(|(node, difference)| {
                    let mut words = difference.trim_start_matches("only elsewhere, ").split(' ');
                    let file = words.next().filter(|source| source.starts_with('/'));
                    edited.node.as_ref() == Some(node)
                        && file.is_some_and(|file| edited.says.contains(file))
                })
            };
            match causes.iter_mut().find(is_about_file) {
                Some(cause) => {
                    let values: [(_, &dyn Display); 2] =
                        [("difference", &""), ("name", &self.cluster.name)];
                    cause.remedy =
                        found("node-differs/edited", edited.node.as_ref(), &values).remedy;
                }
                None => unrelated.push(edited.clone()),
            }
        }
        unrelated
    }

    /// The node and the difference that [`Self::lead_with_difference`] has made the finding's cause.
    pub(super) fn leading_difference(self, finding: &Finding) -> Option<(&'a MemberName, String)> {
        self.state.nodes.iter().map(|node| &node.plan.name).find_map(|name| {
            let lead = self.lead_with_difference(name, finding.clone());
            let first = self.differences(name).into_iter().next()?;
            (lead.cause == finding.cause).then_some((name, first))
        })
    }
}

/// Formats differences as further evidence.
pub(super) fn also(name: &MemberName, differences: &[String]) -> Vec<String> {
    differences.iter().map(|line| format!("also on {name}: {line}")).collect()
}
