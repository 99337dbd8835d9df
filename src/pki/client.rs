//! Certificates for whoever only connects to etcd, one for each purpose: none of them has a member's
//! key, and each can be replaced alone.

use std::path::PathBuf;

use crate::cluster::Cluster;

/// A client that gets its own certificate.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Client {
    /// `kube-apiserver`.
    ApiServer,
    /// A user of `etcdctl`.
    Operator,
    /// The job that saves snapshots.
    Backup,
}

impl Client {
    /// Everybody who gets a certificate.
    pub const ALL: [Self; 3] = [Self::ApiServer, Self::Operator, Self::Backup];

    /// The name of its files, without their endings.
    #[must_use]
    pub fn file(self) -> &'static str {
        match self {
            Self::ApiServer => "apiserver-etcd-client",
            Self::Operator => "operator",
            Self::Backup => "backup",
        }
    }

    /// The common name; the API server's is the one that kubeadm gives it (its `certlist.go`).
    #[must_use]
    pub fn common_name(self) -> &'static str {
        match self {
            Self::ApiServer => "kube-apiserver-etcd-client",
            other => other.file(),
        }
    }

    /// Where its certificate and key are on this computer: beside the CA.
    #[must_use]
    pub fn pair(self, cluster: &Cluster) -> [PathBuf; 2] {
        pair_beside_ca(cluster, self.file())
    }
}

pub(super) fn pair_beside_ca(cluster: &Cluster, file: &str) -> [PathBuf; 2] {
    let named = |name: &str| {
        [".pem", "-key.pem"].map(|end| cluster.tls.ca.with_file_name(format!("{name}{end}")))
    };
    let [cert, key] = named(file);
    let tls = &cluster.tls;
    // A member may be called `backup`.
    let taken = cluster
        .members
        .iter()
        .any(|member| tls.cert_of(&member.name) == cert || tls.key_of(&member.name) == key);
    if taken { named(&format!("{file}-client")) } else { [cert, key] }
}

#[cfg(test)]
mod tests {
    use std::{fs, path::Path};

    use super::*;
    use crate::{
        cluster::file::tests::lab,
        pki::{
            Authority, BadAuthority, Pairs, Set, Validity,
            credentials::{Renewal, Request},
            issue_for, pem,
        },
    };

    const NOW: i64 = 1_795_000_000;
    const DAY: i64 = 24 * 60 * 60;

    /// The lab's cluster with its three files and the CA's key in a folder.
    fn cluster(dir: &Path) -> Cluster {
        let mut cluster = lab();
        issue_for(&cluster, Pairs::Shared, NOW, 365).unwrap().write_set(dir).unwrap();
        let path = |name: &str| dir.join(name);
        cluster.tls.ca = path("ca.pem");
        cluster.tls.cert = path("kubernetes.pem");
        cluster.tls.key = path("kubernetes-key.pem");
        cluster
    }

    /// Asks as `connect` does, for a folder that is not quorate's own.
    fn for_api_server(
        cluster: &Cluster,
        client_ca: Option<&Path>,
        into: &Path,
        now_unix: i64,
    ) -> Result<Set, BadAuthority> {
        let client = Client::ApiServer;
        let request = Request {
            ca: &cluster.tls.ca,
            client_ca,
            folder: into,
            stem: client.file(),
            common_name: Some(client.common_name()),
            spare: Some(client.pair(cluster)),
            renewal: Renewal::WhenDue,
            now_unix,
            validity: Validity::Days(365),
        };
        request.obtain().map(|credentials| credentials.into_set(client.file()))
    }

    #[test]
    fn the_api_server_gets_the_certificate_that_kubeadm_would_make() {
        let dir = tempfile::tempdir().unwrap();
        let cluster = cluster(dir.path());
        let into = dir.path().join("into");
        fs::create_dir(&into).unwrap();
        let issue = |now| for_api_server(&cluster, None, &into, now);
        let set = issue(NOW).unwrap();
        set.write_set(&into).unwrap();
        let cert = pem::certificates(&fs::read(into.join("apiserver-etcd-client.crt")).unwrap());
        let cert = cert.unwrap().remove(0);
        let text = String::from_utf8(cert.to_text().unwrap()).unwrap();
        assert!(text.contains("Subject: CN=kube-apiserver-etcd-client\n"), "{text}");
        assert!(text.contains("TLS Web Client Authentication\n"), "{text}");
        assert!(!text.contains("Server Auth") && !text.contains("Alternative Name"), "{text}");

        assert!(issue(NOW + DAY).unwrap().is_in(&into), "the same one the second time");
    }

    #[test]
    fn without_the_cas_key_a_pair_that_is_there_is_used() {
        let dir = tempfile::tempdir().unwrap();
        let cluster = cluster(dir.path());
        let into = dir.path().join("into");
        let [cert, key] = Client::ApiServer.pair(&cluster);
        let made = Authority::read(&cluster.tls.ca, NOW).unwrap();
        let made = made.issue_client("from the CA team", NOW, 30).unwrap();
        fs::remove_file(dir.path().join("ca-key.pem")).unwrap();
        let error = for_api_server(&cluster, None, &into, NOW).err().unwrap();
        assert!(matches!(error, BadAuthority::NoKey { .. }), "{error}");

        fs::write(cert, &made.cert_pem).unwrap();
        fs::write(key, made.key_pem.reveal()).unwrap();
        let set = for_api_server(&cluster, None, &into, NOW).unwrap();
        assert!(set.public.iter().any(|(_, pem)| *pem == made.cert_pem));
        // etcd would reject this pair if clients have a separate CA.
        let other = dir.path().join("client-ca.pem");
        fs::write(&other, Authority::new("clients", NOW, 30).unwrap().cert_pem().unwrap()).unwrap();
        let error = for_api_server(&cluster, Some(&other), &into, NOW).err().unwrap();
        assert!(error.to_string().contains("client-ca-key.pem"), "{error}");
    }

    #[test]
    fn a_member_with_the_name_of_a_client_keeps_its_files() {
        let mut cluster = lab();
        cluster.tls.cert = "{member}.pem".into();
        cluster.tls.key = "{member}-key.pem".into();
        cluster.tls.ca = "ca.pem".into();
        assert_eq!(
            Client::Backup.pair(&cluster),
            ["backup.pem", "backup-key.pem"].map(PathBuf::from)
        );
        cluster.members[0].name = "backup".parse().unwrap();
        let [cert, _] = Client::Backup.pair(&cluster);
        assert_eq!(cert, Path::new("backup-client.pem"));
    }
}
