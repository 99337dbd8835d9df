//! Judges a host key by the user's own `known_hosts`, and by the one that the team shares.

use ssh_key::PublicKey;

use super::{EntryLocation, KnownHosts, Verdict};

#[derive(Debug)]
pub struct Trust {
    /// The files that ssh would read, or the one that the cluster file names.
    pub own: KnownHosts,
    /// `cluster.known_hosts`.
    pub shared: KnownHosts,
}

/// What is known about a changed key, beyond the entry that it conflicts with.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Conflict {
    /// The user's own entry has another key.
    Own,
    /// The same, but this entry of the team has the machine's key.
    OwnOutdated(EntryLocation),
    /// The user has no entry, and the team's has another key.
    Shared,
}

impl Trust {
    /// The host key algorithms to request.
    pub fn preference(&self, name: &str) -> String {
        let deciding = if self.own.has_key(name) { &self.own } else { &self.shared };
        deciding.preference(name)
    }

    /// Either file can revoke a key. Otherwise, the team's counts only for a host that the user's
    /// own lacks, because anyone who can commit to the folder can change it.
    pub fn verdict(&self, name: &str, key: &PublicKey) -> Verdict {
        match (self.own.verdict(name, key), self.shared.verdict(name, key)) {
            (own @ Verdict::Revoked(_), _) => own,
            (Verdict::Unknown, shared) | (_, shared @ Verdict::Revoked(_)) => shared,
            (own, _) => own,
        }
    }

    /// Explains the verdict [`Verdict::Changed`].
    pub fn conflict(&self, name: &str, key: &PublicKey) -> Conflict {
        match self.shared.verdict(name, key) {
            Verdict::Known(location) => Conflict::OwnOutdated(location),
            _ if self.own.has_key(name) => Conflict::Own,
            _ => Conflict::Shared,
        }
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use ssh_key::public::{Ed25519PublicKey, KeyData};

    use super::*;
    use crate::runtime::ssh::host_keys::entries;

    fn key(number: u8) -> PublicKey {
        KeyData::Ed25519(Ed25519PublicKey([number; 32])).into()
    }

    fn file(name: &str, content: &str) -> KnownHosts {
        let text = match content {
            "same" => format!("a {}", key(1).to_openssh().unwrap()),
            "other" => format!("a {}", key(2).to_openssh().unwrap()),
            "revoked" => format!("@revoked a {}", key(1).to_openssh().unwrap()),
            _ => String::new(),
        };
        KnownHosts(entries(Path::new(name), text.as_bytes()).collect())
    }

    #[test]
    fn the_teams_file_never_overrules_the_users_own() {
        for (own, shared, expected) in [
            ("none", "none", "unknown"),
            ("none", "same", "known in shared:1"),
            ("none", "other", "the team has another key"),
            ("none", "revoked", "revoked in shared:1"),
            ("same", "none", "known in own:1"),
            ("same", "other", "known in own:1"),
            ("same", "revoked", "revoked in shared:1"),
            ("other", "none", "changed"),
            ("other", "other", "changed"),
            ("other", "same", "outdated by shared:1"),
            ("revoked", "same", "revoked in own:1"),
        ] {
            let trust = Trust { own: file("own", own), shared: file("shared", shared) };
            let result = match trust.verdict("a", &key(1)) {
                Verdict::Unknown => "unknown".to_owned(),
                Verdict::Known(location) => format!("known in {location}"),
                Verdict::Revoked(location) => format!("revoked in {location}"),
                Verdict::Changed(..) => match trust.conflict("a", &key(1)) {
                    Conflict::Own => "changed".to_owned(),
                    Conflict::OwnOutdated(location) => format!("outdated by {location}"),
                    Conflict::Shared => "the team has another key".to_owned(),
                },
            };
            assert_eq!(result, expected, "own: {own}, shared: {shared}");
        }
    }
}
