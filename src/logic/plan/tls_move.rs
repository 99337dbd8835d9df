//! Plans the move of a cluster to TLS, and what follows if that move fails or is interrupted.
//!
//! The old cluster and the new one have the same data, so either can be kept until one of them
//! stores a write. The choice depends only on the progress that the nodes have recorded.
//!
//! The old cluster comes back unless the new one may have stored a write, because the clients
//! without TLS still work with it. The snapshot is taken once all members have stopped, so the plan
//! has no checksum for it. etcd verifies the file, and each node refuses a copy that is older than
//! its own data.

use super::{
    change::{Change, ChangeKind},
    differences,
    observed::{Access, InitialState, Node, NodeIndex, Scope, Space, TlsProgress, TlsRequest},
    reason::Reason,
    rules::Rule,
    situation::Situation,
    state,
};
use crate::cluster::quorum;

/// Refuses other operations on a cluster that needs the move to TLS, or is in the middle of it. The
/// exception: once the move is final, `up` finishes it on any node that missed the end.
pub(super) fn before_other_changes(situation: Situation<'_>) -> Result<Option<Change>, Reason> {
    if !has_begun(situation) {
        let needs_tls = situation.nodes().any(|(_, node)| node.needs_tls);
        return if needs_tls { Err(Reason::NoTls) } else { Ok(None) };
    }
    if is_final(situation) && situation.request.scope == Scope::WholeFile {
        return change(situation, TlsRequest::Asked);
    }
    Err(Reason::TlsMoveUnfinished)
}

/// Whether any node has finished the move. Only quorate marks a member as joined in its settings,
/// and only for the new cluster.
fn is_final(situation: Situation<'_>) -> bool {
    situation.nodes().any(|(_, node)| {
        node.tls_move.is_none()
            && !node.needs_tls
            && node.settings.initial == InitialState::Joined
            && node.data.is_some_and(|data| data.cluster == situation.observed.bootstrap_id)
    })
}

pub(super) fn has_begun(situation: Situation<'_>) -> bool {
    situation.nodes().any(|(_, node)| node.tls_move.is_some())
}

/// Returns `None` if the cluster has TLS.
pub(super) fn change(
    situation: Situation<'_>,
    request: TlsRequest,
) -> Result<Option<Change>, Reason> {
    let version = situation.observed.target_version;
    if has_begun(situation) {
        return settle(situation).map(|change| Some(change.with_version(version)));
    }

    let kind = match request {
        TlsRequest::RolledBack if all_serve(situation).is_ok() => return Err(Reason::RolledBack),
        TlsRequest::RolledBack => return Err(Reason::RolledBackButDown),
        TlsRequest::Finished => {
            return differences::next(situation, situation.members().ok_or(Reason::NoQuorum)?);
        }
        _ if !situation.nodes().any(|(_, node)| node.needs_tls) => {
            let members = situation.members().ok_or(Reason::NoQuorum)?;
            let down = members.iter().find(|member| !situation.is_healthy(member.id));
            return down.map_or(Ok(None), |member| Err(Reason::not_answering(member)));
        }
        TlsRequest::Asked => ChangeKind::PrepareTls,
        TlsRequest::Prepared if situation.request.has_backup => ChangeKind::MoveToTls,
        TlsRequest::Prepared => ChangeKind::BackUp,
    };

    check(situation)?;
    let count = if kind == ChangeKind::BackUp { 1 } else { situation.observed.nodes.len() };
    Ok(Some(Change::for_nodes(kind, (0..count).collect()).with_version(version)))
}

/// Checks that the move can begin. It stops all members and builds the new cluster from those in
/// the file, so every member has to be in the file and serving.
pub(super) fn check(situation: Situation<'_>) -> Result<(), Reason> {
    if let Some((node, cluster)) = state::foreign_data(situation) {
        return Err(Reason::ForeignData { node, cluster });
    }

    all_serve(situation)?;
    let members = situation.members().ok_or(Reason::NoQuorum)?;
    if let Some(extra) = members.iter().find(|member| situation.data_of(member).is_none()) {
        return Err(Reason::LeftOutOfTlsMove(extra.id));
    }

    let observed = situation.observed;
    if observed.corrupt || observed.space != Space::Enough {
        return Err(Reason::AlarmBeforeTlsMove);
    }
    if observed.access == Some(Access::Denied) {
        return Err(Reason::AccessDenied);
    }
    if situation
        .nodes()
        .any(|(_, node)| node.data.is_some_and(|data| data.has_v2_keys == Some(true)))
    {
        return Err(Reason::V2KeysBeforeTlsMove);
    }

    check_versions(situation)
}

/// The move must neither downgrade a member nor change its minor version.
fn check_versions(situation: Situation<'_>) -> Result<(), Reason> {
    let Some(cluster) = situation.version() else { return Ok(()) };
    let keeps_version = |node: &Node| {
        let version = situation.observed.target_version.or(node.installed_version);
        version.is_some_and(|version| version.minor == cluster.minor && version >= cluster)
    };
    match situation.nodes().find(|(_, node)| !keeps_version(node)) {
        Some((node, _)) => Err(Reason::NeedsVersion { node, cluster }),
        None => Ok(()),
    }
}

fn all_serve(situation: Situation<'_>) -> Result<(), Reason> {
    let mut indexes = 0..situation.observed.nodes.len();
    let down = indexes.find(|index| !serves(situation, *index));
    down.map_or(Ok(()), |index| Err(Reason::NeededForTlsMove(index)))
}

fn serves(situation: Situation<'_>, index: NodeIndex) -> bool {
    let data = situation.node(index).and_then(|node| node.data);
    data.is_some_and(|data| situation.is_healthy(data.member))
}

/// The stopped member with the newest data. Whichever member acknowledged a write has applied it,
/// and all writes before it.
pub(super) fn newest(situation: Situation<'_>) -> Option<NodeIndex> {
    let revision = |node: &Node| match node.tls_move {
        Some(TlsProgress::Stopped { revision }) => revision,
        _ => None,
    };
    let revisions = situation.nodes().map(|(index, node)| Some((revision(node)?, index)));
    let revisions = revisions.collect::<Option<Vec<_>>>()?.into_iter();
    let chosen =
        if situation.rules.has(Rule::MoveNewestData) { revisions.max() } else { revisions.min() };
    chosen.map(|(_, index)| index)
}

/// The next change that finishes or rolls back a move that has begun.
fn settle(situation: Situation<'_>) -> Result<Change, Reason> {
    let kind = settlement(situation)?;
    let begun = situation.nodes().filter(|(_, node)| node.tls_move.is_some());
    Ok(Change::for_nodes(kind, begun.map(|(index, _)| index).collect()))
}

/// Decides which cluster stays. The old one comes back unless that could lose a write.
fn settlement(situation: Situation<'_>) -> Result<ChangeKind, Reason> {
    if is_final(situation) {
        return Ok(ChangeKind::FinishTlsMove);
    }

    let all = situation.observed.nodes.len();
    let with_old_data = situation.nodes().filter(|(_, node)| !has_new_data(node)).count();
    let new_cluster_never_had_quorum = with_old_data >= quorum(all);
    if new_cluster_never_had_quorum || !situation.rules.has(Rule::KeepWrittenCluster) {
        return Ok(ChangeKind::RollBackTlsMove);
    }

    let may_lose_write =
        situation.nodes().any(|(index, node)| may_have_new_write(situation, index, node));
    let serving_new_data = situation
        .nodes()
        .filter(|(index, node)| has_new_data(node) && serves(situation, *index))
        .count();
    if may_lose_write || serving_new_data == all {
        return Ok(ChangeKind::FinishTlsMove);
    }

    let may_run = |node: &Node| matches!(node.tls_move, Some(TlsProgress::Exchanged { .. }));
    match situation.first_unreached() {
        Some(_) if serving_new_data > 0 => Ok(ChangeKind::FinishTlsMove),
        Some(index) => Err(Reason::NeededToSettle(index)),
        None if situation.nodes().any(|(_, node)| may_run(node)) => Ok(ChangeKind::HaltTlsMove),
        None => Ok(ChangeKind::RollBackTlsMove),
    }
}

fn has_new_data(node: &Node) -> bool {
    node.tls_move.is_some_and(TlsProgress::has_new_data)
}

/// Whether the node may have stored a write in the new cluster.
fn may_have_new_write(situation: Situation<'_>, index: NodeIndex, node: &Node) -> bool {
    match node.tls_move {
        Some(TlsProgress::Halted { has_written }) => has_written != Some(false),
        Some(TlsProgress::Exchanged { revision: Some(first) }) => {
            let current = node.data.and_then(|data| data.revision);
            serves(situation, index) && current.is_some_and(|current| current > first)
        }
        _ => false,
    }
}
