//! The application that the cluster is for. It determines the proposed etcd version, and whether
//! etcd or the application compacts the history.

use super::{PURPOSE_FIELD, State, VERSION_FIELD, version};
use crate::{
    cluster::{EtcdVersion, kubeadm},
    logic::spec::Application,
    ui::screen::{Context, PageId, input::keymap::Command},
};

/// The field's text for an application that quorate does not know.
pub const OTHER: &str = "other";

/// In the order shown on the page.
pub(crate) fn choices() -> Vec<Option<Application>> {
    Application::WITH_DATA.map(Some).into_iter().chain([None]).collect()
}

pub fn current(state: &State) -> Option<Application> {
    state
        .form
        .text(PURPOSE_FIELD)
        .parse()
        .ok()
        .filter(|known| Application::WITH_DATA.contains(known))
}

pub(crate) fn is_choosing(cx: &Context) -> bool {
    cx.page == PageId::Etcd && cx.answers.etcd.form.focus == PURPOSE_FIELD
}

/// Handles Left and Right on the purpose row; returns whether the command was used. The version
/// follows until the user chooses another one.
pub(crate) fn choose(state: &mut State, command: Command) -> bool {
    let choices = choices();
    let before = current(state);
    let index = choices.iter().position(|choice| *choice == before).unwrap_or_default();
    let index = match command {
        Command::Left => index.saturating_sub(1),
        Command::Right => index + 1,
        _ => return false,
    };
    let chosen = choices.get(index).copied().unwrap_or(before);
    state.form.set(PURPOSE_FIELD, chosen.map_or(OTHER, Application::id));
    if state.form.text(VERSION_FIELD) == proposed_version(before) {
        state.form.set(VERSION_FIELD, proposed_version(chosen));
    }
    true
}

/// Debian's etcd is too old for kubeadm. Debian 12's also cannot raise the revision in a restore,
/// which the other applications' watches rely on.
fn proposed_version(purpose: Option<Application>) -> &'static str {
    if purpose.is_some() { version::RECOMMENDED } else { version::PACKAGE }
}

/// Describes the etcd version and the history compaction that result from the chosen application.
pub(crate) fn describe(state: &State, release: Option<EtcdVersion>) -> String {
    let etcd = release
        .map_or_else(|| "The distribution's etcd".to_owned(), |version| format!("etcd {version}"));
    match current(state) {
        Some(Application::Kubernetes) if !release.is_some_and(kubeadm::accepts) => {
            format!("{etcd}. kubeadm needs {} or newer; w shows why.", kubeadm::OLDEST)
        }
        Some(application) if application.is_kubernetes() => {
            format!("{etcd}. {application} discards old revisions by itself.")
        }
        Some(application) => {
            format!("{etcd}, with one hour of history: {application} never discards any.")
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
            (None, None, Some("1")),
            (None, None, Some("1")),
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
        for _ in choices() {
            choose(&mut state, Command::Right);
        }
        assert_eq!(state.form.text(VERSION_FIELD), "3.5.36");
    }
}
