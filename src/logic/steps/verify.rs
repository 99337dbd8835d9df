//! Step 6: the requests that verify each member, and the parsers for their responses.
//!
//! `member list` and `endpoint health` are not enough: the first shows members that never ran as
//! started, and the second omits them. So each member is queried directly and compared with the
//! plan.

pub mod data;
pub mod gateway;
mod histogram;
pub mod history;
pub mod measurement;
mod path_fault;
pub mod peer_port;
mod query;
pub mod stall;
pub mod strain;

use openssl::base64::encode_block;

use self::histogram::Histogram;
use crate::{
    cluster::EtcdVersion,
    logic::script::{Script, Step, Task, layout::PROFILE, task_name},
};

pub use self::{
    path_fault::PathFault,
    query::{Query, pad_beyond_mtu},
};

/// The key used for the test write.
pub const KEY: &str = "quorate/proof";
/// The manual version of this step: the user writes a value, which needs a quorum. It does not
/// check the other members, so automatic runs never use it.
pub fn manual_task() -> Task {
    let probe = Script::builder().var("key", KEY).include(include_str!("verify/probe_written.sh"));
    let change =
        Script::builder().line(format!(". {PROFILE}")).line(format!("etcdctl put {KEY} by-hand"));
    let title = "Write a value through this member";
    Task::new(Step::Verify, task_name::WRITTEN, title, probe.build(), change.build())
        .with_command(format!("etcdctl put {KEY} by-hand"))
}

/// Replaces the probe of [`manual_task`] for a user who has listed the members instead. A member
/// can list them without a quorum, so it also has to answer a read.
pub fn after_member_list(task: Task) -> Task {
    let probe = Script::builder()
        .line(format!(". {PROFILE}"))
        .line(format!("etcdctl get {KEY} >/dev/null"));
    Task { title: "Read through this member".to_owned(), probe: probe.build(), ..task }
}

/// A request to etcd's JSON gateway: path and body.
pub type ApiRequest = (String, String);

/// Requests the member's IDs, version and leader.
pub fn status(version: EtcdVersion) -> ApiRequest {
    (format!("{}/maintenance/status", version.gateway()), "{}".to_owned())
}

pub fn member_list(version: EtcdVersion) -> ApiRequest {
    (format!("{}/cluster/member/list", version.gateway()), "{}".to_owned())
}

/// Requests a linearizable read of the test key, which needs a quorum.
pub fn read(version: EtcdVersion) -> ApiRequest {
    let body = format!(r#"{{"key":"{}"}}"#, encode_block(KEY.as_bytes()));
    (format!("{}/kv/range", version.gateway()), body)
}

/// Like [`read`], inside a transaction within a transaction. Older releases check no permissions
/// there.
pub fn nested_read(version: EtcdVersion) -> ApiRequest {
    let (_, range) = read(version);
    let body =
        format!(r#"{{"success":[{{"request_txn":{{"success":[{{"request_range":{range}}}]}}}}]}}"#);
    (format!("{}/kv/txn", version.gateway()), body)
}

/// Requests the roles of a user.
pub fn user(version: EtcdVersion, name: &str) -> ApiRequest {
    (
        format!("{}/auth/user/get", version.gateway()),
        serde_json::json!({ "name": name }).to_string(),
    )
}

/// Requests a write of `value` to the test key.
pub fn write(version: EtcdVersion, value: &str) -> ApiRequest {
    let key = encode_block(KEY.as_bytes());
    let value = encode_block(value.as_bytes());
    let body = format!(r#"{{"key":"{key}","value":"{value}"}}"#);
    (format!("{}/kv/put", version.gateway()), body)
}

/// Parses etcd's WAL fsync histogram. Returns the upper bound of the 99th percentile's bucket in
/// microseconds, and the number of samples.
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "small and non-negative"
)]
pub fn fsync_p99(metrics: &str) -> Option<(u64, u64)> {
    let fsyncs = Histogram::of_fsyncs(metrics);
    let total = Some(fsyncs.total()).filter(|count| *count > 0.0)?;
    let upper_bound = fsyncs.bound_of(total - (total / 100.0).floor())?;
    Some(((upper_bound.min(3600.0) * 1e6) as u64, total as u64))
}

/// Parses the backend quota, in bytes, from etcd's metrics.
pub fn quota(metrics: &str) -> Option<u64> {
    gauge(metrics, "etcd_server_quota_backend_bytes")
}

/// Parses a metric without labels from etcd's metrics. A negative value is returned as 0.
pub(crate) fn gauge(metrics: &str, name: &str) -> Option<u64> {
    let value = metrics.lines().find_map(|line| line.strip_prefix(name)?.strip_prefix(' '))?;
    value.trim().parse().ok().map(whole)
}

/// Converts a metric's value to an integer. The Prometheus format has only floats.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "a whole number")]
fn whole(value: f64) -> u64 {
    value as u64
}

#[cfg(test)]
pub(crate) mod tests;
