//! An export has placeholders for the settings with a secret, and gets their values when it runs.

use crate::cluster::{Etcd, secret_setting};

/// The flags whose values an export leaves out.
pub(super) fn flags(etcd: &Etcd) -> impl Iterator<Item = &str> {
    let secret =
        etcd.settings.iter().filter(|(flag, value)| secret_setting::is_secret(flag, value));
    secret.map(|(flag, _)| flag.as_str())
}

/// A shell has to quote this text, and the quotes then also suit any valid value.
pub(super) fn placeholder(flag: &str) -> String {
    format!("<secret {flag}>")
}

pub(super) fn with_placeholders(etcd: &Etcd) -> Etcd {
    let mut public = etcd.clone();
    public.settings.extend(flags(etcd).map(|flag| (flag.to_owned(), placeholder(flag))));
    public
}
