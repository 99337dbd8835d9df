//! Compares the certificates on a node with those on this computer.

use std::collections::BTreeSet;

use openssl::{asn1::Asn1Time, x509::X509};

use crate::{
    base::{
        sanitize,
        units::{TimeStyle, utc_time},
    },
    cluster::Digest,
    logic::{
        plan::{CertificateState, Trust},
        script::layout::{CA, CERT, CLIENT_CA, CLIENT_CERT, KEY, gateway_pair},
        steps::{ClientFiles, NodeFiles},
        survey::{
            Facts,
            facts::{Expiries, Replacement, Tls},
            gateway_user,
            inspect::{CLIENTS_CA, PEER_CA, PEER_CERT, SERVER_CERT},
        },
    },
    pki::{
        describe, extra_names,
        inspect::leaf::allows_usage,
        trust::{is_signed, signs},
    },
};

/// Whether the node has exactly these files. Then nothing needs to be read or parsed.
pub(crate) fn is_identical(files: &NodeFiles, facts: &Facts) -> bool {
    !facts.is_foreign()
        && has_same_cas(files, facts)
        && has_text(facts, CERT, &files.cert)
        && has_digest(facts, KEY, &files.key.digest)
}

/// Whether the member's JSON gateway already has the certificate that these files give it.
pub(crate) fn has_gateway_cert(files: &NodeFiles, facts: &Facts) -> bool {
    let [path, _] = gateway_pair(&files.etcd);
    let in_use = facts.process.as_ref().and_then(gateway_user::certificate_file);
    in_use == Some(path) && has_text(facts, path, files.gateway_cert())
}

fn has_same_cas(files: &NodeFiles, facts: &Facts) -> bool {
    has_text(facts, CA, &files.ca)
        && files.client.as_ref().is_none_or(|client| has_text(facts, CLIENT_CA, &client.ca))
}

fn has_text(facts: &Facts, path: &str, text: &str) -> bool {
    has_digest(facts, path, &Digest::of(text.as_bytes()))
}

fn has_digest(facts: &Facts, path: &str, digest: &Digest) -> bool {
    facts.files.get(path).is_some_and(|sum| sum == digest.as_str())
}

/// Classifies the node's certificate and trusted CAs. `now_unix` must come from the node's clock.
pub(crate) fn compare(files: &NodeFiles, facts: &Facts, now_unix: i64) -> Tls {
    if is_identical(files, facts) {
        return Tls {
            trust: Trust::New,
            certificate: CertificateState::Current,
            has_same_cas: true,
            keeps_old_ca: false,
            is_server_only: false,
            other_cas: BTreeSet::new(),
            other_client_cas: BTreeSet::new(),
            local_names: BTreeSet::new(),
            other_names: BTreeSet::new(),
            new_names: BTreeSet::new(),
            ca_change: None,
            certificate_change: None,
        };
    }

    Comparison {
        files,
        facts,
        local: Certificates::local(files),
        node: Certificates::on_node(facts),
        now: Asn1Time::from_unix(now_unix).ok(),
    }
    .classify()
}

/// A member's certificates, on its node or on this computer.
struct Certificates {
    /// The member's certificate, and any intermediate CAs.
    chain: Vec<X509>,
    /// The CAs that are trusted for peers.
    cas: Vec<X509>,
    client_cas: Vec<X509>,
}

impl Certificates {
    fn local(files: &NodeFiles) -> Self {
        Self {
            chain: parse(files.cert.as_bytes()),
            cas: parse(files.ca.as_bytes()),
            client_cas: parse(files.clients_ca().as_bytes()),
        }
    }

    fn on_node(facts: &Facts) -> Self {
        Self {
            chain: parse_on_node(facts, PEER_CERT),
            cas: parse_on_node(facts, PEER_CA),
            client_cas: parse_on_node(facts, CLIENTS_CA),
        }
    }

    fn all_cas(&self) -> Vec<X509> {
        [self.cas.as_slice(), &self.client_cas].concat()
    }
}

/// The certificates in the file that one of etcd's settings names.
fn parse_on_node(facts: &Facts, (setting, _): (&str, &str)) -> Vec<X509> {
    facts.queries.inspection.pem.get(setting).map_or_else(Vec::new, |pem| parse(pem))
}

struct Comparison<'a> {
    files: &'a NodeFiles,
    facts: &'a Facts,
    local: Certificates,
    node: Certificates,
    /// By the node's clock.
    now: Option<Asn1Time>,
}

impl Comparison<'_> {
    fn classify(&self) -> Tls {
        let Self { files, facts, local, node, .. } = self;

        let mut other_cas = only_in(&node.cas, &local.cas);
        let mut other_client_cas = only_in(&node.client_cas, &local.client_cas);
        if facts.is_foreign() {
            // A CA that has expired has no clients that a takeover could lock out.
            other_cas.append(&mut other_client_cas);
            other_cas.retain(|pem| parse(pem.as_bytes()).iter().any(|ca| self.is_valid(ca)));
        }
        if self.client_files().is_none() {
            other_client_cas.clear();
        }

        let refuses_member = !node.cas.is_empty() && !is_signed(&local.chain, &node.cas);
        let refuses_client = self.refuses_local_client();
        let trust = if refuses_member || self.needs_local_ca() || refuses_client {
            Trust::Old
        } else if other_cas.is_empty() && other_client_cas.is_empty() {
            Trust::New
        } else {
            Trust::Both
        };

        // The local file can have a second CA, for clients that have not moved to the new one yet.
        let mut issuers = local.cas.clone();
        issuers.retain(|ca| is_signed(&local.chain, std::slice::from_ref(ca)));
        let has_old_client = (refuses_client || !other_client_cas.is_empty())
            && self
                .client_files()
                .is_some_and(|client| !has_text(facts, CLIENT_CERT, &client.cert));
        let certificate = match self.certificate_state(&issuers) {
            CertificateState::Unusable => CertificateState::Unusable,
            _ if has_old_client => CertificateState::OldCa,
            state => state,
        };

        Tls {
            trust,
            certificate,
            has_same_cas: has_same_cas(files, facts),
            keeps_old_ca: is_signed(&node.chain, &local.cas) && !is_signed(&node.chain, &issuers),
            other_cas,
            other_client_cas,
            local_names: names(&local.chain),
            other_names: self.lost_names(),
            is_server_only: parse_on_node(facts, SERVER_CERT)
                .first()
                .is_some_and(|leaf| !allows_usage(leaf, "Client")),
            new_names: self.new_names(),
            ca_change: self.ca_change(),
            certificate_change: replacement(leaf(&node.chain), leaf(&local.chain), |leaf| {
                identify(leaf.first()?)
            }),
        }
    }

    /// The first separate CA for clients needs no stages: the nodes fall back to the members' pair.
    fn client_files(&self) -> Option<&ClientFiles> {
        if self.facts.has_client_ca() { self.files.client.as_ref() } else { None }
    }

    fn refuses_local_client(&self) -> bool {
        let Some(client) = self.client_files() else { return false };
        let cas = &self.node.client_cas;
        !cas.is_empty() && !is_signed(&parse(client.cert.as_bytes()), cas)
    }

    /// A CA that was issued again with its old key signs the same certificates as the expired one.
    fn needs_local_ca(&self) -> bool {
        let chain = &self.local.chain;
        self.has_lapsed(chain, &self.node.cas) && !self.has_lapsed(chain, &self.local.cas)
    }

    /// `issuers` are the local CAs that have signed the local certificate.
    fn certificate_state(&self, issuers: &[X509]) -> CertificateState {
        let Self { files, facts, local, node, .. } = self;
        if facts.is_foreign() && self.has_expired() {
            return CertificateState::Unusable;
        }
        if facts.is_foreign() && is_signed(&node.chain, &local.cas) {
            return CertificateState::Differs;
        }

        if has_text(facts, CERT, &files.cert) {
            let is_usable = has_digest(facts, KEY, &files.key.digest) && !self.needs_local_ca();
            return if is_usable { CertificateState::Current } else { CertificateState::Unusable };
        }

        let has_valid_leaf = node.chain.first().is_some_and(|leaf| self.is_valid(leaf));
        if !has_valid_leaf || self.has_lapsed(&node.chain, &node.cas) {
            CertificateState::Unusable
        } else if is_signed(&node.chain, issuers) {
            CertificateState::Differs
        } else {
            CertificateState::OldCa
        }
    }

    /// Someone else's etcd may have a second certificate for its clients.
    fn has_expired(&self) -> bool {
        let server = parse_on_node(self.facts, SERVER_CERT);
        leaf(&self.node.chain).iter().chain(leaf(&server)).any(|cert| !self.is_valid(cert))
            || self.has_lapsed(&self.node.chain, &self.node.cas)
    }

    fn is_valid(&self, cert: &X509) -> bool {
        self.now.as_ref().is_some_and(|now| cert.not_after() > *now)
    }

    /// Whether the signatures lead to one of the CAs, but only through a certificate that has expired.
    fn has_lapsed(&self, chain: &[X509], cas: &[X509]) -> bool {
        is_signed(chain, cas) && !has_valid_path(chain, cas, &|cert| self.is_valid(cert))
    }

    /// The names in the node's certificates that the local one lacks.
    fn lost_names(&self) -> BTreeSet<String> {
        [PEER_CERT, SERVER_CERT]
            .into_iter()
            .filter_map(|(setting, _)| self.facts.queries.inspection.pem.get(setting))
            .flat_map(|pem| extra_names::lost(pem, self.files.cert.as_bytes()))
            .collect()
    }

    /// The names in the local certificate that the node's certificates lack.
    fn new_names(&self) -> BTreeSet<String> {
        if self.node.chain.is_empty() {
            return BTreeSet::new();
        }
        let node_names = &names(&self.node.chain) | &names(&parse_on_node(self.facts, SERVER_CERT));
        &names(&self.local.chain) - &node_names
    }

    fn ca_change(&self) -> Option<Replacement> {
        if has_same_cas(self.files, self.facts) {
            return None;
        }
        replacement(&self.node.all_cas(), &self.local.all_cas(), identify_cas)
    }
}

/// The certificates of `cas` that `others` lacks, as PEM.
fn only_in(cas: &[X509], others: &[X509]) -> BTreeSet<String> {
    let only = cas.iter().filter(|ca| !others.contains(ca));
    only.filter_map(|ca| String::from_utf8(ca.to_pem().ok()?).ok()).collect()
}

fn leaf(chain: &[X509]) -> &[X509] {
    chain.get(..1).unwrap_or_default()
}

fn replacement(
    old: &[X509],
    new: &[X509],
    identify: impl Fn(&[X509]) -> Option<String>,
) -> Option<Replacement> {
    let days_only_in = |these: &[X509], others: &[X509]| {
        // One CA can be in the files for both peers and clients.
        let only = these.iter().filter(|cert| !others.contains(cert));
        let days: BTreeSet<_> = only.filter_map(expiry_day).collect();
        Vec::from_iter(days)
    };
    let expiries = Expiries { removed: days_only_in(old, new), added: days_only_in(new, old) };

    let old = identify(old);
    let new = identify(new)?;
    (old.as_ref() != Some(&new)).then_some(Replacement { old, new, expiries })
}

/// The start of each CA's fingerprint: `1a2b3c4d + 5e6f7a8b`.
fn identify_cas(cas: &[X509]) -> Option<String> {
    let all: BTreeSet<_> = cas.iter().filter_map(fingerprint).collect();
    (!all.is_empty()).then(|| Vec::from_iter(all).join(" + "))
}

/// `1a2b3c4d (expires 2027-03-01)`
fn identify(certificate: &X509) -> Option<String> {
    Some(format!("{} (expires {})", fingerprint(certificate)?, expiry_day(certificate)?))
}

fn expiry_day(certificate: &X509) -> Option<String> {
    let since_epoch = Asn1Time::from_unix(0).ok()?.diff(certificate.not_after()).ok()?;
    let end = jiff::Timestamp::from_second(i64::from(since_epoch.days) * 86_400).ok()?;
    Some(utc_time(end, TimeStyle::IsoDay))
}

fn fingerprint(certificate: &X509) -> Option<String> {
    Some(Digest::of(&certificate.to_der().ok()?).short().to_owned())
}

/// The user that etcd's authentication takes from a certificate: its common name.
pub(crate) fn user_name(pem: &[u8]) -> Option<String> {
    common_name(parse(pem).first()?)
}

/// The users of all certificates in `pem`, in their order, each once.
pub(crate) fn user_names(pem: &[u8]) -> Vec<String> {
    let mut seen = BTreeSet::new();
    parse(pem).iter().filter_map(common_name).filter(|name| seen.insert(name.clone())).collect()
}

fn common_name(certificate: &X509) -> Option<String> {
    Some(sanitize::line(describe::common_name(certificate)?.as_bytes()))
}

/// A file that cannot be parsed has no certificate that etcd could use.
fn parse(pem: &[u8]) -> Vec<X509> {
    X509::stack_from_pem(pem).into_iter().flatten().collect()
}

/// Whether valid certificates alone lead from the leaf to one of the CAs.
fn has_valid_path(chain: &[X509], cas: &[X509], is_valid: &dyn Fn(&X509) -> bool) -> bool {
    let valid =
        |all: &[X509]| all.iter().filter(|cert| is_valid(cert)).cloned().collect::<Vec<_>>();
    let Some((leaf, rest)) = chain.split_first().filter(|(leaf, _)| is_valid(leaf)) else {
        return false;
    };

    let mut path = vec![leaf.clone()];
    let mut unused = valid(rest);
    while let Some(at) = unused.iter().position(|ca| path.iter().any(|cert| signs(ca, cert))) {
        path.push(unused.swap_remove(at));
    }
    is_signed(&path, &valid(cas))
}

fn names(chain: &[X509]) -> BTreeSet<String> {
    let Some(names) = chain.first().map(describe::names) else { return BTreeSet::new() };
    names.ips.iter().map(ToString::to_string).chain(names.dns).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::pki::{Authority, Subject};

    const NOW: i64 = 1_800_000_000;
    const DAY: i64 = 86_400;

    /// A CA that lasts this many days from now, and a certificate from it for a year.
    fn issue(ca_days: u32) -> [String; 2] {
        let ca = Authority::new("CA", NOW, ca_days).unwrap();
        let subject = Subject { common_name: "n1".to_owned(), dns: Vec::new(), ips: Vec::new() };
        let cert = ca.issue(&subject, NOW, 365).unwrap().cert_pem;
        [ca.cert_pem().unwrap(), cert].map(|pem| String::from_utf8(pem).unwrap())
    }

    #[test]
    fn a_certificate_is_unusable_once_its_ca_has_expired() {
        let [old_ca, old_cert] = issue(10);
        let [ca, cert] = issue(900);
        let files = NodeFiles { ca, cert, ..NodeFiles::placeholder("key".into(), Arc::default()) };
        let mut facts = Facts::default();
        facts.queries.inspection.pem =
            [(PEER_CA.0.to_owned(), old_ca.into()), (PEER_CERT.0.to_owned(), old_cert.into())]
                .into();

        let after = |days: i64| compare(&files, &facts, NOW + days * DAY);
        assert_eq!((after(9).trust, after(9).certificate), (Trust::Old, CertificateState::OldCa));
        assert_eq!(
            (after(11).trust, after(11).certificate),
            (Trust::Old, CertificateState::Unusable)
        );
    }
}
