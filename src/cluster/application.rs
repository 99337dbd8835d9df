//! The programs that quorate can connect to a cluster.
//!
//! This module has only what the cluster file and the plan need. Everything else about an
//! application is in its `Profile`, in [`crate::logic::connect::profile`].

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};
use strum::VariantArray;

/// A kind of etcd client. Lists show the variants in this order.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, VariantArray,
)]
#[serde(rename_all = "lowercase")]
pub enum Application {
    Kubernetes,
    K3s,
    Patroni,
    Apisix,
    Prometheus,
    Etcdctl,
}

struct Descriptor {
    /// The name in commands and files: the variant's name in lower case.
    id: &'static str,
    /// The name as its makers spell it.
    name: &'static str,
    /// It keeps its data in etcd, so it is a value of `used_for`, and a lost connection is an outage.
    keeps_data: bool,
    /// kubeadm sets it up, and refuses an etcd that [`super::kubeadm::accepts`] does not accept.
    uses_kubeadm: bool,
}

impl Application {
    fn descriptor(self) -> Descriptor {
        match self {
            Self::Kubernetes => Descriptor {
                id: "kubernetes",
                name: "Kubernetes",
                keeps_data: true,
                uses_kubeadm: true,
            },
            Self::K3s => {
                Descriptor { id: "k3s", name: "k3s", keeps_data: true, uses_kubeadm: false }
            }
            Self::Patroni => {
                Descriptor { id: "patroni", name: "Patroni", keeps_data: true, uses_kubeadm: false }
            }
            Self::Apisix => {
                Descriptor { id: "apisix", name: "APISIX", keeps_data: true, uses_kubeadm: false }
            }
            Self::Prometheus => Descriptor {
                id: "prometheus",
                name: "Prometheus",
                keeps_data: false,
                uses_kubeadm: false,
            },
            Self::Etcdctl => Descriptor {
                id: "etcdctl",
                name: "etcdctl",
                keeps_data: false,
                uses_kubeadm: false,
            },
        }
    }

    pub fn all() -> impl Iterator<Item = Self> {
        Self::VARIANTS.iter().copied()
    }

    /// The applications that a cluster can be set up for.
    pub fn with_data() -> impl Iterator<Item = Self> {
        Self::all().filter(|application| application.keeps_data())
    }

    /// The name in commands and files.
    #[must_use]
    pub fn id(self) -> &'static str {
        self.descriptor().id
    }

    #[must_use]
    pub fn keeps_data(self) -> bool {
        self.descriptor().keeps_data
    }

    #[must_use]
    pub fn uses_kubeadm(self) -> bool {
        self.descriptor().uses_kubeadm
    }
}

impl fmt::Display for Application {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(self.descriptor().name)
    }
}

impl FromStr for Application {
    type Err = ();

    fn from_str(text: &str) -> Result<Self, ()> {
        Self::all().find(|application| application.id().eq_ignore_ascii_case(text)).ok_or(())
    }
}
