//! What a member is asked, as a request to its JSON gateway and as an `etcdctl` command.

use std::net::SocketAddr;

use super::{ApiRequest, KEY, member_list, read, status, write};
use crate::cluster::{Address, CLIENT_PORT, EtcdVersion};

/// A question to a member.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Question<'a> {
    /// Who are you, who leads?
    Status,
    /// Whom do you know?
    Members,
    /// A read of the key that needs a quorum.
    Read,
    /// A write of the key.
    Write(&'a str),
    /// Which alarms are active?
    Alarms,
}

impl Question<'_> {
    /// For the JSON gateway.
    #[must_use]
    pub fn request(self, version: EtcdVersion) -> ApiRequest {
        match self {
            Self::Status => status(version),
            Self::Members => member_list(version),
            Self::Read => read(version),
            Self::Write(value) => write(version, value),
            Self::Alarms => (
                format!("{}/maintenance/alarm", version.gateway()),
                r#"{"action":"GET"}"#.to_owned(),
            ),
        }
    }

    /// For a shell on the member's node: with that certificate and key, and without the variables
    /// that a login sets.
    #[must_use]
    pub fn etcdctl(self, address: Address, [cert, key]: [&str; 2]) -> String {
        let endpoint = SocketAddr::new(address.ip(), CLIENT_PORT);
        let words = match self {
            Self::Status => "endpoint status".to_owned(),
            Self::Members => "member list".to_owned(),
            Self::Read => format!("get {KEY}"),
            Self::Write(value) => format!("put {KEY} {}", crate::steps::task::script::quote(value)),
            Self::Alarms => "alarm list".to_owned(),
        };
        format!(
            "env -i PATH=\"$PATH\" ETCDCTL_API=3 etcdctl -w json --endpoints=https://{endpoint} \
             --cacert=/etc/etcd/ca.pem --cert={cert} \
             --key={key} {words}\n"
        )
    }
}

/// The proof's value, too long for one packet: a network may drop the large ones alone.
#[must_use]
pub fn larger_than_a_packet(value: &str) -> String {
    format!("{value} {}", "-".repeat(2_000))
}
