//! The differences between a running cluster and the cluster file, in the order in which they are
//! resolved.

use super::{
    authority::{accepts_newcomers, is_refused, new_authority},
    change::{Change, Kind},
    guard,
    observed::{Certificate, Initial, Listed, Node, NodeIndex, Place, Program, Space, Trust},
    reason::Reason,
    rules::Rule,
    situation::Situation,
    version::{check_upgrade, needs_upgrade, with_release},
};
use crate::cluster::EtcdVersion;

/// Each offers the changes that would resolve one kind of difference.
type Difference = fn(Situation<'_>, &[Listed], &mut Next);

const DIFFERENCES: [Difference; 13] = [
    stopped_members,
    foreign_members,
    unprotected_votes,
    // A new member contacts the others at their listed addresses.
    other_addresses,
    new_authority,
    unfinished_joins,
    dead_and_missing_members,
    extra_members,
    other_certificates,
    other_settings,
    other_versions,
    no_space,
    other_files,
];

/// The next change, and what prevents the others.
#[derive(Default)]
pub(super) struct Next {
    change: Option<Change>,
    obstacle: Option<Reason>,
}

impl Next {
    pub(super) fn offer(&mut self, s: Situation<'_>, change: Change) {
        if self.change.is_some() {
            return;
        }
        match guard::check(s, &change) {
            Ok(()) => self.change = Some(change),
            Err(reason) => self.obstacle(reason),
        }
    }

    /// Offers a change whose node may need another etcd first.
    fn offer_with_release(&mut self, s: Situation<'_>, change: Change) {
        match with_release(s, change) {
            Ok(change) => self.offer(s, change),
            Err(reason) => self.obstacle(reason),
        }
    }

    fn obstacle(&mut self, reason: Reason) {
        if self.obstacle.is_none_or(|known| reason.rank() > known.rank()) {
            self.obstacle = Some(reason);
        }
    }
}

pub(super) fn next(s: Situation<'_>, members: &[Listed]) -> Result<Option<Change>, Reason> {
    let mut next = Next::default();
    for difference in DIFFERENCES {
        difference(s, members, &mut next);
        if next.change.is_some() {
            return Ok(next.change);
        }
    }
    unsettled(s, members, &mut next);
    next.obstacle.map_or(Ok(None), Err)
}

/// Including those whose certificate has expired: the others refuse them.
fn stopped_members(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    for member in members {
        // If no node can report its new address, a stranded member restarts there, and does that itself.
        let must_move = |at| {
            s.node(at).is_some_and(|node| node.old_address.is_some() && !node.second_address)
                && !s.can_send_requests(members)
        };
        if let Some((at, _)) = s.data_of(member).filter(|(at, _)| !s.runs(*at) || must_move(*at)) {
            next.offer_with_release(s, Change::on(Kind::Start, vec![at]));
        }
    }
}

fn foreign_members(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    for (at, _) in leader_last(s, members).filter(|(_, node)| node.program == Program::Foreign) {
        next.offer_with_release(s, Change::on(Kind::TakeOver, vec![at]));
    }
}

fn unprotected_votes(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    if !s.rules.has(Rule::JoinedNamesOnlyItself) {
        return;
    }
    let own = |id| members.iter().any(|member| member.id == id);
    let nodes = s.nodes().filter(|(_, node)| {
        node.program != Program::Foreign
            && node.settings.initial != Initial::Joined
            && node.data.is_some_and(|data| own(data.member))
    });
    let nodes: Vec<_> = nodes.map(|(at, _)| at).collect();
    if !nodes.is_empty() {
        next.offer(s, Change::on(Kind::ProtectVotes, nodes));
    }
}

fn unfinished_joins(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    for member in members.iter().filter(|member| member.learner || !member.started) {
        if let Some((at, _)) = s.data_of(member) {
            // It has caught up once it answers a consistent read.
            if member.learner && s.is_healthy(member.id) {
                next.offer(s, Change::on(Kind::Promote, vec![at]));
            }
            continue;
        }
        let own = |at: &NodeIndex| s.member_at(*at, members).is_some_and(|m| m.id == member.id);
        let node = member.node.filter(|at| s.node(*at).is_some()).filter(own);
        if let Some(at) = node.filter(|_| !member.started) {
            let change = Change::on(Kind::FinishJoin, vec![at]).about(member.id);
            next.offer_with_release(s, change);
        }
    }
}

fn other_addresses(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    let moved = members.iter().filter_map(|member| {
        let (at, _) = s.data_of(member)?;
        (member.node != Some(at)).then_some((at, member.id))
    });
    let mut moved: Vec<_> = moved.collect();
    // Those that still have their old address connect the others until they are listed where they are. But if
    // one is called at its new address already, it restarts there first.
    moved.sort_by_key(|(at, id)| {
        let is_called = s.answer(*id).is_some_and(|answer| answer.place == Place::Moved);
        (s.node(*at).is_some_and(|node| node.second_address), !is_called)
    });
    let taken = |at| members.iter().find(|member| member.node == Some(at));
    for &(at, id) in moved.iter().filter(|(at, _)| taken(*at).is_none()) {
        next.offer(s, Change::on(Kind::MoveAddress, vec![at]).about(id));
    }
    // Only members that have the URL of each other are left. A dead one is removed instead.
    for other in moved.iter().filter_map(|(at, _)| taken(*at)) {
        if s.data_of(other).is_some() {
            next.offer(s, Change::of(Kind::FreeAddress, other));
        }
    }
}

fn dead_and_missing_members(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    if s.rules.has(Rule::DeadLeaveFirst) {
        dead_entries(s, members, next);
        missing_members(s, members, next);
    } else {
        missing_members(s, members, next);
        dead_entries(s, members, next);
    }
}

/// Members that lost their data, whose machine was replaced, or that are dead and not in the file.
fn dead_entries(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    for member in members {
        if member.learner && !is_in_file(s, member, members) {
            // It has no vote, but etcd accepts no other learner beside it.
            remove_if_agreed(s, member, next);
            continue;
        }
        if is_refused(s, member, members) {
            next.offer(s, removal(s, member));
            continue;
        }
        if !s.is_gone(member) {
            continue;
        }
        let has_its_data = |node: &Node| node.data.is_some_and(|data| data.member == member.id);
        let damaged = s.nodes().find(|(_, node)| has_its_data(node)).map(|(at, _)| at);
        if let Some(at) = damaged.filter(|at| !s.request.move_aside.contains(at)) {
            next.obstacle(Reason::Damaged(at));
            continue;
        }
        let reached = member.node.is_some_and(|at| s.node(at).is_some());
        if reached || damaged.is_some() || s.request.replace.contains(&member.id) {
            next.offer(s, removal(s, member));
        } else if member.node.is_none() {
            remove_if_agreed(s, member, next);
        }
    }
}

fn missing_members(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    for (at, node) in s.observed.nodes.iter().enumerate() {
        if s.member_at(at, members).is_some() {
            continue;
        }
        if node.is_none() {
            next.obstacle(Reason::NotReached(at));
            continue;
        }
        let learns = s.version().is_none_or(EtcdVersion::knows_learners);
        let kind = if learns { Kind::JoinAsLearner } else { Kind::JoinAsVoter };
        next.offer_with_release(s, Change::on(kind, vec![at]));
    }
}

/// Live members that the file lacks. They leave last, once the new ones carry the quorum.
fn extra_members(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    for member in members {
        if !is_in_file(s, member, members) {
            remove_if_agreed(s, member, next);
        }
    }
}

fn is_in_file(s: Situation<'_>, member: &Listed, members: &[Listed]) -> bool {
    let is_here = |at| s.member_at(at, members).is_some_and(|there| there.id == member.id);
    s.data_of(member).is_some() || member.node.is_some_and(is_here)
}

fn other_certificates(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    let differs = s.nodes().filter(|(_, node)| {
        node.data.is_some()
            && node.certificate == Certificate::Differs
            && node.program != Program::Foreign
    });
    for (at, _) in differs.filter(|(at, _)| s.member_at(*at, members).is_some()) {
        if accepts_newcomers(s, members) {
            next.offer(s, Change::on(Kind::RenewCertificates, vec![at]));
        }
    }
}

/// An upgrade brings the new settings along: some may exist only in the new version.
fn other_settings(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    for (at, node) in leader_last(s, members) {
        if !node.settings.current && node.program != Program::Foreign && !needs_upgrade(s, node) {
            next.offer(s, Change::on(Kind::Restart, vec![at]));
        }
    }
}

fn other_versions(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    for (at, node) in leader_last(s, members) {
        if node.program == Program::Foreign || !needs_upgrade(s, node) {
            continue;
        }
        let upgrade = Change::on(Kind::Upgrade, vec![at]).in_version(s.observed.wanted);
        match check_upgrade(s) {
            Ok(()) => next.offer(s, upgrade),
            Err(reason) => next.obstacle(reason),
        }
    }
}

/// The alarm is cleared only once all members run with the larger quota.
fn no_space(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    match s.observed.space {
        Space::Enough => {}
        Space::OnlyAlarm if leader_last(s, members).all(|(_, node)| node.settings.current) => {
            next.offer(s, Change::on(Kind::Disarm, Vec::new()));
        }
        Space::Full | Space::OnlyAlarm => next.obstacle(Reason::NoSpace),
    }
}

/// Only on members that already run as the file says: what is written there has been proved.
fn other_files(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    let nodes = leader_last(s, members).filter(|(_, node)| {
        node.needs_repair
            && node.old_address.is_none()
            && node.settings.current
            && node.program != Program::Foreign
            && (node.trust, node.certificate) == (Trust::New, Certificate::Current)
    });
    let mut nodes: Vec<_> = nodes.map(|(at, _)| at).collect();
    nodes.sort_unstable();
    if !nodes.is_empty() {
        next.offer(s, Change::on(Kind::Repair, nodes));
    }
}

/// The running members on nodes. Restarted last, a leader hands over once, not again and again.
pub(super) fn leader_last<'a>(
    s: Situation<'a>,
    members: &'a [Listed],
) -> impl Iterator<Item = (NodeIndex, &'a Node)> {
    let on_nodes = move |leads: bool| {
        members.iter().filter_map(move |member| {
            s.answer(member.id).filter(|answer| answer.leads == leads)?;
            let (at, _) = s.data_of(member)?;
            Some((at, s.node(at)?))
        })
    };
    on_nodes(false).chain(on_nodes(true))
}

/// The node at the entry's address has no part in it if another member serves there.
fn removal(s: Situation<'_>, member: &Listed) -> Change {
    let data = member.node.and_then(|at| s.node(at)?.data);
    let is_taken = data.is_some_and(|data| data.member != member.id && s.is_healthy(data.member));
    Change::of(Kind::Remove, &Listed { node: member.node.filter(|_| !is_taken), ..*member })
}

fn remove_if_agreed(s: Situation<'_>, member: &Listed, next: &mut Next) {
    if s.request.remove.contains(&member.id) {
        next.offer(s, removal(s, member));
    }
}

fn unsettled(s: Situation<'_>, members: &[Listed], next: &mut Next) {
    if s.observed.corrupt {
        next.obstacle(Reason::Corrupt);
    }
    if !s.rules.has(Rule::NoChangesIfSettled) {
        return;
    }
    let revision =
        s.answers().filter(|answer| answer.consistent).filter_map(|answer| answer.revision).max();
    for member in members {
        let data = s.data_of(member);
        match (member.node.and_then(|at| Some((at, s.node(at)?))), data) {
            _ if !s.is_healthy(member.id) => {
                let revisions = data.and_then(|(at, data)| Some((at, data.revision?, revision?)));
                next.obstacle(match revisions {
                    Some((node, theirs, ours)) if theirs > ours => {
                        Reason::NewerData { node, theirs, ours }
                    }
                    _ => Reason::not_answering(member),
                });
            }
            (Some((node, there)), None) if there.data.is_none() => {
                next.obstacle(Reason::MovedAway { node, member: member.id });
            }
            _ => {}
        }
    }
    if let Some(at) = s.observed.nodes.iter().position(Option::is_none) {
        next.obstacle(Reason::NotReached(at));
    }
}
