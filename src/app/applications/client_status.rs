//! Compares the connected applications with the cluster file.

use std::{collections::BTreeSet, io, path::Path};

use super::hosts::{self, addresses};
use crate::{
    app::cluster_file::LoadedCluster,
    logic::connect::{
        Connection,
        client_status::{ClientStatus, Requirements},
        settings::CA_FILE,
    },
    pki::{client::Client, files, trust},
    runtime::{engine::vault::ReadFile, history::connections},
};

/// Fails if `cluster.clients` cannot be read.
pub(crate) fn client_statuses(loaded: &LoadedCluster) -> io::Result<Vec<ClientStatus>> {
    with_files(loaded, &files::read_pem)
}

/// Like [`client_statuses`], with the content of the cluster's certificates from `read`.
pub(crate) fn with_files(
    loaded: &LoadedCluster,
    read: &ReadFile<'_>,
) -> io::Result<Vec<ClientStatus>> {
    let connections = known(loaded)?;
    if connections.is_empty() {
        return Ok(Vec::new());
    }

    let required = requirements(loaded, read);
    let cluster = loaded.argument();
    let now_unix = jiff::Timestamp::now().as_second();
    Ok(connections
        .iter()
        .map(|connection| ClientStatus::new(connection, &required, &cluster, now_unix))
        .collect())
}

/// The recorded connections. An older record has no CAs, so they come from its folder, if that is
/// still there.
pub(super) fn known(loaded: &LoadedCluster) -> io::Result<Vec<Connection>> {
    let mut connections = connections::read(&loaded.file)?;
    connections.retain(|connection| !super::folder_owner::is_inherited(loaded, connection));
    for connection in connections.iter_mut().filter(|connection| connection.expires_unix.is_some())
    {
        if connection.way_in.trusted_cas.is_empty() {
            read_cas_from_folder(loaded, connection);
        }

        // This text can end up in the members' CA file.
        let issuer = &mut connection.way_in.issuer;
        *issuer = issuer.as_ref().and_then(|ca| trust::cas(ca.as_bytes()).pop_first());
    }
    Ok(connections)
}

fn read_cas_from_folder(loaded: &LoadedCluster, connection: &mut Connection) {
    let content = |path: &Path| files::read(path).unwrap_or_default();
    let mut cas = content(&connection.folder.join(CA_FILE));
    connection.way_in.trusted_cas = trust::cas(&cas);

    cas.extend(loaded.cluster.etcd.client_ca.iter().flat_map(|path| content(path)));
    let chain = content(&connection.folder.join(format!("{}.crt", connection.client.file_stem())));
    connection.way_in.issuer = trust::signers(&cas, &chain).pop_first();
}

fn requirements(loaded: &LoadedCluster, read: &ReadFile<'_>) -> Requirements {
    let tls = &loaded.cluster.tls;
    let content = |path: &Path| read(path).unwrap_or_default();
    let ca = content(&tls.ca);
    let certificates = loaded.cluster.members.iter().map(|member| tls.cert_of(&member.name));
    let certificates: BTreeSet<_> = certificates.collect();

    // A CA file that has not signed quorate's own certificate is a mistake, and not a new CA.
    let clients_ca = content(loaded.cluster.etcd.client_ca.as_ref().unwrap_or(&tls.ca));
    let [operator, _] = Client::Operator.pair(&loaded.cluster);
    let path = if loaded.cluster.etcd.client_ca.is_some() {
        Some(&operator)
    } else {
        certificates.first()
    };
    let certificate = path.and_then(|path| read(path).ok());
    let is_mistake = certificate.is_some_and(|pem| trust::signers(&clients_ca, &pem).is_empty());

    Requirements {
        hosts: addresses(&hosts::for_clients(loaded)),
        own_hosts: loaded.cluster.members.iter().map(|member| member.address.client()).collect(),
        metrics_hosts: addresses(&hosts::for_metrics(loaded).unwrap_or_default()),
        member_cas: certificates
            .iter()
            .flat_map(|path| trust::signers(&ca, &content(path)))
            .collect(),
        client_cas: if is_mistake { BTreeSet::new() } else { trust::cas(&clients_ca) },
    }
}
