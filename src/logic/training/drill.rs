//! The drill: stops a member as in a power cut, and starts it again.
//!
//! A timer is set on the node first, and restarts the member if quorate or the connection fails.

pub mod split;

use std::time::Duration;

use openssl::base64::encode_block;

use crate::{
    cluster::{EtcdVersion, quorum},
    logic::{
        machine_kind::MachineKind,
        script::{Script, Step, Task, task_name},
        steps::verify::ApiRequest,
        survey::response::RangeResponse,
    },
};

/// The prefix of all drill keys. Each drill appends its own ID, and deletes only its own keys.
pub const PREFIX: &str = "quorate/drill/";
/// The systemd unit of the timer that restarts a member.
pub const TIMER: &str = "quorate-drill.timer";
/// A timer restarts the member, or heals the network, after this many seconds.
pub const RESTART_AFTER_SECS: u64 = 60;
/// In a lab, the timers are renewed this often while the drill lasts.
pub const RENEWAL_INTERVAL: Duration = Duration::from_secs(RESTART_AFTER_SECS / 4);
/// How many keys are read at once.
pub const PAGE_SIZE: u64 = 1_000;

/// Sets the restart timer and kills etcd.
pub fn stop() -> Task {
    let probe = include_str!("drill/probe_stopped.sh");
    // The timer is set before etcd is stopped. The signal is SIGKILL, because on SIGTERM a leader
    // would transfer its leadership, unlike in a power cut.
    let change = Script::builder()
        .var("restart_after", RESTART_AFTER_SECS)
        .include(include_str!("drill/stop.sh"));
    let title = "Stop etcd; a timer restarts it";
    Task::new(Step::Drill, task_name::STOP, title, Script::new(probe), change.build())
}

/// Sets a running timer back to its full time. A timer that has fired or was canceled stays off,
/// and the script fails.
pub fn renew_timer(unit: &str) -> Script {
    let script = Script::builder().var("timer", unit).include(include_str!("drill/renew.sh"));
    script.build().with_timeout(RENEWAL_INTERVAL)
}

/// Starts etcd and cancels the restart timer.
pub fn start() -> Task {
    let probe = include_str!("drill/probe_started.sh");
    let change = include_str!("drill/start.sh");
    let change = Script::new(change).with_timeout(Duration::from_secs(100));
    Task::new(
        Step::Drill,
        task_name::START,
        "Start etcd, and remove the timer",
        Script::new(probe),
        change,
    )
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopPermission {
    /// A quorum remains.
    Safe,
    /// No quorum remains, but this is a lab: its machines have to be disposable, and the user has
    /// to type the member's name.
    NeedsConfirmation,
    Forbidden,
}

/// Decides whether another of `total` members may be stopped while `stopped` are down.
pub fn may_stop(total: usize, stopped: usize, machines: MachineKind) -> StopPermission {
    let quorum = quorum(total);
    let remaining = total.saturating_sub(stopped + 1);
    if remaining >= quorum {
        StopPermission::Safe
    } else if machines.is_lab() && remaining + 1 == quorum {
        StopPermission::NeedsConfirmation
    } else {
        StopPermission::Forbidden
    }
}

/// The key of the `n`th write under a prefix.
pub fn key(prefix: &str, n: u64) -> String {
    format!("{prefix}{n:08}")
}

/// Builds the request that writes the `n`th key.
pub fn write(version: EtcdVersion, prefix: &str, n: u64) -> ApiRequest {
    let key = encode(&key(prefix, n));
    let value = encode(&n.to_string());
    (format!("{}/kv/put", version.gateway()), format!(r#"{{"key":"{key}","value":"{value}"}}"#))
}

/// Reads the `n`th key through a quorum or, if `serializable`, from the member's local copy.
pub fn read(version: EtcdVersion, prefix: &str, n: u64, serializable: bool) -> ApiRequest {
    let key = encode(&key(prefix, n));
    let body = format!(r#"{{"key":"{key}","serializable":{serializable}}}"#);
    (format!("{}/kv/range", version.gateway()), body)
}

/// Reads a page of writes from the `n`th on, through a quorum.
pub fn page(version: EtcdVersion, prefix: &str, n: u64) -> ApiRequest {
    let from = encode(&key(prefix, n));
    let end = encode(&key(prefix, n + PAGE_SIZE));
    let body = format!(r#"{{"key":"{from}","range_end":"{end}"}}"#);
    (format!("{}/kv/range", version.gateway()), body)
}

/// Counts the writes, through a quorum or, if `serializable`, in the member's local copy.
pub fn count(version: EtcdVersion, prefix: &str, serializable: bool) -> ApiRequest {
    // `:` follows the digits.
    let (from, end) = (encode(prefix), encode(&format!("{prefix}:")));
    let range = format!(r#""key":"{from}","range_end":"{end}""#);
    let body = format!(r#"{{{range},"count_only":true,"serializable":{serializable}}}"#);
    (format!("{}/kv/range", version.gateway()), body)
}

/// Deletes all writes with the prefix, including those of a split's smaller side.
pub fn delete_all(version: EtcdVersion, prefix: &str) -> ApiRequest {
    let from = encode(prefix);
    let end = encode(&format!("{prefix}~"));
    let body = format!(r#"{{"key":"{from}","range_end":"{end}"}}"#);
    (format!("{}/kv/deleterange", version.gateway()), body)
}

/// Returns the numbers of the writes in a [`read`] or [`page`] response whose key and value match.
pub(crate) fn stored_writes(response: &RangeResponse, prefix: &str) -> Vec<u64> {
    let number = |(stored_key, value): (String, String)| {
        value.parse().ok().filter(|number| stored_key == key(prefix, *number))
    };
    response.entries().filter_map(number).collect()
}

fn encode(text: &str) -> String {
    encode_block(text.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_lab_s_machines_may_lose_their_quorum() {
        use MachineKind::{Disposable, Lab, Live, Practice};
        use StopPermission::{Forbidden, NeedsConfirmation, Safe};
        for (total, machines, want) in [
            (5, Live, [Safe, Safe, Forbidden, Forbidden]),
            (5, Lab, [Safe, Safe, NeedsConfirmation, Forbidden]),
            (5, Practice, [Safe, Safe, NeedsConfirmation, Forbidden]),
            (3, Live, [Safe, Forbidden, Forbidden, Forbidden]),
            (3, Disposable, [Safe, NeedsConfirmation, Forbidden, Forbidden]),
            (1, Live, [Forbidden, Forbidden, Forbidden, Forbidden]),
        ] {
            let got = [0, 1, 2, 3].map(|stopped| may_stop(total, stopped, machines));
            assert_eq!(got, want, "{total} {machines:?}");
        }
    }

    #[test]
    fn a_write_counts_only_if_key_and_value_match() {
        let kv = |k: &str, v: &str| serde_json::json!({"key": encode(k), "value": encode(v)});
        let kvs = [kv("p/00000001", "1"), kv("p/00000002", "3"), kv("q/00000004", "4")];
        let range = |json| serde_json::from_value(json).unwrap();
        assert_eq!(stored_writes(&range(serde_json::json!({ "kvs": kvs })), "p/"), [1]);
        assert_eq!(stored_writes(&range(serde_json::json!({})), "p/"), [0_u64; 0]);
    }

    #[test]
    fn the_timer_is_set_before_anything_is_stopped() {
        let text = stop().change.text;
        assert!(text.find("systemd-run") < text.find("kill -s KILL"), "{text}");
        assert!(text.contains("|| exit 1\nsystemctl kill"), "{text}");
    }
}
