//! Messages about whether kubeadm accepts an etcd version.

use super::Context;
use crate::cluster::{EtcdVersion, kubeadm};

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
