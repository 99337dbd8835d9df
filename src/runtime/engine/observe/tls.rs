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
        steps::NodeFiles,
        survey::{
            Facts,
            facts::{Expiries, Replacement, Tls},
            gateway_user,
            inspect::{CLIENTS_CA, PEER_CA, PEER_CERT, SERVER_CERT},
        },
    },
    pki::{
        describe, extra_names,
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
            other_cas: BTreeSet::new(),
            other_client_cas: BTreeSet::new(),
            local_names: BTreeSet::new(),
            other_names: BTreeSet::new(),
            new_names: BTreeSet::new(),
            ca_change: None,
            certificate_change: None,
        };
    }
    let on_node = |(setting, _): (&str, &str)| {
        facts.inspection.pem.get(setting).map_or_else(Vec::new, |pem| parse(pem))
    };
    let (local_cas, local_chain) = (parse(files.ca.as_bytes()), parse(files.cert.as_bytes()));
    let (cas, chain) = (on_node(PEER_CA), on_node(PEER_CERT));
    let local_client_cas = parse(files.clients_ca().as_bytes());
    let node_client_cas = on_node(CLIENTS_CA);
    let mut other_cas = only_in(&cas, &local_cas);
    let mut other_client_cas = only_in(&node_client_cas, &local_client_cas);
    if facts.is_foreign() {
        other_cas.append(&mut other_client_cas);
    }
    // The first separate CA for clients needs no stages: the nodes fall back to the members' pair.
    let client = files.client.as_ref().filter(|_| facts.has_client_ca());
    other_client_cas.retain(|_| client.is_some());
    let refuses_client = client.is_some_and(|client| {
        !node_client_cas.is_empty() && !is_signed(&parse(client.cert.as_bytes()), &node_client_cas)
    });
    let has_old_client = (refuses_client || !other_client_cas.is_empty())
        && client.is_some_and(|client| !has_text(facts, CLIENT_CERT, &client.cert));
    let now = Asn1Time::from_unix(now_unix).ok();
    let is_valid = |cert: &X509| now.as_ref().is_some_and(|now| cert.not_after() > *now);
    // The signatures lead to one of the CAs, but only through a certificate that has expired.
    let has_lapsed = |chain: &[X509], cas: &[X509]| {
        is_signed(chain, cas) && !has_valid_path(chain, cas, &is_valid)
    };
    // A CA that was issued again with its old key signs the same certificates as the expired one.
    let needs_local_ca = has_lapsed(&local_chain, &cas) && !has_lapsed(&local_chain, &local_cas);
    let trust =
        if !cas.is_empty() && !is_signed(&local_chain, &cas) || needs_local_ca || refuses_client {
            Trust::Old
        } else if other_cas.is_empty() && other_client_cas.is_empty() {
            Trust::New
        } else {
            Trust::Both
        };
    // The local file can have a second CA, for clients that have not moved to the new one yet.
    let mut own_cas = local_cas.clone();
    own_cas.retain(|ca| is_signed(&local_chain, std::slice::from_ref(ca)));
    let keeps_old_ca = is_signed(&chain, &local_cas) && !is_signed(&chain, &own_cas);
    let certificate =
        match (has_text(facts, CERT, &files.cert), has_digest(facts, KEY, &files.key.digest)) {
            _ if facts.is_foreign() && is_signed(&chain, &local_cas) => CertificateState::Differs,
            (true, true) if !needs_local_ca => CertificateState::Current,
            (true, _) => CertificateState::Unusable,
            _ if !chain.first().is_some_and(is_valid) || has_lapsed(&chain, &cas) => {
                CertificateState::Unusable
            }
            _ if is_signed(&chain, &own_cas) => CertificateState::Differs,
            _ => CertificateState::OldCa,
        };
    let is_usable = certificate != CertificateState::Unusable;
    let certificate =
        if has_old_client && is_usable { CertificateState::OldCa } else { certificate };
    let node_names = &names(&chain) | &names(&on_node(SERVER_CERT));
    Tls {
        trust,
        certificate,
        has_same_cas: has_same_cas(files, facts),
        keeps_old_ca,
        other_cas,
        other_client_cas,
        local_names: names(&local_chain),
        other_names: [PEER_CERT, SERVER_CERT]
            .into_iter()
            .filter_map(|(setting, _)| facts.inspection.pem.get(setting))
            .flat_map(|pem| extra_names::lost(pem, files.cert.as_bytes()))
            .collect(),
        new_names: if chain.is_empty() {
            BTreeSet::new()
        } else {
            &names(&local_chain) - &node_names
        },
        ca_change: replacement(
            &[cas, node_client_cas].concat(),
            &[local_cas, local_client_cas].concat(),
            identify_cas,
        )
        .filter(|_| !has_same_cas(files, facts)),
        certificate_change: replacement(leaf(&chain), leaf(&local_chain), |leaf| {
            identify(leaf.first()?)
        }),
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

    let (old, new) = (identify(old), identify(new)?);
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
        let ([old_ca, old_cert], [ca, cert]) = (issue(10), issue(900));
        let files = NodeFiles { ca, cert, ..NodeFiles::placeholder("key".into(), Arc::default()) };
        let mut facts = Facts::default();
        facts.inspection.pem =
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
