//! Issues the certificate with which the nodes administer etcd.

use std::path::{Path, PathBuf};

use super::{CertificateError, ca_key, renewal::Renewal};
use crate::{
    app::{Result, cluster_file::LoadedCluster},
    pki::{
        Authority, BadAuthority, Bundle, Set, Validity, Verdict,
        credentials::{common_name, read_pair},
        files, root_user,
    },
};

/// Writes the pair beside the CA, and returns its paths. Keeps a pair that etcd will accept for over
/// 30 more days, and moves any other aside.
pub(crate) fn issue(loaded: &LoadedCluster, validity: Validity) -> Result<Vec<PathBuf>> {
    let signer = loaded.cluster.etcd.client_ca.as_ref().unwrap_or(&loaded.cluster.tls.ca);
    let paths = root_user::pair(&loaded.cluster);
    let now = jiff::Timestamp::now().as_second();
    if is_usable(&paths, signer, now) {
        return Ok(Vec::new());
    }

    let issued = Authority::read(signer, now)
        .and_then(|ca| Ok(ca.issue_client(root_user::NAME, now, validity)?));
    let pair = issued.map_err(|error| match error {
        BadAuthority::NoKey { ref ca, .. } if !ca_key::is_own(ca) => {
            CertificateError::NoKeyForRootUser { error: Box::new(error), paths: paths.clone() }
        }
        error => CertificateError::issue(loaded, error),
    })?;

    let [cert, key] =
        paths.each_ref().map(|path| path.file_name().unwrap_or_default().to_string_lossy());
    let set = Set::default().with(&cert, pair.cert_pem).with_key(&key, pair.key_pem);
    let folder = loaded.cluster.tls.ca.parent().unwrap_or(Path::new("."));
    Ok(Renewal::of(folder, set).write().map_err(CertificateError::Replace)?.written)
}

fn is_usable(paths: &[PathBuf; 2], signer: &Path, now_unix: i64) -> bool {
    let Some((pair, ca)) = read_pair(paths).zip(files::read(signer).ok()) else { return false };
    let passes = |bundle: Bundle| {
        bundle.inspect_client(now_unix).iter().all(|row| row.verdict == Verdict::Ok)
    };
    common_name(&pair).as_deref() == Some(root_user::NAME)
        && Bundle::read(&ca, &pair.cert_pem, &pair.key_pem).is_ok_and(passes)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::app::{certificates, cluster_file};

    fn load(dir: &Path, tls_lines: &str) -> LoadedCluster {
        let text = include_str!("../../../assets/cluster.toml");
        let text = text.replace("\n[tls]\n", &format!("\n[tls]\n{tls_lines}\n"));
        let loaded = cluster_file::parse(&dir.join("cluster.toml"), &text).unwrap();
        certificates::issue(&loaded, dir, Validity::Days(365), false).unwrap();
        loaded
    }

    #[test]
    fn the_pair_exists_only_on_request_and_then_follows_every_renewal() {
        let dir = tempfile::tempdir().unwrap();
        let loaded = load(dir.path(), "");
        let paths = root_user::pair(&loaded.cluster);
        for new_ca in [false, true] {
            certificates::renew(&loaded, Validity::Days(365), new_ca).unwrap();
            assert!(!paths[0].exists());
        }
        assert_eq!(issue(&loaded, Validity::Days(365)).unwrap(), paths);
        let ignored = fs::read_to_string(dir.path().join(".gitignore")).unwrap();
        assert!(ignored.contains("*-key.pem"), "{ignored}");
        for new_ca in [false, true] {
            assert!(
                certificates::renew(&loaded, Validity::Days(365), new_ca)
                    .unwrap()
                    .contains(&paths[0])
            );
            assert!(
                issue(&loaded, Validity::Days(365)).unwrap().is_empty(),
                "the renewed pair is usable"
            );
        }
    }

    #[test]
    fn a_pair_is_replaced_if_it_is_due_or_clients_get_another_ca() {
        let dir = tempfile::tempdir().unwrap();
        let loaded = load(dir.path(), "");
        issue(&loaded, Validity::Days(9)).unwrap();
        assert_eq!(issue(&loaded, Validity::Days(365)).unwrap().len(), 2);
        let paths = root_user::pair(&loaded.cluster);
        let from_members_ca = paths.each_ref().map(|path| fs::read(path).unwrap());
        let loaded = load(dir.path(), "client_ca = 'client-ca.pem'");
        assert!(
            issue(&loaded, Validity::Days(365)).unwrap().is_empty(),
            "it comes with the new CA"
        );
        for (path, content) in paths.iter().zip(from_members_ca) {
            fs::write(path, content).unwrap();
        }
        assert_eq!(issue(&loaded, Validity::Days(365)).unwrap().len(), 2);
        assert!(issue(&loaded, Validity::Days(365)).unwrap().is_empty());
    }

    #[test]
    fn without_the_cas_key_the_message_says_where_to_get_the_pair() {
        let dir = tempfile::tempdir().unwrap();
        let loaded = load(dir.path(), "");
        fs::remove_file(dir.path().join("ca-key.pem")).unwrap();
        let message = issue(&loaded, Validity::Days(365)).unwrap_err().to_string();
        assert!(message.contains("original folder"), "{message}");

        let company = Authority::new("Company Root", 0, 36_500).unwrap();
        fs::write(&loaded.cluster.tls.ca, company.cert_pem().unwrap()).unwrap();
        let message = issue(&loaded, Validity::Days(365)).unwrap_err().to_string();
        for part in ["the common name root", "/root-user.pem and ", "/root-user-key.pem"] {
            assert!(message.contains(part), "{message}");
        }
    }
}
