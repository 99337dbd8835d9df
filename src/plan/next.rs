//! The next change to a cluster in any state.

use std::cmp::Reverse;

use super::{
    authority,
    change::{Change, Kind},
    differences, guard,
    observed::{Certificate, Data, Listed, Node, NodeIndex, Unit},
    reason::Reason,
    reconnect,
    rules::Rule,
    situation::{Situation, voters},
    state::{self, State},
    version::with_release,
};
use crate::cluster::quorum;

/// `None`: no changes.
pub(super) fn next(s: Situation<'_>) -> Result<Option<Change>, Reason> {
    // Whatever else is missing may be on that disk.
    let or_unmounted = |reason| s.observed.unmounted.map_or(reason, Reason::NotMounted);
    let Some(change) = change(s).map_err(or_unmounted)? else { return Ok(None) };
    if change.kind == Kind::SetUp {
        return Ok(Some(change));
    }
    let change = renew_instead(s, change);
    let members = s.members_or_last_known();
    let pauses_writes = change.kind.switches() && voters(&members) <= 2;
    Ok(Some(Change { authority: authority::stage(s, &members), pauses_writes, ..change }))
}

fn change(s: Situation<'_>) -> Result<Option<Change>, Reason> {
    if let Some(cluster) = s.cluster().filter(|_| s.observed.unconfirmed) {
        return Err(Reason::ConfirmCluster(cluster));
    }
    if s.observed.older_file && s.rules.has(Rule::RefuseOlderFile) {
        return Err(Reason::OlderFile);
    }
    let members = s.members_or_last_known();
    let change = match State::of(s) {
        State::SomeoneElses(node, cluster) => return Err(Reason::SomeoneElses { node, cluster }),
        State::InConflict => return Err(conflict(s)),
        State::Unclear => {
            return Err(Reason::Unclear(s.observed.nodes.iter().position(Option::is_none)));
        }
        State::New => Change::on(Kind::SetUp, (0..s.observed.nodes.len()).collect()),
        State::Lost if s.request.recover => Change::on(Kind::ContinueAlone, vec![newest_left(s)?]),
        State::Lost => return Err(Reason::Lost),
        _ if s.request.recover => return Err(Reason::QuorumHasData),
        State::Running => return differences::next(s, &members),
        State::Stopped => {
            reconnect::change(s, &members)?.unwrap_or_else(|| start_quorum(s, &members))
        }
        State::Disconnected => reconnect::change(s, &members)?.ok_or(Reason::Disconnected)?,
        State::Waiting => {
            let waiting = |member: &Listed| Some((state::can_join(s, member)?, member.id));
            let mut voters = members.iter().filter(|member| !member.learner);
            let (at, id) = voters.find_map(waiting).ok_or(Reason::Lost)?;
            Change::on(Kind::FinishJoin, vec![at]).about(id)
        }
    };
    if change.kind == Kind::SetUp {
        return Ok(Some(change.in_version(s.observed.wanted)));
    }
    guard::check(s, &change)?;
    with_release(s, change).map(Some)
}

/// A member whose certificate has expired may still serve over open connections, so it is not restarted.
fn renew_instead(s: Situation<'_>, change: Change) -> Change {
    let only_expired = |node: &Node| {
        node.unit == Unit::Running
            && node.certificate == Certificate::Unusable
            && node.runs_with_new_ca
            && node.old_address.is_none()
    };
    let nodes = change.nodes.iter().copied().filter(|at| s.node(*at).is_some_and(only_expired));
    let nodes: Vec<_> = nodes.collect();
    if change.kind.starts() && !nodes.is_empty() {
        Change::on(Kind::RenewCertificates, nodes)
    } else {
        change
    }
}

/// Exactly a quorum, counting those that are up, with the highest revision in it. Each node with data
/// counts, since the last known members may be out of date. Who votes shows once they run.
fn start_quorum(s: Situation<'_>, members: &[Listed]) -> Change {
    let voters_only = members.iter().filter(|member| !member.learner);
    let up = voters_only.filter(|member| s.is_up(member.id)).count();
    let with_data = s.nodes().filter_map(|(at, node)| Some((at, node.data?)));
    let down = with_data.filter(|(at, data)| !s.runs(*at) && s.is_accepted(data));
    let mut down: Vec<_> = down.collect();
    if s.rules.has(Rule::HighestRevisionFirst) {
        down.sort_by_key(|(_, data)| Reverse(data.revision));
        // An unknown revision may be the highest, so those come right after the highest known one.
        if let Some(rest) = down.get_mut(1..) {
            rest.sort_by_key(|(_, data)| data.revision.is_some());
        }
        down.truncate(quorum(voters(members)).saturating_sub(up).max(1));
    }
    let nodes: Vec<NodeIndex> = down.into_iter().map(|(at, _)| at).collect();
    Change::on(Kind::StartQuorum, nodes)
}

/// The node with the newest data, of those that could continue alone. Learners and removed members have no
/// vote, and a member without any write may only just have joined.
fn newest_left(s: Situation<'_>) -> Result<NodeIndex, Reason> {
    let members = s.last_known_members();
    let listed = |data: &Data| members.iter().find(|member| member.id == data.member);
    let could = |data: &Data| {
        s.is_accepted(data)
            && data.revision != Some(1)
            && !listed(data).is_some_and(|own| own.learner)
    };
    let left = s.nodes().filter_map(|(at, node)| Some((at, node.data.filter(could)?)));
    let left: Vec<_> = left.collect();
    let unknown = left.iter().find(|(_, data)| data.revision.is_none());
    if let Some((at, _)) = unknown.filter(|_| left.len() > 1) {
        return Err(Reason::UnknownRevision(*at));
    }
    let newest =
        left.iter().max_by_key(|(at, data)| (listed(data).is_some(), data.revision, Reverse(*at)));
    newest.map(|(at, _)| *at).ok_or(Reason::Lost)
}

fn conflict(s: Situation<'_>) -> Reason {
    if let Some((node, other)) = state::same_member_twice(s) {
        return Reason::SameMember { node, other };
    }
    state::copy_of_running(s)
        .map_or(Reason::TwoLists, |(node, member)| Reason::CopyOfRunning { node, member })
}
