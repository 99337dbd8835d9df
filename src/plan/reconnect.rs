//! Restores the quorum when members have moved but still dial each other's old addresses.

use std::cmp::Reverse;

use super::{
    change::{Change, ChangeKind},
    observed::{Certificate, Data, MemberEntry, Node, NodeIndex, OldAddress, Unit},
    reason::Reason,
    rules::Rule,
    situation::{Situation, voters},
};
use crate::cluster::quorum;

type Voter<'a> = (NodeIndex, &'a Node, Data);

/// Returns `None` if enough members are still in place, or if no move can help.
pub(super) fn change(
    situation: Situation<'_>,
    members: &[MemberEntry],
) -> Result<Option<Change>, Reason> {
    let with_data = members.iter().filter(|member| !member.learner).filter_map(|member| {
        let (index, data) = situation.data_of(member)?;
        Some((index, situation.node(index)?, data))
    });
    let nodes: Vec<Voter<'_>> = with_data.collect();
    let needed = quorum(voters(members));
    let moved = || nodes.iter().filter(|(_, node, _)| node.old_address.is_some());
    // Members that restarted at new addresses still need one peer at its listed address.
    let is_in_place = |(index, node, data): &Voter<'_>| {
        node.old_address.is_none()
            && members.iter().any(|member| member.id == data.member && member.node == Some(*index))
    };
    let can_meet = nodes.len() - moved().count() >= needed && nodes.iter().any(is_in_place);
    if can_meet || moved().count() == 0 || !situation.rules.has(Rule::BringBackAddress) {
        return Ok(None);
    }
    // The member that gets its old address back keeps its certificate: a new one would lack that
    // address.
    let can_stay = moved().filter(|(_, node, _)| {
        node.old_address == Some(OldAddress::Free) && node.certificate != Certificate::Unusable
    });
    // The chosen member has to win the election, so it needs the newest log. If it loses, the next
    // run tries another. A member that stopped while others run may have been removed.
    let stays = can_stay.max_by_key(|(_, node, data)| {
        (!node.second_address, node.unit.has_process(), data.revision)
    });
    let is_swap = moved().any(|(_, node, _)| node.old_address != Some(OldAddress::Free));
    if (is_swap || stays.is_none()) && (needed == 1 || nodes.iter().any(is_in_place)) {
        return Ok(after_swap(nodes, needed, situation));
    }
    // A restart at the new addresses would only lose track of the old ones.
    let (stays, ..) = stays.ok_or(Reason::Disconnected)?;
    let in_place = nodes.iter().filter(|voter| is_in_place(voter)).count();
    let nodes = [*stays].into_iter().chain(to_restart(situation, &nodes, *stays, needed, in_place));
    Ok(Some(Change::for_nodes(ChangeKind::BringBackAddress, nodes.collect())))
}

/// The members that restart at their new addresses, to find the one that gets its old address back.
fn to_restart(
    situation: Situation<'_>,
    nodes: &[Voter<'_>],
    stays: NodeIndex,
    needed: usize,
    in_place: usize,
) -> Vec<NodeIndex> {
    let others = nodes.iter().filter(|(index, ..)| *index != stays);
    let (up, mut down): (Vec<&Voter<'_>>, Vec<_>) = others.partition(|(index, node, _)| {
        node.second_address && node.unit.has_process()
            || situation.is_running(*index) && node.old_address.is_none()
    });
    // As after any full stop, older data must not outvote the last writes.
    down.sort_by_key(|(_, _, data)| Reverse(data.revision));
    let oldest = down.get(needed.saturating_sub(2)).and_then(|(_, _, data)| data.revision);
    down.retain(|(_, _, data)| data.revision.is_none() || data.revision >= oldest);
    // The member at its old address may be too far behind to lead. Any other leader needs the rest
    // of its quorum at listed addresses, so that many stranded members keep their files for another
    // attempt.
    let listed = 1 + in_place + up.iter().filter(|(_, node, _)| node.second_address).count();
    for _ in listed + 1..needed {
        down.pop_if(|(_, node, data)| data.revision.is_none() && node.old_address.is_some());
    }
    down.into_iter().map(|(index, ..)| *index).collect()
}

/// Handles swapped addresses, where no member can have its old one back. Members that restart at
/// their new addresses can still find a peer that has not moved. Only a quorum starts: two moved
/// members cannot reach each other, and either could become the leader.
fn after_swap(nodes: Vec<Voter<'_>>, needed: usize, situation: Situation<'_>) -> Option<Change> {
    let is_up =
        |(_, node, data): &Voter<'_>| node.unit == Unit::Running && situation.is_up(data.member);
    let (up, mut down): (Vec<_>, Vec<_>) = nodes.into_iter().partition(is_up);
    down.sort_by_key(|(_, node, data)| (node.old_address.is_some(), Reverse(data.revision)));
    down.truncate(needed.saturating_sub(up.len()));

    let nodes: Vec<_> = down.into_iter().map(|(index, ..)| index).collect();
    (!nodes.is_empty()).then(|| Change::for_nodes(ChangeKind::StartQuorum, nodes))
}
