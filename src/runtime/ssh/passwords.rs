//! Asks for each password once, and tries it on one machine at a time until one rejects it. Five
//! simultaneous failures would lock a central account (`pam_faillock`).

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Mutex, MutexGuard, PoisonError},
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
    accepted: Mutex<BTreeMap<Scope, Secret>>,
    /// The accounts with a failed attempt. Their sudo no longer gets the login's password unasked.
    failed: Mutex<BTreeSet<String>>,
    turns: Turns,
}

/// Where a password has worked.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Scope {
    /// In the login to this `user@host:port`.
    Login(String),
    /// For sudo after that login.
    Sudo(String),
    /// For this account, on the last machine that was tried.
    Shared(String),
}

impl Passwords {
    /// Runs `attempt` with the password that has worked in `scope`, if any, and a prompter that
    /// first answers with one that has worked elsewhere. `attempt` leaves the password that it used.
    pub(super) fn try_with<T>(
        &self,
        scope: Scope,
        prompter: &dyn Prompter,
        cancel: &Cancel,
        attempt: impl FnOnce(&mut Option<Secret>, &dyn Prompter) -> Result<T, ConnectError>,
    ) -> Result<T, ConnectError> {
        let mut password = self.accepted().get(&scope).cloned();
        let login_password = match &scope {
            Scope::Sudo(login) => self.accepted().get(&Scope::Login(login.clone())).cloned(),
            Scope::Login(_) | Scope::Shared(_) => None,
        };
        let trial =
            Trial { passwords: self, login_password, prompter, cancel, turn: Mutex::default() };
        let result = attempt(&mut password, &trial);

        let turn = trial.turn.into_inner().unwrap_or_else(PoisonError::into_inner);
        if result.is_err() {
            self.failed().extend(turn.as_ref().map(|turn| turn.name.clone()));
        }
        let shared = turn.as_ref().map(|turn| Scope::Shared(turn.name.clone()));
        for scope in shared.into_iter().chain([scope]) {
            match &password {
                Some(password) if result.is_ok() => self.accepted().insert(scope, password.clone()),
                Some(_) => None,
                None => self.accepted().remove(&scope),
            };
        }
        result
    }

    fn failed(&self) -> MutexGuard<'_, BTreeSet<String>> {
        self.failed.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn accepted(&self) -> MutexGuard<'_, BTreeMap<Scope, Secret>> {
        self.accepted.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The prompter for one machine. From its first request for a password, the other machines wait.
struct Trial<'a> {
    passwords: &'a Passwords,
    /// For sudo: the password that this machine's login has accepted.
    login_password: Option<Secret>,
    prompter: &'a dyn Prompter,
    cancel: &'a Cancel,
    turn: Mutex<Option<Turn<'a>>>,
}

impl Trial<'_> {
    /// The password to try before the user is asked.
    fn candidate(&self, prompt: &Prompt, account: &str) -> Option<Secret> {
        let is_own = matches!(prompt, Prompt::SudoPassword { user, owner, .. } if user == owner);
        if is_own && self.login_password.is_some() && !self.passwords.failed().contains(account) {
            return self.login_password.clone();
        }
        self.passwords.accepted().get(&Scope::Shared(account.to_owned())).cloned()
    }
}

impl Prompter for Trial<'_> {
    fn ask(&self, prompt: &Prompt) -> Option<Reply> {
        // The nodes share passwords, but each jump host has its own.
        let (account, is_retry) = match prompt {
            Prompt::Password { user, host, is_jump_host: true, is_retry } => {
                (format!("jump {user} {host}"), is_retry)
            }
            Prompt::Password { user, is_retry, .. } => (format!("login {user}"), is_retry),
            Prompt::SudoPassword { owner, is_retry, .. } => (format!("sudo {owner}"), is_retry),
            _ => return self.prompter.ask(prompt),
        };
        if self.attendance() != Attendance::Present {
            return None;
        }

        let mut turn = self.turn.lock().unwrap_or_else(PoisonError::into_inner);
        if turn.is_none() {
            *turn = Some(self.passwords.turns.take(&account, self.cancel)?);
            if let Some(password) = self.candidate(prompt, &account).filter(|_| !is_retry) {
                return Some(Reply::Secret(password));
            }
        }
        if *is_retry {
            self.passwords.failed().insert(account);
        }
        match self.prompter.ask(prompt)? {
            Reply::Secret(password) if password.reveal().is_empty() => Some(Reply::No),
            reply => Some(reply),
        }
    }

    fn attendance(&self) -> Attendance {
        self.prompter.attendance()
    }

    fn report_host_key(&self, key: &PresentedHostKey) {
        self.prompter.report_host_key(key);
    }
}
