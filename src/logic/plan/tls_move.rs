//! Plans the move of a cluster to TLS, and what follows if that move fails or is interrupted.
//!
//! The old cluster and the new one have the same data, so either can be kept until one of them
//! stores a write. The choice depends only on the progress that the nodes have recorded.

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
    let Some(cluster) = situation.version() else { return Ok(()) };
    let keeps_version = |node: &Node| {
        let version = observed.target_version.or(node.installed_version);
        version.is_some_and(|version| version.minor == cluster.minor && version >= cluster)
    };
    let other = situation.nodes().find(|(_, node)| !keeps_version(node));
    other.map_or(Ok(()), |(node, _)| Err(Reason::NeedsVersion { node, cluster }))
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

/// Decides which cluster stays. The old one comes back unless that could lose a write.
fn settle(situation: Situation<'_>) -> Result<Change, Reason> {
    let all = situation.observed.nodes.len();
    let count = |fits: &dyn Fn(NodeIndex, &Node) -> bool| {
        situation.nodes().filter(|(index, node)| fits(*index, node)).count()
    };
    let has_old_data = |_, node: &Node| !node.tls_move.is_some_and(TlsProgress::has_new_data);
    let serves_new = |index, node: &Node| !has_old_data(index, node) && serves(situation, index);
    let may_have_write = |index, node: &Node| match node.tls_move {
        Some(TlsProgress::Halted { has_written }) => has_written != Some(false),
        Some(TlsProgress::Exchanged { revision }) => {
            let now = node.data.and_then(|data| data.revision);
            serves(situation, index) && now.zip(revision).is_some_and(|(now, then)| now > then)
        }
        _ => false,
    };
    let may_run = |_, node: &Node| matches!(node.tls_move, Some(TlsProgress::Exchanged { .. }));
    let unreached = situation.observed.nodes.iter().position(Option::is_none);
    let kind = match unreached {
        _ if is_final(situation) => ChangeKind::FinishTlsMove,
        // The new cluster has never had a quorum.
        _ if count(&has_old_data) >= quorum(all) => ChangeKind::RollBackTlsMove,
        _ if !situation.rules.has(Rule::KeepWrittenCluster) => ChangeKind::RollBackTlsMove,
        _ if count(&may_have_write) > 0 || count(&serves_new) == all => ChangeKind::FinishTlsMove,
        Some(_) if count(&serves_new) > 0 => ChangeKind::FinishTlsMove,
        Some(index) => return Err(Reason::NeededToSettle(index)),
        None if count(&may_run) > 0 => ChangeKind::HaltTlsMove,
        None => ChangeKind::RollBackTlsMove,
    };
    let begun = situation.nodes().filter(|(_, node)| node.tls_move.is_some());
    Ok(Change::for_nodes(kind, begun.map(|(index, _)| index).collect()))
}
