//! Keeps monitoring alive after a pull has brought a renewed certificate without its key.
//!
//! The members accept the previous certificate until it expires, so `status` keeps a copy of it. A
//! cluster without a metrics port, or whose firewall blocks that port, has no other way in.

use std::{fs, io, path::PathBuf};

use super::{LocalPair, MissingKey, is_set_up, local_pairs, missing, roles_without_key, stand_in};
use crate::{
    app::cluster_file::LoadedCluster,
    base::atomic_file,
    cluster::{Digest, Secret},
    logic::{
        connect::Expiry,
        findings::{Diagnosis, Key, values, warning},
        side_ports::{METRICS_URL, metrics_port},
    },
    pki::{files, inspect::SOON, pem},
    runtime::history::paths::state_dir,
};

/// Keeps a copy of each certificate whose key is here.
pub(crate) fn save_current(loaded: &LoadedCluster) {
    if !is_set_up(loaded) {
        return;
    }
    for pair in local_pairs(loaded) {
        if let Err(error) = save(&pair) {
            tracing::debug!(%error, "failed to keep a copy of a certificate");
        }
    }
}

/// Lets a saved certificate stand in for one whose key is not here. Returns the finding about that,
/// unless the metrics port takes over once the certificate has expired.
pub(crate) fn fall_back(loaded: &mut LoadedCluster) -> Option<Diagnosis> {
    let now_unix = jiff::Timestamp::now().as_second();
    let missing = missing(loaded);
    let needed = roles_without_key(loaded, &missing);

    let mut ends = Vec::new();
    for MissingKey { pair, .. } in missing {
        if needed.contains(&pair.role)
            && let Ok(copy) = copy_path(&pair)
            && let Some((saved, end_unix)) = stand_in::read(loaded, pair.role, &copy, &pair.key)
            && end_unix > now_unix
        {
            stand_in::set(loaded, pair.role, saved);
            ends.push(end_unix);
        }
    }

    let expiry = Expiry { end_unix: ends.into_iter().min()?, now_unix };
    let key = if expiry.is_within(SOON) { Key::KEY_MISSING_SOON } else { Key::KEY_OUTDATED };
    let finding = warning(key, None, values!(expiry = expiry, urls = METRICS_URL));
    metrics_port(&loaded.cluster.etcd).is_none().then(|| finding.for_cluster(&loaded.argument()))
}

fn copy_path(pair: &LocalPair) -> io::Result<PathBuf> {
    let digest = Digest::of(fs::canonicalize(&pair.key)?.as_os_str().as_encoded_bytes());
    Ok(state_dir()?.join("certificates").join(format!("{digest}.pem")))
}

fn save(pair: &LocalPair) -> io::Result<()> {
    // The file may also contain its key, which must not be copied.
    let chain =
        pem::certificates(&files::read_pem(&pair.certificate)?).map_err(io::Error::other)?;
    let mut text = Vec::new();
    for certificate in chain {
        text.extend(certificate.to_pem()?);
    }

    let path = copy_path(pair)?;
    let is_saved = files::read(&path).is_ok_and(|saved| saved == text);
    if is_saved || !pem::is_key_of(&Secret::new(files::read_pem(&pair.key)?), &text) {
        return Ok(());
    }
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    atomic_file::write(&path, &text)
}
