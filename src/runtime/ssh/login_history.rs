//! Remembers between commands which logins work without the user, so that `status` from cron does
//! not collect failures until fail2ban or `PerSourcePenalties` shuts this computer out.
//!
//! Each destination has a file, with one entry for each set of keys: cron often has no agent.

use std::{
    collections::BTreeMap,
    fs,
    path::{Path, PathBuf},
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use serde::{Deserialize, Serialize};

use super::auth::Needs;
use crate::{base::atomic_file, cluster::Digest};

/// A booting machine refuses a good key too (`pam_nologin`), which must not blind monitoring for
/// good. This pause outlasts the windows in which fail2ban and `pam_faillock` count by default.
pub(super) const LAPSE_PAUSE: Duration = Duration::from_mins(20);

#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
enum Outcome {
    Works,
    /// It works, with a keyboard-interactive step that has no prompt.
    EmptyChallenge,
    NeedsUser,
    /// It used to work, but was refused at this Unix time.
    Lapsed(u64),
}

/// A file that cannot be read or written only costs another attempt with keys.
pub(super) struct LoginHistory {
    file: PathBuf,
    key_set: String,
    outcomes: BTreeMap<String, Outcome>,
}

impl LoginHistory {
    /// `keys` identifies the keys at hand.
    pub(super) fn read(folder: &Path, destination: &str, keys: &[u8]) -> Self {
        let file = folder.join(Digest::of(destination.as_bytes()).as_str());
        let outcomes = fs::read(&file).ok().and_then(|text| serde_json::from_slice(&text).ok());
        Self { file, key_set: Digest::of(keys).to_string(), outcomes: outcomes.unwrap_or_default() }
    }

    /// Keys that have never been tried get one attempt.
    pub(super) fn allows_optional_login(&self) -> bool {
        match self.outcomes.get(&self.key_set) {
            None | Some(Outcome::Works | Outcome::EmptyChallenge) => true,
            Some(Outcome::NeedsUser) => false,
            Some(Outcome::Lapsed(at)) => now_unix().abs_diff(*at) >= LAPSE_PAUSE.as_secs(),
        }
    }

    pub(super) fn has_empty_challenge(&self) -> bool {
        self.outcomes.values().any(|outcome| *outcome == Outcome::EmptyChallenge)
    }

    pub(super) fn record_success(&self, needs: Needs, is_optional: bool) {
        let outcome = match needs {
            Needs::Nothing => Outcome::Works,
            Needs::EmptyChallenge => Outcome::EmptyChallenge,
            Needs::Passphrase | Needs::Password | Needs::User => Outcome::NeedsUser,
        };
        let mut outcomes = self.outcomes.clone();
        // The user may have repaired the login, so the other keys get another attempt.
        if !is_optional && outcome != Outcome::NeedsUser {
            outcomes.retain(|_, other| *other == Outcome::Works);
        }
        self.write(outcomes, outcome);
    }

    pub(super) fn record_refusal(&self) {
        let outcome = match self.outcomes.get(&self.key_set) {
            Some(Outcome::Works | Outcome::Lapsed(_)) => Outcome::Lapsed(now_unix()),
            _ => Outcome::NeedsUser,
        };
        self.write(self.outcomes.clone(), outcome);
    }

    fn write(&self, mut outcomes: BTreeMap<String, Outcome>, outcome: Outcome) {
        if outcome != Outcome::EmptyChallenge {
            outcomes.retain(|_, other| *other != Outcome::EmptyChallenge);
        }
        outcomes.insert(self.key_set.clone(), outcome);
        if outcomes != self.outcomes
            && let Ok(text) = serde_json::to_vec(&outcomes)
            && self.file.parent().is_some_and(|folder| create_private(folder).is_ok())
        {
            drop(atomic_file::write_with_mode(&self.file, &text, 0o600));
        }
    }
}

fn create_private(folder: &Path) -> std::io::Result<()> {
    use std::os::unix::fs::DirBuilderExt;
    fs::DirBuilder::new().recursive(true).mode(0o700).create(folder)
}

fn now_unix() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_secs()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_of_version_0_7_is_read() {
        let folder = tempfile::tempdir().unwrap();
        let read = || LoginHistory::read(folder.path(), "node", b"");
        fs::copy("tests/fixtures/0.7/login.json", read().file).unwrap();
        assert!(read().outcomes.into_values().eq([Outcome::Works]));
    }
}
