//! Keeps monitoring alive after a pull has brought a renewed certificate without its key.
//!
//! The members accept the previous certificate until it expires, so `status` keeps a copy of it.

use std::{fs, io, path::PathBuf};

use super::{LocalPair, MissingKey, is_set_up, local_pairs, missing, roles_without_key};
use crate::{
    app::cluster_file::LoadedCluster,
    base::atomic_file,
    cluster::{Digest, Secret},
    logic::{
        connect::Expiry,
        findings::{Diagnosis, Key, values, warning},
    },
    pki::{Bundle, files, inspect::SOON, pem, trust},
    runtime::{
        engine::vault::key_gaps::StandIn, fetch::installed::Role, history::paths::state_dir,
    },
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

/// Lets a saved certificate stand in for one whose key is not here. Returns the finding about that.
pub(crate) fn fall_back(loaded: &mut LoadedCluster) -> Option<Diagnosis> {
    let now_unix = jiff::Timestamp::now().as_second();
    let missing = missing(loaded);
    let needed = roles_without_key(loaded, &missing);

    let mut ends = Vec::new();
    for MissingKey { pair, .. } in missing {
        if needed.contains(&pair.role)
            && let Some((stand_in, end_unix)) = load(loaded, &pair)
            && end_unix > now_unix
        {
            let stand_ins = &mut loaded.stand_ins;
            let slot = if pair.role == Role::Client {
                &mut stand_ins.client
            } else {
                &mut stand_ins.member
            };
            *slot = Some(stand_in);
            ends.push(end_unix);
        }
    }

    let expiry = Expiry { end_unix: ends.into_iter().min()?, now_unix };
    let key = if expiry.is_within(SOON) { Key::KEY_MISSING_SOON } else { Key::KEY_OUTDATED };
    Some(warning(key, None, values!(expiry = expiry)).for_cluster(&loaded.argument()))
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

/// The saved pair and its expiry, if it is from the folder's present CA.
fn load(loaded: &LoadedCluster, pair: &LocalPair) -> Option<(StandIn, i64)> {
    let client_ca = loaded.cluster.etcd.client_ca.as_ref().filter(|_| pair.role == Role::Client);
    let ca = files::read_pem(client_ca.unwrap_or(&loaded.cluster.tls.ca)).ok()?;
    let certificate = files::read(&copy_path(pair).ok()?).ok()?;
    let key = Secret::new(files::read_pem(&pair.key).ok()?);
    if !pem::is_key_of(&key, &certificate) || trust::signers(&ca, &certificate).is_empty() {
        return None;
    }

    let end_unix = Bundle::read(&ca, &certificate, &key).ok()?.ends()?;
    Some((StandIn { certificate: String::from_utf8(certificate).ok()?, key }, end_unix))
}
