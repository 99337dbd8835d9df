//! Checks whether a change is safe: while planning, and again right before the change.

use super::{
    ca_rotation::accepts_newcomers,
    change::{Action, Change, ChangeKind},
    observed::{Access, MemberEntry, MemberLocation, NodeIndex, Space, Trust},
    reason::Reason,
    restore,
    rules::Rule,
    situation::{Situation, voters},
    start_over, tls_move,
    version::with_release,
};
use crate::cluster::{MemberId, quorum};

pub(super) fn check(situation: Situation<'_>, change: &Change) -> Result<(), Reason> {
    match change.kind {
        ChangeKind::Restore => return restore::check(situation),
        ChangeKind::StopOldCluster | ChangeKind::FinishRestore => return Ok(()),
        kind if kind.starts_over() => return start_over::check(situation, change),
        kind if kind.moves_to_tls() && tls_move::has_begun(situation) => return Ok(()),
        kind if kind.moves_to_tls() => return tls_move::check(situation),
        _ => {}
    }

    check_can_join(situation, change)?;
    let Some(members) = situation.members() else { return check_without_quorum(change) };
    check_alarms(situation, change, members)?;
    check_requests(situation, change, members)?;
    check_availability(situation, change, members)
}

/// Checks that the nodes can join: in this change, or after it has removed their members.
fn check_can_join(situation: Situation<'_>, change: &Change) -> Result<(), Reason> {
    // A join needs the node's data disk. So does a removal, because the node then has to join
    // again.
    let awaits_mount = |index| situation.node(index).is_some_and(|node| node.awaits_mount);
    if (change.kind.joins() || change.kind == ChangeKind::Remove)
        && let Some(index) = change.nodes.iter().find(|index| awaits_mount(**index))
    {
        return Err(Reason::NotMounted(*index));
    }

    // The same goes for a pending change of the CA.
    let rejoins = change.kind == ChangeKind::Remove
        && change.nodes.iter().any(|index| situation.node(*index).is_some());
    if (change.kind.joins() || rejoins) && situation.observed.kept_trust == Some(Trust::Old) {
        return Err(Reason::CaChangePending);
    }

    if change.kind.joins() {
        with_release(situation, change.clone())?;
        // While an unfinished join blocks the quorum, a running member's own list is the best
        // available.
        let members = situation.members_or_last_known();
        change.nodes.iter().try_for_each(|index| check_move_aside(situation, *index, &members))?;
    }
    Ok(())
}

fn check_alarms(
    situation: Situation<'_>,
    change: &Change,
    members: &[MemberEntry],
) -> Result<(), Reason> {
    if situation.observed.space != Space::Enough && !situation.rules.has(Rule::ChangeWithoutSpace) {
        return Err(Reason::NoSpace);
    }

    // Until the corrupt member is gone, its data could spread to others.
    let is_safe_under_alarm = match change.kind {
        ChangeKind::Start | ChangeKind::Remove => true,
        ChangeKind::ClearCorruptAlarm => {
            members.iter().all(|member| situation.observed.agreeing.contains(&member.id))
        }
        _ => false,
    };
    if situation.observed.corrupt && !is_safe_under_alarm {
        return Err(Reason::Corrupt);
    }
    Ok(())
}

/// Checks that the change's requests to etcd are allowed, and that a node can send them.
fn check_requests(
    situation: Situation<'_>,
    change: &Change,
    members: &[MemberEntry],
) -> Result<(), Reason> {
    if situation.observed.access == Some(Access::Denied)
        && change.kind.actions().any(Action::needs_root_role)
    {
        return Err(Reason::AccessDenied);
    }
    if change.kind.actions().any(Action::is_request) && !situation.can_send_requests(members) {
        return Err(Reason::NoMemberInFile);
    }
    Ok(())
}

/// Checks that enough members stay healthy, and can reach each other, during and after the change.
fn check_availability(
    situation: Situation<'_>,
    change: &Change,
    members: &[MemberEntry],
) -> Result<(), Reason> {
    let has_to_move =
        |index: &NodeIndex| situation.node(*index).is_some_and(|node| node.old_address.is_some());
    match change.kind {
        ChangeKind::Remove => {
            change.about.map_or(Ok(()), |id| check_remove(situation, id, members))
        }
        ChangeKind::FinishJoin if !accepts_newcomers(situation, members) => Err(Reason::OldCa),
        ChangeKind::JoinAsLearner => check_add(situation, members),
        ChangeKind::JoinAsVoter => {
            check_add(situation, members)?;
            check_new_voter(situation, members)
        }
        ChangeKind::Promote => check_new_voter(situation, members),
        ChangeKind::FreeAddress => {
            keep_one_at_listed_address(situation, change.about, members)?;
            check_can_spare(situation, change.about, members)
        }
        ChangeKind::MoveAddress if change.nodes.iter().any(has_to_move) => {
            keep_old_address(situation, change, members)?;
            check_can_spare(situation, change.about, members)
        }
        ChangeKind::Restart
        | ChangeKind::MoveData
        | ChangeKind::TakeOver
        | ChangeKind::Defragment => check_restart(situation, change, members),
        ChangeKind::Upgrade => {
            check_all_healthy(situation, members)?;
            check_restart(situation, change, members)
        }
        _ => Ok(()),
    }
}

/// Allows only changes that restore the quorum.
fn check_without_quorum(change: &Change) -> Result<(), Reason> {
    match change.kind {
        ChangeKind::Remove
        | ChangeKind::JoinAsLearner
        | ChangeKind::JoinAsVoter
        | ChangeKind::Promote
        | ChangeKind::Restart
        | ChangeKind::MoveData
        | ChangeKind::TakeOver
        | ChangeKind::Defragment
        | ChangeKind::Upgrade => Err(Reason::NoQuorum),
        _ => Ok(()),
    }
}

/// Counts the healthy voters, excluding one member. Members that are not at their listed addresses
/// reach each other only through one that is.
fn healthy_voters(
    situation: Situation<'_>,
    members: &[MemberEntry],
    without: Option<MemberId>,
) -> usize {
    let others = || members.iter().filter(|member| !member.learner && Some(member.id) != without);
    let healthy = || others().filter(|member| situation.is_healthy(member.id));
    if healthy().any(|member| serves_at_listed_address(situation, member)) {
        healthy().count()
    } else {
        healthy().count().min(1)
    }
}

fn serves_at_listed_address(situation: Situation<'_>, member: &MemberEntry) -> bool {
    situation
        .report(member.id)
        .is_some_and(|answer| answer.consistent && answer.location == MemberLocation::Listed)
}

/// Keeps a member at its old address while moved members depend on it to reach the cluster.
fn keep_old_address(
    situation: Situation<'_>,
    change: &Change,
    members: &[MemberEntry],
) -> Result<(), Reason> {
    let mut nodes = change.nodes.iter().filter_map(|index| situation.node(*index));
    if !nodes.any(|node| node.second_address) {
        return Ok(());
    }

    let unreached = situation.first_unreached();
    let has_arrived = |index| situation.node(index).is_some_and(|node| node.old_address.is_none());
    let others = members.iter().filter(|member| Some(member.id) != change.about);
    for member in others.filter(|member| situation.is_healthy(member.id)) {
        match (situation.data_of(member), unreached) {
            (Some((index, _)), _) if member.node != Some(index) && has_arrived(index) => {
                return Err(Reason::TooFewHealthy { healthy: 1, needed: quorum(voters(members)) });
            }
            (None, Some(index)) if member.node.is_none() => return Err(Reason::NotReached(index)),
            _ => {}
        }
    }
    Ok(())
}

/// Keeps one peer at its listed address, since a moved member can reach the cluster only through
/// such a peer.
fn keep_one_at_listed_address(
    situation: Situation<'_>,
    freed: Option<MemberId>,
    members: &[MemberEntry],
) -> Result<(), Reason> {
    let mut others = members.iter().filter(|member| Some(member.id) != freed && !member.learner);
    let alone = voters(members) == 1;
    if alone || others.any(|member| serves_at_listed_address(situation, member)) {
        Ok(())
    } else {
        Err(Reason::TooFewHealthy { healthy: 1, needed: quorum(voters(members)) })
    }
}

/// The other voters must form a quorum of the smaller cluster. Their consistent reads also prove
/// that they have caught up.
fn check_remove(
    situation: Situation<'_>,
    id: MemberId,
    members: &[MemberEntry],
) -> Result<(), Reason> {
    let votes = members.iter().any(|member| member.id == id && !member.learner);
    let left = voters(members) - usize::from(votes);
    require_healthy(healthy_voters(situation, members, Some(id)), quorum(left))
}

fn check_restart(
    situation: Situation<'_>,
    change: &Change,
    members: &[MemberEntry],
) -> Result<(), Reason> {
    if !situation.rules.has(Rule::RestartWithQuorum) {
        return Ok(());
    }
    if situation.nodes().count() < quorum(situation.observed.nodes.len()) {
        return Err(Reason::TooFewReached);
    }
    let restarting = change.nodes.first().and_then(|index| situation.member_at(*index, members));
    check_can_spare(situation, restarting.map(|member| member.id), members)
}

/// The other voters must keep a quorum during the restart, which is impossible with one or two
/// members.
fn check_can_spare(
    situation: Situation<'_>,
    restarting: Option<MemberId>,
    members: &[MemberEntry],
) -> Result<(), Reason> {
    let voters = voters(members);
    if voters <= 2 && situation.rules.has(Rule::InterruptSmallClusters) {
        return Ok(());
    }
    require_healthy(healthy_voters(situation, members, restarting), quorum(voters))
}

/// Requires all members to be healthy: one that misses an upgrade could fall too many versions
/// behind.
fn check_all_healthy(situation: Situation<'_>, members: &[MemberEntry]) -> Result<(), Reason> {
    if !situation.rules.has(Rule::UpgradeAllMembers) {
        return Ok(());
    }
    match members.iter().find(|member| !situation.is_healthy(member.id)) {
        Some(member) => Err(Reason::waits_for(member)),
        None => Ok(()),
    }
}

fn check_add(situation: Situation<'_>, members: &[MemberEntry]) -> Result<(), Reason> {
    if !accepts_newcomers(situation, members) {
        return Err(Reason::OldCa);
    }
    if !situation.rules.has(Rule::DeadLeaveFirst) {
        return Ok(());
    }
    // etcd accepts one learner at a time.
    let dead = members.iter().find(|member| member.learner || !situation.is_healthy(member.id));
    dead.map_or(Ok(()), |member| Err(Reason::waits_for(member)))
}

/// The quorum must survive a new voter that fails at once. A cluster of one is exempt, or it could
/// never grow.
fn check_new_voter(situation: Situation<'_>, members: &[MemberEntry]) -> Result<(), Reason> {
    let voters = voters(members);
    let unguarded = voters == 1 || !situation.rules.has(Rule::PromoteWithQuorum);
    if unguarded {
        Ok(())
    } else {
        require_healthy(healthy_voters(situation, members, None), quorum(voters + 1))
    }
}

fn require_healthy(healthy: usize, needed: usize) -> Result<(), Reason> {
    if healthy >= needed { Ok(()) } else { Err(Reason::TooFewHealthy { healthy, needed }) }
}

fn check_move_aside(
    situation: Situation<'_>,
    index: NodeIndex,
    members: &[MemberEntry],
) -> Result<(), Reason> {
    let Some(data) = situation.node(index).and_then(|node| node.data) else { return Ok(()) };
    if members.iter().any(|member| member.id == data.member) {
        return Err(Reason::DataInUse { node: index, member: data.member });
    }
    if !situation.rules.has(Rule::KeepNewerData) {
        return Ok(());
    }

    match (data.revision, revision_of_others(situation, data.member)) {
        (Some(theirs), Some(ours)) if theirs > ours => {
            Err(Reason::NewerData { node: index, theirs, ours })
        }
        (None, _) | (_, None) if !situation.request.move_aside.contains(&index) => {
            // Stopping etcd does not make a damaged database readable.
            Err(if data.damaged { Reason::Damaged(index) } else { Reason::UnknownRevision(index) })
        }
        _ => Ok(()),
    }
}

/// The highest revision of the other members, preferring those that serve: removed members can
/// still be running, with data of their own.
fn revision_of_others(situation: Situation<'_>, member: MemberId) -> Option<u64> {
    let others = || situation.reports().filter(|report| report.id != member);
    let serving = others().filter(|report| report.consistent);
    let revision = serving.filter_map(|report| report.revision).max();
    revision.or_else(|| others().filter_map(|report| report.revision).max())
}
