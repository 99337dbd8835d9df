//! Ends an earlier attempt at a cluster, so that the setup can begin.

use super::{
    change::{Change, ChangeKind},
    observed::NodeIndex,
    reason::Reason,
    rules::Rule,
    situation::Situation,
};

/// What an earlier etcd has stored. A cluster has the greatest content of any of its members.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Content {
    /// No leader was ever elected.
    NeverQuorate,
    /// The cluster has had a quorum, but no client has written to it.
    Empty,
    Unreadable,
    /// Keys of either API, even deleted ones, or leases or users.
    Written,
    /// The state of a Kubernetes cluster, including k3s.
    Kubernetes,
}

impl Content {
    /// Whether the data is known to have nothing from any client.
    pub fn is_unused(self) -> bool {
        self <= Self::Empty
    }
}

/// A node's part in an earlier attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AttemptNode {
    pub node: NodeIndex,
    pub content: Content,
    pub is_running: bool,
}

/// The change that has to precede the setup, if there is an earlier attempt.
pub(super) fn change(situation: Situation<'_>) -> Result<Option<Change>, Reason> {
    let attempt = &situation.observed.attempt;
    let Some(content) = attempt.iter().map(|part| part.content).max() else { return Ok(None) };

    let nodes: Vec<_> = attempt.iter().map(|part| part.node).collect();
    let has_consent = nodes.iter().all(|node| situation.request.move_aside.contains(node));
    if !has_consent || content == Content::Kubernetes {
        return Err(Reason::EarlierAttempt);
    }

    let kind =
        if content.is_unused() { ChangeKind::EndAttempt } else { ChangeKind::EndUsedCluster };
    Ok(Some(Change::for_nodes(kind, nodes)))
}

/// Checks the stopped attempt, before its data is renamed.
pub(super) fn check(situation: Situation<'_>, change: &Change) -> Result<(), Reason> {
    let attempt = &situation.observed.attempt;
    if let Some(part) = attempt.iter().find(|part| part.is_running) {
        return Err(Reason::AttemptRestarted(part.node));
    }

    let confirmed = match change.kind {
        ChangeKind::EndUsedCluster => Content::Written,
        _ => Content::Empty,
    };
    let has_more = attempt.iter().any(|part| part.content > confirmed);
    if has_more && situation.rules.has(Rule::ReadStoppedAttempt) {
        return Err(Reason::AttemptWritten);
    }
    Ok(())
}
