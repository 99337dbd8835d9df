//! The previous CA, which running members still trust during a CA rotation.

use std::{borrow::Cow, sync::OnceLock};

use crate::pki::trust;

/// The old CA as PEM, set once it is found on a member.
#[derive(Debug, Default)]
pub(crate) struct OldCa(OnceLock<String>);

impl OldCa {
    /// Stores the certificates that are in a member's `trusted` bundle, but not in `new`. That is
    /// none if `new` keeps the old CA.
    pub(crate) fn record(&self, trusted: &[u8], new: &str) {
        let trusted = trust::cas(trusted);
        let new = trust::cas(new.as_bytes());
        if !trusted.is_empty() && trusted != new {
            let old = trusted.difference(&new).map(String::as_str).collect();
            // The first value is enough, because all members of a cluster trust the same CA.
            let _ = self.0.set(old);
        }
    }

    pub(crate) fn is_known(&self) -> bool {
        self.0.get().is_some()
    }

    /// Returns a PEM bundle of `new` and the old CA, if there is one.
    pub(crate) fn bundle_with<'a>(&self, new: &'a str) -> Cow<'a, str> {
        self.0.get().map_or(Cow::Borrowed(new), |old| Cow::Owned(format!("{new}{old}")))
    }
}
