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
        Some(Voter { index, node: situation.node(index)?, data })
    });
    let nodes: Vec<Voter<'_>> = with_data.collect();
    let needed = quorum(voters(members));
    let moved = || nodes.iter().filter(|voter| has_moved(voter));

    // Members that restarted at new addresses still need one peer at its listed address.
    let in_place = nodes.iter().filter(|voter| is_at_listed_address(voter, members)).count();
    // With too few peers at listed addresses, only those can become the leader, and their logs may
    // be behind. Bringing back an old address that is still free is safer then.
    let is_enough = in_place + 1 >= needed || !moved().any(can_keep_old_address);
    let can_form_quorum = nodes.len() - moved().count() >= needed && in_place > 0 && is_enough;
    if can_form_quorum || moved().count() == 0 || !situation.rules.has(Rule::BringBackAddress) {
        return Ok(None);
    }

    let anchor = choose_anchor(&nodes);
    let is_swap = moved().any(|voter| voter.node.old_address != Some(OldAddress::Free));
    if (is_swap || anchor.is_none()) && (needed == 1 || in_place > 0) {
        return Ok(after_swap(nodes, needed, situation));
    }

    // Without an anchor, refuse: a restart would only overwrite the old addresses in the settings.
    let anchor = anchor.ok_or(Reason::Disconnected)?;
    let mut changed = vec![anchor.index];
    changed.extend(to_restart(situation, members, &nodes, anchor));
    Ok(Some(Change::for_nodes(ChangeKind::BringBackAddress, changed)))
}

fn has_moved(voter: &Voter<'_>) -> bool {
    voter.node.old_address.is_some()
}

fn is_at_listed_address(voter: &Voter<'_>, members: &[MemberEntry]) -> bool {
    !has_moved(voter)
        && members
            .iter()
            .any(|member| member.id == voter.data.member && member.node == Some(voter.index))
}

/// Whether a moved member can get its old address back. The address must be free, and the current
/// certificate usable, because a new certificate would lack that address.
fn can_keep_old_address(voter: &Voter<'_>) -> bool {
    voter.node.old_address == Some(OldAddress::Free)
        && voter.node.certificate != CertificateState::Unusable
}

/// The anchor is the member that gets its old address back. It has to win the election, so it needs
/// the newest log. If it loses, the next run tries another. A member that stopped while others run
/// may have been removed.
fn choose_anchor<'a>(nodes: &[Voter<'a>]) -> Option<Voter<'a>> {
    nodes.iter().copied().filter(can_keep_old_address).max_by_key(|voter| {
        (!voter.node.second_address, voter.node.unit.has_process(), voter.data.revision)
    })
}

/// The members that restart at their new addresses and dial `anchor`, the member that gets its old
/// address back.
fn to_restart(
    situation: Situation<'_>,
    members: &[MemberEntry],
    nodes: &[Voter<'_>],
    anchor: Voter<'_>,
) -> Vec<NodeIndex> {
    let needed = quorum(voters(members));
    let others = nodes.iter().copied().filter(|voter| voter.index != anchor.index);
    let (up, mut down): (Vec<_>, Vec<_>) =
        others.partition(|voter| needs_no_restart(situation, voter, &anchor));

    // As after any full stop, older data must not outvote the last writes.
    down.sort_by_key(|voter| (Reverse(voter.data.revision), has_moved(voter)));
    let oldest = down.get(needed.saturating_sub(2)).and_then(|voter| voter.data.revision);
    down.retain(|voter| voter.data.revision.is_none() || voter.data.revision >= oldest);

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
            .any(|voter| is_at_listed_address(voter, members) || voter.node.second_address);
        let mut exposed = nodes.iter().filter(|member| !is_hub || may_be_older(&anchor, member));
        // If one of two moved members leads, the other cannot reach it, and would never be ready.
        let may_wait_forever = is_hub && missing == 1;
        if !may_wait_forever && !exposed.any(|member| can_outvote(&active, member, needed)) {
            break;
        }
        down.pop();
    }

    reserve_for_next_attempt(&mut down, &up, members);
    down.iter().map(|voter| voter.index).collect()
}

/// A member that waits for a quorum may find one as soon as the anchor has its old address. A
/// restart would give that member settings that no member has run with, and cannot be rolled back,
/// so only the second attempt restarts it.
fn needs_no_restart(situation: Situation<'_>, voter: &Voter<'_>, anchor: &Voter<'_>) -> bool {
    let is_first_attempt = !anchor.node.second_address;
    let can_answer = situation.is_running(voter.index)
        || (is_first_attempt && situation.has_accepted_process(voter.index));
    let runs_at_old_address = voter.node.second_address && voter.node.unit.has_process();
    runs_at_old_address || (can_answer && !has_moved(voter))
}

/// The anchor may be too far behind to lead. Any other leader needs the rest of its quorum at
/// listed addresses. So enough stranded members are taken out of `down`, the members to restart,
/// and keep their old settings and certificates for another attempt.
fn reserve_for_next_attempt(down: &mut Vec<Voter<'_>>, up: &[Voter<'_>], members: &[MemberEntry]) {
    let needed = quorum(voters(members));
    let in_place =
        up.iter().chain(down.iter()).filter(|voter| is_at_listed_address(voter, members)).count();
    let listed = 1 + in_place + up.iter().filter(|voter| voter.node.second_address).count();

    for _ in listed + 1..needed {
        let last = down.iter().rposition(|voter| voter.data.revision.is_none() && has_moved(voter));
        if let Some(position) = last {
            down.remove(position);
        }
    }
}

/// Handles swapped addresses, where no member can have its old one back. Members that restart at
/// their new addresses can still find a peer that has not moved. Only a quorum starts: two moved
/// members cannot reach each other, and either could become the leader.
fn after_swap(nodes: Vec<Voter<'_>>, needed: usize, situation: Situation<'_>) -> Option<Change> {
    let (up, mut down): (Vec<_>, Vec<_>) = nodes
        .into_iter()
        .partition(|voter| voter.node.unit == Unit::Running && situation.is_up(voter.data.member));
    sort_newest_first(&mut down, &up, needed);
    down.sort_by_key(has_moved);
    down.truncate(needed.saturating_sub(up.len()));

    let nodes: Vec<_> = down.iter().map(|voter| voter.index).collect();
    (!nodes.is_empty()).then(|| Change::for_nodes(ChangeKind::StartQuorum, nodes))
}
