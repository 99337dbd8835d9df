//! Renders the cluster's connection settings for kubeadm and for a manually configured API server.

use std::{fmt::Write, path::Path};

use crate::{
    cluster::{Cluster, EtcdVersion, kubeadm},
    script::quote,
};

pub const CONFIG_FILE: &str = "kubeadm-config.yaml";
/// The flags for an API server without kubeadm.
pub const FLAGS_FILE: &str = "kube-apiserver.flags";

const CA: &str = "/etc/kubernetes/pki/etcd/ca.crt";
const CERT: &str = "/etc/kubernetes/pki/apiserver-etcd-client.crt";
const KEY: &str = "/etc/kubernetes/pki/apiserver-etcd-client.key";

/// Returns kubeadm's error message if it rejects this etcd version.
#[must_use]
pub fn refusal(version: EtcdVersion) -> Option<String> {
    (!kubeadm::accepts(version))
        .then(|| format!("{}. Current version: {version}", kubeadm::refusal()))
}

/// The content of [`CONFIG_FILE`].
#[must_use]
pub fn configuration(cluster: &Cluster) -> String {
    let endpoints = cluster.members.iter().map(|m| format!("      - {}\n", m.address.client_url()));
    format!(
        "# For kubeadm 1.31 and newer. If you have a ClusterConfiguration, copy `etcd` into it.\n\
         apiVersion: kubeadm.k8s.io/v1beta4\n\
         kind: ClusterConfiguration\n\
         etcd:\n\
         \x20 external:\n\
         \x20   endpoints:\n\
         {endpoints}\
         \x20   caFile: {CA}\n\
         \x20   certFile: {CERT}\n\
         \x20   keyFile: {KEY}\n",
        endpoints = endpoints.collect::<String>(),
    )
}

/// The content of [`FLAGS_FILE`].
#[must_use]
pub fn flags(cluster: &Cluster) -> String {
    let urls: Vec<_> = cluster.members.iter().map(|m| m.address.client_url()).collect();
    format!(
        "--etcd-servers={}\n--etcd-cafile={CA}\n--etcd-certfile={CERT}\n--etcd-keyfile={KEY}\n",
        urls.join(",")
    )
}

/// Explains where to install the files in `folder`, and how to test them.
#[must_use]
pub fn instructions(cluster: &Cluster, folder: &Path) -> String {
    let mut text = "On each control plane node, the files go here:\n".to_owned();
    for (name, path, mode) in [
        ("ca.crt", CA, ""),
        ("apiserver-etcd-client.crt", CERT, ""),
        ("apiserver-etcd-client.key", KEY, "  (mode 0600)"),
    ] {
        let _ = writeln!(text, "  {name:26} {path}{mode}");
    }
    let url = cluster.members.first().map(|m| m.address.client_url()).unwrap_or_default();
    let file = |name: &str| quote(&folder.join(name).to_string_lossy()).into_owned();
    let _ = write!(
        text,
        "\nWith kubeadm, run this there first; it asks each member:\n\
         \x20 kubeadm init phase preflight --config {CONFIG_FILE}\n\
         \nWithout kubeadm, start kube-apiserver with the flags in {FLAGS_FILE}.\n\
         \nTo test the certificate from here:\n\
         \x20 curl --cacert {} \\\n    --cert {} \\\n    --key {} \\\n    {url}/version\n",
        file("ca.crt"),
        file("apiserver-etcd-client.crt"),
        file("apiserver-etcd-client.key"),
    );
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::file::tests::lab;

    #[test]
    fn kubeadm_rejects_the_etcd_of_every_debian_release() {
        for release in crate::cluster::Release::ALL {
            let message = refusal(release.etcd()).unwrap();
            let expected = "only supports external etcd version >= 3.5.24-0. Current version: 3.";
            assert!(message.contains(expected), "{message}");
        }
        assert_eq!(refusal(kubeadm::OLDEST), None);
        assert_eq!(refusal(EtcdVersion::new(3, 6, 0)), None);
    }

    #[test]
    fn config_and_flags_list_the_same_members_and_files() {
        let (yaml, flags) = (configuration(&lab()), flags(&lab()));
        for member in &lab().members {
            let url = member.address.client_url();
            assert!(yaml.contains(&format!("      - {url}\n")), "{yaml}");
            assert!(flags.contains(&url), "{flags}");
        }
        for path in [CA, CERT, KEY] {
            assert!(yaml.contains(&format!("File: {path}\n")), "{yaml}");
            assert!(flags.contains(&format!("file={path}\n")), "{flags}");
        }
        assert_eq!(flags.lines().count(), 4);
    }
}
