//! What the cluster is for: an application, or the lab. That determines the proposed etcd version,
//! token and backups.

use super::State;
use crate::logic::spec::Application;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    Application(Application),
    Lab,
    Other,
}

impl Purpose {
    /// In the order shown on the page.
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        Application::with_data().map(Self::Application).chain([Self::Lab, Self::Other])
    }

    /// The name in a draft.
    pub(super) fn id(self) -> &'static str {
        match self {
            Self::Application(application) => application.id(),
            Self::Lab => "lab",
            Self::Other => "other",
        }
    }

    pub(super) fn from_id(id: &str) -> Self {
        Self::all().find(|purpose| purpose.id() == id).unwrap_or(Self::Other)
    }
}

/// The chosen application, if quorate knows it.
pub fn current(state: &State) -> Option<Application> {
    match state.purpose {
        Purpose::Application(application) => Some(application),
        Purpose::Lab | Purpose::Other => None,
    }
}

pub(crate) fn is_for_kubeadm(state: &State) -> bool {
    current(state).is_some_and(Application::uses_kubeadm)
}

pub fn is_lab(state: &State) -> bool {
    state.purpose == Purpose::Lab
}

/// Preselects the lab, unless the user has decided already.
pub(crate) fn propose_lab(state: &mut State) {
    if !state.has_purpose {
        state.set_purpose(Purpose::Lab);
    }
}
