//! A certificate and key with which quorate connects, in place of a pair that the folder lacks.

use std::path::Path;

use crate::{
    app::cluster_file::LoadedCluster,
    cluster::Secret,
    pki::{Bundle, files, pem, trust},
    runtime::{engine::vault::key_gaps::StandIn, fetch::installed::Role},
};

/// The pair and its expiry, if it is from the folder's present CA for that role.
pub(super) fn read(
    loaded: &LoadedCluster,
    role: Role,
    certificate: &Path,
    key: &Path,
) -> Option<(StandIn, i64)> {
    let certificate = files::read(certificate).ok()?;
    let key = Secret::new(files::read_pem(key).ok()?);
    let client_ca = loaded.cluster.etcd.client_ca.as_ref().filter(|_| role == Role::Client);
    let ca = files::read_pem(client_ca.unwrap_or(&loaded.cluster.tls.ca)).ok()?;
    if !pem::is_key_of(&key, &certificate) || trust::signers(&ca, &certificate).is_empty() {
        return None;
    }

    let end_unix = Bundle::read(&ca, &certificate, &key).ok()?.ends()?;
    Some((StandIn { certificate: String::from_utf8(certificate).ok()?, key }, end_unix))
}

pub(super) fn set(loaded: &mut LoadedCluster, role: Role, pair: StandIn) {
    let stand_ins = &mut loaded.stand_ins;
    let slot = if role == Role::Client { &mut stand_ins.client } else { &mut stand_ins.member };
    *slot = Some(pair);
}
