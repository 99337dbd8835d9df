//! When the client certificates that quorate has issued expire.

use std::io;

use crate::{
    app::cluster_file::LoadedCluster,
    logic::{
        connect::Expiry,
        findings::{Diagnosis, found},
        script::quote,
    },
    pki::{Bundle, client::Client, credentials::read_pair, files, inspect::SOON},
    runtime::history::connections,
};

pub(crate) struct ClientCertificate {
    /// Unique in the cluster.
    pub label: String,
    pub end_unix: i64,
    /// The command that renews it. `None`: it is renewed with the members' certificates.
    command: Option<String>,
}

/// Lists the certificates of `quorate connect`, and those that `certs issue` has put beside the CA.
pub(crate) fn list(loaded: &LoadedCluster) -> io::Result<Vec<ClientCertificate>> {
    let connected = connections::read(&loaded.file)?.into_iter().filter_map(|known| {
        let (label, command) = (known.client.label(), known.client.command(&loaded.argument()));
        Some(ClientCertificate { label, end_unix: known.expires_unix?, command: Some(command) })
    });
    let beside_ca = Client::ALL.into_iter().filter_map(|client| {
        let pair = read_pair(&client.pair(&loaded.cluster))?;
        let ca =
            files::read(loaded.etcd.client_ca.as_ref().unwrap_or(&loaded.cluster.tls.ca)).ok()?;
        let end_unix = Bundle::read(&ca, &pair.cert_pem, &pair.key_pem).ok()?.ends()?;
        Some(ClientCertificate { label: client.file().to_owned(), end_unix, command: None })
    });
    Ok(connected.chain(beside_ca).collect())
}

/// Warns of each certificate that expires soon. If the members' certificates are due too, leaves out
/// those that their renewal replaces.
pub(crate) fn warnings(
    loaded: &LoadedCluster,
    now_unix: i64,
    members_are_due: bool,
) -> Vec<Diagnosis> {
    let certificates = match list(loaded) {
        Ok(certificates) => certificates,
        Err(error) => {
            return vec![found("client-certificate-expiring/unknown", None, &[("reason", &error)])];
        }
    };
    let warning = |ClientCertificate { label, end_unix, command }| {
        let expiry = Some(Expiry { end_unix, now_unix }).filter(|expiry| expiry.is_within(SOON))?;
        let (key, command) = match command {
            Some(command) => ("client-certificate-expiring", command),
            None if members_are_due => return None,
            None => (
                "client-certificate-expiring/beside-ca",
                format!("quorate certs renew {}", quote(&loaded.argument())),
            ),
        };
        Some(found(key, None, &[("client", &label), ("expiry", &expiry), ("command", &command)]))
    };
    certificates.into_iter().filter_map(warning).collect()
}
