//! Step 6: what each member is asked, and what its answers prove.
//!
//! `member list` and `endpoint health` alone prove nothing: the first shows members as started that
//! never ran, the second leaves them out. So every member is asked by name, and compared with what
//! it must be.

mod findings;
mod membership;
mod paths;
mod question;

use openssl::base64::encode_block;
use serde_json::{Value, json};

use super::{Script, Task, configure::etcdctl_profile::PROFILE};
use crate::{
    cluster::{ClusterId, EtcdVersion, MemberId, MemberName},
    event::{
        Step,
        observation::{KnownMember, MemberSeen},
    },
};

pub use self::{
    findings::{findings, may_drill, sees_all},
    paths::PathFault,
    question::{Question, larger_than_a_packet},
};

/// The one key that a run writes.
pub const KEY: &str = "quorate/proof";
/// Among a member's errors: etcd has users of its own, and the member's certificate is none that may
/// read the key.
pub const USERS: &str = "authentication is enabled";
/// Likewise: it answers `etcdctl` alone. That is no fault, but a drill needs the gateway.
pub const NO_GATEWAY: &str = "the JSON gateway is not available";
/// It was asked with its node's own certificate: the cluster does not accept the new CA yet.
pub const OLD_CA: &str = "the cluster still uses another CA";

/// What a person does who asks by hand: a value of theirs, which only a quorum can keep. It proves
/// nothing of the others, so it is never the program's own.
#[must_use]
pub fn by_hand() -> Task {
    let holds = format!(
        ". {PROFILE}\n\
         value=$(etcdctl get {KEY} --print-value-only) || exit 1\n\
         [ -n \"$value\" ] || {{ echo '{KEY} is not set yet'; exit 1; }}\n"
    );
    let change = format!(". {PROFILE}\netcdctl put {KEY} by-hand\n");
    let title = "Write a value through this member";
    Task::new(Step::Verify, "written", title, Script::new(holds), Script::new(change))
}

/// A request to etcd's JSON gateway: path and body.
pub type ApiRequest = (String, String);

/// Who are you, who leads?
#[must_use]
pub fn status(version: EtcdVersion) -> ApiRequest {
    (format!("{}/maintenance/status", version.gateway()), "{}".to_owned())
}

/// Whom do you know?
#[must_use]
pub fn member_list(version: EtcdVersion) -> ApiRequest {
    (format!("{}/cluster/member/list", version.gateway()), "{}".to_owned())
}

/// A linearizable read of the key: it is answered by a quorum.
#[must_use]
pub fn read(version: EtcdVersion) -> ApiRequest {
    let body = format!(r#"{{"key":"{}"}}"#, encode_block(KEY.as_bytes()));
    (format!("{}/kv/range", version.gateway()), body)
}

/// A write of the key.
#[must_use]
pub fn write(version: EtcdVersion, value: &str) -> ApiRequest {
    let (key, value) = (encode_block(KEY.as_bytes()), encode_block(value.as_bytes()));
    let body = format!(r#"{{"key":"{key}","value":"{value}"}}"#);
    (format!("{}/kv/put", version.gateway()), body)
}

/// Whether a read's answer holds that value.
#[must_use]
pub fn holds_value(answer: &Value, value: &str) -> bool {
    let read = answer.pointer("/kvs/0/value").and_then(Value::as_str);
    read == Some(encode_block(value.as_bytes()).as_str())
}

/// Whether that [`status`] names a leader.
#[must_use]
pub fn has_leader(status: &Value) -> bool {
    number(status.get("leader")) != 0
}

/// A member from its answers to [`status`] and [`member_list`]; `None` if they are none.
///
/// The gateway writes 64-bit numbers as strings and leaves out what is zero.
#[must_use]
pub fn member(node: &MemberName, status: &Value, list: &Value) -> Option<MemberSeen> {
    let leader = number(status.get("leader"));
    Some(MemberSeen {
        node: node.clone(),
        cluster: ClusterId(number(status.pointer("/header/cluster_id"))),
        id: MemberId(number(status.pointer("/header/member_id"))),
        leader: (leader != 0).then_some(MemberId(leader)),
        term: number(status.pointer("/header/raft_term")),
        version: status.get("version")?.as_str()?.parse().ok()?,
        db_bytes: number(status.get("dbSize")),
        reads: false,
        took_us: 0,
        knows: list.get("members").map(|_| known_members(list))?,
        errors: texts(status.get("errors")),
    })
}

/// The revision in the answer to [`status`].
#[must_use]
pub fn revision(status: &Value) -> u64 {
    number(status.pointer("/header/revision"))
}

/// The last entry of the log in the answer to [`status`].
#[must_use]
pub fn raft_index(status: &Value) -> u64 {
    number(status.get("raftIndex"))
}

/// How etcd's own authentication refuses a read. It does so only after a quorum has confirmed the request
/// (`Range` in etcd's `v3_server.go`).
pub const DENIALS: [&str; 3] =
    ["etcdserver: permission denied", "user name is empty", "user name not found"];

#[must_use]
pub fn is_denial(error: &str) -> bool {
    DENIALS.iter().any(|denial| error.contains(denial))
}

/// The members in the answer to [`member_list`], or in etcdctl's own JSON.
#[must_use]
pub fn known_members(list: &Value) -> Vec<KnownMember> {
    list.get("members").and_then(Value::as_array).into_iter().flatten().map(known).collect()
}

fn known(member: &Value) -> KnownMember {
    KnownMember {
        // In lower case on the peer port.
        id: MemberId(number(member.get("ID").or_else(|| member.get("id")))),
        name: member.get("name").and_then(Value::as_str).unwrap_or_default().to_owned(),
        peer_urls: texts(member.get("peerURLs")),
        client_urls: texts(member.get("clientURLs")),
        learner: member.get("isLearner").and_then(Value::as_bool).unwrap_or_default(),
    }
}

fn number(value: Option<&Value>) -> u64 {
    match value {
        Some(Value::String(text)) => text.parse().unwrap_or_default(),
        Some(Value::Number(n)) => n.as_u64().unwrap_or_default(),
        _ => 0,
    }
}

fn texts(value: Option<&Value>) -> Vec<String> {
    let all = value.and_then(Value::as_array).into_iter().flatten();
    all.filter_map(Value::as_str).map(str::to_owned).collect()
}

/// What `/members` on the peer port says, as a client's member list.
#[must_use]
pub fn of_peers(members: &Value) -> Value {
    json!({ "members": members })
}

/// The active alarms, as 3.4 and later list them among the errors of a [`status`].
#[must_use]
pub fn alarms(answer: &Value) -> Vec<String> {
    let all = answer.get("alarms").and_then(Value::as_array).into_iter().flatten();
    all.map(|alarm| {
        let kind = alarm.get("alarm").and_then(Value::as_str).unwrap_or_default();
        format!("memberID:{} alarm:{kind}", number(alarm.get("memberID")))
    })
    .collect()
}

/// Whether a [`status`] has the alarms: its errors were added in 3.4.
#[must_use]
pub fn status_has_alarms(version: EtcdVersion) -> bool {
    version >= EtcdVersion::new(3, 4, 0)
}

/// Of etcd's own histogram of log writes: the edge under which 99 of 100 lie, in microseconds, and
/// how many there were.
#[must_use]
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "counts and seconds")]
pub fn fsync(metrics: &str) -> Option<(u64, u64)> {
    const BUCKET: &str = "etcd_disk_wal_fsync_duration_seconds_bucket{le=\"";
    // Counts are floats: from a million on, they look like 1.234567e+06.
    let buckets: Vec<(f64, f64)> = metrics
        .lines()
        .filter_map(|line| {
            let (edge, count) = line.strip_prefix(BUCKET)?.split_once("\"} ")?;
            Some((edge.parse().ok()?, count.trim().parse().ok()?))
        })
        .collect();
    let of = buckets.last().map(|(_, count)| *count).filter(|count| *count > 0.0)?;
    let wanted = of - (of / 100.0).floor();
    let (edge, _) = buckets.iter().find(|(_, count)| *count >= wanted)?;
    Some(((edge.min(3600.0) * 1e6) as u64, of as u64))
}

/// The largest database that the member accepts, in bytes.
#[must_use]
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a count")]
pub fn quota(metrics: &str) -> Option<u64> {
    let mut lines = metrics.lines();
    let bytes = lines.find_map(|line| line.strip_prefix("etcd_server_quota_backend_bytes "))?;
    bytes.trim().parse().ok().map(|bytes: f64| bytes as u64)
}

#[cfg(test)]
mod tests;
