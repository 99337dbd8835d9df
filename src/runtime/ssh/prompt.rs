//! Prompts shown to the user during a login.
//!
//! The login code decides what to ask, and a [`Prompter`] decides how: the wizard opens a dialog,
//! the plain front end asks on the terminal, and tests answer from a list.

use std::{net::IpAddr, path::PathBuf};

use super::{host_keys::EntryLocation, ssh_config::UserSource};
use crate::cluster::Secret;

/// A question that only the user can answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Prompt {
    /// A yes-or-no confirmation of an unknown host key.
    HostKey {
        /// The host name in `known_hosts` format.
        host: String,
        /// `None` behind a proxy.
        address: Option<IpAddr>,
        /// For example `ssh-ed25519`.
        key_type: String,
        /// `SHA256:` and base64, as `ssh-keygen -l` prints it.
        fingerprint: String,
        /// The fingerprint of the machine that this one replaces.
        replaces: Option<String>,
    },
    /// The passphrase of a private key file.
    Passphrase {
        file: PathBuf,
        /// The last answer was wrong.
        is_retry: bool,
    },
    /// A user's password on a node.
    Password {
        user: String,
        host: String,
        /// Whether `host` is a jump host, which has its own passwords.
        is_jump_host: bool,
        /// The last answer was wrong.
        is_retry: bool,
    },
    /// A keyboard-interactive prompt, for example for a one-time code.
    Interactive {
        host: String,
        /// Whether `host` is a jump host.
        is_jump_host: bool,
        /// The server's prompt, sanitized.
        prompt: String,
        /// Whether to show the answer while it is typed.
        echo: bool,
        /// The last answer was wrong.
        is_retry: bool,
    },
    SudoPassword {
        user: String,
        /// Whose password it is: usually that of `user`.
        owner: String,
        host: String,
        /// The last answer was wrong.
        is_retry: bool,
    },
    /// etcd's authentication: first the user, then that user's password.
    EtcdLogin {
        user: Option<String>,
        /// etcd has rejected the last login.
        is_retry: bool,
    },
}

impl Prompt {
    /// Whether an empty answer is certain to be wrong.
    pub fn needs_text(&self) -> bool {
        matches!(self, Self::Password { .. } | Self::SudoPassword { .. })
    }
}

/// The user's answer.
#[derive(Clone)]
pub enum Reply {
    Yes,
    /// Rejects a host key, or declines to answer.
    No,
    /// The requested password, passphrase or code.
    Secret(Secret),
}

/// A host key that a server presented, whether or not it leads to a question.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PresentedHostKey {
    /// The host name in `known_hosts` format.
    pub host: String,
    /// `None` behind a proxy.
    pub address: Option<IpAddr>,
    /// For example `ssh-ed25519`.
    pub key_type: String,
    /// `SHA256:` and base64, as `ssh-keygen -l` prints it.
    pub fingerprint: String,
    pub status: HostKeyStatus,
    /// The login user and the source of that setting; `None` if only the key is being confirmed.
    pub user: Option<(String, UserSource)>,
}

/// The status of a presented host key in `known_hosts`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostKeyStatus {
    /// The host has no entry.
    New,
    /// The key matches this entry.
    Known(EntryLocation),
    /// The key differs from the known one.
    Changed {
        /// The location of the known key.
        location: EntryLocation,
        /// The fingerprint of the known key.
        known: String,
    },
    /// This entry revokes the key.
    Revoked(EntryLocation),
}

/// How much a login can expect of the user, least first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Attendance {
    /// The user has not asked for this login, so it must cost them nothing: no failed attempt, and
    /// no touch of a key.
    Background,
    /// The user has asked for it, but cannot be prompted.
    Absent,
    Present,
}

/// Asks the user. Shared by all threads; `ask` blocks until there is an answer.
pub trait Prompter: Send + Sync {
    /// Returns the user's reply, or `None` if prompting is unavailable.
    fn ask(&self, prompt: &Prompt) -> Option<Reply>;

    /// PAM counts an unanswered prompt as a failure, so a login has to know this beforehand.
    fn attendance(&self) -> Attendance {
        Attendance::Present
    }

    /// Waits until no other machine has a prompt open, before this one may open its own. If the user
    /// gives up, only one machine counts a failure.
    fn wait_for_turn(&self) {}

    /// Reports a presented host key, without prompting.
    fn report_host_key(&self, _: &PresentedHostKey) {}
}

/// A prompter for non-interactive use: any login that needs input fails.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoPrompter;

impl Prompter for NoPrompter {
    fn ask(&self, _: &Prompt) -> Option<Reply> {
        None
    }

    fn attendance(&self) -> Attendance {
        Attendance::Absent
    }
}
