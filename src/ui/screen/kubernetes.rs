//! Messages about whether kubeadm accepts an etcd version.

use super::Context;
use crate::{
    cluster::{EtcdVersion, kubeadm},
    logic::spec::Application,
};

/// Whether the cluster may be for kubeadm: its file names no other application.
#[must_use]
pub(crate) fn may_be_for_kubeadm(cx: &Context) -> bool {
    cx.used_for.is_none_or(|application| application == Application::Kubernetes)
}

/// A short compatibility note; the sidebar shows kubeadm's full error.
#[must_use]
pub(crate) fn verdict(cx: &Context, version: EtcdVersion) -> String {
    if kubeadm::accepts(version) {
        format!("kubeadm accepts etcd {version}")
    } else if cx.practice() {
        "fine for practice; kubeadm would refuse it, and w shows why".to_owned()
    } else {
        format!("kubeadm would refuse etcd {version}; w shows why")
    }
}

/// The cluster's etcd version, if kubeadm refuses it.
#[must_use]
pub(crate) fn refused(cx: &Context) -> Option<EtcdVersion> {
    cx.version().filter(|version| !kubeadm::accepts(*version))
}

/// kubeadm's error for an etcd version that it refuses, for the sidebar.
#[must_use]
pub(crate) fn refusal(version: Option<EtcdVersion>) -> Vec<String> {
    let refused = version.filter(|version| !kubeadm::accepts(*version));
    let lines = refused.map(|version| {
        let head = format!("Fine without Kubernetes. With etcd {version}, kubeadm stops:");
        [head, format!("  {}", kubeadm::refusal()), String::new()]
    });
    lines.into_iter().flatten().collect()
}
