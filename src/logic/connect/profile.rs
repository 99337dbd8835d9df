//! What each application needs from etcd, and which files it gets.

use super::Client;
use crate::{
    cluster::{ClusterName, EtcdVersion, releases::Feature},
    logic::spec::Application,
};

/// The first Patroni that renews its authentication token with an etcd for which
/// [`needs_new_patroni`] is true (Patroni, `docs/releases.rst`).
pub const OLDEST_PATRONI_WITH_USERS: &str = "4.1.1";

/// Whether etcd checks permissions on the requests with which Patroni keeps its lock.
pub fn needs_new_patroni(etcd: EtcdVersion) -> bool {
    etcd.has(Feature::LeasePermissions)
}

/// The part of etcd's client port that an application uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Api {
    Grpc,
    /// The JSON gateway.
    Gateway,
    Metrics,
}

/// A file's name and its template.
pub(super) type Template = (&'static str, &'static str);

macro_rules! templates {
    ($($name:literal),+) => { &[$(($name, include_str!(concat!("templates/", $name)))),+] };
}

pub(super) const ALERTS: &str = "etcd-alerts.yml";

impl Client {
    pub fn api(&self) -> Api {
        match self.kind {
            Application::Kubernetes | Application::K3s | Application::Etcdctl => Api::Grpc,
            Application::Patroni | Application::Apisix => Api::Gateway,
            Application::Prometheus => Api::Metrics,
        }
    }

    /// With authentication on, etcd takes a gRPC client's common name as its user, and its gateway
    /// refuses every certificate that has one. Reading metrics needs no user.
    pub fn common_name(&self) -> Option<&str> {
        let default = match self.kind {
            Application::Kubernetes => "kube-apiserver-etcd-client",
            other => other.id(),
        };
        (self.api() == Api::Grpc).then(|| self.name.as_ref().map_or(default, ClusterName::as_str))
    }

    /// The name of the certificate's and the key's files, without the extension.
    pub fn file_stem(&self) -> String {
        match self.kind {
            Application::Kubernetes => "apiserver-etcd-client".to_owned(),
            other => format!("{}-etcd-client", other.id()),
        }
    }

    /// Where the application's machine keeps the certificate. `None`: it stays on this computer.
    pub(super) fn default_install_dir(&self, cluster: &ClusterName) -> Option<String> {
        Some(match self.kind {
            Application::Kubernetes => "/etc/kubernetes/pki".to_owned(),
            Application::K3s => "/etc/rancher/k3s/etcd".to_owned(),
            // One machine can run several of these.
            Application::Patroni => format!("/etc/patroni/etcd{}", self.suffix()),
            Application::Apisix => format!("/usr/local/apisix/conf/etcd{}", self.suffix()),
            Application::Prometheus => format!("/etc/prometheus/etcd-{cluster}{}", self.suffix()),
            Application::Etcdctl => return None,
        })
    }

    /// The files with the settings, and the instructions for them.
    pub(super) fn templates(&self) -> (&'static [Template], &'static str) {
        match self.kind {
            Application::Kubernetes => (
                templates!("kubeadm-config.yaml", "kube-apiserver.flags"),
                include_str!("templates/kubernetes.txt"),
            ),
            Application::K3s => (templates!("k3s-etcd.yaml"), include_str!("templates/k3s.txt")),
            Application::Patroni => {
                (templates!("patroni-etcd.yml"), include_str!("templates/patroni.txt"))
            }
            Application::Apisix => {
                (templates!("apisix-etcd.yaml"), include_str!("templates/apisix.txt"))
            }
            Application::Prometheus => (
                templates!("prometheus-etcd.yml", "etcd-alerts.yml"),
                include_str!("templates/prometheus.txt"),
            ),
            Application::Etcdctl => {
                (templates!("etcdctl.env"), include_str!("templates/etcdctl.txt"))
            }
        }
    }
}

/// What the application is, or gets, in a few words.
pub fn summary(application: Application) -> &'static str {
    match application {
        Application::Kubernetes => "kubeadm, or your own API server",
        Application::K3s => "etcd as its external datastore",
        Application::Patroni => "leader election for PostgreSQL",
        Application::Apisix => "the API gateway's configuration",
        Application::Prometheus => "a scrape job and alert rules",
        Application::Etcdctl => "a shell on this computer",
    }
}
