//! Asks for each password once, and tries it on one machine at a time until one rejects it. Five
//! simultaneous failures would lock a central account (`pam_faillock`). That also goes for a password
//! that has worked, because it may have been changed since.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Mutex, MutexGuard, OnceLock, PoisonError},
};

use super::{
    Cancel,
    connect::ConnectError,
    prompt::{Attendance, PresentedHostKey, Prompt, Prompter, Reply},
    turn::{Turn, Turns},
};
use crate::cluster::Secret;

#[derive(Default)]
pub(super) struct Passwords {
    memory: Mutex<Memory>,
    turns: Turns,
}

#[derive(Default)]
struct Memory {
    accepted: BTreeMap<Scope, Secret>,
    /// The groups in which a password has failed. Their sudo no longer gets that of the login.
    failed: BTreeSet<String>,
    /// The groups in which a machine has needed no password.
    open: BTreeSet<String>,
}

/// Where a password has worked.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Scope {
    /// In the login to this `user@host:port`.
    Login(String),
    /// For sudo after that login.
    Sudo(String),
    /// On the last machine of this group that has asked for the password of this user.
    Shared { group: String, owner: String },
}

impl Passwords {
    /// The machines of one `group` take turns, and probably have the same password.
    pub(super) fn trial<'a>(
        &'a self,
        scope: Scope,
        group: String,
        prompter: &'a dyn Prompter,
        cancel: &'a Cancel,
    ) -> Trial<'a> {
        Trial {
            passwords: self,
            scope,
            group,
            prompter,
            cancel,
            turn: Mutex::default(),
            recalled: OnceLock::new(),
            owner: OnceLock::new(),
        }
    }

    fn memory(&self) -> MutexGuard<'_, Memory> {
        self.memory.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The prompter for one login or one sudo. Once it deals with a password, the other machines wait.
pub(super) struct Trial<'a> {
    passwords: &'a Passwords,
    scope: Scope,
    group: String,
    prompter: &'a dyn Prompter,
    cancel: &'a Cancel,
    turn: Mutex<Option<Turn<'a>>>,
    recalled: OnceLock<Secret>,
    /// The user whose password the machine has asked for.
    owner: OnceLock<String>,
}

impl<'a> Trial<'a> {
    /// The password that has worked here, unless a machine has rejected it since. Returns it once.
    pub(super) fn recall(&self) -> Option<Secret> {
        self.accepted(&self.scope)?;
        self.take_turn()?;
        let password = self.accepted(&self.scope)?;
        self.recalled.set(password.clone()).ok().map(|()| password)
    }

    /// Records the result. `password` is the last one that was sent, unless it was rejected.
    pub(super) fn finish(self, password: Option<&Secret>, error: Option<&ConnectError>) {
        let mut memory = self.passwords.memory();
        let is_interrupted =
            self.cancel.is_cancelled() || error.is_some_and(ConnectError::is_transient);
        if let Some(old) = self.recalled.get().map(Secret::reveal)
            && password.map(Secret::reveal) != Some(old)
            && !is_interrupted
        {
            memory.accepted.retain(|_, other| other.reveal() != old);
        }

        if error.is_some() && self.owner.get().is_some() {
            memory.failed.insert(self.group.clone());
        } else if error.is_none() && password.is_none() {
            memory.open.insert(self.group.clone());
        }

        let shared = self.owner.get().map(|owner| self.shared(owner));
        let has_sent = shared.is_some() || self.recalled.get().is_some();
        for scope in shared.into_iter().chain([self.scope]) {
            match password {
                Some(password) if error.is_none() => {
                    memory.accepted.insert(scope, password.clone())
                }
                None if has_sent => memory.accepted.remove(&scope),
                _ => None,
            };
        }
    }

    /// The password to try before the user is asked.
    fn candidate(&self, user: &str, owner: &str) -> Option<Secret> {
        let has_failed = self.passwords.memory().failed.contains(&self.group);
        let of_login = match &self.scope {
            Scope::Sudo(login) if user == owner && !has_failed => {
                self.accepted(&Scope::Login(login.clone()))
            }
            _ => None,
        };
        of_login.or_else(|| self.accepted(&self.shared(owner)))
    }

    fn shared(&self, owner: &str) -> Scope {
        Scope::Shared { group: self.group.clone(), owner: owner.to_owned() }
    }

    fn accepted(&self, scope: &Scope) -> Option<Secret> {
        self.passwords.memory().accepted.get(scope).cloned()
    }

    /// `None` on cancellation.
    fn take_turn(&self) -> Option<()> {
        let mut turn = self.turn();
        if turn.is_none() {
            *turn = Some(self.passwords.turns.take(&self.group, self.cancel)?);
        }
        Some(())
    }

    fn turn(&self) -> MutexGuard<'_, Option<Turn<'a>>> {
        self.turn.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Prompter for Trial<'_> {
    fn ask(&self, prompt: &Prompt) -> Option<Reply> {
        let (user, owner, is_retry) = match prompt {
            Prompt::Password { user, is_retry, .. } => (user, user, *is_retry),
            Prompt::SudoPassword { user, owner, is_retry, .. } => (user, owner, *is_retry),
            _ => return self.prompter.ask(prompt),
        };
        if self.attendance() != Attendance::Present {
            return None;
        }

        self.take_turn()?;
        let is_first = self.owner.set(owner.clone()).is_ok();
        if is_retry {
            self.passwords.memory().failed.insert(self.group.clone());
        } else if is_first && let Some(password) = self.candidate(user, owner) {
            return Some(Reply::Secret(password));
        }
        match self.prompter.ask(prompt)? {
            Reply::Secret(password) if password.reveal().is_empty() => Some(Reply::No),
            reply => Some(reply),
        }
    }

    /// Where no password is needed, only the first machine goes alone.
    fn wait_for_turn(&self) {
        if self.attendance() != Attendance::Present || self.turn().is_some() {
            return;
        }
        let turn = self.passwords.turns.take(&self.group, self.cancel);
        let is_open = self.passwords.memory().open.contains(&self.group);
        *self.turn() = turn.filter(|_| !is_open);
    }

    fn attendance(&self) -> Attendance {
        self.prompter.attendance()
    }

    fn report_host_key(&self, key: &PresentedHostKey) {
        self.prompter.report_host_key(key);
    }
}
