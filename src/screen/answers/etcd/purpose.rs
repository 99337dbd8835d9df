//! The cluster's purpose, which determines the etcd version and its source.

use tui_input::InputRequest;

use super::{PURPOSE, SOURCE, State};
use crate::{
    cluster::{
        Etcd, EtcdVersion,
        etcd::{Source, release},
        kubeadm,
    },
    screen::{Context, PageId, input::keymap::Command},
    steps::verify::history::AUTO_COMPACTION,
};

/// The choice as stored in the field and in the saved answers.
pub const KUBERNETES: &str = "kubernetes";
const LAB: &str = "lab";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Purpose {
    /// A release that kubeadm accepts.
    Kubernetes,
    /// The distribution's etcd package.
    Lab,
    /// A release of the user's choice; `None` until a version is typed.
    Release(Option<EtcdVersion>),
}

impl Purpose {
    /// In the order shown on the page.
    pub const ALL: [Self; 3] = [Self::Kubernetes, Self::Lab, Self::Release(None)];

    #[must_use]
    pub fn title(self) -> &'static str {
        match self {
            Self::Kubernetes => "Kubernetes",
            Self::Lab => "Debian's package",
            Self::Release(_) => "Another version",
        }
    }

    /// The upstream release, if one is used.
    #[must_use]
    pub fn version(self) -> Option<EtcdVersion> {
        match self {
            Self::Kubernetes => Some(kubeadm::RECOMMENDED),
            Self::Lab => None,
            Self::Release(version) => version,
        }
    }
}

/// Reads the purpose from its field.
///
/// # Errors
/// If the field contains an invalid etcd version.
pub fn current(state: &State) -> Result<Purpose, String> {
    match state.form.text(PURPOSE) {
        KUBERNETES => Ok(Purpose::Kubernetes),
        LAB => Ok(Purpose::Lab),
        text => match release(text) {
            Ok(version) => Ok(Purpose::Release(Some(version))),
            Err(error) => Err(format!("{error}.")),
        },
    }
}

/// The etcd version and source to use. A source folder stays as typed.
///
/// # Errors
/// Returns the first validation error, as a message for the user.
pub fn etcd(state: &State) -> Result<Etcd, String> {
    let purpose = current(state)?;
    // A source typed earlier does not apply to the distribution's package.
    let mut etcd = match purpose.version() {
        Some(version) => Etcd { source: source(state)?, ..kubeadm::etcd(version) },
        None => Etcd::default(),
    };
    // kube-apiserver compacts by itself.
    if purpose != Purpose::Kubernetes {
        let (flag, value) = AUTO_COMPACTION;
        etcd.settings.insert(flag.to_owned(), value.to_owned());
    }
    Ok(etcd)
}

fn source(state: &State) -> Result<Source, String> {
    match state.form.text(SOURCE) {
        "" => Ok(Source::Upstream),
        text => text.parse().map_err(|error| format!("{error}.")),
    }
}

/// Whether the purpose row is selected and no version is being typed.
pub(crate) fn is_choosing(cx: &Context) -> bool {
    cx.page == PageId::Etcd && cx.etcd.form.focus == PURPOSE && !cx.etcd.form.editing()
}

/// Handles Left, Right and Enter on the purpose row; returns whether the command was used.
pub(crate) fn choose(state: &mut State, command: Command) -> bool {
    let is_version = !matches!(state.form.text(PURPOSE), KUBERNETES | LAB);
    match (command, state.form.text(PURPOSE)) {
        (Command::Left, LAB) => state.form.set(PURPOSE, KUBERNETES),
        (Command::Left, _) if is_version => state.form.set(PURPOSE, LAB),
        (Command::Right, KUBERNETES) => state.form.set(PURPOSE, LAB),
        // The third choice is a version, which has to be typed.
        (Command::Right, _) => begin_version(state),
        (Command::Enter, _) if is_version => state.form.begin(),
        (Command::Left, _) => {}
        _ => return false,
    }
    true
}

/// Starts typing a version in place of the choice; Esc restores the choice.
fn begin_version(state: &mut State) {
    let is_version = !matches!(state.form.text(PURPOSE), KUBERNETES | LAB);
    state.form.begin();
    if !is_version {
        state.form.set(PURPOSE, "");
    }
}

/// Starts a version if a digit is typed on the purpose row; returns whether it did.
pub(crate) fn begin_typing(state: &mut State, request: InputRequest) -> bool {
    let digit = matches!(request, InputRequest::InsertChar(ch) if ch.is_ascii_digit());
    if digit {
        state.form.begin();
        state.form.set(PURPOSE, "");
        state.form.edit(request);
    }
    digit
}

/// Restores the earlier choice if the field was left empty.
pub(crate) fn restore_if_empty(state: &mut State, before: &str) {
    if state.form.text(PURPOSE).is_empty() {
        state.form.set(PURPOSE, before);
    }
}

/// Explains the selected answer: the purpose, or where the release comes from.
pub(crate) fn describe(state: &State, etcd: &Etcd) -> String {
    let Some(version) = etcd.version else {
        return "The distribution's own etcd package, with its updates.".to_owned();
    };
    match &etcd.source {
        _ if state.form.focus == PURPOSE && current(state) == Ok(Purpose::Kubernetes) => {
            format!("etcd {version}, which kubeadm accepts, with settings for Kubernetes.")
        }
        _ if state.form.focus == PURPOSE && kubeadm::accepts(version) => {
            format!("etcd {version}, which kubeadm accepts. It keeps one hour of history.")
        }
        _ if state.form.focus == PURPOSE => {
            format!("etcd {version}. kubeadm would refuse it; w shows why.")
        }
        Source::Upstream => {
            format!("The machines download etcd {version} from its release page.")
        }
        Source::Mirror(_) => format!("The machines download etcd {version} from this mirror."),
        Source::Folder(_) => {
            format!("quorate sends etcd {version} from this folder to the machines.")
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_cluster_compacts_its_history_unless_kubernetes_does() {
        for (purpose, retention) in [(KUBERNETES, None), (LAB, Some("1h")), ("3.6.17", Some("1h"))]
        {
            let mut state = State::default();
            state.form.set(PURPOSE, purpose);
            let settings = etcd(&state).unwrap().settings;
            assert_eq!(settings.get("auto-compaction-retention").map(String::as_str), retention);
        }
    }
}
