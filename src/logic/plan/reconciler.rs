//! The decisions of the reconcile loop: given a fresh observation, which round runs next.
//!
//! The engine and the simulation both observe, call [`Reconciler::decide`], and carry out the
//! round.

use super::{
    change::{Action, Change, ChangeKind},
    forecast::Plan,
    guard,
    next::next,
    observed::{NodeIndex, ResolvedRequest, TlsRequest},
    reason::Reason,
    rules::Rule,
    situation::Situation,
    tls_move,
};
use crate::cluster::MemberId;

/// Carries out a reviewed plan, and nothing beyond it.
#[derive(Clone, Debug)]
pub struct Reconciler {
    /// Each permit is used once, so the loop always ends.
    permits: Vec<Permit>,
    expected_blocker: Option<Reason>,
    /// The change in progress, and the index of its next round.
    current: Option<(Change, usize)>,
    finished: Vec<Change>,
    /// A move to TLS that has failed, and is being settled.
    abandoned: Option<Change>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Decision {
    Run(Round),
    /// The cluster matches its file.
    Done,
    /// Nothing can be done now. A later observation may allow more.
    Stop(Reason),
}

/// Actions that run on these nodes side by side, or a request to the cluster about them.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Round {
    pub change: Change,
    pub actions: &'static [Action],
    pub nodes: Vec<NodeIndex>,
}

/// The user's approval of one change. Permits are unordered, because the leader can change after
/// planning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Permit {
    kind: ChangeKind,
    node: Option<NodeIndex>,
    /// Identifies the member if it has no node.
    member: Option<MemberId>,
    pauses_writes: bool,
}

impl Permit {
    fn all_for(change: &Change) -> Vec<Self> {
        let kind = match change.kind {
            ChangeKind::StartQuorum => ChangeKind::Start,
            kind if kind.joins() => ChangeKind::FinishJoin,
            kind => kind,
        };
        let permit =
            |node, member| Self { kind, node, member, pauses_writes: change.pauses_writes };

        // It makes no difference to the user which nodes do these.
        if matches!(kind, ChangeKind::FreeAddress | ChangeKind::BackUp | ChangeKind::FinishRestore)
            || kind.settles_tls_move()
        {
            return vec![permit(None, None)];
        }
        match change.nodes.as_slice() {
            [] => vec![permit(None, change.about)],
            nodes => nodes.iter().map(|node| permit(Some(*node), None)).collect(),
        }
    }
}

/// The permits that the user gives by approving a plan.
fn permits_for(plan: &Plan) -> Vec<Permit> {
    let mut permits = Vec::new();
    for change in &plan.changes {
        permits.extend(Permit::all_for(change));
        // Approving a change also approves a repair of its nodes afterwards.
        let repair = Change::for_nodes(ChangeKind::Repair, change.nodes.clone());
        permits.extend(Permit::all_for(&repair));
    }

    // Members that were just restarted at unlisted addresses may need another start.
    let moves = plan.changes.iter().filter(|change| change.kind == ChangeKind::BringBackAddress);
    for index in moves.flat_map(|change| change.nodes.iter().skip(1)) {
        permits.extend(Permit::all_for(&Change::for_nodes(ChangeKind::Start, vec![*index])));
    }

    permits.retain(|permit| !permit.kind.settles_tls_move());
    if plan.changes.iter().any(|change| change.kind.moves_to_tls()) {
        permits.extend(permits_to_settle());
    }
    permits
}

/// Approving a move to TLS also approves halting, finishing or rolling it back. Each is permitted
/// twice, because a node that was not reached the first time may need it later.
fn permits_to_settle() -> impl Iterator<Item = Permit> {
    [ChangeKind::HaltTlsMove, ChangeKind::RollBackTlsMove, ChangeKind::FinishTlsMove]
        .repeat(2)
        .into_iter()
        .flat_map(|kind| Permit::all_for(&Change::for_nodes(kind, Vec::new())))
}

impl Reconciler {
    pub fn new(plan: &Plan) -> Self {
        Self {
            permits: permits_for(plan),
            expected_blocker: plan.blocker,
            current: None,
            finished: Vec::new(),
            abandoned: None,
        }
    }

    /// Decides the next round. Call at the start, and after each successful round.
    pub fn decide(&mut self, situation: Situation<'_>) -> Decision {
        let mut next = self.next_round(situation);
        if next.is_err() && self.abandon() {
            next = self.next_round(situation);
        }
        match next {
            Ok(Some(round)) => Decision::Run(round),
            Ok(None) => Decision::Done,
            Err(reason) => Decision::Stop(reason),
        }
    }

    /// Call after a round has failed. Returns whether the run has to continue: after a failed move
    /// to TLS, the members are down until the move is finished or rolled back.
    pub fn abandon(&mut self) -> bool {
        let Some((change, _)) =
            self.current.take_if(|(change, _)| change.kind == ChangeKind::MoveToTls)
        else {
            return false;
        };
        self.abandoned = Some(change);
        self.expected_blocker = Some(Reason::RolledBack);
        true
    }

    /// The change that has failed, if the run has continued nevertheless.
    pub fn abandoned(&self) -> Option<&Change> {
        self.abandoned.as_ref()
    }

    /// Like [`Self::decide`], but begins a new change only if `may_begin` allows it. Otherwise,
    /// returns that change, and the next call decides again.
    ///
    /// # Errors
    /// The change that is next, but may not begin.
    pub fn decide_if(
        &mut self,
        situation: Situation<'_>,
        may_begin: impl FnOnce(&[Change], &Change) -> bool,
    ) -> Result<Decision, Change> {
        let permits = self.permits.clone();
        let decision = self.decide(situation);
        match &self.current {
            Some((change, 1))
                if matches!(decision, Decision::Run(_)) && !may_begin(&self.finished, change) =>
            {
                let change = change.clone();
                self.permits = permits;
                self.current = None;
                Err(change)
            }
            _ => Ok(decision),
        }
    }

    /// The change that has begun, but is not finished.
    pub fn current(&self) -> Option<&Change> {
        self.current.as_ref().map(|(change, _)| change)
    }

    pub fn finished(&self) -> &[Change] {
        &self.finished
    }

    /// Whether the plan ends with a setup that has not begun.
    pub fn awaits_setup(&self) -> bool {
        self.permits.iter().any(|permit| permit.kind == ChangeKind::SetUp)
    }

    /// Whether a stop now would not harm the cluster.
    pub fn can_stop(&self, is_in_round: bool) -> bool {
        if self.abandoned.is_some() {
            return false;
        }

        let mut later = self.permits.clone();
        let mut made: Vec<&Change> = self.finished.iter().collect();
        if let Some((change, begun)) = &self.current {
            let is_halfway = is_in_round || *begun < change.kind.rounds().len();
            match (change.is_committed(*begun), is_halfway) {
                (true, true) => return false,
                (true, false) => made.push(change),
                (false, true) => later.extend(Permit::all_for(change)),
                (false, false) => {}
            }
        }

        !made.iter().any(|change| {
            change.requires_the_rest()
                || later.iter().any(|permit| change.requires(permit.kind, permit.node))
        })
    }

    /// Whether the reviewed plan predicted this blocker.
    pub fn is_expected(&self, reason: Reason) -> bool {
        self.expected_blocker == Some(reason)
    }

    fn next_round(&mut self, situation: Situation<'_>) -> Result<Option<Round>, Reason> {
        if let Some((change, index)) = self.current.clone() {
            if let Some(actions) = change.kind.rounds().get(index)
                && !is_redundant(situation, &change, actions)
            {
                check_later_round(situation, &change, actions)?;
                return self.begin(situation, change, index);
            }
            self.current = None;
            self.finished.push(change);
        }

        let request = self.remaining_request(situation.request);
        let Some(change) = next(Situation { request: &request, ..situation })? else {
            return Ok(None);
        };
        self.use_permits(&change)?;
        self.begin(situation, change, 0)
    }

    /// The part of the request that this run still has to carry out.
    fn remaining_request(&self, request: &ResolvedRequest) -> ResolvedRequest {
        let mut request = request.after(&self.finished);

        // Drop the request for a restore unless one is still permitted. Otherwise, a run that only
        // finishes an interrupted restore would then plan a new one.
        if self.permits.iter().all(|permit| permit.kind != ChangeKind::Restore) {
            request.restore = None;
        }

        // A move to TLS that has failed before any member stopped needs no rollback.
        if self.abandoned.is_some() && request.tls == Some(TlsRequest::Prepared) {
            request.tls = Some(TlsRequest::RolledBack);
        }
        request
    }

    /// Uses up all permits that a change needs, or none if one is missing.
    fn use_permits(&mut self, change: &Change) -> Result<(), Reason> {
        let mut unused = self.permits.clone();
        for needed in Permit::all_for(change) {
            let Some(index) = unused.iter().position(|permit| *permit == needed) else {
                let rejection = self.expected_blocker.filter(|reason| reason.rejects_file());
                return Err(rejection.unwrap_or(Reason::NotReviewed));
            };
            unused.remove(index);
        }
        self.permits = unused;
        Ok(())
    }

    fn begin(
        &mut self,
        situation: Situation<'_>,
        change: Change,
        index: usize,
    ) -> Result<Option<Round>, Reason> {
        let Some(&actions) = change.kind.rounds().get(index) else { return Ok(None) };

        let mut nodes = change.nodes.clone();
        if actions == [Action::FetchData] {
            nodes = vec![tls_move::newest(situation).ok_or(Reason::TlsMoveUnfinished)?];
        }
        if actions == [Action::Download] {
            // All nodes have the release before the first member stops.
            let later = self.permits.iter().filter(|permit| permit.kind == change.kind);
            nodes.extend(later.filter_map(|permit| permit.node));
        }

        self.current = Some((change.clone(), index + 1));
        Ok(Some(Round { change, actions, nodes }))
    }
}

/// Checks that a change which has begun can continue with these actions.
fn check_later_round(
    situation: Situation<'_>,
    change: &Change,
    actions: &[Action],
) -> Result<(), Reason> {
    if let Some(node) = change.nodes.iter().find(|node| situation.node(**node).is_none()) {
        return Err(Reason::NotReached(*node));
    }

    // Check again before each round, except one that starts etcd: a member that was added has to
    // start, whatever has happened since.
    if situation.rules.has(Rule::AskAgain) && !actions.contains(&Action::Start) {
        guard::check(situation, change)?;
    }

    // Without the member list, the joining node's settings would start a new cluster.
    if actions.contains(&Action::WriteJoinSettings) && !situation.observed.has_member_list {
        return Err(Reason::NoQuorum);
    }
    Ok(())
}

/// A member that already runs at its new address needs no restart there.
pub(super) fn is_redundant(situation: Situation<'_>, change: &Change, actions: &[Action]) -> bool {
    let has_arrived =
        |index: &NodeIndex| situation.node(*index).is_some_and(|node| node.old_address.is_none());
    change.kind == ChangeKind::MoveAddress
        && actions.contains(&Action::Switch)
        && change.nodes.iter().all(has_arrived)
}
