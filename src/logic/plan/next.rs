//! The next change to a cluster in any state.

use std::cmp::Reverse;

use super::{
    ca_rotation::{self, CaStage},
    change::{Change, ChangeKind},
    differences, firewall,
    first_quorum::{Voter, sort_newest_first},
    guard,
    maintenance::back_up_first,
    observed::{
        CertificateState, Data, InstallSource, MemberEntry, Node, NodeIndex, RestoreProgress,
        Scope, Trust, Unit,
    },
    reason::Reason,
    reconnect, restore,
    rules::Rule,
    situation::{Situation, voters},
    start_over, state,
    state::State,
    tls_move,
    version::with_release,
};
use crate::cluster::quorum;

/// Returns `None` if the cluster matches its file.
pub(super) fn next(situation: Situation<'_>) -> Result<Option<Change>, Reason> {
    // An unmounted disk may explain any other refusal, so it is reported instead.
    let or_unmounted = |reason| situation.observed.unmounted.map_or(reason, Reason::NotMounted);
    let mut wanted = change(situation).map_err(or_unmounted);
    if let Some(open) = firewall::open_before(situation, &wanted) {
        wanted = Ok(Some(open));
    }
    let Some(change) = wanted? else { return Ok(None) };

    if matches!(change.kind, ChangeKind::SetUp | ChangeKind::Restore)
        || change.kind.starts_over()
        || change.kind.is_firewall()
        || change.kind.moves_to_tls()
    {
        return Ok(Some(change));
    }
    let change = back_up_first(situation, renew_instead(situation, change));
    Ok(Some(with_side_effects(situation, change)))
}

/// Adds what the change does to the certificate files, and whether it pauses writes.
fn with_side_effects(situation: Situation<'_>, change: Change) -> Change {
    let members = situation.members_or_last_known();
    let interrupts = change.kind.switches() || change.kind == ChangeKind::Defragment;
    let pauses_writes = interrupts && voters(&members) <= 2;

    let ca_stage = match situation.observed.kept_trust {
        None => ca_rotation::stage(situation, &members),
        Some(_) if change.kind.joins() => CaStage::OnlyNew,
        Some(_) => CaStage::Keep,
    };
    let lifts_restriction =
        situation.is_restricted() && situation.nodes().all(|(_, node)| node.trust == Trust::New);

    Change { ca_stage, pauses_writes, lifts_restriction, ..change }
}

fn change(situation: Situation<'_>) -> Result<Option<Change>, Reason> {
    // Halfway through a move to TLS, the nodes have the data of two clusters.
    let is_unconfirmed = situation.observed.unconfirmed && !tls_move::has_begun(situation);
    if is_unconfirmed && let Some(cluster) = situation.cluster() {
        return Err(Reason::ConfirmCluster(cluster));
    }
    if situation.observed.older_file
        && situation.rules.has(Rule::RefuseOlderFile)
        && !can_use_older_file(situation)
    {
        return Err(Reason::OlderFile);
    }

    if let Some(request) = situation.request.tls {
        return tls_move::change(situation, request);
    }
    if let Some(change) = tls_move::before_other_changes(situation)? {
        return Ok(Some(change));
    }

    if situation.request.restore.is_some() {
        return restore::change(situation).map(Some);
    }
    if situation.observed.restore == Some(RestoreProgress::Mixed) {
        return Err(Reason::RestoreInterrupted);
    }

    change_for_state(situation)
}

/// A defragmentation applies nothing from the file, and only needs it to reach the members. A member
/// that the file lacks would stay full, and a machine that has left would be reported as down.
fn can_use_older_file(situation: Situation<'_>) -> bool {
    let members = situation.members_or_last_known();
    let is_member = |index| members.iter().any(|member| member.node == Some(index));
    let mut nodes = situation.observed.nodes.iter().enumerate();
    situation.request.scope == Scope::Database
        && members.iter().all(|member| member.node.is_some())
        && nodes.all(|(index, node)| node.is_some() || is_member(index))
}

/// The change that the cluster's state calls for, when no restore or move to TLS comes first.
fn change_for_state(situation: Situation<'_>) -> Result<Option<Change>, Reason> {
    let members = situation.members_or_last_known();
    let expired = expired_foreign_members(situation);
    let change = match State::classify(situation) {
        State::ForeignData(node, cluster) => return Err(Reason::ForeignData { node, cluster }),
        State::InConflict => return Err(conflict(situation)),
        State::DataUnknown => return Err(Reason::DataUnknown(situation.first_unreached())),
        State::New if situation.request.needs_cluster => return Err(Reason::NoCluster),
        State::New => return set_up(situation).map(Some),
        State::Lost if situation.request.recover => {
            Change::for_nodes(ChangeKind::ContinueAlone, vec![newest_survivor(situation)?])
        }
        State::Lost => return Err(Reason::QuorumDataLost),
        _ if situation.request.recover => return Err(Reason::QuorumHasData),
        // A takeover restarts one member at a time, so all have to serve first.
        _ if !expired.is_empty() && situation.request.scope != Scope::Database => {
            return Ok(Some(Change::for_nodes(ChangeKind::RenewInPlace, expired)));
        }
        State::Running => return differences::next(situation, &members),
        State::Stopped | State::Waiting if situation.request.scope == Scope::Database => {
            return Err(Reason::NoQuorum);
        }
        State::Disconnected if situation.request.scope == Scope::Database => {
            return Err(Reason::Disconnected);
        }
        State::Stopped => reconnect::change(situation, &members)?
            .unwrap_or_else(|| start_quorum(situation, &members)),
        State::Disconnected => {
            reconnect::change(situation, &members)?.ok_or(Reason::Disconnected)?
        }
        State::Waiting => finish_waiting_join(situation, &members)?,
    };

    guard::check(situation, &change)?;
    with_release(situation, change).map(Some)
}

fn expired_foreign_members(situation: Situation<'_>) -> Vec<NodeIndex> {
    let expired = situation.nodes().filter(|(_, node)| {
        node.install_source == InstallSource::Foreign
            && node.unit.has_process()
            && node.certificate == CertificateState::Unusable
    });
    expired.map(|(index, _)| index).collect()
}

/// The setup, or the end of an earlier attempt that has to precede it.
fn set_up(situation: Situation<'_>) -> Result<Change, Reason> {
    if let Some(change) = start_over::change(situation)? {
        return Ok(change);
    }

    let nodes = (0..situation.observed.nodes.len()).collect();
    Ok(Change::for_nodes(ChangeKind::SetUp, nodes).with_version(situation.observed.target_version))
}

/// Starts the first voter that was added, but has never run.
fn finish_waiting_join(
    situation: Situation<'_>,
    members: &[MemberEntry],
) -> Result<Change, Reason> {
    for member in members.iter().filter(|member| !member.learner) {
        if let Some(index) = state::can_join(situation, member) {
            return Ok(
                Change::for_nodes(ChangeKind::FinishJoin, vec![index]).with_member(member.id)
            );
        }
    }
    Err(Reason::QuorumDataLost)
}

/// Replaces a start with a certificate renewal, for members whose only fault is an expired
/// certificate. They may still serve over open connections, which a restart would close.
fn renew_instead(situation: Situation<'_>, change: Change) -> Change {
    let only_expired = |node: &Node| {
        node.unit == Unit::Running
            && node.certificate == CertificateState::Unusable
            && node.runs_with_new_ca
            && node.old_address.is_none()
    };
    let nodes = change
        .nodes
        .iter()
        .copied()
        .filter(|index| situation.node(*index).is_some_and(only_expired));
    let nodes: Vec<_> = nodes.collect();

    if change.kind.starts() && !nodes.is_empty() && !situation.is_restricted() {
        Change::for_nodes(ChangeKind::RenewCertificates, nodes)
    } else {
        change
    }
}

/// Starts exactly a quorum, counting members that are up and including the highest revision. Every
/// node with data is a candidate, since the last known member list may be stale.
fn start_quorum(situation: Situation<'_>, members: &[MemberEntry]) -> Change {
    let voters_only = members.iter().filter(|member| !member.learner);
    let up = voters_only.filter(|member| situation.is_up(member.id)).count();
    let with_data =
        situation.nodes().filter_map(|(index, node)| Some(Voter { index, node, data: node.data? }));
    let usable = with_data.filter(|voter| situation.is_accepted(&voter.data));
    let (mut running, mut down): (Vec<_>, Vec<_>) =
        usable.partition(|voter| situation.is_running(voter.index));

    if situation.rules.has(Rule::HighestRevisionFirst) {
        let entry = |data: &Data| members.iter().find(|member| member.id == data.member);
        running.retain(|voter| entry(&voter.data).is_some_and(|member| !member.learner));
        // Among equal revisions, members at their listed addresses come first: moved members can
        // reach the cluster only through them.
        down.sort_by_key(|voter| {
            entry(&voter.data).is_some_and(|member| member.node != Some(voter.index))
        });

        let needed = quorum(voters(members));
        sort_newest_first(&mut down, &running, needed);
        down.truncate(needed.saturating_sub(up).max(1));
    }

    let nodes = down.iter().map(|voter| voter.index).collect();
    Change::for_nodes(ChangeKind::StartQuorum, nodes)
}

/// The node with the newest data, of those that could continue alone. Learners and removed members
/// have no vote, and a member without any write may only just have joined. Data that etcd refuses
/// is the last resort, if its database is readable.
fn newest_survivor(situation: Situation<'_>) -> Result<NodeIndex, Reason> {
    let members = situation.last_known_members();
    let listed = |data: &Data| members.iter().find(|member| member.id == data.member);
    let can_continue = |data: &Data| {
        (situation.is_accepted(data) || data.revision.is_some())
            && data.revision != Some(1)
            && !data.unused
            && !listed(data).is_some_and(|member| member.learner)
    };

    let left = situation
        .nodes()
        .filter_map(|(index, node)| Some((index, node.data.filter(can_continue)?)));
    let mut left: Vec<_> = left.collect();
    if left.iter().any(|(_, data)| situation.is_accepted(data)) {
        left.retain(|(_, data)| situation.is_accepted(data));
    }

    let unknown = left.iter().find(|(_, data)| data.revision.is_none());
    if left.len() > 1
        && let Some((index, _)) = unknown
    {
        return Err(Reason::UnknownRevision(*index));
    }

    let newest = left
        .iter()
        .max_by_key(|(index, data)| (listed(data).is_some(), data.revision, Reverse(*index)));
    newest.map(|(index, _)| *index).ok_or(Reason::QuorumDataLost)
}

fn conflict(situation: Situation<'_>) -> Reason {
    if let Some((node, other)) = state::duplicate_member(situation) {
        return Reason::DuplicateMember { node, other };
    }
    if let Some((node, member)) = state::copy_of_running(situation) {
        return Reason::CopyOfRunning { node, member };
    }
    Reason::ConflictingMemberLists
}
