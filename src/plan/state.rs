//! What state the cluster is in.

use super::{
    observed::{Initial, Listed, Lock, Node, NodeIndex},
    rules::Rule,
    situation::{Situation, voters},
};
use crate::cluster::{ClusterId, MemberId, quorum};

/// In the order in which they are tried: the first one that fits counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum State {
    /// A node has data of another cluster.
    SomeoneElses(NodeIndex, ClusterId),
    /// Consistent reads give different member lists, or two nodes have the same member ID.
    InConflict,
    /// A member answered a consistent read.
    Running,
    /// A quorum has its data, but some of them are stopped.
    Stopped,
    /// They all run, but do not reach each other, or hang.
    Disconnected,
    /// Only members that have never run are missing for a quorum.
    Waiting,
    /// A node that was not reached may have the data.
    Unclear,
    /// No node has data, or a setup broke off before any client could write.
    New,
    /// Too few members still have their data.
    Lost,
}

impl State {
    pub(super) fn of(s: Situation<'_>) -> Self {
        if let Some((node, cluster)) = someone_elses(s) {
            return Self::SomeoneElses(node, cluster);
        }
        if same_member_twice(s).is_some() || copy_of_running(s).is_some() || has_two_lists(s) {
            return Self::InConflict;
        }
        if s.members().is_some() {
            return Self::Running;
        }
        let all_read = s.observed.nodes.iter().all(Option::is_some);
        if all_read && is_new(s) {
            return Self::New;
        }
        if s.cluster().is_some() && (all_read || s.rules.has(Rule::StartWithoutTheRest)) {
            let members = s.last_known_members();
            if let Some(state) = without_quorum(s, &members) {
                return state;
            }
            let outside = |member: &Listed| {
                let is_gone = s.request.gone.contains(&member.id) && s.answer(member.id).is_none();
                member.node.is_none() && s.data_of(member).is_none() && !is_gone
            };
            if members.iter().any(|member| !member.learner && outside(member)) {
                return Self::Unclear;
            }
        }
        if all_read { Self::Lost } else { Self::Unclear }
    }
}

/// How a quorum can come back, if there is enough for one. A member that has never run counts too: it
/// has no memory to lose.
fn without_quorum(s: Situation<'_>, members: &[Listed]) -> Option<State> {
    let needed = quorum(voters(members));
    let count = |fits: &dyn Fn(&Listed) -> bool| {
        members.iter().filter(|member| !member.learner && fits(member)).count()
    };
    let with_data = count(&|member| has_data(s, member));
    let fresh = count(&|member| can_join(s, member).is_some());
    if with_data == 0 || with_data + fresh < needed {
        return None;
    }
    // Without any entry of the log, members cannot elect each other.
    let can_lead = s.answers().any(|answer| answer.index != Some(0) && s.is_up(answer.id));
    // Each goes by its own list, which may have changed since the lock was written.
    let has_quorum = |list: &[Listed]| {
        list.iter().filter(|member| !member.learner && s.is_up(member.id)).count()
            >= quorum(voters(list))
    };
    let mut lists = s.answers().filter_map(|answer| answer.members.as_deref());
    if can_lead && has_quorum(members) && lists.all(has_quorum) {
        return Some(State::Disconnected);
    }
    // A learner may have been promoted since.
    if members.iter().any(|member| s.stopped(member).is_some() && (!member.learner || fresh == 0)) {
        return Some(State::Stopped);
    }
    Some(if fresh > 0 { State::Waiting } else { State::Disconnected })
}

fn has_data(s: Situation<'_>, member: &Listed) -> bool {
    s.answer(member.id).is_some() || s.data_of(member).is_some()
}

/// The node on which a member that has never run can start.
pub(super) fn can_join(s: Situation<'_>, member: &Listed) -> Option<NodeIndex> {
    let at = member.node?;
    let node = s.node(at)?;
    let ran = member.started || has_data(s, member) || has_lost_data(s, member, node);
    let fresh = !ran && !node.unit.has_process();
    (fresh && s.rules.has(Rule::FinishWaitingJoin)).then_some(at)
}

/// It has run before, whatever the list says: that one may come from a member that lost its data too.
fn has_lost_data(s: Situation<'_>, member: &Listed, node: &Node) -> bool {
    let known = |lock: &Lock| lock.members.iter().any(|listed| listed.id == member.id);
    if node.data.is_some_and(|data| data.member == member.id) {
        return true;
    }
    node.data.is_none()
        && node.settings.initial == Initial::Joined
        && s.observed.lock.as_ref().is_none_or(known)
}

/// The node with data of another cluster.
fn someone_elses(s: Situation<'_>) -> Option<(NodeIndex, ClusterId)> {
    if !s.rules.has(Rule::KeepOthersData) {
        return None;
    }
    let mut clusters = s.nodes().filter_map(|(at, node)| Some((at, node.data?.cluster)));
    clusters.find(|(_, cluster)| Some(*cluster) != s.cluster())
}

/// A node that is stopped has the data of a member that runs elsewhere.
pub(super) fn copy_of_running(s: Situation<'_>) -> Option<(NodeIndex, MemberId)> {
    let stopped = s.nodes().filter(|(_, node)| !node.unit.has_process());
    let mut data = stopped.filter_map(|(at, node)| Some((at, node.data?.member)));
    data.find(|(_, member)| s.rules.has(Rule::OneNodePerMember) && s.answer(*member).is_some())
}

pub(super) fn same_member_twice(s: Situation<'_>) -> Option<(NodeIndex, NodeIndex)> {
    if !s.rules.has(Rule::OneNodePerMember) {
        return None;
    }
    let mut all = s.nodes().filter_map(|(at, node)| Some((at, node.data?.member)));
    all.find_map(|(at, id)| {
        let mut others = s.nodes().filter(|(other, _)| *other > at);
        let twin = others.find(|(_, node)| node.data.is_some_and(|data| data.member == id))?;
        Some((at, twin.0))
    })
}

fn has_two_lists(s: Situation<'_>) -> bool {
    let mut lists =
        s.answers().filter(|answer| answer.consistent).filter_map(|answer| answer.members.as_ref());
    let first = lists.next();
    let same = |list: &Vec<Listed>| {
        first.is_some_and(|first| {
            first.len() == list.len()
                && first.iter().all(|member| list.iter().any(|other| other.id == member.id))
        })
    };
    !lists.all(same)
}

fn is_new(s: Situation<'_>) -> bool {
    let known = s.observed.lock.is_some() || s.is_data_missing();
    let mut data = s.nodes().filter_map(|(_, node)| node.data);
    let unused = data.all(|data| data.unused && data.cluster == s.observed.calculated);
    unused && !(known && s.rules.has(Rule::KnownClusterIsNotNew))
}
