//! Asks every member who the leader is.

use std::collections::BTreeMap;

use super::{EVERY, Shared, connect};
use crate::{
    cluster::{Member, MemberId, MemberName},
    engine::etcd::{connection::post, response::StatusResponse},
    event::drill::Drilled,
    ssh::{Host, HostError, https::TlsClient},
    steps::verify,
};

/// What a member said: who it is, who leads, its term, and how far its log is.
#[derive(Clone, Copy, PartialEq, Eq)]
struct RaftStatus {
    id: MemberId,
    leader: Option<MemberId>,
    term: u64,
    index: u64,
}

/// Asks every member who leads, again and again.
pub(super) fn look(
    shared: &Shared,
    _: &Member,
    host: &mut dyn Host,
    tls: &TlsClient,
) -> Result<(), HostError> {
    let members = &shared.config.cluster.members;
    let mut known: BTreeMap<MemberName, Option<(Option<MemberId>, u64)>> = BTreeMap::new();
    let mut led: Option<(MemberId, u64)> = None;
    let mut behind: Vec<MemberName> = Vec::new();
    loop {
        let mut now: BTreeMap<&MemberName, RaftStatus> = BTreeMap::new();
        for member in members {
            let said = match connect(host, tls, member.address)? {
                Some(mut line) => {
                    line.call(&post(verify::status(shared.version))).ok().as_ref().map(raft_status)
                }
                None => None,
            };
            if shared.cancel.is_cancelled() {
                return Ok(());
            }
            let brief = said.map(|s| (s.leader, s.term));
            if known.insert(member.name.clone(), brief) != Some(brief) {
                let (leader, term) = brief.unwrap_or_default();
                let (node, up) = (member.name.clone(), said.is_some());
                if !up && !behind.contains(&node) {
                    behind.push(node.clone());
                }
                shared.tell(Drilled::Member { node, up, leader, term });
            }
            if let Some(said) = said {
                now.insert(&member.name, said);
            }
        }
        for (id, term) in now.values().filter_map(|s| Some((s.leader?, s.term))) {
            let follow = |s: &&RaftStatus| (s.leader, s.term) == (Some(id), term);
            let quorum = now.values().filter(follow).count() > members.len() / 2;
            // By what it says itself: one that has joined again has an ID that nobody could calculate.
            let leader = now.iter().find(|(_, said)| said.id == id && follow(said));
            if let (true, Some((node, _))) = (quorum && led != Some((id, term)), leader) {
                led = Some((id, term));
                let followers = now.iter().filter(|(name, s)| follow(s) && *name != node);
                let followers = followers.map(|(name, _)| (*name).clone()).collect();
                shared.tell(Drilled::Leads { node: (*node).clone(), term, followers });
            }
        }
        // Whoever was away has caught up when its log is as long as all others' were in this round, and
        // all follow one leader: then nobody's last word is of an election.
        let furthest = now.values().map(|s| s.index).max().unwrap_or_default();
        let mut led_by = now.values().map(|s| (s.leader, s.term));
        let first = led_by.next().filter(|(leader, _)| leader.is_some());
        let agreed = first.is_some_and(|first| led_by.all(|other| other == first));
        behind.retain(|name| {
            let there = now.get(name).filter(|s| agreed && s.index + 20 >= furthest);
            if let Some(said) = there {
                shared.tell(Drilled::CaughtUp { node: name.clone(), index: said.index });
            }
            there.is_none()
        });
        if shared.cancel.sleep(EVERY) {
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
