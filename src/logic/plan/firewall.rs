//! When firewalls change: they open before any other change, and close after the last.
//!
//! So a member can be reached for as long as it is in the member list.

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
    /// The nodes that have stale rules once this entry of the member list has left or moved.
    pub stale_without: BTreeMap<MemberId, Vec<NodeIndex>>,
}

impl Firewalls {
    /// Expects the stale rules of an entry that leaves or moves.
    pub(super) fn release(&mut self, member: MemberId) {
        self.with_stale_rules.extend(self.stale_without.remove(&member).into_iter().flatten());
        self.with_stale_rules.sort_unstable();
        self.with_stale_rules.dedup();
    }
}

/// The change that comes before `next`, or that may lift its obstacle. A setup opens the firewalls itself.
pub(super) fn open_before(
    situation: Situation<'_>,
    next: &Result<Option<Change>, Reason>,
) -> Option<Change> {
    let helps = match next {
        Ok(Some(change)) => change.kind != ChangeKind::SetUp && !change.kind.settles_tls_move(),
        // A cluster that already has TLS is left as it is.
        Ok(None) => situation.request.tls != Some(TlsRequest::Asked),
        Err(reason) => reason.is_symptom(),
    };
    let nodes = &situation.observed.firewalls.with_missing_rules;
    (helps && !nodes.is_empty() && situation.request.scope != Scope::Database)
        .then(|| Change::for_nodes(ChangeKind::OpenFirewall, nodes.clone()))
}

/// A member that has yet to restart at its new address still connects from the old one.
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
