//! Reissues certificates under their file names, and moves the old files aside.

use std::{
    fs,
    path::{Path, PathBuf},
};

use color_eyre::eyre::{Result, eyre};

use super::{artifacts::move_aside, find::LoadedCluster};
use crate::{
    cli::error::refusal_error,
    cluster::MemberName,
    pki::{
        Authority,
        client::Client,
        gitignore,
        missing::{OldCertificates, Wanted},
    },
};

pub(crate) const DEFAULT_DAYS: u32 = 365;

/// The files that a renewal has changed.
#[derive(Default)]
pub(crate) struct Renewal {
    pub written: Vec<PathBuf>,
    /// The dated name of each old file, and its former name.
    renamed: Vec<(PathBuf, PathBuf)>,
}

impl Renewal {
    /// Deletes the new files, which must not be in use yet, and restores the old ones.
    pub(crate) fn undo(&self) {
        let removed = self.written.iter().map(fs::remove_file);
        let restored = self.renamed.iter().map(|(dated, path)| fs::rename(dated, path));
        for error in removed.chain(restored).filter_map(Result::err) {
            tracing::warn!(%error, "failed to restore a certificate");
        }
    }
}

/// Replaces the certificates of all members and clients.
pub(crate) fn renew(loaded: &LoadedCluster, days: u32) -> Result<Renewal> {
    reissue(loaded, days, |_| true).map_err(|error| {
        refusal_error(format!("failed to renew the certificates: {error}; nothing was changed"))
    })
}

/// Issues a member's own certificate, or replaces the one that it shares with the others.
pub(crate) fn issue_for(loaded: &LoadedCluster, member: &MemberName) -> Result<Renewal> {
    let pair = [loaded.cluster.tls.cert_of(member), loaded.cluster.tls.key_of(member)];
    reissue(loaded, DEFAULT_DAYS, |path| pair.iter().any(|own| own == path))
}

fn reissue(loaded: &LoadedCluster, days: u32, replaces: impl Fn(&Path) -> bool) -> Result<Renewal> {
    let (ca, client_ca) = (&loaded.cluster.tls.ca, loaded.etcd.client_ca.as_deref());
    let folder = ca.parent().unwrap_or(Path::new("."));
    let wanted = Wanted { cluster: &loaded.cluster, client_ca, folder, new_ca: false };
    let now = jiff::Timestamp::now().as_second();
    let [operator, _] = Client::Operator.pair(&loaded.cluster);
    // Check that the CAs are usable before renaming anything.
    for ca in [Some(ca.as_path()), client_ca.filter(|_| replaces(&operator))].into_iter().flatten()
    {
        Authority::read(ca, now)?;
    }
    let mut files =
        wanted.there().ok_or_else(|| eyre!("they are not in the folder of their CA"))?;
    for paths in &mut files {
        paths.retain(|path| replaces(path));
    }
    let [certificates, keys] = files;
    // Keep the old keys out of git too.
    let names = keys.iter().filter_map(|key| key.strip_prefix(folder).ok());
    let names: Vec<_> = names.map(|name| format!("{}.*", name.display())).collect();
    gitignore::name_keys(folder, names.iter().map(String::as_str))?;
    let old = OldCertificates::read(&certificates);
    let mut renewal = Renewal::default();
    let replace = || -> Result<()> {
        for path in certificates.into_iter().chain(keys) {
            renewal.renamed.push((move_aside(&path)?, path));
        }
        let set = wanted.reissue(&old, now, days)?.set;
        gitignore::name_keys(folder, set.keys())?;
        for dir in set.names().filter_map(|name| Path::new(name).parent()) {
            fs::create_dir_all(folder.join(dir))?;
        }
        renewal.written = set.write_set(folder)?;
        Ok(())
    };
    let result = replace();
    if result.is_err() {
        renewal.undo();
    }
    result.map(|()| renewal)
}
