//! What the cluster is for: an application, or the lab. That determines the proposed etcd version,
//! token and backups, and whether etcd or the application compacts the history.

use super::{
    BACKUPS_FIELD, NAME_FIELD, PURPOSE_FIELD, State, TOKEN_FIELD, VERSION_FIELD, proposed_token,
    version,
};
use crate::{
    cluster::{EtcdVersion, backup::BackupPolicy, kubeadm},
    logic::{connect::profile::Profile, spec::Application},
    ui::screen::{Context, PageId, input::keymap::Command},
};

/// The field's text for an application that quorate does not know.
pub const OTHER: &str = "other";
const LAB: &str = "lab";
const LAB_TOKEN: &str = "etcd-cluster-0";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Purpose {
    Lab,
    Application(Application),
    Other,
}

impl Purpose {
    /// In the order shown on the page.
    pub(crate) fn all() -> Vec<Self> {
        let applications = Application::with_data().map(Self::Application);
        [Self::Lab].into_iter().chain(applications).chain([Self::Other]).collect()
    }

    pub(crate) fn of(state: &State) -> Self {
        let text = state.form.text(PURPOSE_FIELD);
        Self::all().into_iter().find(|purpose| purpose.id() == text).unwrap_or(Self::Other)
    }

    pub(crate) fn title(self) -> String {
        match self {
            Self::Lab => "Lab".to_owned(),
            Self::Application(application) => application.to_string(),
            Self::Other => "Other".to_owned(),
        }
    }

    fn id(self) -> &'static str {
        match self {
            Self::Lab => LAB,
            Self::Application(application) => application.id(),
            Self::Other => OTHER,
        }
    }

    /// The text that this purpose proposes for each field that depends on it.
    fn proposals(self, state: &State) -> [(usize, String); 3] {
        // etcd's maintainers support none of the versions that distributions package.
        let version = match self {
            Self::Application(_) | Self::Other => version::RECOMMENDED,
            Self::Lab => version::PACKAGE,
        };
        let (token, backups) = if self == Self::Lab {
            (LAB_TOKEN.to_owned(), String::new())
        } else {
            (
                proposed_token(state.form.text(NAME_FIELD), state.year),
                BackupPolicy::default().schedule,
            )
        };
        [(VERSION_FIELD, version.to_owned()), (TOKEN_FIELD, token), (BACKUPS_FIELD, backups)]
    }
}

/// The chosen application, if quorate knows it.
pub fn current(state: &State) -> Option<Application> {
    match Purpose::of(state) {
        Purpose::Application(application) => Some(application),
        Purpose::Lab | Purpose::Other => None,
    }
}

/// The chosen application, if it compacts etcd's history by itself.
pub(crate) fn compacting_application(state: &State) -> Option<Application> {
    current(state).filter(|application| Profile::of(*application).compacts_history)
}

pub(crate) fn is_for_kubeadm(state: &State) -> bool {
    current(state).is_some_and(Application::uses_kubeadm)
}

pub fn is_lab(state: &State) -> bool {
    Purpose::of(state) == Purpose::Lab
}

pub(crate) fn is_choosing(cx: &Context) -> bool {
    cx.page == PageId::Etcd && cx.answers.etcd.form.focus == PURPOSE_FIELD
}

/// Handles Left and Right on the purpose row; returns whether the command was used.
pub(crate) fn choose(state: &mut State, command: Command) -> bool {
    let choices = Purpose::all();
    let before = Purpose::of(state);
    let index = choices.iter().position(|choice| *choice == before).unwrap_or_default();
    let index = match command {
        Command::Left => index.saturating_sub(1),
        Command::Right => index + 1,
        _ => return false,
    };
    set(state, choices.get(index).copied().unwrap_or(before));
    true
}

/// Preselects the lab, which leaves nothing to fill in, unless the user has decided already.
pub(crate) fn propose_lab(cx: &mut Context) {
    let state = &mut cx.answers.etcd;
    if !state.has_purpose {
        set(state, Purpose::Lab);
        state.form.focus = state.form.fields.len();
        version::avoid_package(cx);
    }
}

/// The other fields follow, except for those that the user has changed.
fn set(state: &mut State, purpose: Purpose) {
    let before = Purpose::of(state).proposals(state);
    for ((field, old), (_, new)) in before.into_iter().zip(purpose.proposals(state)) {
        if state.form.text(field) == old {
            state.form.set(field, &new);
        }
    }
    state.form.set(PURPOSE_FIELD, purpose.id());
    state.has_purpose = true;
}

/// Describes the etcd version and the history compaction that result from the chosen application.
pub(crate) fn describe(state: &State, release: Option<EtcdVersion>) -> String {
    let etcd = match release {
        Some(version) => format!("etcd {version}"),
        None => "The distribution's etcd".to_owned(),
    };

    match current(state) {
        Some(application)
            if application.uses_kubeadm() && !release.is_some_and(kubeadm::accepts) =>
        {
            format!("{etcd}. kubeadm needs {} or newer; w shows why.", kubeadm::OLDEST)
        }
        Some(application) if Profile::of(application).compacts_history => {
            format!("{etcd}. {application} discards old revisions by itself.")
        }
        Some(application) => {
            format!("{etcd}, with one hour of history: {application} never discards any.")
        }
        None if is_lab(state) => {
            format!("{etcd}, with only the lab's settings, lessons and a report.")
        }
        None => format!("{etcd}, with one hour of history."),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_purpose_sets_the_version_and_the_compaction() {
        let mut state = State::default();
        let release = Some(kubeadm::RECOMMENDED);
        for expected in [
            (Some(Application::Kubernetes), release, None),
            (Some(Application::K3s), release, None),
            (Some(Application::Patroni), release, Some("1")),
            (Some(Application::Apisix), release, Some("1")),
            (None, release, Some("1")),
            (None, release, Some("1")),
        ] {
            let etcd = state.etcd().unwrap();
            let retention = etcd.settings.get("auto-compaction-retention").map(String::as_str);
            assert_eq!((current(&state), etcd.version, retention), expected);
            choose(&mut state, Command::Right);
        }
    }

    #[test]
    fn a_chosen_version_outlives_a_change_of_purpose() {
        let mut state = State::default();
        state.form.set(VERSION_FIELD, "3.5.36");
        for _ in Purpose::all() {
            choose(&mut state, Command::Right);
        }
        assert_eq!(state.form.text(VERSION_FIELD), "3.5.36");
    }
}
