//! Gives the clients of a new cluster a CA of their own, if the members' CA also signs for others.

use std::path::PathBuf;

use jiff::Timestamp;
use openssl::x509::{X509, X509Req};

use super::{CertificateError, folder_scan::request_dirs, replace_with};
use crate::{
    app::{
        FailedTo, Result,
        cluster_file::{LoadedCluster, read_cluster_text},
        keys,
    },
    base::atomic_file,
    cluster::{Member, defaults::CLIENT_CA_FILE, etcd::Baseline, file::edit::Edit},
    pki::{
        client::Client,
        files,
        missing::{OldCertificates, Wanted},
    },
};

/// Whether the cluster is yet to be set up, and its file leaves the clients' CA to quorate.
pub(crate) fn is_open_question(loaded: &LoadedCluster) -> bool {
    let etcd = &loaded.cluster.etcd;
    etcd.baseline == Baseline::Safe && !etcd.names_client_ca() && !keys::is_set_up(loaded)
}

/// Whether a member's certificate answers a signing request in the cluster's folder.
pub(crate) fn was_ordered(loaded: &LoadedCluster) -> bool {
    let folders: Vec<_> = request_dirs(loaded.dir()).filter(|folder| folder.is_dir()).collect();
    let answers = |member: &Member, folder: &PathBuf| {
        let request = files::read(&folder.join(format!("{}.csr", member.name))).ok()?;
        let request = X509Req::from_pem(&request).ok()?;
        let certificate = files::read_pem(&loaded.cluster.tls.cert_of(&member.name)).ok()?;
        let key = X509::from_pem(&certificate).ok()?.public_key().ok()?;
        Some(request.public_key().ok()?.public_eq(&key))
    };
    let mut members = loaded.cluster.members.iter();
    members.any(|member| folders.iter().any(|folder| answers(member, folder) == Some(true)))
}

/// Creates the clients' CA and their certificates beside the members' CA, unless they exist, and
/// names it in the cluster file. Returns its path.
pub(crate) fn provide(loaded: &LoadedCluster) -> Result<PathBuf> {
    let cluster = &*loaded.cluster;
    let path = cluster.tls.ca.with_file_name(CLIENT_CA_FILE);
    let folder = path.parent().unwrap_or(loaded.dir());

    // Certificates that are older than their CA are from another one.
    let certificates = Client::ALL.map(|client| client.pair(cluster)).map(|[cert, _]| cert);
    let old = certificates.into_iter().filter(|cert| cert.exists() && !path.exists());
    let old = OldCertificates::read(&old.collect::<Vec<_>>());
    let wanted = Wanted { cluster, client_ca: Some(&path), folder, new_ca: false };
    let issued = wanted.reissue_for_clients(&old, Timestamp::now().as_second());
    replace_with(issued.map_err(|error| CertificateError::issue(loaded, error))?.set, folder)?;

    let written = path.strip_prefix(loaded.dir()).unwrap_or(&path).to_string_lossy();
    let action = format!("add client_ca to {}", loaded.file.display());
    let text = Edit::ClientCa(&written).apply(&read_cluster_text(&loaded.file)?);
    let text = text.failed_to(action.clone())?;
    atomic_file::rewrite(&loaded.file, text.as_bytes()).failed_to(action)?;
    Ok(path)
}
