//! The settings with which etcd accepts only certificates that have certain names.

use std::collections::{BTreeMap, BTreeSet};

use openssl::x509::X509;

use crate::{
    cluster::{Etcd, MemberName, etcd::variable},
    logic::{steps::NodeFiles, survey::Facts},
    pki::describe,
};

pub(crate) struct Restriction {
    pub(crate) flag: &'static str,
    /// The certificate that it applies to.
    certificate: fn(&NodeFiles) -> &str,
    /// The names in a certificate that etcd compares.
    names: fn(&X509) -> Vec<String>,
}

pub(crate) const PEER_HOST_NAME: Restriction =
    Restriction { flag: "peer-cert-allowed-hostname", certificate: peer, names: host_names };

pub(crate) const RESTRICTIONS: [Restriction; 4] = [
    Restriction { flag: "peer-cert-allowed-cn", certificate: peer, names: common_name },
    PEER_HOST_NAME,
    Restriction { flag: CLIENT_FLAG, certificate: NodeFiles::gateway_cert, names: host_names },
    Restriction { flag: CLIENT_FLAG, certificate: etcdctl, names: host_names },
];
const CLIENT_FLAG: &str = "client-cert-allowed-hostname";

impl Restriction {
    pub(crate) fn is_for_peers(&self) -> bool {
        self.flag != CLIENT_FLAG
    }

    /// The value with which the node's etcd runs.
    pub(crate) fn running_value<'a>(&self, facts: &'a Facts) -> Option<&'a str> {
        facts.process.as_ref()?.setting(&variable(self.flag))
    }

    /// The certificate's names, if the setting `value` refuses it.
    pub(crate) fn refused_names(&self, value: &str, pem: &[u8]) -> Option<String> {
        let names = (self.names)(&X509::from_pem(pem).ok()?);
        if names.iter().any(|name| allows(value, name)) {
            return None;
        }
        Some(if names.is_empty() { "no name".to_owned() } else { names.join(", ") })
    }

    /// The members whose local certificates `value` refuses, each with that certificate's names.
    pub(crate) fn refused_members<'a>(
        &self,
        value: &str,
        files: &'a BTreeMap<MemberName, NodeFiles>,
    ) -> Vec<(&'a MemberName, String)> {
        // Members usually share their certificate, and OpenSSL 3 takes a millisecond to parse one.
        let distinct: BTreeSet<_> = files.values().map(self.certificate).collect();
        let refused = |pem: &'a str| Some((pem, self.refused_names(value, pem.as_bytes())?));
        let refused: BTreeMap<_, _> = distinct.into_iter().filter_map(refused).collect();
        let names = |files| refused.get((self.certificate)(files)).cloned();
        files.iter().filter_map(|(member, files)| Some((member, names(files)?))).collect()
    }
}

/// Whether the node's etcd runs with a value that it should no longer have, and that refuses
/// one of the local certificates.
pub(crate) fn refuses_local_certificates(
    facts: &Facts,
    etcd: &Etcd,
    files: &BTreeMap<MemberName, NodeFiles>,
) -> bool {
    RESTRICTIONS.iter().any(|restriction| {
        let planned = etcd.setting(restriction.flag);
        let value = restriction.running_value(facts).filter(|old| planned.as_deref() != Some(old));
        value.is_some_and(|value| !restriction.refused_members(value, files).is_empty())
    })
}

fn common_name(cert: &X509) -> Vec<String> {
    describe::common_name(cert).into_iter().collect()
}

fn peer(files: &NodeFiles) -> &str {
    &files.cert
}

fn etcdctl(files: &NodeFiles) -> &str {
    files.root_user.as_ref().map_or(files.gateway_cert(), |root_user| &root_user.cert)
}

pub(crate) fn host_names(cert: &X509) -> Vec<String> {
    let names = describe::names(cert);
    names.dns.into_iter().chain(names.ips.iter().map(ToString::to_string)).collect()
}

/// From 3.6 on, the value can be a list.
fn allows(value: &str, name: &str) -> bool {
    value.split(',').chain([value]).any(|allowed| {
        let domain = allowed.split_once('.').map(|(_, domain)| domain);
        let matches_wildcard = domain.is_some() && name.strip_prefix("*.") == domain;
        allowed.eq_ignore_ascii_case(name) || matches_wildcard
    })
}
