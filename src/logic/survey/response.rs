//! etcd's JSON responses, from the gateway, the peer port or `etcdctl -w json`.
//!
//! All three omit zero values. The gateway encodes 64-bit integers as strings, and the other two
//! as numbers.

use openssl::base64::{decode_block, encode_block};
use serde::{Deserialize, Deserializer, de::Error};
use serde_json::Value;

use crate::{
    cluster::{ClusterId, MemberId, MemberName},
    logic::survey::{MemberAnswer, observation::KnownMember},
};

/// The response to `GET /version`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct VersionResponse {
    #[serde(rename = "etcdserver")]
    pub(crate) server: String,
    #[serde(rename = "etcdcluster")]
    cluster: String,
}

impl VersionResponse {
    /// A member learns the cluster version only once a leader has been elected.
    pub(crate) fn has_cluster_version(&self) -> bool {
        self.cluster != "not_decided"
    }
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct Header {
    #[serde(deserialize_with = "integer")]
    cluster_id: u64,
    #[serde(deserialize_with = "integer")]
    pub(crate) member_id: u64,
    #[serde(deserialize_with = "integer")]
    pub(crate) revision: u64,
    #[serde(deserialize_with = "integer")]
    pub(crate) raft_term: u64,
}

/// The response to `maintenance/status`.
#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct StatusResponse {
    pub(crate) header: Header,
    version: String,
    #[serde(deserialize_with = "integer")]
    db_size: u64,
    #[serde(deserialize_with = "integer")]
    leader: u64,
    #[serde(deserialize_with = "integer")]
    pub(crate) raft_index: u64,
    /// Added in etcd 3.4.
    #[serde(deserialize_with = "integer")]
    raft_applied_index: u64,
    /// Includes the active alarms. Added in etcd 3.4.
    errors: Option<Vec<String>>,
    is_learner: bool,
    /// Added in etcd 3.6.
    downgrade_info: Option<DowngradeInfo>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default, rename_all = "camelCase")]
struct DowngradeInfo {
    enabled: bool,
    target_version: String,
}

impl StatusResponse {
    /// If the member is a learner: a member list with nothing but its own entry.
    pub(crate) fn list_of_learner(&self) -> Option<MemberListResponse> {
        let entry = ListedMember { id: self.header.member_id, is_learner: true, ..<_>::default() };
        self.is_learner.then(|| MemberListResponse { members: Some(vec![entry]) })
    }

    pub(crate) fn leader(&self) -> Option<MemberId> {
        (self.leader != 0).then_some(MemberId(self.leader))
    }

    /// Combines the status with the member list. Returns `None` if either is not from etcd.
    pub(crate) fn answer(
        &self,
        node: &MemberName,
        list: MemberListResponse,
    ) -> Option<MemberAnswer> {
        let Header { cluster_id, member_id, revision, raft_term } = self.header;
        let (cluster, id) = (ClusterId(cluster_id), MemberId(member_id));
        // These counters start at 1.
        let if_reported = |counter| (counter != 0).then_some(counter);
        let downgrade = self.downgrade_info.as_ref().filter(|info| info.enabled);

        let mut answer = MemberAnswer {
            leader: self.leader(),
            term: Some(raft_term),
            db_bytes: self.db_size,
            members: list.members?.into_iter().map(KnownMember::from).collect(),
            revision: if_reported(revision),
            raft_index: if_reported(self.raft_index),
            applied_index: if_reported(self.raft_applied_index),
            downgrade: downgrade.and_then(|info| info.target_version.parse().ok()),
            ..MemberAnswer::new(node.clone(), cluster, id, self.version.parse().ok()?)
        };
        for error in self.errors.iter().flatten() {
            answer.add_error(error.clone());
        }
        Some(answer)
    }
}

/// One entry in the output of `etcdctl endpoint status`.
#[derive(Debug, Deserialize)]
pub(crate) struct EndpointStatus {
    #[serde(rename = "Status")]
    pub(crate) status: StatusResponse,
}

/// The response to `cluster/member/list`.
#[derive(Debug, Default, Deserialize)]
pub(crate) struct MemberListResponse {
    pub(crate) members: Option<Vec<ListedMember>>,
}

/// An entry of the member list, or of `GET /members` on the peer port.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct ListedMember {
    #[serde(alias = "ID", deserialize_with = "integer")]
    id: u64,
    name: String,
    #[serde(rename = "peerURLs")]
    peer_urls: Option<Vec<String>>,
    #[serde(rename = "clientURLs")]
    client_urls: Option<Vec<String>>,
    #[serde(rename = "isLearner")]
    is_learner: bool,
}

impl From<ListedMember> for KnownMember {
    fn from(member: ListedMember) -> Self {
        Self {
            id: MemberId(member.id),
            name: member.name,
            peer_urls: member.peer_urls.unwrap_or_default(),
            client_urls: member.client_urls.unwrap_or_default(),
            learner: member.is_learner,
        }
    }
}

/// The response to `maintenance/alarm`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct AlarmResponse {
    alarms: Vec<Alarm>,
}

#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Alarm {
    #[serde(rename = "memberID", deserialize_with = "integer")]
    member_id: u64,
    #[serde(rename = "alarm")]
    kind: String,
}

impl AlarmResponse {
    /// Formats the alarms as etcd 3.4 and later do in the errors of a status.
    pub(crate) fn status_errors(&self) -> impl Iterator<Item = String> {
        self.alarms.iter().map(|alarm| format!("memberID:{} alarm:{}", alarm.member_id, alarm.kind))
    }
}

/// The response to `kv/range`.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct RangeResponse {
    pub(crate) header: Option<Header>,
    kvs: Vec<KeyValue>,
    /// The number of keys in the range.
    #[serde(deserialize_with = "integer")]
    pub(crate) count: u64,
}

/// Both fields are Base64-encoded.
#[derive(Debug, Deserialize)]
struct KeyValue {
    key: Option<String>,
    value: Option<String>,
}

impl RangeResponse {
    /// Decodes the keys and values, skipping entries that are not UTF-8.
    pub(crate) fn entries(&self) -> impl Iterator<Item = (String, String)> {
        let decode = |field: Option<&str>| String::from_utf8(decode_block(field?).ok()?).ok();
        self.kvs
            .iter()
            .filter_map(move |kv| decode(kv.key.as_deref()).zip(decode(kv.value.as_deref())))
    }

    pub(crate) fn first_value_is(&self, expected: &str) -> bool {
        self.kvs.first().is_some_and(|kv| kv.value == Some(encode_block(expected.as_bytes())))
    }
}

/// The response to `GET /members/hashkv` on the peer port.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(crate) struct HashKvResponse {
    header: Header,
    hash: u64,
    compact_revision: i64,
}

impl HashKvResponse {
    /// Revisions start at 1, so 0 means that the field is missing.
    pub(crate) fn revision(&self) -> Option<u64> {
        (self.header.revision != 0).then_some(self.header.revision)
    }

    /// `requested` is the revision in the request; `None` means the current one.
    pub(crate) fn data_hash(&self, requested: Option<u64>) -> Option<DataHash> {
        let current = self.revision()?;
        let revision = requested.unwrap_or(current);
        Some(DataHash { revision, compacted: self.compact_revision, hash: self.hash })
    }
}

/// Accepts a number or a decimal string.
fn integer<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u64, D::Error> {
    match Value::deserialize(deserializer)? {
        Value::String(digits) => digits.parse().map_err(D::Error::custom),
        number => u64::deserialize(number).map_err(D::Error::custom),
    }
}

/// A member's hash over all revisions from its last compaction up to `revision`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DataHash {
    pub revision: u64,
    /// The revision of the last compaction; -1 if there was none.
    pub compacted: i64,
    pub hash: u64,
}

/// The errors with which etcd's authentication denies a read. They are returned only after a quorum
/// has confirmed the request (`Range` in etcd's `v3_server.go`).
/// etcd words the denial of a stream, such as a snapshot, differently: `auth: user not found`.
pub const DENIALS: [&str; 4] =
    ["etcdserver: permission denied", "user name is empty", "user name not found", "desc = auth: "];

pub const WRONG_PASSWORD: &str = "invalid user ID or password";

pub fn is_denial(error: &str) -> bool {
    DENIALS.iter().any(|denial| error.contains(denial))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse<T: serde::de::DeserializeOwned>(json: &str) -> T {
        serde_json::from_str(json).unwrap()
    }

    #[test]
    fn parses_the_revision_and_index_in_each_version() {
        for (status, revision, index) in [
            (include_str!("samples/status-3.3.json"), 3, 14),
            (include_str!("samples/status-3.4.json"), 2, 13),
            (include_str!("samples/status-3.5.json"), 3, 14),
        ] {
            let status: StatusResponse = parse(status);
            assert_eq!((status.header.revision, status.raft_index), (revision, index));
        }
    }

    #[test]
    fn missing_fields_are_zero_but_version_and_members_are_required() {
        let node = "n1".parse().unwrap();
        let list = r#"{"members":[{}]}"#;
        let status: StatusResponse = parse(r#"{"version":"3.4.23","errors":["no leader"]}"#);
        let seen = status.answer(&node, parse(list)).unwrap();
        assert_eq!((seen.leader, seen.term, seen.errors.len()), (None, Some(0), 1));
        assert_eq!(status.answer(&node, parse("{}")), None);
        assert_eq!(parse::<StatusResponse>("{}").answer(&node, parse(list)), None);
    }

    #[test]
    fn parses_peer_port_responses() {
        let json = r#"{"id":18446744073709551615,"peerURLs":null,"isLearner":true}"#;
        let member = KnownMember::from(parse::<ListedMember>(json));
        assert_eq!((member.id, member.learner), (MemberId(u64::MAX), true));
        assert_eq!(parse::<HashKvResponse>(r#"{"header":{"revision":7}}"#).revision(), Some(7));
        assert_eq!(parse::<HashKvResponse>("{}").revision(), None);
        assert!(
            !parse::<VersionResponse>(r#"{"etcdcluster":"not_decided"}"#).has_cluster_version()
        );
    }

    #[test]
    fn parses_alarms_and_values() {
        let alarms: AlarmResponse = parse(r#"{"alarms":[{"memberID":"1","alarm":"NOSPACE"}]}"#);
        assert_eq!(alarms.status_errors().collect::<Vec<_>>(), ["memberID:1 alarm:NOSPACE"]);
        let range: RangeResponse = parse(r#"{"kvs":[{"value":"NDE="}],"count":"1"}"#);
        assert!(range.first_value_is("41") && !range.first_value_is("42"));
    }
}
