//! When a change to the members is safe. Asked while planning, and again right before the change.

use super::{
    authority::accepts_newcomers,
    change::{Action, Change, Kind},
    observed::{Access, Listed, NodeIndex, Place, Space},
    reason::Reason,
    rules::Rule,
    situation::{Situation, voters},
    version::with_release,
};
use crate::cluster::{MemberId, quorum};

pub(super) fn check(s: Situation<'_>, change: &Change) -> Result<(), Reason> {
    if change.kind.joins() {
        with_release(s, change.clone())?;
        // While a join keeps the quorum away, a running member's own list has to do.
        let members = s.members_or_last_known();
        change.nodes.iter().try_for_each(|at| move_aside(s, *at, &members))?;
    }
    let Some(members) = s.members() else { return without_quorum(change) };
    if s.observed.space != Space::Enough && !s.rules.has(Rule::ChangeWithoutSpace) {
        return Err(Reason::NoSpace);
    }
    // Until the odd member is gone, the leader could pass its data on.
    if s.observed.corrupt && !matches!(change.kind, Kind::Start | Kind::Remove) {
        return Err(Reason::Corrupt);
    }
    if s.observed.access == Some(Access::Denied) && change.kind.actions().any(Action::is_request) {
        return Err(Reason::AccessDenied);
    }
    if change.kind.actions().any(Action::is_request) && !s.can_send_requests(members) {
        return Err(Reason::NoMemberInFile);
    }
    let has_to_move = |at: &NodeIndex| s.node(*at).is_some_and(|node| node.old_address.is_some());
    match change.kind {
        Kind::Remove => change.about.map_or(Ok(()), |id| remove(s, id, members)),
        Kind::FinishJoin if !accepts_newcomers(s, members) => Err(Reason::OldCa),
        Kind::JoinAsLearner => add(s, members),
        Kind::JoinAsVoter => add(s, members).and_then(|()| one_more_voter(s, members)),
        Kind::Promote => one_more_voter(s, members),
        Kind::FreeAddress => keep_one_in_place(s, change.about, members)
            .and_then(|()| can_spare(s, change.about, members)),
        Kind::MoveAddress if change.nodes.iter().any(has_to_move) => {
            keep_old_address(s, change, members).and_then(|()| can_spare(s, change.about, members))
        }
        Kind::Restart | Kind::TakeOver => restart(s, change, members),
        Kind::Upgrade => all_healthy(s, members).and_then(|()| restart(s, change, members)),
        _ => Ok(()),
    }
}

/// What brings the quorum back is allowed.
fn without_quorum(change: &Change) -> Result<(), Reason> {
    match change.kind {
        Kind::Remove
        | Kind::JoinAsLearner
        | Kind::JoinAsVoter
        | Kind::Promote
        | Kind::Restart
        | Kind::TakeOver
        | Kind::Upgrade => Err(Reason::NoQuorum),
        _ => Ok(()),
    }
}

/// How many voters can carry the quorum without one of them. Members that are not at their listed
/// addresses reach each other only through one that is.
fn healthy(s: Situation<'_>, members: &[Listed], without: Option<MemberId>) -> usize {
    let others = || members.iter().filter(|member| !member.learner && Some(member.id) != without);
    let healthy = || others().filter(|member| s.is_healthy(member.id));
    if healthy().any(|member| is_in_place(s, member)) {
        healthy().count()
    } else {
        healthy().count().min(1)
    }
}

fn is_in_place(s: Situation<'_>, member: &Listed) -> bool {
    s.answer(member.id).is_some_and(|answer| answer.consistent && answer.place == Place::Listed)
}

/// Members that have moved, but are not listed there yet, find the cluster only at this one's old address.
fn keep_old_address(s: Situation<'_>, change: &Change, members: &[Listed]) -> Result<(), Reason> {
    if !change.nodes.iter().filter_map(|at| s.node(*at)).any(|node| node.second_address) {
        return Ok(());
    }
    let unread = s.observed.nodes.iter().position(Option::is_none);
    let has_arrived = |at| s.node(at).is_some_and(|node| node.old_address.is_none());
    let mut others = members.iter().filter(|m| Some(m.id) != change.about && s.is_healthy(m.id));
    others.try_for_each(|member| match (s.data_of(member), unread) {
        (Some((at, _)), _) if member.node != Some(at) && has_arrived(at) => {
            Err(Reason::TooFewHealthy { healthy: 1, needed: quorum(voters(members)) })
        }
        (None, Some(at)) if member.node.is_none() => Err(Reason::NotReached(at)),
        _ => Ok(()),
    })
}

/// Until its new address is listed, the others reach the member only if it finds one of them.
fn keep_one_in_place(
    s: Situation<'_>,
    freed: Option<MemberId>,
    members: &[Listed],
) -> Result<(), Reason> {
    let mut others = members.iter().filter(|member| Some(member.id) != freed && !member.learner);
    let alone = voters(members) == 1;
    if alone || others.any(|member| is_in_place(s, member)) {
        Ok(())
    } else {
        Err(Reason::TooFewHealthy { healthy: 1, needed: quorum(voters(members)) })
    }
}

/// The others must have a quorum of those that stay. That they answered a consistent read also proves
/// that they have caught up.
fn remove(s: Situation<'_>, id: MemberId, members: &[Listed]) -> Result<(), Reason> {
    let votes = members.iter().any(|member| member.id == id && !member.learner);
    let left = voters(members) - usize::from(votes);
    enough(healthy(s, members, Some(id)), quorum(left))
}

fn restart(s: Situation<'_>, change: &Change, members: &[Listed]) -> Result<(), Reason> {
    if !s.rules.has(Rule::RestartWithQuorum) {
        return Ok(());
    }
    if s.nodes().count() < quorum(s.observed.nodes.len()) {
        return Err(Reason::TooFewReached);
    }
    let own = change.nodes.first().and_then(|at| s.member_at(*at, members));
    can_spare(s, own.map(|member| member.id), members)
}

/// The others must have a quorum meanwhile. One or two members never have.
fn can_spare(s: Situation<'_>, own: Option<MemberId>, members: &[Listed]) -> Result<(), Reason> {
    let voters = voters(members);
    if voters <= 2 && s.rules.has(Rule::InterruptSmallClusters) {
        return Ok(());
    }
    enough(healthy(s, members, own), quorum(voters))
}

/// A member that is down would come back too many versions behind.
fn all_healthy(s: Situation<'_>, members: &[Listed]) -> Result<(), Reason> {
    let down = members.iter().find(|member| !s.is_healthy(member.id));
    match down.filter(|_| s.rules.has(Rule::UpgradeAllMembers)) {
        Some(member) => Err(Reason::waits_for(member)),
        None => Ok(()),
    }
}

fn add(s: Situation<'_>, members: &[Listed]) -> Result<(), Reason> {
    if !accepts_newcomers(s, members) {
        return Err(Reason::OldCa);
    }
    if !s.rules.has(Rule::DeadLeaveFirst) {
        return Ok(());
    }
    // etcd accepts one learner at a time.
    let dead = members.iter().find(|member| member.learner || !s.is_healthy(member.id));
    dead.map_or(Ok(()), |member| Err(Reason::waits_for(member)))
}

/// The newcomer may fail at once. Growing from one member has no such way.
fn one_more_voter(s: Situation<'_>, members: &[Listed]) -> Result<(), Reason> {
    let voters = voters(members);
    let unguarded = voters == 1 || !s.rules.has(Rule::PromoteWithQuorum);
    if unguarded { Ok(()) } else { enough(healthy(s, members, None), quorum(voters + 1)) }
}

fn enough(healthy: usize, needed: usize) -> Result<(), Reason> {
    if healthy >= needed { Ok(()) } else { Err(Reason::TooFewHealthy { healthy, needed }) }
}

fn move_aside(s: Situation<'_>, at: NodeIndex, members: &[Listed]) -> Result<(), Reason> {
    let Some(data) = s.node(at).and_then(|node| node.data) else { return Ok(()) };
    // Removed members can still be running, with data of their own.
    let others = || s.answers().filter(|answer| answer.id != data.member);
    let serving = others().filter(|answer| answer.consistent).filter_map(|a| a.revision).max();
    let revision = serving.or_else(|| others().filter_map(|answer| answer.revision).max());
    if members.iter().any(|member| member.id == data.member) {
        return Err(Reason::DataInUse { node: at, member: data.member });
    }
    match data.revision.zip(revision) {
        _ if !s.rules.has(Rule::KeepNewerData) => Ok(()),
        Some((theirs, ours)) if theirs > ours => Err(Reason::NewerData { node: at, theirs, ours }),
        None if !s.request.move_aside.contains(&at) => Err(Reason::UnknownRevision(at)),
        _ => Ok(()),
    }
}
