//! An export has placeholders for the settings with a secret, and gets their values when it runs.

use crate::cluster::Etcd;

/// A shell has to quote this text, and the quotes then also suit any valid value.
pub(super) fn placeholder(flag: &str) -> String {
    format!("<secret {flag}>")
}

pub(super) fn with_placeholders(etcd: &Etcd) -> Etcd {
    let mut public = etcd.clone();
    public.settings.extend(etcd.secret_flags().map(|flag| (flag.to_owned(), placeholder(flag))));
    public
}
