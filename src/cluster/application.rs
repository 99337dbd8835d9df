//! The programs that quorate can connect to a cluster. Other modules import them from [`crate::logic::spec`].

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

/// A kind of etcd client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Application {
    Kubernetes,
    K3s,
    Patroni,
    Apisix,
    Prometheus,
    Etcdctl,
}

impl Application {
    pub const ALL: [Self; 6] =
        [Self::Kubernetes, Self::K3s, Self::Patroni, Self::Apisix, Self::Prometheus, Self::Etcdctl];

    /// Those that keep their data in etcd, so that a cluster can be set up for them.
    pub const WITH_DATA: [Self; 4] = [Self::Kubernetes, Self::K3s, Self::Patroni, Self::Apisix];

    /// The name in commands and files.
    #[must_use]
    pub fn id(self) -> &'static str {
        match self {
            Self::Kubernetes => "kubernetes",
            Self::K3s => "k3s",
            Self::Patroni => "patroni",
            Self::Apisix => "apisix",
            Self::Prometheus => "prometheus",
            Self::Etcdctl => "etcdctl",
        }
    }

    /// Whether the application runs kube-apiserver, which compacts etcd's history by itself.
    #[must_use]
    pub fn is_kubernetes(self) -> bool {
        matches!(self, Self::Kubernetes | Self::K3s)
    }
}

/// The name as its makers spell it.
impl fmt::Display for Application {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(match self {
            Self::Kubernetes => "Kubernetes",
            Self::Patroni => "Patroni",
            Self::Apisix => "APISIX",
            Self::Prometheus => "Prometheus",
            Self::K3s | Self::Etcdctl => self.id(),
        })
    }
}

impl FromStr for Application {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        Self::ALL.into_iter().find(|known| known.id().eq_ignore_ascii_case(text)).ok_or(())
    }
}
