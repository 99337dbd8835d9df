//! Connects an application to a cluster: its settings, and what is known about the result.
//!
//! All applications share one mechanism. What differs is in [`profile`], and in the templates.

pub mod client_network;
pub mod client_status;
pub mod follow_up;
pub mod members_ca;
pub mod outcome;
pub mod profile;
pub mod settings;

use std::{
    collections::BTreeSet,
    fmt,
    path::{Path, PathBuf},
};

use serde::{Deserialize, Serialize};

use self::profile::{Api, Profile, Reload};
use crate::{
    base::units::{TimeStyle, utc_time},
    cluster::{ClusterName, application::Application},
    logic::script::{fill, quote},
};

const DAY_SECS: i64 = 24 * 60 * 60;

/// One application that uses the cluster.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Client {
    pub kind: Application,
    /// Distinguishes two applications of the same kind. Like a cluster's name, it is used in paths
    /// and commands, so it follows the same rules.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<ClusterName>,
}

/// The private key that an application gets.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientKey {
    /// It reads only the metrics port.
    None,
    Own,
    /// The key of the members' `certificate`, because this computer cannot issue another.
    Members {
        certificate: PathBuf,
    },
}

/// A client that has got its files. A stored format: add fields, but never rename them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Connection {
    #[serde(flatten)]
    pub client: Client,
    /// Where the files were written.
    pub folder: PathBuf,
    /// Where the application has its certificate, if the user has chosen that.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub install_dir: Option<String>,
    /// When the certificate expires. The folder may be gone by then. `None`: the client reads the
    /// metrics port, or has a certificate that quorate has not seen.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expires_unix: Option<i64>,
    #[serde(flatten)]
    pub way_in: ClientAccess,
}

/// The addresses and CAs in a client's files. An empty field means unknown, because older records
/// lack all of them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClientAccess {
    /// The `host:port` of each member in its settings.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub hosts: BTreeSet<String>,
    /// The CAs in its `ca.crt`, as PEM.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub trusted_cas: BTreeSet<String>,
    /// The CA that has signed its certificate, as PEM.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub issuer: Option<String>,
    /// The members still accepted `issuer` when the cluster file already had another CA. They keep
    /// accepting it until the client has a new certificate.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub keeps_issuer: bool,
    /// When the certificate expires that the client had before its last renewal.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub previous_expires_unix: Option<i64>,
}

impl Connection {
    /// The [`ClientAccess::previous_expires_unix`] of the record that replaces this one.
    pub(crate) fn expiry_before(&self, new_end_unix: i64) -> Option<i64> {
        self.expires_unix.filter(|end| *end < new_end_unix).or(self.way_in.previous_expires_unix)
    }

    pub fn has_certificate(&self) -> bool {
        self.expires_unix.is_some() || self.way_in.issuer.is_some()
    }
}

impl Client {
    /// `patroni`, or `patroni-billing`.
    pub fn label(&self) -> String {
        format!("{}{}", self.kind.id(), self.suffix())
    }

    fn suffix(&self) -> String {
        self.name.as_ref().map_or_default(|name| format!("-{name}"))
    }

    pub(crate) fn profile(&self) -> &'static Profile {
        Profile::of(self.kind)
    }

    pub fn api(&self) -> Api {
        self.profile().api
    }

    /// The common name of its certificate, which etcd takes as the user.
    pub fn common_name(&self) -> Option<&str> {
        let default = self.profile().common_name?;
        Some(self.name.as_ref().map_or(default, ClusterName::as_str))
    }

    /// The name of the certificate's and the key's files, without the extension.
    pub fn file_stem(&self) -> &'static str {
        self.profile().file_stem
    }

    /// Where the application's machine keeps the certificate. `None`: it stays on this computer.
    fn default_install_dir(&self, cluster: &ClusterName) -> Option<String> {
        let template = self.profile().install_dir?;
        Some(fill(template, &[("CLUSTER", cluster), ("SUFFIX", &self.suffix())]))
    }

    /// How the application picks up new files, as a clause.
    pub fn reload_step(&self) -> String {
        match self.profile().reload {
            Reload::Live => format!("reload {}", self.kind),
            Reload::RollingRestart => format!("restart {} on one machine at a time", self.kind),
            Reload::Source => "source its settings again".to_owned(),
        }
    }

    /// How the application learns new addresses while one of its old ones still works, as a clause.
    pub fn learn_hosts_step(&self) -> String {
        match self.profile().member_list_delay {
            Some(delay) => format!("wait {delay}, until {} has read the member list", self.kind),
            None => self.reload_step(),
        }
    }

    /// How the application reconnects once none of its addresses works, as a clause.
    pub fn restart_step(&self) -> String {
        if self.profile().member_list_delay.is_some() {
            format!("restart {} if it no longer reaches etcd", self.kind)
        } else {
            self.reload_step()
        }
    }

    /// The command that writes or renews this client's files. `cluster` is quoted for a shell.
    pub fn command(&self, cluster: &str) -> String {
        let name = self.name.as_ref().map_or_default(|name| format!(" --name {name}"));
        format!("quorate connect {} {cluster}{name}", self.kind.id())
    }
}

impl From<Application> for Client {
    fn from(kind: Application) -> Self {
        Self { kind, name: None }
    }
}

impl fmt::Display for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}", self.kind)?;
        self.name.as_ref().map_or(Ok(()), |name| write!(f, " ({name})"))
    }
}

/// The time that a certificate has left.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Expiry {
    pub end_unix: i64,
    pub now_unix: i64,
}

impl Expiry {
    /// Whether it has fewer than `days` left.
    pub fn is_within(self, days: i32) -> bool {
        self.end_unix.saturating_sub(self.now_unix) < i64::from(days) * DAY_SECS
    }
}

/// `expires in 12 days, on 2027-03-01`
impl fmt::Display for Expiry {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let end = jiff::Timestamp::from_second(self.end_unix);
        let day = end
            .map_or_else(|_| "an unknown day".to_owned(), |end| utc_time(end, TimeStyle::IsoDay));
        match self.end_unix.saturating_sub(self.now_unix) {
            ..0 => write!(f, "expired on {day}"),
            left => write!(f, "expires in {}, on {day}", crate::base::units::age(left)),
        }
    }
}

/// A path as one word of a shell command.
fn quote_path(path: &Path) -> String {
    quote(&path.to_string_lossy()).into_owned()
}
