//! When the client certificates that quorate has issued expire.

use std::io;

use crate::{
    app::cluster_file::LoadedCluster,
    logic::{
        connect::Expiry,
        findings::{Diagnosis, Fix, Key, found, values},
    },
    pki::{Bundle, client::Client, files, pem, root_user},
    runtime::history::connections,
};

pub(crate) struct ClientCertificate {
    /// Unique in the cluster.
    pub label: String,
    pub end_unix: i64,
    renewed_by: RenewedBy,
}

enum RenewedBy {
    /// This `quorate connect` command.
    Connect(String),
    /// `certs renew`, with the members' certificates.
    Renew,
    /// `certs issue --root-user`, which needs only the key of the clients' CA.
    IssueRootUser,
}

/// Lists the certificates of `quorate connect`, and those that `certs issue` has put beside the CA.
pub(crate) fn list(loaded: &LoadedCluster) -> io::Result<Vec<ClientCertificate>> {
    let connected = connections::read(&loaded.file)?.into_iter().filter_map(|connection| {
        Some(ClientCertificate {
            label: connection.client.label(),
            end_unix: connection.expires_unix?,
            renewed_by: RenewedBy::Connect(connection.client.command(&loaded.argument())),
        })
    });

    let cluster = &loaded.cluster;
    let clients = Client::ALL.map(|client| (client.file(), client.pair(cluster), RenewedBy::Renew));
    let root = (root_user::FILE, root_user::pair(cluster), RenewedBy::IssueRootUser);
    let beside_ca = clients.into_iter().chain([root]).filter_map(|(label, paths, renewed_by)| {
        // A monitoring host has the certificate without its key.
        let [certificate, _] = paths;
        let mut chain = pem::certificates(&files::read(&certificate).ok()?).ok()?.into_iter();
        let ca =
            files::read(loaded.cluster.etcd.client_ca.as_ref().unwrap_or(&loaded.cluster.tls.ca))
                .ok()?;
        let end_unix =
            Bundle::of(pem::certificates(&ca).ok()?, chain.next()?, chain.collect(), None)
                .ends()?;
        Some(ClientCertificate { label: label.to_owned(), end_unix, renewed_by })
    });
    Ok(connected.chain(beside_ca).collect())
}

/// Warns of each certificate that expires soon.
pub(crate) fn warnings(loaded: &LoadedCluster, now_unix: i64, warning_days: i32) -> Vec<Diagnosis> {
    let certificates = match list(loaded) {
        Ok(certificates) => certificates,
        Err(error) => {
            return vec![found(
                Key::CLIENT_CERTIFICATE_EXPIRING_UNKNOWN,
                None,
                values!(reason = error),
            )];
        }
    };

    let cluster = loaded.argument();
    let mut warnings = Vec::new();
    for certificate in certificates {
        let expiry = Expiry { end_unix: certificate.end_unix, now_unix };
        if expiry.is_within(warning_days) {
            warnings.push(expiry_warning(certificate, expiry, &cluster));
        }
    }
    warnings
}

/// Only an application's machines show whether it has its renewed certificate, so this reminder
/// lasts until the previous one has expired.
pub(crate) fn reminders(
    loaded: &LoadedCluster,
    now_unix: i64,
    warning_days: i32,
) -> Vec<Diagnosis> {
    // `warnings` reports a list that cannot be read.
    let connections = connections::read(&loaded.file).unwrap_or_default();
    let reminders = connections.iter().filter_map(|connection| {
        let client = &connection.client;
        let expiry = Expiry { end_unix: connection.way_in.previous_expires_unix?, now_unix };
        let values = values!(client = client, expiry = expiry, reload = client.reload_step());
        let is_due = expiry.end_unix > now_unix && expiry.is_within(warning_days);
        is_due.then(|| found(Key::CLIENT_CERTIFICATE_RENEWED, None, values))
    });
    reminders.collect()
}

fn expiry_warning(certificate: ClientCertificate, expiry: Expiry, cluster: &str) -> Diagnosis {
    let client = certificate.label;
    let warning = |key, command: String, fix| {
        found(key, None, values!(client = client, expiry = expiry, command = command)).with_fix(fix)
    };

    match certificate.renewed_by {
        RenewedBy::Connect(command) => {
            warning(Key::CLIENT_CERTIFICATE_EXPIRING, command, Fix::Connect)
        }
        RenewedBy::Renew => {
            let command = Fix::Renew.command(cluster);
            warning(Key::CLIENT_CERTIFICATE_EXPIRING_BESIDE_CA, command, Fix::Renew)
        }
        RenewedBy::IssueRootUser => {
            let command =
                format!("{} && {}", Fix::RootUser.command(cluster), Fix::Up.command(cluster));
            warning(Key::CLIENT_CERTIFICATE_EXPIRING_BESIDE_CA, command, Fix::RootUser)
        }
    }
}
