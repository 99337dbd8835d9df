//! Finds settings with which etcd would refuse the members' own certificates.
//!
//! A rehearsal cannot show that, because its etcd has neither peers nor TLS.

use std::fmt::Display;

use openssl::x509::X509;

use crate::{
    logic::{
        findings::{Diagnosis, found},
        steps::NodeFiles,
    },
    pki::describe,
    runtime::engine::config::RunConfig,
};

/// A flag, the certificate that it applies to, and the names of it that etcd compares.
type Restriction = (&'static str, fn(&NodeFiles) -> &str, fn(&X509) -> Vec<String>);

const RESTRICTIONS: [Restriction; 3] = [
    ("peer-cert-allowed-cn", peer, |cert| describe::common_name(cert).into_iter().collect()),
    ("peer-cert-allowed-hostname", peer, host_names),
    ("client-cert-allowed-hostname", client, host_names),
];

fn peer(files: &NodeFiles) -> &str {
    &files.cert
}

fn client(files: &NodeFiles) -> &str {
    files.client.as_ref().map_or(&files.cert, |client| &client.cert)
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
        let values: [(&str, &dyn Display); 2] = [("flag", &flag), ("value", value)];
        let finding = found("certificate-not-allowed", None, &values);
        (!evidence.is_empty()).then_some(Diagnosis { evidence, ..finding })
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
    use crate::runtime::engine::{Vault, tests::fake_host::config};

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
