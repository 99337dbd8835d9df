//! The differences between a running cluster and the cluster file, in the order in which they are
//! resolved.

use super::{
    ca_rotation::{accepts_newcomers, is_refused, rotate_ca},
    change::{Change, ChangeKind},
    firewall, guard,
    observed::{
        CertificateState, InitialState, InstallSource, MemberEntry, MemberLocation, Node,
        NodeIndex, Scope, Space, Trust,
    },
    reason::Reason,
    restore,
    rules::Rule,
    situation::Situation,
    version::{check_upgrade, needs_upgrade, with_release},
};
use crate::cluster::EtcdVersion;

/// Each function proposes the changes that would resolve one kind of difference.
type Difference = fn(Situation<'_>, &[MemberEntry], &mut NextChange);

const DIFFERENCES: [Difference; 19] = [
    old_cluster,
    stopped_members,
    unfinished_restore,
    foreign_members,
    unprotected_votes,
    // Addresses are updated before any join: a new member dials the others at their listed ones.
    changed_addresses,
    rotate_ca,
    unfinished_joins,
    dead_and_missing_members,
    corrupt_alarm,
    restricted_members,
    extra_members,
    changed_certificates,
    changed_settings,
    changed_versions,
    nospace_alarm,
    changed_files,
    changed_data_dir,
    stale_firewall_rules,
];

/// The differences that can be resolved without a restart.
const FILE_DIFFERENCES: [Difference; 3] = [unprotected_votes, changed_files, stale_firewall_rules];

const DATABASE_DIFFERENCES: [Difference; 2] = [defragmentation, nospace_alarm];

/// The first safe change, and the reasons that block the other candidates.
#[derive(Default)]
pub(super) struct NextChange {
    change: Option<Change>,
    obstacle: Option<Reason>,
}

impl NextChange {
    pub(super) fn offer(&mut self, situation: Situation<'_>, change: Change) {
        if self.change.is_some() {
            return;
        }
        match guard::check(situation, &change) {
            Ok(()) => self.change = Some(change),
            Err(reason) => self.obstacle(reason),
        }
    }

    /// Proposes a change, adding the etcd release that its node needs.
    fn offer_with_release(&mut self, situation: Situation<'_>, change: Change) {
        match with_release(situation, change) {
            Ok(change) => self.offer(situation, change),
            Err(reason) => self.obstacle(reason),
        }
    }

    fn obstacle(&mut self, reason: Reason) {
        if self.obstacle.is_none_or(|current| reason.rank() > current.rank()) {
            self.obstacle = Some(reason);
        }
    }
}

pub(super) fn next(
    situation: Situation<'_>,
    members: &[MemberEntry],
) -> Result<Option<Change>, Reason> {
    let mut next = NextChange::default();
    let differences: &[_] = match situation.request.scope {
        Scope::WholeFile | Scope::Members => &DIFFERENCES,
        Scope::Files => &FILE_DIFFERENCES,
        Scope::Database => &DATABASE_DIFFERENCES,
    };

    for difference in differences {
        difference(situation, members, &mut next);
        if next.change.is_some() {
            return Ok(next.change);
        }
    }

    unsettled(situation, members, &mut next);
    next.obstacle.map_or(Ok(None), Err)
}

fn old_cluster(situation: Situation<'_>, _: &[MemberEntry], next: &mut NextChange) {
    if let Some(change) = restore::stop_old_cluster(situation) {
        next.offer(situation, change);
    }
}

/// Starts members that are down, including those that peers reject for an expired certificate.
fn stopped_members(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    for member in members {
        let Some((index, _)) = situation.data_of(member) else { continue };

        // If no other member can update its peer URL, a stranded member restarts at its new address
        // and sends the request itself.
        let is_stranded = situation
            .node(index)
            .is_some_and(|node| node.old_address.is_some() && !node.second_address);
        if !situation.is_running(index) || (is_stranded && !situation.can_send_requests(members)) {
            next.offer_with_release(situation, Change::for_nodes(ChangeKind::Start, vec![index]));
        }
    }
}

fn unfinished_restore(situation: Situation<'_>, _: &[MemberEntry], next: &mut NextChange) {
    if let Some(change) = restore::finish(situation) {
        next.offer(situation, change);
    }
}

fn foreign_members(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    for (index, _) in leader_last(situation, members)
        .filter(|(_, node)| node.install_source == InstallSource::Foreign)
    {
        next.offer_with_release(situation, Change::for_nodes(ChangeKind::TakeOver, vec![index]));
    }
}

/// Marks members as joined if their settings would still let them start, and vote, without data.
fn unprotected_votes(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    if !situation.rules.has(Rule::JoinedNamesOnlyItself) {
        return;
    }

    let is_listed = |id| members.iter().any(|member| member.id == id);
    let nodes = situation.nodes().filter(|(_, node)| {
        node.install_source != InstallSource::Foreign
            // A missing settings file is written whole, by the repair.
            && !matches!(node.settings.initial, InitialState::Joined | InitialState::Unwritten)
            && node.data.is_some_and(|data| is_listed(data.member))
    });
    let nodes: Vec<_> = nodes.map(|(index, _)| index).collect();
    if !nodes.is_empty() {
        next.offer(situation, Change::for_nodes(ChangeKind::ProtectVotes, nodes));
    }
}

fn unfinished_joins(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    for member in members.iter().filter(|member| member.learner || !member.started) {
        if let Some((index, _)) = situation.data_of(member) {
            // A learner has caught up once it answers a consistent read.
            if member.learner && situation.is_healthy(member.id) {
                next.offer(situation, Change::for_nodes(ChangeKind::Promote, vec![index]));
            }
            continue;
        }

        if !member.started
            && let Some(index) = member.node
            && situation.node(index).is_some()
            && situation.member_at(index, members).is_some_and(|there| there.id == member.id)
        {
            let change =
                Change::for_nodes(ChangeKind::FinishJoin, vec![index]).with_member(member.id);
            next.offer_with_release(situation, change);
        }
    }
}

fn changed_addresses(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    let moved = members.iter().filter_map(|member| {
        let (index, _) = situation.data_of(member)?;
        (member.node != Some(index)).then_some((index, member.id))
    });
    let mut moved: Vec<_> = moved.collect();

    // Members that still have their old address move last, as they connect the others meanwhile.
    // The exception is a member that is already listed at its new address: it restarts there first.
    moved.sort_by_key(|(index, id)| {
        let is_listed_at_new_address =
            situation.report(*id).is_some_and(|answer| answer.location == MemberLocation::Moved);
        (situation.node(*index).is_some_and(|node| node.second_address), !is_listed_at_new_address)
    });

    let listed_at = |index| members.iter().find(|member| member.node == Some(index));
    for &(index, id) in moved.iter().filter(|(index, _)| listed_at(*index).is_none()) {
        next.offer(
            situation,
            Change::for_nodes(ChangeKind::MoveAddress, vec![index]).with_member(id),
        );
    }

    // The remaining members have swapped URLs. Dead members are removed instead of moved.
    for occupant in moved.iter().filter_map(|(index, _)| listed_at(*index)) {
        if situation.data_of(occupant).is_some() {
            next.offer(situation, Change::for_member(ChangeKind::FreeAddress, occupant));
        }
    }
}

fn dead_and_missing_members(
    situation: Situation<'_>,
    members: &[MemberEntry],
    next: &mut NextChange,
) {
    if situation.rules.has(Rule::DeadLeaveFirst) {
        dead_entries(situation, members, next);
        missing_members(situation, members, next);
    } else {
        missing_members(situation, members, next);
        dead_entries(situation, members, next);
    }
}

/// Members that lost their data, whose machine was replaced, or that are dead and not in the file.
fn dead_entries(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    for member in members {
        if member.learner && !is_in_file(situation, member, members) {
            // A learner has no vote, but blocks joins: etcd accepts only one learner.
            remove_if_agreed(situation, member, next);
        } else if is_refused(situation, member, members) {
            next.offer(situation, removal(situation, member));
        } else if situation.is_gone(member) {
            remove_gone_member(situation, member, next);
        }
    }
}

fn remove_gone_member(situation: Situation<'_>, member: &MemberEntry, next: &mut NextChange) {
    let has_its_data = |node: &Node| node.data.is_some_and(|data| data.member == member.id);
    let damaged = situation.nodes().find(|(_, node)| has_its_data(node)).map(|(index, _)| index);
    if let Some(index) = damaged
        && !situation.request.move_aside.contains(&index)
    {
        next.obstacle(Reason::Damaged(index));
        return;
    }

    let reached = member.node.is_some_and(|index| situation.node(index).is_some());
    if reached || damaged.is_some() || situation.request.replace.contains(&member.id) {
        next.offer(situation, removal(situation, member));
    } else if member.node.is_none() {
        remove_if_agreed(situation, member, next);
    }
}

fn missing_members(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    // A member outside the file cannot be told a newcomer's name, and might be the leader.
    let (staying, leaving): (Vec<&MemberEntry>, Vec<_>) =
        members.iter().partition(|member| is_in_file(situation, member, members));
    let is_any_leaver_up = leaving.iter().any(|member| situation.is_up(member.id));
    if situation.observed.lists_peers && is_any_leaver_up && !staying.is_empty() {
        return;
    }

    for (index, node) in situation.observed.nodes.iter().enumerate() {
        if situation.member_at(index, members).is_some() {
            continue;
        }
        if node.is_none() {
            next.obstacle(Reason::NotReached(index));
            continue;
        }

        let knows_learners = situation.version().is_none_or(EtcdVersion::knows_learners);
        let kind = if knows_learners { ChangeKind::JoinAsLearner } else { ChangeKind::JoinAsVoter };
        next.offer_with_release(situation, Change::for_nodes(kind, vec![index]));
    }
}

/// Restarts the members that would refuse a new certificate, before a removal takes away the vote
/// that keeps the quorum during each restart.
fn restricted_members(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    if situation.is_restricted() {
        changed_settings(situation, members, next);
    }
}

/// Removes live members that are not in the file. They leave last, after new members have joined.
fn extra_members(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    for member in members {
        if !is_in_file(situation, member, members) {
            remove_if_agreed(situation, member, next);
        }
    }
}

fn is_in_file(situation: Situation<'_>, member: &MemberEntry, members: &[MemberEntry]) -> bool {
    let is_here =
        |index| situation.member_at(index, members).is_some_and(|there| there.id == member.id);
    situation.data_of(member).is_some() || member.node.is_some_and(is_here)
}

fn changed_certificates(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    let differs = situation.nodes().filter(|(_, node)| {
        node.data.is_some()
            && node.certificate == CertificateState::Differs
            && node.install_source != InstallSource::Foreign
    });
    for (index, _) in differs.filter(|(index, _)| situation.member_at(*index, members).is_some()) {
        if accepts_newcomers(situation, members) {
            next.offer(situation, Change::for_nodes(ChangeKind::RenewCertificates, vec![index]));
        }
    }
}

/// Restarts members whose settings differ. A pending upgrade applies the settings instead, since
/// some may exist only in the new version.
fn changed_settings(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    for (index, node) in leader_last(situation, members) {
        if !node.settings.up_to_date
            && node.install_source != InstallSource::Foreign
            && !upgrades(situation, node)
        {
            next.offer(situation, Change::for_nodes(ChangeKind::Restart, vec![index]));
        }
    }
}

fn upgrades(situation: Situation<'_>, node: &Node) -> bool {
    situation.request.scope == Scope::WholeFile && needs_upgrade(situation, node)
}

fn changed_versions(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    for (index, node) in leader_last(situation, members) {
        if node.install_source == InstallSource::Foreign || !upgrades(situation, node) {
            continue;
        }
        let upgrade = Change::for_nodes(ChangeKind::Upgrade, vec![index])
            .with_version(situation.observed.target_version);
        match check_upgrade(situation) {
            Ok(()) => next.offer(situation, upgrade),
            Err(reason) => next.obstacle(reason),
        }
    }
}

/// Compacts if requested, and then defragments each healthy voter. Members that are catching up are
/// skipped: before etcd 3.5.23, defragmenting them can corrupt their data.
fn defragmentation(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    if situation.request.compact {
        return next.offer(situation, Change::for_nodes(ChangeKind::Compact, Vec::new()));
    }

    let votes = |id| members.iter().any(|member| member.id == id && !member.learner);
    for (index, node) in leader_last(situation, members) {
        if situation.request.defragment.contains(&index)
            && node.data.is_some_and(|data| votes(data.member) && situation.is_healthy(data.member))
        {
            next.offer(situation, Change::for_nodes(ChangeKind::Defragment, vec![index]));
        }
    }
}

fn corrupt_alarm(situation: Situation<'_>, _: &[MemberEntry], next: &mut NextChange) {
    if situation.observed.corrupt {
        next.offer(situation, Change::for_nodes(ChangeKind::ClearCorruptAlarm, Vec::new()));
    }
}

/// The alarm is cleared only once all members run with the larger quota.
fn nospace_alarm(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    let has_final_quota = situation.request.scope == Scope::Database
        || leader_last(situation, members).all(|(_, node)| node.settings.up_to_date);
    match situation.observed.space {
        Space::Enough => {}
        Space::StaleAlarm if has_final_quota => {
            next.offer(situation, Change::for_nodes(ChangeKind::Disarm, Vec::new()));
        }
        Space::Full | Space::StaleAlarm => next.obstacle(Reason::NoSpace),
    }
}

/// Repairs only members whose running settings match the file, since those are known to work.
fn changed_files(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    let nodes = leader_last(situation, members).filter(|(_, node)| {
        (node.needs_repair || node.needs_housekeeping)
            && node.old_address.is_none()
            && node.settings.up_to_date
            && node.install_source != InstallSource::Foreign
            && node.trust == Trust::New
            && node.certificate == CertificateState::Current
    });
    let mut nodes: Vec<_> = nodes.map(|(index, _)| index).collect();
    nodes.sort_unstable();

    if !nodes.is_empty() {
        next.offer(situation, Change::for_nodes(ChangeKind::Repair, nodes));
    }
}

/// Moves data directories. This comes after all other restarts, so that the data directory is the
/// only thing that changes in this one.
fn changed_data_dir(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    for (index, node) in leader_last(situation, members) {
        // Someone else's member moves its data only in its takeover.
        let is_settled = node.settings.up_to_date
            && !node.needs_repair
            && node.install_source != InstallSource::Foreign;
        if node.moves_data && is_settled && situation.request.scope == Scope::WholeFile {
            next.offer(situation, Change::for_nodes(ChangeKind::MoveData, vec![index]));
        }
    }
}

fn stale_firewall_rules(situation: Situation<'_>, _: &[MemberEntry], next: &mut NextChange) {
    // A blocked change may still remove a member, and so make more rules stale. A plan closes the
    // firewalls only once, so it waits until nothing is blocked.
    if next.obstacle.is_none()
        && let Some(change) = firewall::close(situation)
    {
        next.offer(situation, change);
    }
}

/// The running members in restart order. The leader comes last, so that leadership moves only once.
pub(super) fn leader_last<'a>(
    situation: Situation<'a>,
    members: &'a [MemberEntry],
) -> impl Iterator<Item = (NodeIndex, &'a Node)> {
    let on_nodes = move |leads: bool| {
        members.iter().filter_map(move |member| {
            situation.report(member.id).filter(|answer| answer.is_leader == leads)?;
            let (index, _) = situation.data_of(member)?;
            Some((index, situation.node(index)?))
        })
    };
    on_nodes(false).chain(on_nodes(true))
}

/// Builds a member's removal. The node at its address is left alone if another member runs there.
fn removal(situation: Situation<'_>, member: &MemberEntry) -> Change {
    let data = member.node.and_then(|index| situation.node(index)?.data);
    let is_taken =
        data.is_some_and(|data| data.member != member.id && situation.is_healthy(data.member));
    Change::for_member(
        ChangeKind::Remove,
        &MemberEntry { node: if is_taken { None } else { member.node }, ..*member },
    )
}

fn remove_if_agreed(situation: Situation<'_>, member: &MemberEntry, next: &mut NextChange) {
    if situation.request.remove.contains(&member.id) {
        next.offer(situation, removal(situation, member));
    }
}

/// Records why the cluster is not healthy although no change is left, such as a member that is
/// down.
fn unsettled(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    if situation.observed.corrupt {
        next.obstacle(Reason::Corrupt);
    }
    if !situation.rules.has(Rule::NoChangesIfSettled) {
        return;
    }

    let cluster_revision = situation
        .reports()
        .filter(|report| report.consistent)
        .filter_map(|report| report.revision)
        .max();
    for member in members {
        if let Some(reason) = member_fault(situation, member, cluster_revision) {
            next.obstacle(reason);
        }
    }

    if let Some(index) = situation.first_unreached() {
        next.obstacle(Reason::NotReached(index));
    }
}

/// Why a member does not serve from its node; `None` if nothing shows a fault.
fn member_fault(
    situation: Situation<'_>,
    member: &MemberEntry,
    cluster_revision: Option<u64>,
) -> Option<Reason> {
    let data = situation.data_of(member);
    if situation.is_healthy(member.id) {
        let index = member.node?;
        let node = situation.node(index)?;
        let has_moved_away = node.data.is_none() && data.is_none();
        return has_moved_away.then_some(Reason::MovedAway { node: index, member: member.id });
    }

    if let Some((node, data)) = data
        && let Some(theirs) = data.revision
        && let Some(ours) = cluster_revision
        && theirs > ours
    {
        return Some(Reason::NewerData { node, theirs, ours });
    }
    Some(Reason::not_answering(member))
}
