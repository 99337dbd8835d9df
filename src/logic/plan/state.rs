//! Classifies a cluster as new, running, stopped, lost, and so on.

use super::{
    observed::{InitialState, Lock, MemberEntry, Node, NodeIndex},
    rules::Rule,
    situation::{Situation, voters},
};
use crate::cluster::{ClusterId, MemberId, quorum};

/// The state of a cluster. Variants are tested in this order, and the first match wins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// A node has data of another cluster.
    ForeignData(NodeIndex, ClusterId),
    /// Consistent reads give different member lists, or two nodes have the same member ID.
    InConflict,
    /// A member answered a consistent read.
    Running,
    /// A quorum has its data, but some of them are stopped.
    Stopped,
    /// Enough members are running, but they hang or cannot reach each other.
    Disconnected,
    /// Only members that have never run are missing for a quorum.
    Waiting,
    /// A node that was not reached may have the data.
    DataUnknown,
    /// No node has data, or a setup broke off before any client could write.
    New,
    /// Too few members still have their data.
    Lost,
}

impl State {
    pub(super) fn classify(situation: Situation<'_>) -> Self {
        if let Some((node, cluster)) = foreign_data(situation) {
            return Self::ForeignData(node, cluster);
        }
        if duplicate_member(situation).is_some()
            || copy_of_running(situation).is_some()
            || has_conflicting_lists(situation)
        {
            return Self::InConflict;
        }
        if situation.members().is_some() {
            return Self::Running;
        }

        let all_read = situation.observed.nodes.iter().all(Option::is_some);
        if all_read && is_new(situation) {
            return Self::New;
        }

        if situation.cluster().is_some()
            && (all_read || situation.rules.has(Rule::StartWithoutTheRest))
        {
            let members = situation.last_known_members();
            if let Some(state) = without_quorum(situation, &members) {
                return state;
            }
            if members.iter().any(|member| !member.learner && may_be_elsewhere(situation, member)) {
                return Self::DataUnknown;
            }
        }

        if all_read { Self::Lost } else { Self::DataUnknown }
    }
}

/// Whether a member may have its data on a machine that is not in the file.
fn may_be_elsewhere(situation: Situation<'_>, member: &MemberEntry) -> bool {
    let is_gone =
        situation.request.gone.contains(&member.id) && situation.report(member.id).is_none();
    member.node.is_none() && situation.data_of(member).is_none() && !is_gone
}

/// The state of a cluster that can regain its quorum. A member that has never started counts too,
/// since it has no votes or writes to forget.
fn without_quorum(situation: Situation<'_>, members: &[MemberEntry]) -> Option<State> {
    let needed = quorum(voters(members));
    let voting = || members.iter().filter(|member| !member.learner);
    let with_data = voting().filter(|member| has_data(situation, member)).count();
    let fresh = voting().filter(|member| can_join(situation, member).is_some()).count();
    if with_data == 0 || with_data + fresh < needed || has_only_blank_data(situation, members) {
        return None;
    }

    if are_enough_up(situation, members) {
        return Some(State::Disconnected);
    }

    // A stopped learner may have been promoted since this list was read. It counts too, unless a
    // member that has never started can still join.
    if members
        .iter()
        .any(|member| situation.stopped(member).is_some() && (!member.learner || fresh == 0))
    {
        return Some(State::Stopped);
    }

    Some(if fresh > 0 { State::Waiting } else { State::Disconnected })
}

/// Whether the members that are up could elect a leader, if they reached each other.
fn are_enough_up(situation: Situation<'_>, members: &[MemberEntry]) -> bool {
    // Members with an empty log cannot elect a leader.
    let can_lead =
        situation.reports().any(|answer| answer.index != Some(0) && situation.is_up(answer.id));

    // Each member uses its own list, which may have changed since the lock was written.
    let has_quorum = |list: &[MemberEntry]| {
        list.iter().filter(|member| !member.learner && situation.is_up(member.id)).count()
            >= quorum(voters(list))
    };
    let mut lists = situation.reports().filter_map(|answer| answer.members.as_deref());
    can_lead && has_quorum(members) && lists.all(has_quorum)
}

/// Whether a member that had joined has lost its data, and all other data is blank. With settings
/// that say `new`, etcd creates such data on any empty disk, so it does not show that nobody wrote.
fn has_only_blank_data(situation: Situation<'_>, members: &[MemberEntry]) -> bool {
    let is_blank = |member: &MemberEntry| {
        situation.data_of(member).is_some_and(|(index, data)| {
            let node = situation.node(index);
            data.unused && node.is_some_and(|node| node.settings.initial == InitialState::New)
        })
    };
    let has_joined = |node: &Node| node.settings.initial == InitialState::Joined;
    situation.nodes().any(|(_, node)| node.data.is_none() && has_joined(node))
        && members.iter().filter(|member| has_data(situation, member)).all(is_blank)
}

fn has_data(situation: Situation<'_>, member: &MemberEntry) -> bool {
    situation.report(member.id).is_some() || situation.data_of(member).is_some()
}

/// The node on which a member that has never run can start.
pub(super) fn can_join(situation: Situation<'_>, member: &MemberEntry) -> Option<NodeIndex> {
    let index = member.node?;
    let node = situation.node(index)?;
    let ran =
        member.started || has_data(situation, member) || has_lost_data(situation, member, node);
    let fresh = !ran && !node.unit.has_process();
    (fresh && situation.rules.has(Rule::FinishWaitingJoin)).then_some(index)
}

/// Whether the member has run before and lost its data. The list's `started` flag is unreliable:
/// the member that supplied the list may have lost its data too.
fn has_lost_data(situation: Situation<'_>, member: &MemberEntry, node: &Node) -> bool {
    if node.data.is_some_and(|data| data.member == member.id) {
        return true;
    }

    let lists_member = |lock: &Lock| lock.members.iter().any(|listed| listed.id == member.id);
    node.data.is_none()
        && node.settings.initial == InitialState::Joined
        && situation.observed.lock.as_ref().is_none_or(lists_member)
}

/// The node with data of another cluster.
pub(super) fn foreign_data(situation: Situation<'_>) -> Option<(NodeIndex, ClusterId)> {
    if !situation.rules.has(Rule::KeepOthersData) {
        return None;
    }
    let mut clusters =
        situation.nodes().filter_map(|(index, node)| Some((index, node.data?.cluster)));
    clusters.find(|(_, cluster)| Some(*cluster) != situation.cluster())
}

/// Finds a stopped node with the data of a member that is running elsewhere.
pub(super) fn copy_of_running(situation: Situation<'_>) -> Option<(NodeIndex, MemberId)> {
    if !situation.rules.has(Rule::OneNodePerMember) {
        return None;
    }
    let stopped = situation.nodes().filter(|(_, node)| !node.unit.has_process());
    let mut data = stopped.filter_map(|(index, node)| Some((index, node.data?.member)));
    data.find(|(_, member)| situation.report(*member).is_some())
}

pub(super) fn duplicate_member(situation: Situation<'_>) -> Option<(NodeIndex, NodeIndex)> {
    if !situation.rules.has(Rule::OneNodePerMember) {
        return None;
    }
    let mut all = situation.nodes().filter_map(|(index, node)| Some((index, node.data?.member)));
    all.find_map(|(index, id)| {
        let mut others = situation.nodes().filter(|(other, _)| *other > index);
        let (twin, _) = others.find(|(_, node)| node.data.is_some_and(|data| data.member == id))?;
        Some((index, twin))
    })
}

fn has_conflicting_lists(situation: Situation<'_>) -> bool {
    let mut lists = situation
        .reports()
        .filter(|answer| answer.consistent)
        .filter_map(|answer| answer.members.as_ref());
    let Some(first) = lists.next() else { return false };
    lists.any(|list| !has_same_members(first, list))
}

fn has_same_members(first: &[MemberEntry], second: &[MemberEntry]) -> bool {
    first.len() == second.len()
        && first.iter().all(|member| second.iter().any(|listed| listed.id == member.id))
}

fn is_new(situation: Situation<'_>) -> bool {
    let known = situation.observed.lock.is_some() || situation.is_data_missing();
    let mut data = situation.nodes().filter_map(|(_, node)| node.data);
    let unused = data.all(|data| data.unused && data.cluster == situation.observed.bootstrap_id);
    unused && !(known && situation.rules.has(Rule::KnownClusterIsNotNew))
}
