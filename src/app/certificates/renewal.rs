//! Reissues certificates under their file names, and moves the old files aside.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use crate::{
    app::{artifacts::move_aside, cluster_file::LoadedCluster, copied_folder},
    base::file_set::{self, Replaced},
    cluster::{Cluster, ClusterName, Member, MemberName, Secret},
    pki::{
        Authority, BadAuthority, Set, Validity, WriteError,
        client::Client,
        extra_names, files, gitignore,
        missing::{OldCertificates, Wanted},
        pem,
    },
    runtime::engine::Vault,
};

#[derive(Debug, thiserror::Error)]
pub(crate) enum RenewalError {
    #[error(transparent)]
    Authority(#[from] BadAuthority),
    #[error("they are not in the folder of their CA")]
    OtherFolder,
    #[error(
        "they are the files of the cluster {0}; name files in a folder of their own under [tls]"
    )]
    OtherCluster(ClusterName),
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error(transparent)]
    Write(#[from] WriteError),
}

type Result<T, E = RenewalError> = std::result::Result<T, E>;

pub(super) const DAY_SECS: i64 = 24 * 60 * 60;

/// New certificates and keys, so far only in memory.
pub(crate) struct Renewal {
    folder: PathBuf,
    set: Set,
}

impl Renewal {
    /// The files of `set` that `folder` lacks, or has with other content.
    pub(crate) fn of(folder: &Path, set: Set) -> Self {
        file_set::finish(folder);
        Self { folder: folder.to_owned(), set: set.missing_in(folder) }
    }

    /// The new content of the file at `path`.
    pub(crate) fn content(&self, path: &Path) -> Option<&[u8]> {
        self.set.content_at(&self.folder, path)
    }

    /// Writes the new files, and keeps the old ones under a dated name. On failure, nothing is changed.
    pub(crate) fn write(&self) -> Result<Replaced> {
        let Self { folder, set } = self;
        fs::create_dir_all(folder)?;
        gitignore::cover_keys(folder, set.keys())?;

        // Git has the earlier versions of the other files.
        let old_files = set.names().filter(|name| folder.join(name).exists());
        let dated: Vec<_> = old_files.map(|name| format!("{name}.2*")).collect();
        gitignore::append(folder, "Dated copies", dated.iter().map(String::as_str))?;

        for path in set.names().map(|name| folder.join(name)) {
            fs::create_dir_all(path.parent().unwrap_or(folder))?;
        }
        Ok(set.replace_in(folder)?)
    }
}

/// Writes a CA and its certificates, and keeps their keys out of git. Files in the way get a dated
/// name, and so does the key of a former CA.
pub(crate) fn replace_ca(set: Set, folder: &Path) -> Result<()> {
    // A key that is already there is not written again, but must be ignored all the same.
    gitignore::cover_keys(folder, set.keys())?;
    Renewal::of(folder, set).write()?;

    let ca_key = folder.join("ca-key.pem");
    if let Ok(key) = files::read(&ca_key).map(Secret::new)
        && pem::private_key(&key).is_ok()
        && !pem::is_key_of(&key, &files::read(&folder.join("ca.pem"))?)
    {
        move_aside(&ca_key)?;
    }
    Ok(())
}

/// Issues new certificates for all members and clients. A CA that has expired is of no use to
/// anyone, so it is replaced.
pub(crate) fn issue_all(loaded: &LoadedCluster, validity: Validity) -> Result<Renewal> {
    if super::new_ca::is_needed(loaded) {
        return super::new_ca::issue(loaded, validity, false);
    }
    reissue(loaded, validity, |_| true)
}

/// Whether the key of the members' CA is elsewhere, and the clients have a CA of their own.
pub(crate) fn can_renew_only_clients(loaded: &LoadedCluster) -> bool {
    let read = |ca: &Path| Authority::read(ca, jiff::Timestamp::now().as_second());
    super::ca_key::is_missing(&loaded.cluster.tls.ca)
        && loaded.cluster.etcd.client_ca.as_deref().is_some_and(|ca| read(ca).is_ok())
}

pub(crate) fn issue_for_clients(loaded: &LoadedCluster, validity: Validity) -> Result<Renewal> {
    let Cluster { members, tls, .. } = &*loaded.cluster;
    reissue(loaded, validity, |path| members.iter().all(|member| tls.cert_of(&member.name) != path))
}

/// Issues a member's own certificate, or a new one for all that share it.
pub(crate) fn issue_for(loaded: &LoadedCluster, member: &MemberName) -> Result<Renewal> {
    let certificate = loaded.cluster.tls.cert_of(member);
    reissue(loaded, Validity::default(), |path| path == certificate)
}

/// Reissues the members' certificates that lack an extra name or a client address. `None` if
/// none does, or if they cannot be issued on this computer; preflight then reports the names.
pub(crate) fn add_extra_names(loaded: &LoadedCluster, vault: &Vault) -> Option<Renewal> {
    let mut lacking = Vec::new();
    for member in &loaded.cluster.members {
        let (files, _) = vault.tls(&member.name)?;
        if !extra_names::missing_in(
            files.cert.as_bytes(),
            &loaded.cluster.certificate_names(member),
        )
        .is_empty()
        {
            lacking.push(loaded.cluster.tls.cert_of(&member.name));
        }
    }
    if lacking.is_empty() {
        return None;
    }
    reissue(loaded, Validity::default(), |path| lacking.iter().any(|file| file == path)).ok()
}

/// A copied cluster file may still name the certificates of its original.
pub(super) fn require_own_files(loaded: &LoadedCluster) -> Result<()> {
    copied_folder::certificate_owner(loaded)
        .map_or(Ok(()), |owner| Err(RenewalError::OtherCluster(owner)))
}

pub(crate) fn reissue(
    loaded: &LoadedCluster,
    validity: Validity,
    replaces: impl Fn(&Path) -> bool,
) -> Result<Renewal> {
    require_own_files(loaded)?;
    let ca = &loaded.cluster.tls.ca;
    let client_ca = loaded.cluster.etcd.client_ca.as_deref();
    let folder = ca.parent().unwrap_or(Path::new("."));
    let wanted = Wanted { cluster: &loaded.cluster, client_ca, folder, new_ca: false };
    let now = jiff::Timestamp::now().as_second();

    // A renewal must never create a CA in place of one that is missing.
    let is_replaced = |member: &Member| replaces(&loaded.cluster.tls.cert_of(&member.name));
    if loaded.cluster.members.iter().any(is_replaced) {
        Authority::read(ca, now)?;
    }
    let [operator, _] = Client::Operator.pair(&loaded.cluster);
    if let Some(client_ca) = client_ca
        && replaces(&operator)
    {
        Authority::read(client_ca, now)?;
    }

    let [mut certificates, _] = wanted.there().ok_or(RenewalError::OtherFolder)?;
    certificates.retain(|path| replaces(path));
    let set = wanted
        .reissue(
            &OldCertificates::read(&certificates),
            &|member| loaded.cluster.certificate_names(member),
            now,
            validity,
        )?
        .set;
    Ok(Renewal { folder: folder.to_owned(), set })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::app::{certificates::issue, cluster_file};

    #[test]
    fn a_client_address_goes_into_its_own_members_certificate() {
        let dir = tempfile::tempdir().unwrap();
        let load = |address: &str| {
            let text =
                include_str!("../../../assets/cluster.toml").replace("\"kubernetes", "\"{member}");
            let text = format!("{text}client_address = '{address}'\n");
            cluster_file::parse(&dir.path().join("cluster.toml"), &text).unwrap()
        };
        let owners = |address: &str| {
            let names = [address.parse().unwrap()];
            let has_it = |number: &u8| {
                let pem = fs::read(dir.path().join(format!("icc-etcd-{number}.pem"))).unwrap();
                extra_names::missing_in(&pem, &names).is_empty()
            };
            (1..=5).filter(has_it).collect::<Vec<_>>()
        };
        issue(&load("10.0.0.5"), dir.path(), Validity::Days(40), false).unwrap();
        assert_eq!(owners("10.0.0.5"), [5]);
        issue_all(&load("10.0.1.5"), Validity::Days(40)).unwrap().write().unwrap();
        assert_eq!(owners("10.0.1.5"), [5]);
    }
}
