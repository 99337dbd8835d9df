//! Tracks leader elections during a drill.

use std::collections::BTreeMap;

use super::context::{ClientContext, REQUEST_INTERVAL, connect};
use crate::{
    cluster::{Member, MemberId, MemberName},
    logic::{record::drill::DrillEvent, steps::verify, survey::response::StatusResponse},
    runtime::{
        engine::etcd::{connection::post, identity::TlsIdentity},
        ssh::{Host, HostError},
    },
};

/// A member has caught up when its Raft index is within this many entries of the highest.
const MAX_LAG: u64 = 20;

/// The members that have answered one poll.
type Statuses<'a> = BTreeMap<&'a MemberName, RaftStatus>;

#[derive(Clone, Copy, PartialEq, Eq)]
struct RaftStatus {
    id: MemberId,
    leader: Option<MemberId>,
    term: u64,
    index: u64,
}

/// Polls every member, and reports outages, new leaders and members that have caught up.
pub(super) fn poll(
    shared: &ClientContext,
    _: &Member,
    host: &mut dyn Host,
    tls: &TlsIdentity,
) -> Result<(), HostError> {
    let mut monitor =
        Monitor { shared, last_reported: BTreeMap::new(), last_leader: None, behind: Vec::new() };
    loop {
        let mut statuses = Statuses::new();
        for member in &shared.config.cluster.members {
            let status = query_status(shared, host, tls, member)?;
            if shared.cancel.is_cancelled() {
                return Ok(());
            }
            monitor.report_member(&member.name, status);
            if let Some(status) = status {
                statuses.insert(&member.name, status);
            }
        }

        monitor.report_new_leader(&statuses);
        monitor.report_caught_up(&statuses);
        if shared.cancel.sleep(REQUEST_INTERVAL) {
            return Ok(());
        }
    }
}

/// Remembers what was reported, so that only changes are.
struct Monitor<'a> {
    shared: &'a ClientContext,
    /// Each member's leader and term, or `None` if it was down.
    last_reported: BTreeMap<MemberName, Option<(Option<MemberId>, u64)>>,
    last_leader: Option<(MemberId, u64)>,
    /// Members that were down, and have not caught up since.
    behind: Vec<MemberName>,
}

impl Monitor<'_> {
    fn report_member(&mut self, node: &MemberName, status: Option<RaftStatus>) {
        let leadership = status.map(|status| (status.leader, status.term));
        if self.last_reported.insert(node.clone(), leadership) == Some(leadership) {
            return;
        }

        let up = status.is_some();
        if !up && !self.behind.contains(node) {
            self.behind.push(node.clone());
        }
        let (leader, term) = leadership.unwrap_or_default();
        self.shared.emit(DrillEvent::Member { node: node.clone(), up, leader, term });
    }

    /// Reports a leader once a quorum follows it.
    fn report_new_leader(&mut self, statuses: &Statuses<'_>) {
        let member_count = self.shared.config.cluster.members.len();
        for (id, term) in statuses.values().filter_map(|status| Some((status.leader?, status.term)))
        {
            let following = || {
                statuses
                    .iter()
                    .filter(|(_, status)| status.leader == Some(id) && status.term == term)
            };
            let has_quorum = following().count() > member_count / 2;
            if !has_quorum || self.last_leader == Some((id, term)) {
                continue;
            }
            // Match on the reported ID, because a rejoined member's ID cannot be predicted.
            let Some((&leader, _)) = following().find(|(_, status)| status.id == id) else {
                continue;
            };

            self.last_leader = Some((id, term));
            let followers = following().map(|(&name, _)| name).filter(|name| *name != leader);
            let followers = followers.cloned().collect();
            self.shared.emit(DrillEvent::Leads { node: leader.clone(), term, followers });
        }
    }

    /// Waits until all agree on the leader, so that no member's last reported state is mid-election.
    fn report_caught_up(&mut self, statuses: &Statuses<'_>) {
        let mut leaders = statuses.values().map(|status| (status.leader, status.term));
        let first = leaders.next().filter(|(leader, _)| leader.is_some());
        let all_agree = first.is_some_and(|first| leaders.all(|other| other == first));
        if !all_agree {
            return;
        }

        let max_index = statuses.values().map(|status| status.index).max().unwrap_or_default();
        self.behind.retain(|name| {
            let caught_up = statuses.get(name).filter(|status| status.index + MAX_LAG >= max_index);
            if let Some(status) = caught_up {
                self.shared.emit(DrillEvent::CaughtUp { node: name.clone(), index: status.index });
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
