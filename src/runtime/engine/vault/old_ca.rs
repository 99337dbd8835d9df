//! The previous CA, which running members still trust during a CA rotation.

use std::{borrow::Cow, sync::OnceLock};

use openssl::x509::X509;

/// The old CA as PEM, set once it is found on a member.
#[derive(Debug, Default)]
pub(crate) struct OldCa(OnceLock<String>);

impl OldCa {
    /// Stores the certificates that are in a member's `trusted` bundle, but not in `new`.
    pub(crate) fn record(&self, trusted: &[u8], new: &str) {
        let parse = |pem: &[u8]| X509::stack_from_pem(pem).unwrap_or_default();
        let new = parse(new.as_bytes());
        let old = parse(trusted).into_iter().filter(|ca| !new.contains(ca));
        let old: Vec<u8> = old.filter_map(|ca| ca.to_pem().ok()).flatten().collect();
        if let Some(old) = String::from_utf8(old).ok().filter(|old| !old.is_empty()) {
            // The first value is enough, because all members of a cluster trust the same CA.
            let _ = self.0.set(old);
        }
    }

    #[must_use]
    pub(crate) fn is_known(&self) -> bool {
        self.0.get().is_some()
    }

    /// Returns a PEM bundle of `new` and the old CA, if there is one.
    #[must_use]
    pub(crate) fn bundle_with<'a>(&self, new: &'a str) -> Cow<'a, str> {
        self.0.get().map_or(Cow::Borrowed(new), |old| Cow::Owned(format!("{new}{old}")))
    }
}
