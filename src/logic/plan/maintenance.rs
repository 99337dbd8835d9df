//! Tracks which parts of a request are done. An observation does not show that a backup or a
//! compaction has happened, so the planner infers it from the finished changes.

use super::{
    change::{Change, ChangeKind},
    observed::{Access, ResolvedRequest, TlsRequest},
    situation::Situation,
};

impl ResolvedRequest {
    /// The part of the request that is left after these changes.
    pub(super) fn after(&self, changes: &[Change]) -> Self {
        let mut rest = self.clone();
        for change in changes {
            match change.kind {
                ChangeKind::ContinueAlone => rest.recover = false,
                ChangeKind::Restore => rest.restore = None,
                ChangeKind::BackUp => rest.has_backup = true,
                ChangeKind::PrepareTls => rest.tls = Some(TlsRequest::Prepared),
                ChangeKind::FinishTlsMove => rest.tls = rest.tls.and(Some(TlsRequest::Finished)),
                ChangeKind::RollBackTlsMove => rest.tls = Some(TlsRequest::RolledBack),
                ChangeKind::Compact => rest.compact = false,
                ChangeKind::Defragment => rest.defragment.retain(|n| !change.nodes.contains(n)),
                _ => {}
            }
        }
        rest
    }
}

/// Puts a backup before the first upgrade to another minor version. Without the rights for a
/// snapshot, the plan warns instead.
pub(super) fn back_up_first(situation: Situation<'_>, change: Change) -> Change {
    let versions = situation.version().zip(change.version);
    let needs_backup = change.kind == ChangeKind::Upgrade
        && versions.is_some_and(|(old, new)| new.minor != old.minor)
        && !situation.request.has_backup
        && situation.observed.access != Some(Access::Denied);
    if needs_backup { Change::for_nodes(ChangeKind::BackUp, change.nodes) } else { change }
}
