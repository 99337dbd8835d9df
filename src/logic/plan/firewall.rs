//! When firewalls change: they open before any other change, and close after the last.
//!
//! This way, a member is reachable for as long as it is in the member list.

use std::collections::BTreeMap;

use super::{
    change::{Change, ChangeKind},
    observed::{MemberEntry, NodeIndex, Scope, TlsRequest},
    reason::Reason,
    reconnect,
    situation::Situation,
    state::State,
};
use crate::cluster::MemberId;

/// The nodes on which quorate keeps firewall rules.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Firewalls {
    pub with_missing_rules: Vec<NodeIndex>,
    pub with_stale_rules: Vec<NodeIndex>,
    /// For each entry of the member list, the nodes whose rules become stale once that member has
    /// left or moved.
    pub stale_after_removal: BTreeMap<MemberId, Vec<NodeIndex>>,
}

impl Firewalls {
    /// Updates the forecast for a member that leaves or moves: the rules for its address are stale.
    pub(super) fn release(&mut self, member: MemberId) {
        self.with_stale_rules
            .extend(self.stale_after_removal.remove(&member).into_iter().flatten());
        self.with_stale_rules.sort_unstable();
        self.with_stale_rules.dedup();
    }
}

/// The change that opens the firewalls, if it has to precede `next` or may remove the reason why
/// `next` is blocked. A setup opens the firewalls itself.
pub(super) fn open_before(
    situation: Situation<'_>,
    next: &Result<Option<Change>, Reason>,
) -> Option<Change> {
    let helps = match next {
        Ok(Some(change)) if change.kind.starts_over() => false,
        Ok(Some(change)) => change.kind != ChangeKind::SetUp && !change.kind.settles_tls_move(),
        // A cluster that already has TLS is left as it is.
        Ok(None) => situation.request.tls != Some(TlsRequest::Asked),
        Err(reason) => reason.is_symptom(),
    };
    let nodes = &situation.observed.firewalls.with_missing_rules;
    (helps && !nodes.is_empty() && situation.request.scope != Scope::Database)
        .then(|| Change::for_nodes(ChangeKind::OpenFirewall, nodes.clone()))
}

/// The change that removes stale rules. It waits until every moved member has restarted at its new
/// address, because until then the member connects from the old one.
pub(super) fn close(situation: Situation<'_>) -> Option<Change> {
    let nodes = &situation.observed.firewalls.with_stale_rules;
    (!nodes.is_empty() && situation.nodes().all(|(_, node)| node.old_address.is_none()))
        .then(|| Change::for_nodes(ChangeKind::CloseFirewall, nodes.clone()))
}

/// Whether the members run at their addresses, and only cannot reach each other.
pub(super) fn is_cause_of_outage(situation: Situation<'_>, members: &[MemberEntry]) -> bool {
    State::classify(situation) == State::Disconnected
        && reconnect::change(situation, members) == Ok(None)
}
