//! Tracks elections and commit indexes during a drill.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::PoisonError,
};

use itertools::Itertools;

use super::{
    Experiment, NetworkPhase,
    context::{ClientContext, REQUEST_INTERVAL, connect},
};
use crate::{
    cluster::{Member, MemberId, MemberName, quorum},
    logic::{record::drill::DrillEvent, steps::verify, survey::response::StatusResponse},
    runtime::{
        engine::etcd::{connection::post, identity::TlsIdentity},
        ssh::{Host, HostError},
    },
};

/// A member has caught up when its Raft index is within this many entries of the highest.
const MAX_LAG: u64 = 20;

#[derive(Clone, Copy, PartialEq, Eq)]
struct RaftStatus {
    id: MemberId,
    leader: Option<MemberId>,
    term: u64,
    index: u64,
}

/// Polls the members on this node's side, and reports outages, new leaders, commit indexes and
/// members that have caught up.
pub(super) fn poll(
    shared: &ClientContext,
    own: &Member,
    host: &mut dyn Host,
    tls: &TlsIdentity,
) -> Result<(), HostError> {
    let monitor = || shared.monitor.lock().unwrap_or_else(PoisonError::into_inner);
    let mut last_indexes = BTreeMap::new();
    loop {
        let mut indexes = BTreeMap::new();
        for member in shared.side_of(own) {
            let status = query_status(shared, host, tls, member)?;
            if shared.cancel.is_cancelled() {
                return Ok(());
            }
            monitor().report_member(shared, &member.name, status);
            indexes.extend(status.map(|status| (member.name.clone(), status.index)));
        }

        if indexes != last_indexes {
            last_indexes.clone_from(&indexes);
            shared.emit(DrillEvent::Committed { indexes });
        }
        monitor().report_new_leader(shared);
        monitor().report_caught_up(shared);
        if shared.cancel.sleep(REQUEST_INTERVAL) {
            return Ok(());
        }
    }
}

/// What the polls of all sides have found. It remembers what was reported, so that only changes are.
#[derive(Default)]
pub(super) struct Monitor {
    /// `None` for a member that has not answered the latest poll.
    statuses: BTreeMap<MemberName, Option<RaftStatus>>,
    last_leader: Option<(MemberId, u64)>,
    /// Members that were down or cut off, and have not caught up since.
    behind: BTreeSet<MemberName>,
}

impl Monitor {
    fn answers(&self) -> impl Iterator<Item = (&MemberName, RaftStatus)> {
        self.statuses.iter().filter_map(|(name, status)| Some((name, (*status)?)))
    }

    fn report_member(
        &mut self,
        shared: &ClientContext,
        node: &MemberName,
        status: Option<RaftStatus>,
    ) {
        let up = status.is_some();
        if !up {
            self.behind.insert(node.clone());
        }

        let leadership = |status: Option<RaftStatus>| status.map(|s| (s.leader, s.term));
        let before = self.statuses.insert(node.clone(), status);
        if before.map(leadership) != Some(leadership(status)) {
            let (leader, term) = leadership(status).unwrap_or_default();
            shared.emit(DrillEvent::Member { node: node.clone(), up, leader, term });
        }
    }

    /// Reports a leader once a quorum follows it.
    fn report_new_leader(&mut self, shared: &ClientContext) {
        // Match on the reported ID, because a rejoined member's ID cannot be predicted.
        let leaders = self.answers().filter(|(_, status)| status.leader == Some(status.id));
        let Some((leader, RaftStatus { id, term, .. })) = leaders.max_by_key(|(_, s)| s.term)
        else {
            return;
        };
        let followers = self.answers().filter(|(name, status)| {
            *name != leader && status.leader == Some(id) && status.term == term
        });
        let followers: Vec<_> = followers.map(|(name, _)| name.clone()).collect();

        let has_quorum = followers.len() + 1 >= quorum(shared.config.cluster.members.len());
        if has_quorum && self.last_leader != Some((id, term)) {
            shared.emit(DrillEvent::Leads { node: leader.clone(), term, followers });
            self.last_leader = Some((id, term));
        }
    }

    /// Waits until all agree on the leader, so that no member's last reported state is mid-election.
    fn report_caught_up(&mut self, shared: &ClientContext) {
        // Until they time out, the members that are cut off agree with the others.
        let phase = shared.board.lock().phase;
        if let Experiment::Split(sides) = &shared.experiment
            && phase < NetworkPhase::Healed
        {
            return self.behind.extend(sides.minority.iter().cloned());
        }

        let agreed =
            self.answers().map(|(_, status)| (status.leader, status.term)).all_equal_value();
        if !matches!(agreed, Ok((Some(_), _))) {
            return;
        }

        let max_index = self.answers().map(|(_, status)| status.index).max().unwrap_or_default();
        self.behind.retain(|name| {
            let status = self.statuses.get(name).copied().flatten();
            let caught_up = status.filter(|status| status.index + MAX_LAG >= max_index);
            if let Some(status) = caught_up {
                shared.emit(DrillEvent::CaughtUp { node: name.clone(), index: status.index });
            }
            caught_up.is_none()
        });
    }
}

/// Returns `None` if the member does not answer.
fn query_status(
    shared: &ClientContext,
    host: &mut dyn Host,
    tls: &TlsIdentity,
    member: &Member,
) -> Result<Option<RaftStatus>, HostError> {
    let Some(mut connection) = connect(host, tls, member)? else { return Ok(None) };
    let response = connection.call(&post(verify::status(shared.version)));
    Ok(response.ok().as_ref().map(raft_status))
}

fn raft_status(status: &StatusResponse) -> RaftStatus {
    RaftStatus {
        id: MemberId(status.header.member_id),
        leader: status.leader(),
        term: status.header.raft_term,
        index: status.raft_index,
    }
}
