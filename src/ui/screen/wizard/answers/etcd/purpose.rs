//! What the cluster is for: an application, or the lab. That determines the proposed etcd version,
//! token and backups.

use super::{DEFAULT_PURPOSE, State};
use crate::cluster::{Purpose, application::Application};

/// The chosen application, if quorate knows it.
pub fn current(state: &State) -> Option<Application> {
    state.purpose.application()
}

pub(crate) fn is_for_kubeadm(state: &State) -> bool {
    current(state).is_some_and(Application::uses_kubeadm)
}

pub fn is_lab(state: &State) -> bool {
    state.purpose == Purpose::Lab
}

/// Preselects the purpose that the certificates suggest, unless the user has decided already.
pub(crate) fn propose(state: &mut State, has_lab_files: bool) {
    if !state.has_purpose {
        state.purpose = if has_lab_files { Purpose::Lab } else { DEFAULT_PURPOSE };
        state.update_defaults();
    }
}
