//! Messages about whether kubeadm accepts an etcd version.

use crate::{
    cluster::{EtcdVersion, application::Application, kubeadm},
    ui::screen::frame::Context,
};

pub(crate) fn is_for_kubeadm(cx: &Context) -> bool {
    cx.inputs.used_for.is_some_and(Application::uses_kubeadm)
}

/// The cluster's etcd version, if kubeadm refuses it.
pub(crate) fn refused(cx: &Context) -> Option<EtcdVersion> {
    cx.version().filter(|version| !kubeadm::accepts(*version))
}

/// kubeadm's error for an etcd version that it refuses, for the sidebar.
pub(crate) fn refusal(version: Option<EtcdVersion>) -> Vec<String> {
    match version {
        Some(version) if !kubeadm::accepts(version) => vec![
            format!("Fine without Kubernetes. With etcd {version}, kubeadm stops:"),
            format!("  {}", kubeadm::refusal()),
            String::new(),
        ],
        _ => Vec::new(),
    }
}
