//! The points at which a run can be stopped without harming the cluster.

use super::{
    change::{Action, Change, ChangeKind},
    observed::NodeIndex,
};

impl Action {
    /// Whether the action leaves a member down, or the member list incomplete, until later ones
    /// follow.
    fn must_be_followed_up(self) -> bool {
        matches!(
            self,
            Self::ReplaceData
                | Self::FinishRestore
                | Self::AddLearner
                | Self::AddVoter
                | Self::Remove
                | Self::UpdateAddress
                | Self::UpdateToPlaceholder
                | Self::AddSecondAddress
                | Self::StartAlone
                | Self::Start
                | Self::StopOldMember
                | Self::StopAttempt
                | Self::HaltNewMember
                | Self::RestoreOldMember
                | Self::KeepNewMember
        )
    }
}

impl Change {
    /// Whether the change has to be finished once this many of its rounds have begun.
    pub(super) fn is_committed(&self, rounds: usize) -> bool {
        let mut actions = self.kind.rounds().iter().take(rounds).copied().flatten();
        self.kind == ChangeKind::MoveData || actions.any(|action| action.must_be_followed_up())
    }

    /// Whether this change leaves the cluster degraded until a change of the kind `later` has
    /// finished on `node`. Callers pass any join as [`ChangeKind::FinishJoin`].
    pub(super) fn requires(&self, later: ChangeKind, node: Option<NodeIndex>) -> bool {
        let is_same_node = node.is_some_and(|node| self.nodes.contains(&node));
        match self.kind {
            // A removed member that has no node in the file may be replaced by a join on any node.
            ChangeKind::Remove => {
                later == ChangeKind::FinishJoin && (is_same_node || self.nodes.is_empty())
            }
            ChangeKind::FreeAddress | ChangeKind::BringBackAddress => {
                later == ChangeKind::MoveAddress
            }
            ChangeKind::MoveToTls => later == ChangeKind::FinishTlsMove,
            kind => kind.joins() && later == ChangeKind::Promote && is_same_node,
        }
    }

    /// Whether the run has to reach its end after this change. A user who stopped after a restore
    /// would be told to run it again, and would lose the writes made in between. After a move to
    /// TLS is halted, neither the old nor the new cluster serves.
    pub(super) fn requires_the_rest(&self) -> bool {
        matches!(
            self.kind,
            ChangeKind::Restore | ChangeKind::FinishRestore | ChangeKind::HaltTlsMove
        )
    }
}
