//! The wizard's choice of an etcd version, and its source.

use tui_input::InputRequest;

use super::{SOURCE_FIELD, State, VERSION_FIELD, machines};
use crate::{
    cluster::{
        Etcd, EtcdVersion,
        etcd::{Source, release},
        kubeadm,
    },
    ui::screen::{Context, PageId, input::keymap::Command},
};

/// The field's text for [`VersionChoice::Recommended`]. This value and [`PACKAGE`] are stored in
/// drafts, so they keep the names from when the wizard offered purposes instead of versions.
pub const RECOMMENDED: &str = "kubernetes";
pub const PACKAGE: &str = "lab";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VersionChoice {
    /// The release that suits every application that quorate connects.
    Recommended,
    /// The distribution's etcd package.
    Package,
    /// A release of the user's choice; `None` until a version is typed.
    Release(Option<EtcdVersion>),
}

impl VersionChoice {
    /// In the order shown on the page.
    pub const ALL: [Self; 3] = [Self::Recommended, Self::Package, Self::Release(None)];

    pub fn title(self) -> String {
        match self {
            Self::Recommended => kubeadm::RECOMMENDED.to_string(),
            Self::Package => "Debian's package".to_owned(),
            Self::Release(_) => "Another version".to_owned(),
        }
    }

    /// The upstream release, if one is used.
    pub fn version(self) -> Option<EtcdVersion> {
        match self {
            Self::Recommended => Some(kubeadm::RECOMMENDED),
            Self::Package => None,
            Self::Release(version) => version,
        }
    }
}

/// Reads the choice from its field.
///
/// # Errors
/// If the field contains an invalid etcd version.
pub fn current(state: &State) -> Result<VersionChoice, String> {
    match state.form.text(VERSION_FIELD) {
        RECOMMENDED => Ok(VersionChoice::Recommended),
        PACKAGE => Ok(VersionChoice::Package),
        text => match release(text) {
            Ok(version) => Ok(VersionChoice::Release(Some(version))),
            Err(error) => Err(format!("{error}.")),
        },
    }
}

/// The etcd version and source to use. A source folder stays as typed.
///
/// # Errors
/// Returns the first validation error, as a message for the user.
pub fn etcd(state: &State) -> Result<Etcd, String> {
    // A source typed earlier does not apply to the distribution's package.
    Ok(match current(state)?.version() {
        Some(version) => Etcd { source: source(state)?, ..kubeadm::etcd(version) },
        None => Etcd::default(),
    })
}

fn source(state: &State) -> Result<Source, String> {
    match state.form.text(SOURCE_FIELD) {
        "" => Ok(Source::Upstream),
        text => text.parse().map_err(|error| format!("{error}.")),
    }
}

/// Whether the version row is selected and no version is being typed.
pub(crate) fn is_choosing(cx: &Context) -> bool {
    cx.page == PageId::Etcd
        && cx.answers.etcd.form.focus == VERSION_FIELD
        && !cx.answers.etcd.form.editing()
}

/// Handles Left, Right and Enter on the version row; returns whether the command was used.
pub(crate) fn choose(state: &mut State, command: Command) -> bool {
    let is_version = !matches!(state.form.text(VERSION_FIELD), RECOMMENDED | PACKAGE);
    match (command, state.form.text(VERSION_FIELD)) {
        (Command::Left, PACKAGE) => state.form.set(VERSION_FIELD, RECOMMENDED),
        (Command::Left, _) if is_version => state.form.set(VERSION_FIELD, PACKAGE),
        (Command::Right, RECOMMENDED) => state.form.set(VERSION_FIELD, PACKAGE),
        // The third choice is a version, which has to be typed.
        (Command::Right, _) => begin_version(state),
        (Command::Enter, _) if is_version => state.form.begin(),
        (Command::Left, _) => {}
        _ => return false,
    }
    true
}

/// Replaces the package with the recommended release if a machine cannot install it. Returns
/// whether it did.
pub(crate) fn avoid_package(cx: &mut Context) -> bool {
    let is_replaced = cx.answers.etcd.form.text(VERSION_FIELD) == PACKAGE
        && machines::package_obstacle(cx).is_some();
    if is_replaced {
        cx.answers.etcd.form.set(VERSION_FIELD, RECOMMENDED);
    }
    is_replaced
}

/// Starts typing a version in place of the choice; Esc restores the choice.
pub(crate) fn begin_version(state: &mut State) {
    let is_version = !matches!(state.form.text(VERSION_FIELD), RECOMMENDED | PACKAGE);
    state.form.begin();
    if !is_version {
        state.form.set(VERSION_FIELD, "");
    }
}

/// Starts a version if a digit is typed on the version row; returns whether it did.
pub(crate) fn begin_typing(state: &mut State, request: InputRequest) -> bool {
    let digit = matches!(request, InputRequest::InsertChar(ch) if ch.is_ascii_digit());
    if digit {
        state.form.begin();
        state.form.set(VERSION_FIELD, "");
        state.form.edit(request);
    }
    digit
}

/// Restores the earlier choice if the field was left empty.
pub(crate) fn restore_if_empty(state: &mut State, before: &str) {
    if state.form.text(VERSION_FIELD).is_empty() {
        state.form.set(VERSION_FIELD, before);
    }
}

/// Explains the selected answer: the version, or where the release comes from.
pub(crate) fn describe(state: &State, etcd: &Etcd) -> String {
    let Some(version) = etcd.version else {
        return "The distribution's package: an older etcd, which only the distribution fixes."
            .to_owned();
    };
    match &etcd.source {
        _ if state.form.focus == VERSION_FIELD => {
            format!("etcd {version} from upstream. To upgrade later, change `version` in the file.")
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
