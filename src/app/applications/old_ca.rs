//! The CAs that an application must be using, judged by the nodes, if the folder has no record of it.

use crate::{
    app::{cluster_file::LoadedCluster, lock_file},
    cluster::MemberName,
    logic::{
        connect::ClientAccess,
        script::{
            Script,
            layout::{CA, CERT, CLIENT_CA, CLIENT_CERT},
        },
    },
    pki::{files, trust},
    runtime::engine::status::StatusReader,
};

/// `None` unless a member still waits for a new CA from this folder.
pub(super) fn on_nodes(loaded: &LoadedCluster, reader: &StatusReader) -> Option<ClientAccess> {
    let tls = &loaded.cluster.tls;
    let member_cas = trust::cas(&files::read(&tls.ca).ok()?);
    let client_cas =
        trust::cas(&files::read(loaded.cluster.etcd.client_ca.as_ref().unwrap_or(&tls.ca)).ok()?);

    for member in &loaded.cluster.members {
        let Some(member_ca) = signer(reader, &member.name, CA, CERT) else { continue };
        let client_ca = if loaded.cluster.etcd.client_ca.is_some() {
            signer(reader, &member.name, CLIENT_CA, CLIENT_CERT)
        } else {
            None
        };
        let issuer = client_ca.unwrap_or_else(|| member_ca.clone());
        if member_cas.contains(&member_ca) && client_cas.contains(&issuer) {
            continue;
        }

        // If this folder is outdated, the node's CA is the newer one.
        if lock_file::is_behind(loaded, reader, &[member.name.as_str()]) {
            return None;
        }
        // The whole file, because Patroni also needs the root of an intermediate CA.
        let trusted_cas = trust::cas(read(reader, &member.name, CA)?.as_bytes());
        return Some(ClientAccess { trusted_cas, issuer: Some(issuer), ..ClientAccess::default() });
    }
    None
}

/// The CA in the node's file `cas` that has signed its `certificate`, as PEM.
fn signer(
    reader: &StatusReader,
    node: &MemberName,
    cas: &str,
    certificate: &str,
) -> Option<String> {
    let cas = read(reader, node, cas)?;
    let chain = read(reader, node, certificate)?;
    trust::signers(cas.as_bytes(), chain.as_bytes()).pop_first()
}

/// Leaves out any private key in the file.
fn read(reader: &StatusReader, node: &MemberName, path: &str) -> Option<String> {
    let script = format!("sed -n '/BEGIN CERTIFICATE/,/END CERTIFICATE/p' {path}\n");
    reader.read(node, &Script::new(script)).ok()
}
