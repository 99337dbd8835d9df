//! A member's state from `/health` and `/metrics`. etcd serves them without a user even if its
//! authentication is on, and on its metrics port without a certificate.

use std::collections::BTreeSet;

use serde::Deserialize;

use super::Status;
use crate::{
    base::words::list,
    cluster::{Address, ClusterId, Member, MemberId, MemberName},
    logic::{
        steps::verify::gauge,
        survey::{MemberAnswer, member_answer::AlarmKind, observation::KnownMember},
    },
};

#[derive(Deserialize)]
struct HealthResponse {
    health: String,
    /// Since etcd 3.5.
    reason: Option<String>,
}

/// The result of `/health`, which looks for an alarm, and then makes a linearizable read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HealthCheck {
    Passed,
    Alarm(AlarmKind),
    Failed,
}

impl HealthCheck {
    const ALARMS: [AlarmKind; 2] = [AlarmKind::NoSpace, AlarmKind::Corrupt];

    /// `first` is the response to `/health`, unless that has timed out. `get` requests another path.
    pub fn of(first: Option<String>, mut get: impl FnMut(&str) -> Option<String>) -> Self {
        let parse = |text: Option<String>| serde_json::from_str::<HealthResponse>(&text?).ok();
        let Some(HealthResponse { health, reason }) = parse(first) else { return Self::Failed };
        if health == "true" {
            return Self::Passed;
        }
        if let Some(reason) = reason {
            let named = Self::ALARMS.into_iter().find(|alarm| reason.contains(&alarm.to_string()));
            return named.map_or(Self::Failed, Self::Alarm);
        }

        // etcd 3.4 gives no reason, but can leave an alarm out of the check.
        let mut passes = |path: &str| Some(parse(get(path))?.health == "true");
        for alarm in Self::ALARMS {
            match passes(&format!("/health?exclude={alarm}")) {
                // An election that has just ended would look the same.
                Some(true) if passes("/health") == Some(false) => return Self::Alarm(alarm),
                Some(true) => return Self::Passed,
                Some(false) => {}
                None => break,
            }
        }
        Self::Failed
    }
}

/// `cluster` is from `cluster.lock`. `None` for a member whose ID is not in `listed`.
pub fn observation(
    node: &MemberName,
    cluster: ClusterId,
    listed: &[KnownMember],
    metrics: &str,
    health: &HealthCheck,
) -> Option<MemberAnswer> {
    let id = own_id(metrics)?;
    let mut members = listed.to_vec();
    let entry = members.iter_mut().find(|entry| entry.id == id)?;
    // etcd 3.3 has no learners.
    entry.learner = gauge(metrics, "etcd_server_is_learner") == Some(1);

    let has_leader = gauge(metrics, "etcd_server_has_leader")? == 1;
    let is_leader = gauge(metrics, "etcd_server_is_leader")? == 1;
    let version = label(metrics, "etcd_server_version{server_version=")?.parse().ok()?;
    let mut answer = MemberAnswer {
        leader: is_leader.then_some(id),
        db_bytes: gauge(metrics, "etcd_mvcc_db_total_size_in_bytes")?,
        serves_reads: has_leader && *health != HealthCheck::Failed && !entry.learner,
        members,
        revision: gauge(metrics, "etcd_debugging_mvcc_current_revision"),
        raft_index: gauge(metrics, "etcd_server_proposals_committed_total"),
        applied_index: gauge(metrics, "etcd_server_proposals_applied_total"),
        peers: active_peers(metrics),
        lacks_gateway: true,
        ..MemberAnswer::new(node.clone(), cluster, id, version)
    };
    if let HealthCheck::Alarm(alarm) = health {
        answer.add_error(alarm.to_string());
    }
    Some(answer)
}

/// The `locked` members, with the `id` that `member` has now. A member gets a new ID when it joins
/// again, and shows that it is in this cluster by its peers. `None` if it does not.
pub fn list_with(
    member: &Member,
    id: MemberId,
    locked: &[KnownMember],
    metrics: &str,
) -> Option<Vec<KnownMember>> {
    let is_locked = |id: &MemberId| locked.iter().any(|entry| entry.id == *id);
    let mut listed = locked.to_vec();
    if is_locked(&id) {
        return Some(listed);
    }
    if !active_peers(metrics)?.iter().any(is_locked) {
        return None;
    }

    let has_address = |url: &String| Address::in_url(url) == Some(member.address);
    listed.retain(|entry| {
        entry.name != member.name.as_str() && !entry.peer_urls.iter().any(has_address)
    });
    listed.push(KnownMember {
        id,
        name: member.name.to_string(),
        peer_urls: vec![member.address.peer_url()],
        client_urls: Vec::new(),
        learner: false,
    });
    Some(listed)
}

/// Whether the member serves alone, although its list has other voters. It keeps its ID after
/// `--force-new-cluster`, and the metrics have no cluster ID.
pub fn has_split_off(seen: &MemberAnswer) -> bool {
    let has_other_voter = seen.members.iter().any(|entry| entry.id != seen.id && !entry.learner);
    let is_alone = seen.peers.as_ref().is_none_or(BTreeSet::is_empty);
    // With an alarm, no read has confirmed the quorum.
    let has_quorum = seen.serves_reads && seen.alarms.is_empty();
    has_quorum && seen.leader == Some(seen.id) && is_alone && has_other_voter
}

/// The peers that the member is connected to. `None` if the metrics name no peer at all: etcd adds
/// each when it first connects.
pub fn active_peers(metrics: &str) -> Option<BTreeSet<MemberId>> {
    // A sample is `{Local="ID",Remote="ID"} 1`. A member that has joined can count a peer twice.
    let samples =
        metrics.lines().filter_map(|line| line.strip_prefix("etcd_network_active_peers{"));
    let mut samples = samples.peekable();
    samples.peek()?;
    let active = samples.filter(|sample| !sample.ends_with("} 0"));
    Some(active.filter_map(|sample| parse_id(sample.split('"').nth(3)?)).collect())
}

/// Whether this member and the peers that it is connected to are exactly those in `listed`.
pub fn confirms_members(listed: &[KnownMember], metrics: &str) -> bool {
    let mut ids = active_peers(metrics).unwrap_or_default();
    ids.extend(own_id(metrics));
    ids == listed.iter().map(|entry| entry.id).collect()
}

pub fn own_id(metrics: &str) -> Option<MemberId> {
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

    /// Sentences about what a poll of the metrics ports leaves unchecked. The `shown` members have
    /// presented their certificates.
    pub(crate) fn metrics_port_notes(&self, shown: &[&MemberName]) -> Vec<String> {
        let is_known = |id: &MemberId| {
            self.answers().any(|seen| seen.members.iter().any(|entry| entry.id == *id))
        };
        let mut peers = self.answers().filter_map(|seen| seen.peers.as_ref()).flatten();
        let newcomer = (!peers.all(is_known)).then_some(
            "The cluster has a member that this folder does not know, and that was not checked. \
             Get the newer folder, with its cluster.lock.",
        );
        let limits = self.answers().next().map(|_| {
            "This computer has no key, so quorate asked the metrics port. Not checked: whether a \
             write completes, and etcd's member list."
        });

        let is_unseen = |node: &&MemberName| !shown.contains(node);
        let unseen: Vec<_> = self.serving().map(|seen| &seen.node).filter(is_unseen).collect();
        let expiry = (!unseen.is_empty()).then(|| {
            format!(
                "Not checked on {}: when its certificate expires, which only the client port shows.",
                list(&unseen)
            )
        });
        newcomer.into_iter().chain(limits).map(String::from).chain(expiry).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{cluster::file::tests::lab, logic::status::tests::status};

    const PASSED: &str = r#"{"health":"true"}"#;
    const FAILED: &str = r#"{"health":"false"}"#;

    fn peers(samples: &[(&str, u8)]) -> String {
        let line = |(id, value): &(&str, u8)| {
            format!("etcd_network_active_peers{{Local=\"9\",Remote=\"{id}\"}} {value}")
        };
        samples.iter().map(line).collect::<Vec<_>>().join("\n")
    }

    #[test]
    fn an_alarm_is_told_from_a_lost_quorum_with_or_without_a_reason() {
        use HealthCheck::{Alarm, Failed, Passed};
        for (responses, expected) in [
            (&[PASSED][..], Passed),
            (&[], Failed),
            (&[r#"{"health":"false","reason":"ALARM NOSPACE"}"#], Alarm(AlarmKind::NoSpace)),
            (&[r#"{"health":"false","reason":"RAFT NO LEADER"}"#, PASSED], Failed),
            (&[FAILED, PASSED, FAILED], Alarm(AlarmKind::NoSpace)),
            (&[FAILED, FAILED, PASSED, FAILED], Alarm(AlarmKind::Corrupt)),
            (&[FAILED, FAILED, FAILED], Failed),
            (&[FAILED, PASSED, PASSED], Passed),
        ] {
            let mut rest = responses.iter().map(ToString::to_string);
            assert_eq!(HealthCheck::of(rest.next(), |_| rest.next()), expected, "{responses:?}");
        }
    }

    #[test]
    fn metrics_without_a_peer_leave_the_links_unknown() {
        assert_eq!(active_peers("etcd_server_has_leader 1"), None);
        let active = active_peers(&peers(&[("a", 1), ("b", 0), ("c", 2)]));
        assert_eq!(active, Some([MemberId(10), MemberId(12)].into()));
    }

    #[test]
    fn a_new_id_is_accepted_only_with_a_peer_from_the_lock() {
        let member = Member { name: "n3".parse().unwrap(), ..lab().members[0].clone() };
        let status = status(&[Ok(true), Ok(true), Ok(true)]);
        let ids = |id, metrics: &str| {
            let listed = list_with(&member, MemberId(id), status.member_list(), metrics)?;
            Some(listed.iter().map(|entry| entry.id.0).collect::<Vec<_>>())
        };
        assert_eq!(ids(3, ""), Some(vec![1, 2, 3]));
        assert_eq!(ids(9, &peers(&[("1", 1)])), Some(vec![1, 2, 9]));
        assert_eq!(ids(9, &peers(&[("8", 1)])), None);
        assert_eq!(ids(9, ""), None);
    }

    #[test]
    fn a_leader_without_peers_has_split_off_unless_it_is_the_only_voter() {
        for (members, peers, expected) in
            [(3, None, true), (3, Some([MemberId(2)].into()), false), (1, None, false)]
        {
            let mut status = status(&vec![Ok(true); members]);
            let seen = MemberAnswer { peers, ..status.members.remove(0).response.unwrap() };
            assert_eq!(has_split_off(&seen), expected, "{seen:?}");
        }
    }

    #[test]
    fn a_peer_that_the_folder_does_not_know_gets_a_note() {
        for (peer, is_noted) in [(2, false), (9, true)] {
            let mut status = status(&[Ok(true), Ok(true)]);
            status.members[0].response.as_mut().unwrap().peers = Some([MemberId(peer)].into());
            let notes = status.metrics_port_notes(&[]);
            assert_eq!(notes[0].contains("does not know"), is_noted, "{notes:?}");
        }
    }
}
