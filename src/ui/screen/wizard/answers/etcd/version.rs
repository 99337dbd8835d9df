//! The wizard's choice of an etcd version, and its source.

use super::{Setting, State, machines};
use crate::{
    cluster::{self, Etcd, EtcdVersion, etcd::Source, url_login},
    ui::screen::{
        frame::{Context, PageId},
        wizard::Answers,
    },
};

/// The version that stands for the distribution's package.
pub const PACKAGE: &str = "package";

/// The upstream release; `None` for the distribution's package.
pub(crate) fn release(state: &State) -> Result<Option<EtcdVersion>, String> {
    let text = state.text(Setting::Version);
    if text.eq_ignore_ascii_case(PACKAGE) {
        return Ok(None);
    }
    cluster::etcd::release(text).map(Some).map_err(|error| format!("{error}."))
}

/// A folder stays as typed.
pub(crate) fn source(state: &State) -> Result<Source, String> {
    match state.text(Setting::Source) {
        "" => Ok(Source::Upstream),
        text if url_login::is_hidden(text) => {
            Err("The mirror's login was not saved. Type it again in place of the dots.".to_owned())
        }
        text => text.parse().map_err(|error| format!("{error}.")),
    }
}

pub(super) fn etcd(state: &State) -> Result<Etcd, String> {
    // A source typed earlier does not apply to the distribution's package.
    Ok(match release(state)? {
        Some(version) => Etcd { version: Some(version), source: source(state)?, ..Etcd::safe() },
        None => Etcd::safe(),
    })
}

/// Stops proposing the package if a machine cannot install it. An open form keeps its text.
pub(crate) fn avoid_package(cx: &Context, answers: &mut Answers) {
    answers.etcd.avoids_package = machines::package_obstacle(answers).is_some();
    if cx.page != PageId::SETTINGS {
        answers.etcd.update_defaults();
    }
}
