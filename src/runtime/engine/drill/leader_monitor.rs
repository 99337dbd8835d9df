//! Tracks leader elections during a drill.

use std::collections::BTreeMap;

use super::context::{ClientContext, REQUEST_INTERVAL, connect};
use crate::{
    cluster::{Member, MemberId, MemberName},
    event::drill::Drilled,
    logic::{steps::verify, survey::response::StatusResponse},
    runtime::{
        engine::etcd::{connection::post, identity::TlsIdentity},
        ssh::{Host, HostError},
    },
};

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
    let members = &shared.config.cluster.members;
    let mut last_reported: BTreeMap<MemberName, Option<(Option<MemberId>, u64)>> = BTreeMap::new();
    let mut last_leader: Option<(MemberId, u64)> = None;
    let mut behind: Vec<MemberName> = Vec::new();
    loop {
        let mut statuses: BTreeMap<&MemberName, RaftStatus> = BTreeMap::new();
        for member in members {
            let status = match connect(host, tls, member)? {
                Some(mut connection) => connection
                    .call(&post(verify::status(shared.version)))
                    .ok()
                    .as_ref()
                    .map(raft_status),
                None => None,
            };
            if shared.cancel.is_cancelled() {
                return Ok(());
            }
            let leadership = status.map(|s| (s.leader, s.term));
            if last_reported.insert(member.name.clone(), leadership) != Some(leadership) {
                let (leader, term) = leadership.unwrap_or_default();
                let node = member.name.clone();
                let up = status.is_some();
                if !up && !behind.contains(&node) {
                    behind.push(node.clone());
                }
                shared.emit(Drilled::Member { node, up, leader, term });
            }
            if let Some(status) = status {
                statuses.insert(&member.name, status);
            }
        }
        for (id, term) in statuses.values().filter_map(|s| Some((s.leader?, s.term))) {
            let follow = |s: &&RaftStatus| (s.leader, s.term) == (Some(id), term);
            let quorum = statuses.values().filter(follow).count() > members.len() / 2;
            // Match on the reported ID, because a rejoined member's ID cannot be predicted.
            let leader = statuses.iter().find(|(_, status)| status.id == id && follow(status));
            if let (true, Some((node, _))) = (quorum && last_leader != Some((id, term)), leader) {
                last_leader = Some((id, term));
                let followers = statuses.iter().filter(|(name, s)| follow(s) && *name != node);
                let followers = followers.map(|(name, _)| (*name).clone()).collect();
                shared.emit(Drilled::Leads { node: (*node).clone(), term, followers });
            }
        }
        // A member has caught up when its Raft index is close to the highest. Also wait until all
        // agree on the leader, so that no member's last reported state is mid-election.
        let max_index = statuses.values().map(|s| s.index).max().unwrap_or_default();
        let mut leaders = statuses.values().map(|s| (s.leader, s.term));
        let first = leaders.next().filter(|(leader, _)| leader.is_some());
        let agreed = first.is_some_and(|first| leaders.all(|other| other == first));
        behind.retain(|name| {
            let caught_up = statuses.get(name).filter(|s| agreed && s.index + 20 >= max_index);
            if let Some(status) = caught_up {
                shared.emit(Drilled::CaughtUp { node: name.clone(), index: status.index });
            }
            caught_up.is_none()
        });
        if shared.cancel.sleep(REQUEST_INTERVAL) {
            return Ok(());
        }
    }
}

fn raft_status(status: &StatusResponse) -> RaftStatus {
    RaftStatus {
        id: MemberId(status.header.member_id),
        leader: status.leader(),
        term: status.header.raft_term,
        index: status.raft_index,
    }
}
