//! Opens etcd's ports in firewalld or ufw. quorate changes only its own rules, and never turns a
//! firewall on or off.

pub mod findings;
mod plan;

use std::{collections::BTreeSet, time::Duration};

use itertools::Itertools;

pub use self::plan::{FirewallPlan, NodeFirewall};
use super::{NodeContext, files::DURABLE};
use crate::logic::{
    script::{Script, Step, Task, task_name},
    survey::firewall::{Firewall, READ_FIREWALL, Rule, describe},
};

/// Generous, because ufw needs one call for each rule, and each call starts Python.
const TIMEOUT: Duration = Duration::from_mins(5);

/// Rules, each with the name of a rule set that it belongs in: `ufw`, or a firewalld zone such as
/// `runtime:public`.
type LocatedRules<'a> = Vec<(&'a str, Rule)>;

/// Gives the node exactly the rules that it needs.
pub fn task(node: &NodeContext<'_>) -> Option<Task> {
    open(node, false).map(|task| task.with_undo(removal(Step::Configure, node).change.text))
}

/// Adds the rules that the node lacks.
pub(crate) fn add_rules(node: &NodeContext<'_>) -> Option<Task> {
    open(node, true)
}

/// Removes the rules that the node no longer needs.
pub(crate) fn remove_rules(node: &NodeContext<'_>) -> Option<Task> {
    let title = "Remove the firewall rules that are no longer needed".to_owned();
    open(node, false).map(|task| Task { title, ..task })
}

pub(super) fn reset(node: &NodeContext<'_>) -> Option<Task> {
    let has_rules = node.facts.firewall.as_ref().is_some_and(Firewall::has_rules);
    has_rules.then(|| removal(Step::Reset, node))
}

fn open(node: &NodeContext<'_>, adds_only: bool) -> Option<Task> {
    let plan = &node.inputs.firewalls;
    let name = &node.member.name;
    let (title, rules, kept) = if let Some(managed) = plan.managed(name, node.facts) {
        let rules = managed.required();
        let rule_sets: BTreeSet<_> = rules.iter().map(|(rule_set, _)| *rule_set).collect();
        let tool =
            if rule_sets.is_empty() { managed.firewall.tool.clone() } else { describe(&rule_sets) };
        (format!("Open etcd's ports in {tool}"), rules, managed.tolerated())
    } else {
        let rules = plan.wanted_on(name)?.into_iter().map(|rule| ("any", rule)).collect();
        ("Open etcd's ports, if a firewall is active".to_owned(), rules, Vec::new())
    };
    Some(set_rules(Step::Configure, &title, node, [rules, kept], adds_only))
}

fn removal(step: Step, node: &NodeContext<'_>) -> Task {
    set_rules(step, "Remove quorate's firewall rules", node, Default::default(), false)
}

fn set_rules(
    step: Step,
    title: &str,
    node: &NodeContext<'_>,
    rules_and_kept: [LocatedRules<'_>; 2],
    adds_only: bool,
) -> Task {
    let line =
        |(rule_set, rule): (&str, Rule)| format!("{rule_set} {} {}", rule.source(), rule.ports());
    let [rules, kept] = rules_and_kept.map(|rules| rules.into_iter().map(line).join(", "));

    let script = |last: &str| {
        Script::builder()
            .var("rules", &rules)
            .var("kept", &kept)
            .var("own_address", node.member.address)
            .flag("adds_only", adds_only)
            .include(READ_FIREWALL)
            .include(include_str!("firewall/pending.sh"))
            .include(last)
            .build()
    };

    let probe = include_str!("firewall/probe.sh");
    let change = &[DURABLE, include_str!("firewall/change.sh")].concat();
    Task::new(step, task_name::FIREWALL, title, script(probe), script(change).with_timeout(TIMEOUT))
}
