//! Queries that can be sent through the JSON gateway or through `etcdctl`.

use std::net::SocketAddr;

use super::{ApiRequest, KEY, member_list, read, status, write};
use crate::{
    cluster::{Address, CLIENT_PORT, EtcdVersion},
    logic::{
        script::{LOGGED_IN, quote},
        survey::{Facts, local_etcd},
    },
};

/// A verification query, independent of the transport.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Query<'a> {
    Status,
    Members,
    /// A linearizable read of the test key.
    Read,
    /// Writes this value to the test key.
    Write(&'a str),
    Alarms,
}

impl Query<'_> {
    /// Builds the request for the JSON gateway.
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

    /// Builds the `etcdctl` command to run on the member's node.
    pub fn etcdctl(self, address: Address, [cert, key]: [&str; 2]) -> String {
        let endpoint = SocketAddr::new(address.ip(), CLIENT_PORT);
        format!(
            "{LOGGED_IN}logged_in etcdctl -w json --endpoints=https://{endpoint} \
             --cacert=/etc/etcd/ca.pem --cert={cert} \
             --key={key} {}\n",
            self.etcdctl_args()
        )
    }

    /// Like [`Self::etcdctl`], with the paths and URLs of an etcd that quorate did not set up.
    pub fn foreign_etcdctl(self, facts: &Facts) -> String {
        local_etcd::process_ctl(facts)
            .line(format!("process_ctl -w json {}", self.etcdctl_args()))
            .into()
    }

    fn etcdctl_args(self) -> String {
        match self {
            Self::Status => "endpoint status".to_owned(),
            Self::Members => "member list".to_owned(),
            Self::Read => format!("get {KEY}"),
            Self::Write(value) => format!("put {KEY} {}", quote(value)),
            Self::Alarms => "alarm list".to_owned(),
        }
    }
}

/// Pads the test value beyond one packet, to detect networks that drop only large packets.
pub fn pad_beyond_mtu(value: &str) -> String {
    format!("{value} {}", "-".repeat(2_000))
}
