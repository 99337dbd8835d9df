//! The nodes' firewalls for the planner, and the rules that its changes add and remove.

use std::collections::{BTreeMap, BTreeSet};

use super::Assessment;
use crate::{
    cluster::{Cluster, MemberId, MemberName},
    logic::{
        findings::Diagnosis,
        plan::{Change, ChangeKind, Firewalls, Plan},
        record::change::{Difference, Subject},
        steps::{
            SurveyedNode,
            firewall::{NodeFirewall, findings},
        },
        survey::firewall::{Rule, describe},
    },
};

pub(super) fn observe(
    cluster: &Cluster,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> Firewalls {
    let nodes = |fits: &dyn Fn(NodeFirewall<'_>) -> bool| -> Vec<_> {
        let members = cluster.members.iter().enumerate().filter(|(_, member)| {
            surveys.get(&member.name).and_then(|node| managed(&member.name, node)).is_some_and(fits)
        });
        members.map(|(index, _)| index).collect()
    };

    let entries = surveys.values().take(1).flat_map(|node| node.inputs.firewalls.entries());
    let stale_after_removal = entries
        .map(|id| (id, nodes(&|firewall| !firewall.stale(|member| member == id).is_empty())));
    Firewalls {
        with_missing_rules: nodes(&|firewall| !firewall.missing().is_empty()),
        with_stale_rules: nodes(&|firewall| !firewall.stale(|_| false).is_empty()),
        stale_after_removal: stale_after_removal.filter(|(_, nodes)| !nodes.is_empty()).collect(),
    }
}

fn managed<'a>(name: &MemberName, node: &'a SurveyedNode) -> Option<NodeFirewall<'a>> {
    node.inputs.firewalls.managed(name, &node.facts)
}

/// The firewalls and zones that `change` edits on a node, and the rules that it adds or removes.
pub(super) fn differences(
    name: &MemberName,
    node: &SurveyedNode,
    change: &Change,
    plan: &Plan,
) -> Vec<Difference> {
    if !change.kind.is_firewall() {
        return Vec::new();
    }
    let Some(firewall) = managed(name, node) else {
        return Vec::new();
    };

    let is_gone = |id| {
        plan.has(ChangeKind::ContinueAlone) || plan.changes.iter().any(|c| c.about == Some(id))
    };
    let (changed, rules) = if change.kind == ChangeKind::OpenFirewall {
        (firewall.missing(), added(firewall))
    } else {
        (firewall.stale(is_gone), removed(firewall, is_gone))
    };

    let mut differences = Vec::new();
    let places: BTreeSet<_> = changed.into_iter().map(|(place, _)| place).collect();
    if !places.is_empty() {
        differences.push(Difference::new(Subject::Firewall, None, Some(describe(&places))));
    }
    differences.extend(rules);
    differences
}

/// The clients and metrics addresses in which a node differs from the file. The members' rules
/// follow from the member list.
pub(super) fn clients(name: &MemberName, node: &SurveyedNode) -> Vec<Difference> {
    let Some(firewall) = managed(name, node) else { return Vec::new() };
    let all = added(firewall).into_iter().chain(removed(firewall, |_| false));
    all.filter(|difference| difference.subject != Subject::FirewallMember).collect()
}

/// Warns about the addresses that can no longer connect once the plan has removed stale rules.
pub(super) fn cost(assessment: &Assessment, plan: &Plan) -> Option<Diagnosis> {
    let is_removed = |id| {
        plan.has(ChangeKind::ContinueAlone)
            || plan.changes.iter().any(|c| c.kind == ChangeKind::Remove && c.about == Some(id))
    };
    if !plan.has(ChangeKind::CloseFirewall) {
        return None;
    }
    findings::shut_out(&assessment.firewalls, is_removed)
}

fn added(firewall: NodeFirewall<'_>) -> Vec<Difference> {
    let rules: BTreeSet<_> = firewall.missing().into_iter().map(|(_, rule)| rule).collect();
    let difference =
        |rule: Rule| Difference::new(subject(rule), None, Some(rule.source().to_string()));
    rules.into_iter().map(difference).collect()
}

fn removed(
    firewall: NodeFirewall<'_>,
    is_gone: impl Fn(MemberId) -> bool + Copy,
) -> Vec<Difference> {
    let rules: BTreeSet<_> = firewall.stale(is_gone).into_iter().map(|(_, rule)| rule).collect();
    let difference =
        |rule: Rule| Difference::new(subject(rule), Some(rule.source().to_string()), None);
    rules.into_iter().filter(|rule| firewall.loses(*rule, is_gone)).map(difference).collect()
}

fn subject(rule: Rule) -> Subject {
    match rule {
        Rule::Member(_) => Subject::FirewallMember,
        Rule::Client(_) => Subject::FirewallClient,
        Rule::Metrics(_, port) => Subject::FirewallMetrics { port },
    }
}
