//! The way through the wizard's pages, for the user's own servers.

use super::{
    releases::{VERSION, releases},
    screen::DOWN,
};
use crate::shared::session::Session;

/// A text on each page.
pub(crate) const NODES_PAGE: &str = "Which machines will run etcd?";
pub(crate) const HOST_KEYS_PAGE: &str = "Accept their host keys?";
pub(crate) const LOGIN_PAGE: &str = "How do you log in?";
pub(crate) const CERTIFICATES_PAGE: &str = "Where do the members' certificates come from?";
pub(crate) const ETCD_PAGE: &str = "What is the cluster for?";
pub(crate) const SETTINGS_PAGE: &str = "Which settings do you want to change?";

/// Presses Enter, and waits for the text `page`.
#[track_caller]
pub(crate) fn continue_to(session: &mut Session, page: &str) {
    session.press("\r");
    session.wait_for(page);
}

/// From Welcome to the etcd page, with a new CA, for machines whose logins ask nothing.
pub(crate) fn walk_to_etcd_page(session: &mut Session, machines: &str) {
    session.wait_for("Set up your own servers");
    session.choose(DOWN, "▸ Set up your own servers");
    continue_to(session, NODES_PAGE);
    session.paste(machines);
    continue_to(session, CERTIFICATES_PAGE);
    continue_to(session, ETCD_PAGE);
}

/// Types each value under its label, from top to bottom. Begins and ends in the etcd page's list.
pub(crate) fn change_settings(session: &mut Session, settings: &[(&str, &str)]) {
    session.press("\t\t");
    continue_to(session, SETTINGS_PAGE);
    for (label, value) in settings {
        session.choose(DOWN, &format!("▸ {label}"));
        session.press(&format!("{value}\r"));
        session.wait_until_gone(&format!("▸ {label}"));
    }
    session.choose(DOWN, "▸ Continue");
    continue_to(session, ETCD_PAGE);
}

/// The machines cannot reach etcd's release page.
pub(crate) fn choose_local_release(session: &mut Session) {
    let folder = releases().join(format!("v{VERSION}")).display().to_string();
    change_settings(session, &[("Release from", &folder)]);
}
