//! Issues the certificates for a cluster that is about to get TLS.

use super::{
    Result,
    certificates::{CertificateError, member_names, renewal::Renewal},
    cluster_file::LoadedCluster,
};
use crate::{
    logic::steps::Operation,
    pki::Validity,
    pki::missing::{OldCertificates, Wanted},
    runtime::engine::RunConfig,
};

/// A CA and its certificates, if the run needs them and the folder has none. They stay in memory
/// until the nodes have shown that the cluster has no CA yet.
pub(crate) fn first_certificates(
    loaded: &LoadedCluster,
    config: &RunConfig,
) -> Result<Option<Renewal>> {
    if config.request.operation != Operation::EnableTls || !config.vault.lacks_certificates() {
        return Ok(None);
    }

    let folder = loaded.cluster.tls.ca.parent().unwrap_or(loaded.dir());
    let client_ca = loaded.cluster.etcd.client_ca.as_deref();
    let wanted = Wanted { cluster: &loaded.cluster, client_ca, folder, new_ca: false };
    let names = member_names(loaded);
    let now = jiff::Timestamp::now().as_second();
    let issued = wanted.reissue(&OldCertificates::default(), &names, now, Validity::default());
    let issued = issued.map_err(|error| CertificateError::issue(loaded, error))?;
    Ok(Some(Renewal::of(folder, issued.set)))
}
