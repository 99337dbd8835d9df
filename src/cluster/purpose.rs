//! `used_for`: what a cluster is for.

use super::application::Application;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// The screen offers to connect this application.
    Application(Application),
    /// A student sets the cluster up to learn. That allows no harm to it.
    Lab,
    Other,
}

impl Purpose {
    /// In the order shown in the wizard.
    pub(crate) fn all() -> impl Iterator<Item = Self> {
        Application::with_data().map(Self::Application).chain([Self::Lab, Self::Other])
    }

    /// The name in a cluster file and in a draft. A cluster file leaves `Other` out.
    pub(crate) fn id(self) -> &'static str {
        match self {
            Self::Application(application) => application.id(),
            Self::Lab => "lab",
            Self::Other => "other",
        }
    }

    pub(crate) fn from_id(id: &str) -> Self {
        Self::all().find(|purpose| purpose.id() == id).unwrap_or(Self::Other)
    }

    pub fn application(self) -> Option<Application> {
        match self {
            Self::Application(application) => Some(application),
            Self::Lab | Self::Other => None,
        }
    }

    pub fn is_lab(self) -> bool {
        self == Self::Lab
    }
}
