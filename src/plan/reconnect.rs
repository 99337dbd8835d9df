//! Brings the quorum back after members have moved, and look for each other at their old addresses.

use std::cmp::Reverse;

use super::{
    change::{Change, Kind},
    observed::{Certificate, Data, Listed, Node, NodeIndex, OldAddress, Unit},
    reason::Reason,
    rules::Rule,
    situation::{Situation, voters},
};
use crate::cluster::quorum;

type Voter<'a> = (NodeIndex, &'a Node, Data);

/// `None`: enough members are still in place, or no move can help.
pub(super) fn change(s: Situation<'_>, members: &[Listed]) -> Result<Option<Change>, Reason> {
    let with_data = members.iter().filter(|member| !member.learner).filter_map(|member| {
        let (at, data) = s.data_of(member)?;
        Some((at, s.node(at)?, data))
    });
    let nodes: Vec<Voter<'_>> = with_data.collect();
    let needed = quorum(voters(members));
    let moved = || nodes.iter().filter(|(_, node, _)| node.old_address.is_some());
    // Those that have restarted at their new addresses still need one that is where the list says.
    let is_in_place = |(at, node, data): &Voter<'_>| {
        node.old_address.is_none()
            && members.iter().any(|member| member.id == data.member && member.node == Some(*at))
    };
    let can_meet = nodes.len() - moved().count() >= needed && nodes.iter().any(is_in_place);
    if can_meet || moved().count() == 0 || !s.rules.has(Rule::BringBackAddress) {
        return Ok(None);
    }
    // It keeps its certificate, since a new one would lack the old address.
    let can_stay = moved().filter(|(_, node, _)| {
        node.old_address == Some(OldAddress::Free) && node.certificate != Certificate::Unusable
    });
    // It will lead, so nobody may have a newer log. If it could not, another one is tried next time.
    // A member that has stopped while others run may have been removed.
    let stays = can_stay.max_by_key(|(_, node, data)| {
        (!node.second_address, node.unit.has_process(), data.revision)
    });
    let is_swap = moved().any(|(_, node, _)| node.old_address != Some(OldAddress::Free));
    if (is_swap || stays.is_none()) && (needed == 1 || nodes.iter().any(is_in_place)) {
        return Ok(after_swap(nodes, needed, s));
    }
    // A restart at the new addresses would only lose track of the old ones.
    let (stays, ..) = stays.ok_or(Reason::Disconnected)?;
    let in_place = nodes.iter().filter(|voter| is_in_place(voter)).count();
    let nodes = [*stays].into_iter().chain(to_restart(s, &nodes, *stays, needed, in_place));
    Ok(Some(Change::on(Kind::BringBackAddress, nodes.collect())))
}

/// The members that restart at their new addresses, to find the one that gets its old address back.
fn to_restart(
    s: Situation<'_>,
    nodes: &[Voter<'_>],
    stays: NodeIndex,
    needed: usize,
    in_place: usize,
) -> Vec<NodeIndex> {
    let others = nodes.iter().filter(|(at, ..)| *at != stays);
    let (up, mut down): (Vec<&Voter<'_>>, Vec<_>) = others.partition(|(at, node, _)| {
        node.second_address && node.unit.has_process() || s.runs(*at) && node.old_address.is_none()
    });
    // As after any full stop, older data must not outvote the last writes.
    down.sort_by_key(|(_, _, data)| Reverse(data.revision));
    let oldest = down.get(needed.saturating_sub(2)).and_then(|(_, _, data)| data.revision);
    down.retain(|(_, _, data)| data.revision.is_none() || data.revision >= oldest);
    // The one that stays may be too far behind to lead. Any other leader needs the rest of its quorum at
    // listed addresses, so that many stranded members keep their files for another attempt.
    let listed = 1 + in_place + up.iter().filter(|(_, node, _)| node.second_address).count();
    for _ in listed + 1..needed {
        down.pop_if(|(_, node, data)| data.revision.is_none() && node.old_address.is_some());
    }
    down.into_iter().map(|(at, ..)| *at).collect()
}

/// No member can have its old address back. But those that restart where they are now find one that has not
/// moved. Starts only enough members for a quorum: two moved members cannot reach each other, and either
/// could become the leader.
fn after_swap(nodes: Vec<Voter<'_>>, needed: usize, s: Situation<'_>) -> Option<Change> {
    let is_up = |(_, node, data): &Voter<'_>| node.unit == Unit::Running && s.is_up(data.member);
    let (up, mut down): (Vec<_>, Vec<_>) = nodes.into_iter().partition(is_up);
    down.sort_by_key(|(_, node, data)| (node.old_address.is_some(), Reverse(data.revision)));
    down.truncate(needed.saturating_sub(up.len()));

    let nodes: Vec<_> = down.into_iter().map(|(at, ..)| at).collect();
    (!nodes.is_empty()).then(|| Change::on(Kind::StartQuorum, nodes))
}
