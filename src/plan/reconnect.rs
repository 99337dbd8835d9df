//! Brings the quorum back after members have moved, and look for each other at their old addresses.

use std::cmp::Reverse;

use super::{
    change::{Change, Kind},
    observed::{Data, Listed, Node, NodeIndex, OldAddress, Unit},
    rules::Rule,
    situation::{Situation, quorum, voters},
};

type Voter<'a> = (NodeIndex, &'a Node, Data);

/// `None`: enough members are still in place, or no move can help.
pub(super) fn change(s: Situation<'_>, members: &[Listed]) -> Option<Change> {
    let with_data = members.iter().filter(|member| !member.learner).filter_map(|member| {
        let (at, data) = s.data_of(member)?;
        Some((at, s.node(at)?, data))
    });
    let nodes: Vec<Voter<'_>> = with_data.collect();
    let needed = quorum(voters(members));
    let moved = || nodes.iter().filter(|(_, node, _)| node.old_address.is_some());
    if nodes.len() - moved().count() >= needed || !s.rules.has(Rule::BringBackAddress) {
        return None;
    }
    if moved().any(|(_, node, _)| node.old_address != Some(OldAddress::Free)) {
        return after_swap(nodes, needed, s);
    }
    // It will lead, so nobody may have a newer log. If it could not, another one is tried next time.
    let (stays, ..) =
        moved().max_by_key(|(_, node, data)| (!node.second_address, data.revision))?;
    let others = nodes.iter().map(|(at, ..)| *at).filter(|at| at != stays);
    Some(Change::on(Kind::BringBackAddress, [*stays].into_iter().chain(others).collect()))
}

/// No member can have its old address back. But those that restart where they are now find one that has not
/// moved. No more than a quorum starts: two that have moved do not find each other, and one of them may lead.
fn after_swap(nodes: Vec<Voter<'_>>, needed: usize, s: Situation<'_>) -> Option<Change> {
    let is_up = |(_, node, data): &Voter<'_>| node.unit == Unit::Running && s.is_up(data.member);
    let (up, mut down): (Vec<_>, Vec<_>) = nodes.into_iter().partition(is_up);
    down.sort_by_key(|(_, node, data)| (node.old_address.is_some(), Reverse(data.revision)));
    down.truncate(needed.saturating_sub(up.len()));
    let is_found = up.iter().chain(&down).any(|(_, node, _)| node.old_address.is_none());
    let nodes: Vec<_> = down.into_iter().map(|(at, ..)| at).collect();
    (is_found && !nodes.is_empty()).then(|| Change::on(Kind::StartQuorum, nodes))
}
