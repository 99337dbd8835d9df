//! The nodes' firewalls for the planner, and the rules that its changes add and remove.

use std::collections::BTreeMap;

use crate::{
    cluster::{Cluster, MemberName},
    logic::{
        plan::{Change, ChangeKind, Firewalls, Plan},
        record::change::{Difference, Subject},
        steps::{SurveyedNode, firewall::FirewallPlan},
        survey::{Facts, firewall::Rule},
    },
};

pub(super) fn observe(
    cluster: &Cluster,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> Firewalls {
    let nodes = |fits: fn(&FirewallPlan, &MemberName, &Facts) -> bool| {
        let members = cluster.members.iter().enumerate().filter(|(_, member)| {
            let node = surveys.get(&member.name);
            node.is_some_and(|node| fits(&node.inputs.firewalls, &member.name, &node.facts))
        });
        members.map(|(index, _)| index).collect()
    };
    Firewalls {
        managed: nodes(|plan, name, facts| plan.managed(name, facts).is_some()),
        with_missing_rules: nodes(|plan, name, facts| !plan.missing(name, facts).is_empty()),
        with_stale_rules: nodes(FirewallPlan::has_stale),
    }
}

/// The rules that `change` adds to a node, or removes from it.
pub(super) fn differences(
    name: &MemberName,
    SurveyedNode { facts, inputs }: &SurveyedNode,
    change: &Change,
    plan: &Plan,
) -> Vec<Difference> {
    let is_gone = |id| {
        plan.has(ChangeKind::ContinueAlone) || plan.changes.iter().any(|c| c.about == Some(id))
    };
    match change.kind {
        ChangeKind::OpenFirewall => {
            inputs.firewalls.missing(name, facts).into_iter().map(added).collect()
        }
        ChangeKind::CloseFirewall => {
            inputs.firewalls.stale(name, facts, is_gone).into_iter().map(removed).collect()
        }
        _ => Vec::new(),
    }
}

/// The clients in which a node differs from the file. The members' rules follow from the member list.
pub(super) fn clients(
    name: &MemberName,
    SurveyedNode { facts, inputs }: &SurveyedNode,
) -> Vec<Difference> {
    let missing = inputs.firewalls.missing(name, facts).into_iter().map(added);
    let stale = inputs.firewalls.stale(name, facts, |_| false).into_iter().map(removed);
    missing
        .chain(stale)
        .filter(|difference| difference.subject == Subject::FirewallClient)
        .collect()
}

fn added(rule: Rule) -> Difference {
    let (subject, source) = match rule {
        Rule::Member(source) => (Subject::FirewallMember, source),
        Rule::Client(source) => (Subject::FirewallClient, source),
    };
    Difference::new(subject, None, Some(source.to_string()))
}

fn removed(rule: Rule) -> Difference {
    let Difference { subject, new, .. } = added(rule);
    Difference::new(subject, new, None)
}
