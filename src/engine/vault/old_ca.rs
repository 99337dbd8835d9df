//! The CA that running members trust, while they get another one.

use std::{borrow::Cow, sync::OnceLock};

use openssl::x509::X509;

/// As PEM, once a member has shown it.
#[derive(Debug, Default)]
pub(crate) struct OldCa(OnceLock<String>);

impl OldCa {
    /// A running member trusts these certificates; the ones in `new` are on this computer.
    pub(crate) fn learn(&self, trusted: &[u8], new: &str) {
        let all = |pem: &[u8]| X509::stack_from_pem(pem).unwrap_or_default();
        let new = all(new.as_bytes());
        let old = all(trusted).into_iter().filter(|ca| !new.contains(ca));
        let old: Vec<u8> = old.filter_map(|ca| ca.to_pem().ok()).flatten().collect();
        if let Some(old) = String::from_utf8(old).ok().filter(|old| !old.is_empty()) {
            // All members trust the same one: otherwise, they would not be a cluster.
            let _ = self.0.set(old);
        }
    }

    #[must_use]
    pub(crate) fn is_known(&self) -> bool {
        self.0.get().is_some()
    }

    /// Both: `new`, and the old one, if there is one.
    #[must_use]
    pub(crate) fn beside<'a>(&self, new: &'a str) -> Cow<'a, str> {
        self.0.get().map_or(Cow::Borrowed(new), |old| Cow::Owned(format!("{new}{old}")))
    }
}
