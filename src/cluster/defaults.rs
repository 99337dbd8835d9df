//! The settings that a cluster gets without asking for them.
//!
//! They are chosen once, at the setup, and recorded on the nodes and in `cluster.lock`. A running
//! cluster never gets another one, because that would restart its members, and compaction discards
//! history. The cluster file overrides each of them.

mod peer_names;
mod record;
#[cfg(test)]
mod tests;

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

pub use self::peer_names::{CertifiedNames, LOCALHOST, MemberCertificates};
use super::{EtcdVersion, releases::Feature};

pub const COMPACTION_FLAG: &str = "auto-compaction-retention";
const COMPACTION_MODE_FLAG: &str = "auto-compaction-mode";
/// A number means hours in every version, while etcd 3.2 rejects `1h`.
pub const COMPACTION_HOURS: u32 = 1;

pub(super) const CORRUPTION_CHECK_FLAG: &str = "experimental-initial-corrupt-check";
pub(super) const GATES_FLAG: &str = "feature-gates";
pub(super) const CORRUPTION_CHECK_GATE: &str = "InitialCorruptCheck";

pub const PEER_NAME_FLAG: &str = "peer-cert-allowed-hostname";
/// The other way to restrict the peer port. etcd does not start with both.
pub const PEER_CN_FLAG: &str = "peer-cert-allowed-cn";

pub const QUOTA_FLAG: &str = "quota-backend-bytes";
/// The largest quota that etcd recommends.
const MAX_QUOTA_BYTES: u64 = 8 << 30;
const MIN_QUOTA_BYTES: u64 = 128 << 20;
/// Room for etcd's log files, which the quota does not count.
const LOG_BYTES: u64 = 512 << 20;

/// The file beside the members' CA that has the clients' CA of a cluster with a shared CA.
pub const CLIENT_CA_FILE: &str = "client-ca.pem";

/// The defaults of one cluster. A lab has none, and neither has a cluster that was set up without.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Defaults {
    pub compaction_hours: Option<u32>,
    pub corruption_check: Option<CorruptionCheck>,
    /// The peer port accepts only certificates with one of these names. Empty: it accepts all.
    pub peer_names: BTreeSet<String>,
    pub quota_bytes: Option<u64>,
    /// The members' CA is shared, so the clients have a CA of their own.
    pub has_client_ca: bool,
}

/// How etcd is told to compare its data with its peers' at each start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CorruptionCheck {
    /// Up to 3.5. etcd 3.7 ignores the flag, and then checks nothing.
    Flag,
    Gate,
}

impl CorruptionCheck {
    fn of(version: EtcdVersion) -> Self {
        if version.has(Feature::Gates) { Self::Gate } else { Self::Flag }
    }
}

/// What the defaults of a new cluster depend on.
#[derive(Clone, Copy, Debug)]
pub struct NewCluster<'a> {
    /// The oldest etcd that a node has or gets. `None` while apt's lists have no etcd.
    pub version: Option<EtcdVersion>,
    pub certificates: &'a MemberCertificates,
    pub has_client_ca: bool,
    /// The free space on the smallest data disk. `None` if the nodes were not surveyed.
    pub free_bytes: Option<u64>,
    /// The most scheduled backups that a node keeps.
    pub backups: u32,
    /// The flags that the user has set on a node, outside the cluster file.
    pub flags_on_nodes: &'a BTreeSet<String>,
}

impl Defaults {
    pub fn choose(cluster: &NewCluster<'_>) -> Self {
        // An etcd that turns out to be older ignores the variables that it does not know.
        let has = |feature| cluster.version.is_none_or(|version| version.has(feature));
        let is_unset =
            |flags: &[&str]| !flags.iter().any(|flag| cluster.flags_on_nodes.contains(*flag));

        let compacts = is_unset(&[COMPACTION_FLAG, COMPACTION_MODE_FLAG]);
        let checks =
            has(Feature::CorruptionCheck) && is_unset(&[CORRUPTION_CHECK_FLAG, GATES_FLAG]);
        let check = cluster.version.map_or(CorruptionCheck::Flag, CorruptionCheck::of);
        let restricts =
            has(Feature::PeerAllowedHostname) && is_unset(&[PEER_NAME_FLAG, PEER_CN_FLAG]);
        let peer_names =
            restricts.then(|| peer_names::choose(cluster.certificates, cluster.version));
        let free_bytes = cluster.free_bytes.filter(|_| is_unset(&[QUOTA_FLAG]));

        Self {
            compaction_hours: compacts.then_some(COMPACTION_HOURS),
            corruption_check: checks.then_some(check),
            peer_names: peer_names.into_iter().flatten().collect(),
            quota_bytes: free_bytes.map(|free| fitting_quota(free, cluster.backups)),
            has_client_ca: cluster.certificates.is_ca_shared && cluster.has_client_ca,
        }
    }

    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// The same defaults, as etcd `version` spells them.
    #[must_use]
    pub fn for_version(&self, version: EtcdVersion) -> Self {
        let corruption_check = self.corruption_check.map(|_| CorruptionCheck::of(version));
        Self { corruption_check, ..self.clone() }
    }

    /// Adds the defaults that the cluster file's `settings` leave open.
    pub(super) fn fill_in(&self, settings: &mut BTreeMap<String, String>) {
        let is_set = |flag, harmless: &str| {
            settings.get(flag).is_some_and(|value| !value.is_empty() && value != harmless)
        };
        // In the mode `revision`, the number of hours would count revisions.
        let hours = self.compaction_hours.filter(|_| !is_set(COMPACTION_MODE_FLAG, "periodic"));
        let restricts = !self.peer_names.is_empty() && !is_set(PEER_CN_FLAG, "");

        let values = [
            (COMPACTION_FLAG, hours.map(|hours| hours.to_string())),
            (PEER_NAME_FLAG, restricts.then(|| self.peer_name_list())),
            (QUOTA_FLAG, self.quota_bytes.map(|bytes| bytes.to_string())),
        ];
        for (flag, value) in values {
            if let Some(value) = value {
                settings.entry(flag.to_owned()).or_insert(value);
            }
        }

        match self.corruption_check {
            _ if settings.contains_key(CORRUPTION_CHECK_FLAG) => {}
            Some(CorruptionCheck::Flag) if !has_corruption_gate(settings) => {
                settings.insert(CORRUPTION_CHECK_FLAG.to_owned(), true.to_string());
            }
            Some(CorruptionCheck::Gate) => add_corruption_gate(settings, "true"),
            Some(CorruptionCheck::Flag) | None => {}
        }
    }

    fn peer_name_list(&self) -> String {
        self.peer_names.iter().join(",")
    }
}

fn has_corruption_gate(settings: &BTreeMap<String, String>) -> bool {
    settings.get(GATES_FLAG).is_some_and(|gates| gates.contains(CORRUPTION_CHECK_GATE))
}

/// Sets the gate of the corruption check to `value`, unless the settings have that gate already.
pub(super) fn add_corruption_gate(settings: &mut BTreeMap<String, String>, value: &str) {
    if !has_corruption_gate(settings) {
        let gates = settings.entry(GATES_FLAG.to_owned()).or_default();
        let comma = if gates.is_empty() { "" } else { "," };
        *gates = format!("{gates}{comma}{CORRUPTION_CHECK_GATE}={value}");
    }
}

/// The largest quota with which a disk has room for the full database, its `backups`, and the one
/// more copy that a defragmentation or the next backup needs. A power of two stays the same when
/// the free space changes a little, and so does the plan.
fn fitting_quota(free_bytes: u64, backups: u32) -> u64 {
    let per_copy = free_bytes.saturating_sub(LOG_BYTES) / (u64::from(backups) + 2);
    1 << per_copy.clamp(MIN_QUOTA_BYTES, MAX_QUOTA_BYTES).ilog2()
}
