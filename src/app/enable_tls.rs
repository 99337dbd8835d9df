//! Issues the certificates for a cluster that is about to get TLS.

use std::net::IpAddr;

use super::{
    Result,
    certificates::{
        CertificateError,
        renewal::{DEFAULT_DAYS, Renewal},
    },
    cluster_file::LoadedCluster,
    lock_file,
};
use crate::{
    cluster::{Member, extra_name::ExtraName, url::Url},
    logic::steps::Operation,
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
    let client_ca = loaded.etcd.client_ca.as_deref();
    let wanted = Wanted { cluster: &loaded.cluster, client_ca, folder, new_ca: false };
    let names = names(loaded);
    let now = jiff::Timestamp::now().as_second();
    let issued = wanted.reissue(&OldCertificates::default(), &names, now, DEFAULT_DAYS);
    let issued = issued.map_err(|error| CertificateError::issue(loaded, error))?;
    Ok(Some(Renewal::of(folder, issued.set)))
}

/// The names for new members' certificates: those from the file, and in a cluster's first ones also
/// the host names under which the members advertise themselves.
pub(super) fn names(loaded: &LoadedCluster) -> impl Fn(&Member) -> Vec<ExtraName> {
    let listing = lock_file::listing(loaded);
    let members = if listing.lacks_certificates { listing.members } else { Vec::new() };
    let urls = members.iter().flat_map(|member| member.client_urls.iter().chain(&member.peer_urls));
    let hosts = urls.filter_map(|url| Some(Url::parse(url)?.host));
    let advertised = hosts.filter(|host| host.parse::<IpAddr>().is_err());
    let advertised: Vec<_> = advertised.filter_map(|host| host.parse().ok()).collect();
    move |member| [loaded.certificate_names(member), advertised.clone()].concat()
}
