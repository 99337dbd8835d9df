//! Finds settings with which etcd would refuse the members' own certificates.
//!
//! A rehearsal cannot show that, because its etcd has neither peers nor TLS.

use std::collections::BTreeMap;

use openssl::x509::X509;

use crate::{
    cluster::{MemberName, etcd::variable},
    logic::{
        findings::{Diagnosis, Key, found, values},
        side_ports::PEER_NAME,
        steps::{NodeFiles, OperationKind, SurveyedNode},
        survey::inspect::PEER_CERT,
    },
    pki::describe,
    runtime::engine::config::RunConfig,
};

/// A flag, the certificate that it applies to, and the names of it that etcd compares.
type Restriction = (&'static str, fn(&NodeFiles) -> &str, fn(&X509) -> Vec<String>);

const RESTRICTIONS: [Restriction; 4] = [
    ("peer-cert-allowed-cn", peer, |cert| describe::common_name(cert).into_iter().collect()),
    ("peer-cert-allowed-hostname", peer, host_names),
    ("client-cert-allowed-hostname", NodeFiles::gateway_cert, host_names),
    ("client-cert-allowed-hostname", etcdctl, host_names),
];

fn peer(files: &NodeFiles) -> &str {
    &files.cert
}

fn etcdctl(files: &NodeFiles) -> &str {
    files.root_user.as_ref().map_or(files.gateway_cert(), |root_user| &root_user.cert)
}

fn host_names(cert: &X509) -> Vec<String> {
    let names = describe::names(cert);
    names.dns.into_iter().chain(names.ips.iter().map(ToString::to_string)).collect()
}

pub(super) fn finding(config: &RunConfig) -> Option<Diagnosis> {
    RESTRICTIONS.into_iter().find_map(|(flag, certificate, names)| {
        let value = config.vault.etcd().settings.get(flag).filter(|value| !value.is_empty())?;
        let refused = config.vault.node_files().iter().filter_map(|(member, files)| {
            let names = names(&X509::from_pem(certificate(files).as_bytes()).ok()?);
            let is_allowed = names.iter().any(|name| allows(value, name));
            (!is_allowed).then(|| format!("{member}'s certificate has {}", names.join(", ")))
        });
        let evidence: Vec<_> = refused.collect();
        let finding =
            found(Key::CERTIFICATE_NOT_ALLOWED, None, values!(flag = flag, value = value));
        (!evidence.is_empty()).then_some(Diagnosis { evidence, ..finding })
    })
}

/// Members restart one at a time, so the first one with a new restriction must also accept the
/// certificates that the others still have.
pub(super) fn on_nodes(
    config: &RunConfig,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> Option<Diagnosis> {
    // These stop all members, and start them with the new certificates.
    if matches!(config.request.operation.kind(), OperationKind::Restore | OperationKind::EnableTls)
    {
        return None;
    }
    let members = || {
        let running = surveys.iter().filter(|(_, node)| node.facts.process.is_some());
        running.filter_map(|(name, SurveyedNode { facts, .. })| {
            let certificate = X509::from_pem(facts.inspection.pem.get(PEER_CERT.0)?).ok()?;
            Some((name, facts.process.as_ref()?, certificate))
        })
    };
    let mut for_peers = RESTRICTIONS.into_iter().filter(|(flag, ..)| flag.starts_with("peer"));
    for_peers.find_map(|(flag, _, names)| {
        let value = config.vault.etcd().settings.get(flag).filter(|value| !value.is_empty())?;
        // A member that already runs with the restriction needs its new certificate to get back in.
        let refused = members().filter_map(|(member, process, certificate)| {
            let names = names(&certificate);
            let is_new = process.setting(&variable(flag)) != Some(value);
            (is_new && !names.iter().any(|name| allows(value, name)))
                .then(|| format!("the certificate on {member} has {}", names.join(", ")))
        });
        let evidence: Vec<_> = refused.collect();
        let values = values!(flag = flag, value = value);
        let finding = || found(Key::CERTIFICATE_NOT_ALLOWED_ON_NODES, None, values);
        (!evidence.is_empty()).then(|| Diagnosis { evidence, ..finding() })
    })
}

/// Whether every member's certificate on this computer has the name that closes the peer port.
pub(in crate::runtime::engine::evaluate) fn all_have_peer_name(config: &RunConfig) -> bool {
    config.vault.node_files().values().all(|files| {
        let certificate = X509::from_pem(files.cert.as_bytes());
        certificate.is_ok_and(|leaf| host_names(&leaf).iter().any(|name| allows(PEER_NAME, name)))
    })
}

/// From 3.6 on, the value can be a list.
fn allows(value: &str, name: &str) -> bool {
    value.split(',').chain([value]).any(|allowed| {
        let domain = allowed.split_once('.').map(|(_, domain)| domain);
        allowed.eq_ignore_ascii_case(name) || domain.is_some() && name.strip_prefix("*.") == domain
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;
    use crate::{
        logic::{
            side_ports::PEER_NAME_FLAG,
            survey::{Facts, process::Process},
        },
        pki::{Authority, Subject},
        runtime::engine::{Vault, tests::fake_host::config},
    };

    #[test]
    fn a_new_restriction_waits_until_the_nodes_have_certificates_that_pass_it() {
        let dir = tempfile::tempdir().unwrap();
        let mut config = config(dir.path());
        let mut spec = config.vault.spec().clone();
        Arc::make_mut(&mut spec.etcd).settings =
            [(PEER_NAME_FLAG.to_owned(), PEER_NAME.to_owned())].into();
        config.vault = Arc::new(Vault::open(&spec).unwrap());
        assert!(finding(&config).is_none() && all_have_peer_name(&config));
        for (name, is_in_force, is_refused) in
            [("db.test", false, true), ("db.test", true, false), (PEER_NAME, false, false)]
        {
            let common_name = "n1".to_owned();
            let dns = vec![name.to_owned()];
            let subject = Subject { common_name, dns, ..Subject::default() };
            let pair = Authority::new("CA", 0, 1).unwrap().issue(&subject, 0, 1).unwrap();
            let setting = is_in_force.then(|| (variable(PEER_NAME_FLAG), PEER_NAME.to_owned()));
            let process = Process { settings: setting.into_iter().collect(), ..Process::default() };
            let mut facts = Facts { process: Some(process), ..Facts::default() };
            facts.inspection.pem.insert(PEER_CERT.0.to_owned(), pair.cert_pem);
            let surveys = [(config.cluster.members[0].name.clone(), facts.into())].into();
            assert_eq!(on_nodes(&config, &surveys).is_some(), is_refused, "{name} {is_in_force}");
        }
    }

    #[test]
    fn a_setting_that_would_refuse_the_members_certificates_is_refused_first() {
        let dir = tempfile::tempdir().unwrap();
        let mut config = config(dir.path());
        for (flag, value, is_refused) in [
            ("peer-cert-allowed-cn", "etcd-member", true),
            ("peer-cert-allowed-cn", "kubernetes", false),
            ("peer-cert-allowed-cn", "other,kubernetes", false),
            ("peer-cert-allowed-hostname", "db.test", true),
            ("peer-cert-allowed-hostname", "icc-etcd-2", false),
            ("client-cert-allowed-hostname", "db.test", true),
        ] {
            let mut spec = config.vault.spec().clone();
            Arc::make_mut(&mut spec.etcd).settings = [(flag.to_owned(), value.to_owned())].into();
            config.vault = Arc::new(Vault::open(&spec).unwrap());
            assert_eq!(finding(&config).is_some(), is_refused, "{flag} = {value}");
        }
    }
}
