//! Removes what may be a secret from a unit's directives and variables, before a finding shows them.

use itertools::Itertools;

use crate::cluster::url_login::{self, HIDDEN};

const GO_SETTINGS: [&str; 4] = ["GOMAXPROCS", "GOMEMLIMIT", "GOGC", "GODEBUG"];

/// Keeps the values of etcd's settings, Go's settings and proxies. Any other may be a secret.
pub(super) fn variable(name: &str, value: &str) -> String {
    let name = name.to_ascii_uppercase();
    let value = value.trim().trim_matches(['"', '\'']);
    // Debian's unit passes this variable to etcd as arguments.
    if name == "DAEMON_ARGS" {
        return flag_names(value).join(" ");
    }

    let is_known = name.starts_with("ETCD_")
        || name.ends_with("_PROXY")
        || GO_SETTINGS.contains(&name.as_str());
    if !is_known || ["PASS", "SECRET", "TOKEN"].iter().any(|word| name.contains(word)) {
        return HIDDEN.to_owned();
    }

    url_login::hide_unchecked(value)
}

/// Hides credentials, and the arguments of commands.
pub(super) fn directive(name: &str, value: &str) -> String {
    if name.ends_with("Environment") {
        let assignments = words(value).filter_map(|word| word.split_once('='));
        let mut shown =
            assignments.map(|(name, value)| format!("{name}={}", variable(name, value)));
        shown.join(" ")
    } else if name.starts_with("Exec") {
        words(value).take(1).chain(flag_names(value)).join(" ")
    } else if name.contains("Credential") || name.starts_with("StandardInput") {
        HIDDEN.to_owned()
    } else {
        value.to_owned()
    }
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split_whitespace().map(|word| word.trim_matches(['"', '\'']))
}

fn flag_names(command: &str) -> impl Iterator<Item = &str> {
    words(command).filter(|word| word.starts_with("--")).filter_map(|word| word.split('=').next())
}
