//! The names by which the peer port tells members from everyone else with a certificate.

use std::collections::BTreeSet;

use super::Defaults;
use crate::cluster::{EtcdVersion, releases::Feature};

/// The members' certificates have this name, and those from `quorate connect` have no host names.
/// Unlike a list of members, it needs no restart before a member joins.
pub const LOCALHOST: &str = "localhost";

/// What the members' certificates say. The default stands for those that quorate has yet to issue.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemberCertificates {
    /// The CA also signs for others, who can have [`LOCALHOST`] too.
    pub is_ca_shared: bool,
    /// In the order of the cluster file.
    pub members: Vec<CertifiedNames>,
}

/// The host names and addresses in one member's certificate.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CertifiedNames {
    pub all: BTreeSet<String>,
    /// The member's name if the certificate has it, and otherwise the member's address.
    pub own: String,
}

/// The names for a new cluster. Empty if its etcd cannot tell these certificates from others.
pub(super) fn choose(
    certificates: &MemberCertificates,
    version: Option<EtcdVersion>,
) -> BTreeSet<String> {
    let have_localhost = certificates.members.iter().all(|names| names.all.contains(LOCALHOST));
    let can_list = version.is_some_and(|version| version.has(Feature::PeerNameLists));

    let mut names = BTreeSet::new();
    if can_list && (certificates.is_ca_shared || !have_localhost) {
        add_missing(&mut names, certificates);
    } else if have_localhost {
        names.insert(LOCALHOST.to_owned());
    }
    names
}

fn add_missing(names: &mut BTreeSet<String>, certificates: &MemberCertificates) {
    for member in &certificates.members {
        if names.is_disjoint(&member.all) {
            names.insert(member.own.clone());
        }
    }
}

impl Defaults {
    /// Lets a restricted peer port accept new members and new certificates. No name is ever dropped,
    /// because a member that is about to leave still needs its own.
    pub fn admit(&mut self, certificates: &MemberCertificates, version: EtcdVersion) {
        if !self.peer_names.is_empty() && version.has(Feature::PeerNameLists) {
            add_missing(&mut self.peer_names, certificates);
        }
    }

    /// Whether a new member needs an entry in each other member's settings.
    pub fn lists_peers(&self) -> bool {
        self.peer_names.iter().any(|name| name != LOCALHOST)
    }
}
