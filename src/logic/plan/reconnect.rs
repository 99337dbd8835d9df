//! Restores the quorum when members have moved but still dial each other's old addresses.

use std::cmp::Reverse;

use super::{
    change::{Change, ChangeKind},
    first_quorum::{Voter, can_outvote, may_be_older, sort_newest_first},
    observed::{CertificateState, MemberEntry, NodeIndex, OldAddress, Unit},
    reason::Reason,
    rules::Rule,
    situation::{Situation, voters},
};
use crate::cluster::quorum;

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
    let serves_at_listed_address = |(index, node, data): &Voter<'_>| {
        node.old_address.is_none()
            && members.iter().any(|member| member.id == data.member && member.node == Some(*index))
    };
    let in_place = nodes.iter().filter(|voter| serves_at_listed_address(voter)).count();
    // With too few peers at listed addresses, only those can become the leader, and their logs may
    // be behind. Bringing back an old address that is still free is safer then.
    let is_enough = in_place + 1 >= needed || !moved().any(can_keep_old_address);
    let can_form_quorum = nodes.len() - moved().count() >= needed && in_place > 0 && is_enough;
    if can_form_quorum || moved().count() == 0 || !situation.rules.has(Rule::BringBackAddress) {
        return Ok(None);
    }
    // The anchor is the member that gets its old address back. It has to win the election, so it
    // needs the newest log. If it loses, the next run tries another. A member that stopped while
    // others run may have been removed.
    let anchor =
        moved().filter(|voter| can_keep_old_address(voter)).max_by_key(|(_, node, data)| {
            (!node.second_address, node.unit.has_process(), data.revision)
        });
    let is_swap = moved().any(|(_, node, _)| node.old_address != Some(OldAddress::Free));
    if (is_swap || anchor.is_none()) && (needed == 1 || in_place > 0) {
        return Ok(after_swap(nodes, needed, situation));
    }
    // Without an anchor, refuse: a restart would only overwrite the old addresses in the settings.
    let anchor = *anchor.ok_or(Reason::Disconnected)?;
    let nodes = [anchor.0].into_iter().chain(to_restart(
        situation,
        &nodes,
        anchor,
        needed,
        serves_at_listed_address,
    ));
    Ok(Some(Change::for_nodes(ChangeKind::BringBackAddress, nodes.collect())))
}

/// Whether a moved member can get its old address back. The address must be free, and the current
/// certificate usable, because a new certificate would lack that address.
fn can_keep_old_address((_, node, _): &Voter<'_>) -> bool {
    node.old_address == Some(OldAddress::Free) && node.certificate != CertificateState::Unusable
}

/// The members that restart at their new addresses and dial `anchor`, the member that gets its old
/// address back.
fn to_restart(
    situation: Situation<'_>,
    nodes: &[Voter<'_>],
    anchor: Voter<'_>,
    needed: usize,
    serves_at_listed_address: impl Fn(&Voter<'_>) -> bool,
) -> Vec<NodeIndex> {
    // A member that waits for a quorum may find one as soon as the anchor has its old address. A
    // restart would give that member settings that no member has run with, and cannot be rolled
    // back, so only the second attempt restarts it.
    let is_first_attempt = !anchor.1.second_address;
    let others = nodes.iter().copied().filter(|(index, ..)| *index != anchor.0);
    let (up, mut down): (Vec<_>, Vec<_>) = others.partition(|(index, node, _)| {
        let can_answer = situation.is_running(*index)
            || is_first_attempt && situation.has_accepted_process(*index);
        node.second_address && node.unit.has_process() || can_answer && node.old_address.is_none()
    });
    // As after any full stop, older data must not outvote the last writes.
    down.sort_by_key(|(_, node, data)| (Reverse(data.revision), node.old_address.is_some()));
    let oldest = down.get(needed.saturating_sub(2)).and_then(|(_, _, data)| data.revision);
    down.retain(|(_, _, data)| data.revision.is_none() || data.revision >= oldest);
    // Members start in any order, so each one beyond a quorum allows an election without the
    // newest.
    let chosen = [&[anchor], up.as_slice()].concat();
    let missing = needed.saturating_sub(chosen.len());
    sort_newest_first(&mut down, &chosen, needed);
    while down.len() > missing {
        let active = [chosen.as_slice(), &down].concat();
        // If only one member is at a listed address, every quorum includes it.
        let is_hub = !up
            .iter()
            .chain(&down)
            .any(|voter| serves_at_listed_address(voter) || voter.1.second_address);
        let mut exposed = nodes.iter().filter(|member| !is_hub || may_be_older(&anchor, member));
        // If one of two moved members leads, the other cannot reach it, and would never be ready.
        let may_wait_forever = is_hub && missing == 1;
        if !may_wait_forever && !exposed.any(|member| can_outvote(&active, member, needed)) {
            break;
        }
        down.pop();
    }
    // The anchor may be too far behind to lead. Any other leader needs the rest of its quorum at
    // listed addresses. So enough stranded members are left out of the restart, and keep their old
    // settings and certificates for another attempt.
    let in_place = up.iter().chain(&down).filter(|voter| serves_at_listed_address(voter)).count();
    let listed = 1 + in_place + up.iter().filter(|(_, node, _)| node.second_address).count();
    for _ in listed + 1..needed {
        let last = down
            .iter()
            .rposition(|(_, node, data)| data.revision.is_none() && node.old_address.is_some());
        if let Some(position) = last {
            down.remove(position);
        }
    }
    down.into_iter().map(|(index, ..)| index).collect()
}

/// Handles swapped addresses, where no member can have its old one back. Members that restart at
/// their new addresses can still find a peer that has not moved. Only a quorum starts: two moved
/// members cannot reach each other, and either could become the leader.
fn after_swap(nodes: Vec<Voter<'_>>, needed: usize, situation: Situation<'_>) -> Option<Change> {
    let is_up =
        |(_, node, data): &Voter<'_>| node.unit == Unit::Running && situation.is_up(data.member);
    let (up, mut down): (Vec<_>, Vec<_>) = nodes.into_iter().partition(is_up);
    sort_newest_first(&mut down, &up, needed);
    down.sort_by_key(|(_, node, _)| node.old_address.is_some());
    down.truncate(needed.saturating_sub(up.len()));

    let nodes: Vec<_> = down.into_iter().map(|(index, ..)| index).collect();
    (!nodes.is_empty()).then(|| Change::for_nodes(ChangeKind::StartQuorum, nodes))
}
