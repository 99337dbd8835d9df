//! A member's state from `/health` and `/metrics`, which etcd serves without a user even if its
//! authentication is on.

use std::collections::BTreeSet;

use serde::Deserialize;

use super::Status;
use crate::{
    cluster::{ClusterId, MemberId, MemberName},
    logic::{
        steps::verify::gauge,
        survey::{MemberAnswer, observation::KnownMember},
    },
};

#[derive(Deserialize)]
struct HealthResponse {
    health: String,
    /// Since etcd 3.5.
    reason: Option<String>,
}

/// `cluster` is from `cluster.lock`. `None` for a member whose ID is not in `listed`,
/// and for one that is unhealthy without showing why.
pub fn observation(
    node: &MemberName,
    cluster: ClusterId,
    listed: &[KnownMember],
    metrics: &str,
    health: &str,
) -> Option<MemberAnswer> {
    let id = own_id(metrics)?;
    if listed.iter().all(|entry| entry.id != id) {
        return None;
    }

    let HealthResponse { health, reason } = serde_json::from_str(health).ok()?;
    let alarm = ["NOSPACE", "CORRUPT"]
        .into_iter()
        .find(|alarm| reason.as_ref().is_some_and(|reason| reason.contains(alarm)));
    let has_leader = gauge(metrics, "etcd_server_has_leader")? == 1;
    if has_leader && health != "true" && alarm.is_none() {
        return None;
    }

    let is_leader = gauge(metrics, "etcd_server_is_leader")? == 1;
    let version = label(metrics, "etcd_server_version{server_version=")?.parse().ok()?;
    let mut answer = MemberAnswer {
        leader: is_leader.then_some(id),
        db_bytes: gauge(metrics, "etcd_mvcc_db_total_size_in_bytes")?,
        serves_reads: has_leader,
        members: listed.to_vec(),
        lacks_gateway: true,
        ..MemberAnswer::new(node.clone(), cluster, id, version)
    };
    if let Some(alarm) = alarm {
        answer.add_error(alarm.to_owned());
    }
    Some(answer)
}

/// Whether this member and the peers that it is connected to are exactly those in `listed`.
pub fn confirms_members(listed: &[KnownMember], metrics: &str) -> bool {
    let connections = metrics
        .lines()
        .filter_map(|line| line.strip_prefix("etcd_network_active_peers{")?.strip_suffix("} 1"));
    // The labels are `Local="ID",Remote="ID"`.
    let peers = connections.filter_map(|labels| labels.split('"').nth(3));
    let ids: BTreeSet<_> = peers.filter_map(parse_id).chain(own_id(metrics)).collect();
    ids == listed.iter().map(|entry| entry.id).collect()
}

fn own_id(metrics: &str) -> Option<MemberId> {
    parse_id(label(metrics, "etcd_server_id{server_id=")?)
}

fn parse_id(hex: &str) -> Option<MemberId> {
    u64::from_str_radix(hex, 16).ok().map(MemberId)
}

/// The quoted value that follows `prefix`.
fn label<'a>(metrics: &'a str, prefix: &str) -> Option<&'a str> {
    metrics.lines().find_map(|line| line.strip_prefix(prefix))?.split('"').nth(1)
}

impl Status {
    /// The metrics of a follower do not name its leader, so it gets the one that another member names.
    pub(crate) fn complete_leaders(&mut self) {
        let leader = self.answers().filter(|seen| seen.serves_reads).find_map(|seen| seen.leader);
        let answers = self.members.iter_mut().filter_map(|member| member.response.as_mut().ok());
        for seen in answers.filter(|seen| seen.serves_reads && seen.term.is_none()) {
            seen.leader = seen.leader.or(leader);
        }
    }
}
