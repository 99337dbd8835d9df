//! Connects to the nodes over SSH. All connections share keys and passwords.

use std::{
    collections::BTreeMap,
    sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError},
    thread::{self, ThreadId},
    time::Duration,
};

use super::{ConnectFailure, Connection, Connector};
use crate::{
    cluster::{Login, Member, MemberName, Secret},
    engine::diagnose::failures,
    ssh::{
        Cancel,
        connect::{HostSpec, RootBy},
        keys::Keys,
        prompt::{Nobody, PresentedHostKey, Prompt, Prompter, Reply},
        shell::{Shell, Size},
        ssh_host::SshHost,
    },
};

const THINKING: Duration = Duration::from_hours(24);
/// How often a login that waits for another login's password checks for cancellation.
const TICK: Duration = Duration::from_millis(50);

pub struct SshConnector {
    login: Login,
    keys: Keys,
    prompter: Arc<AskedOnce>,
    accept_new_host_keys: bool,
    /// A member whose machine was replaced, so its host key may have changed.
    replaced: Option<MemberName>,
    /// Machines that are known to be switched off, and the command that starts them.
    off: (Vec<MemberName>, String),
}

impl SshConnector {
    /// Uses `login` unless the member overrides it, and asks `prompter` for what is missing.
    #[must_use]
    pub fn new(login: Login, prompter: Arc<dyn Prompter>, accept_new: bool) -> Self {
        let prompter = Arc::new(AskedOnce::new(prompter));
        let off = (Vec::new(), String::new());
        let (keys, replaced) = (Keys::default(), None);
        Self { login, keys, prompter, accept_new_host_keys: accept_new, replaced, off }
    }

    /// Accepts a changed host key from a member whose machine was replaced.
    #[must_use]
    pub fn with_replaced(self, replaced: Option<MemberName>) -> Self {
        Self { replaced, ..self }
    }

    /// Fails immediately for `nodes`, which are switched off. `start` is the command that starts
    /// them.
    #[must_use]
    pub fn with_off(self, nodes: Vec<MemberName>, start: String) -> Self {
        Self { off: (nodes, start), ..self }
    }

    /// Returns a connector for another login that shares the cached credentials.
    #[must_use]
    pub fn by(&self, login: Login) -> Self {
        Self {
            login,
            keys: self.keys.clone(),
            prompter: Arc::clone(&self.prompter),
            accept_new_host_keys: self.accept_new_host_keys,
            replaced: None,
            off: (Vec::new(), String::new()),
        }
    }

    /// Returns a connector that uses the cached credentials and never prompts.
    #[must_use]
    pub fn without_questions(&self) -> Self {
        let silent = AskedOnce::new(Arc::new(Nobody));
        for (account, password) in self.prompter.passwords().iter() {
            if let Password::Right(secret) = password {
                silent.passwords().insert(account.clone(), Password::Right(secret.clone()));
            }
        }
        Self {
            prompter: Arc::new(silent),
            accept_new_host_keys: false,
            off: self.off.clone(),
            ..self.by(self.login.clone())
        }
    }

    /// Opens an interactive shell on the member's node, in a new SSH session.
    ///
    /// # Errors
    /// If the login fails or the shell cannot be opened. The message is a lower-case clause.
    pub fn shell(&self, member: &Member, size: Size, cancel: &Cancel) -> Result<Shell, String> {
        let ssh = self.log_in(member, cancel).map_err(|failure| failure.reason)?;
        ssh.open_shell(size).map_err(|error| error.to_string())
    }

    fn log_in(&self, member: &Member, cancel: &Cancel) -> Result<SshHost, Box<ConnectFailure>> {
        let (off, start) = &self.off;
        if off.contains(&member.name) {
            return Err(Box::new(failures::switched_off(&member.name, start)));
        }
        let mut spec = HostSpec::of(&self.login, member);
        spec.accept_new_host_keys = self.accept_new_host_keys;
        spec.replaced = self.replaced.as_ref() == Some(&member.name);
        let prompter = Asking { once: &self.prompter, cancel };
        let ssh = SshHost::connect(&spec, &self.keys, &prompter, cancel);
        self.prompter.settle(ssh.is_ok());
        ssh.map_err(|error| Box::new(failures::no_entry(&member.name, &error)))
    }
}

impl Connector for SshConnector {
    fn connect(&self, member: &Member, cancel: &Cancel) -> Result<Connection, Box<ConnectFailure>> {
        let ssh = self.log_in(member, cancel)?;
        let (user, with) = (ssh.connected.user.clone(), ssh.connected.with.clone());
        let root = match ssh.connected.root {
            RootBy::Login => "root",
            RootBy::Sudo => "sudo",
            RootBy::SudoPassword => "sudo with a password",
        };
        Ok(Connection { host: Box::new(ssh), user, with, root: root.to_owned() })
    }
}

/// Prompts for each password once, and tries it on one machine before sharing it. Five simultaneous
/// failures would lock the account (`pam_faillock`).
struct AskedOnce {
    person: Arc<dyn Prompter>,
    passwords: Mutex<BTreeMap<Whose, Password>>,
    settled: Condvar,
}

/// The cache key of a password. Nodes share passwords, but each jump host has its own.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Whose {
    Login(String),
    Sudo(String),
    Hop { host: String, user: String },
}

enum Password {
    OnTrial(ThreadId, Option<Secret>),
    Right(Secret),
}

impl AskedOnce {
    fn new(prompter: Arc<dyn Prompter>) -> Self {
        Self { person: prompter, passwords: Mutex::default(), settled: Condvar::new() }
    }

    fn passwords(&self) -> MutexGuard<'_, BTreeMap<Whose, Password>> {
        self.passwords.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Ends this thread's login attempt. Its passwords are kept on success, and discarded
    /// otherwise.
    fn settle(&self, succeeded: bool) {
        let this_thread = thread::current().id();
        let mut passwords = self.passwords();
        for (account, password) in std::mem::take(&mut *passwords) {
            let password = match password {
                Password::OnTrial(owner, secret) if owner == this_thread => {
                    match secret.filter(|_| succeeded) {
                        Some(secret) => Password::Right(secret),
                        None => continue,
                    }
                }
                other => other,
            };
            passwords.insert(account, password);
        }
        self.settled.notify_all();
    }
}

/// The prompter for a single login, which can be cancelled while a prompt is open.
struct Asking<'a> {
    once: &'a AskedOnce,
    cancel: &'a Cancel,
}

impl Prompter for Asking<'_> {
    fn ask(&self, prompt: &Prompt) -> Option<Reply> {
        self.once.ask(prompt, self.cancel)
    }

    fn saw(&self, host_key: &PresentedHostKey) {
        self.once.person.saw(host_key);
    }
}

impl AskedOnce {
    /// Prompts on a separate thread, because a prompt cannot be interrupted.
    fn prompt_user(&self, prompt: &Prompt, cancel: &Cancel) -> Option<Reply> {
        let (prompter, prompt) = (Arc::clone(&self.person), prompt.clone());
        cancel.alone("question", THINKING, move || prompter.ask(&prompt)).flatten()
    }

    fn ask(&self, prompt: &Prompt, cancel: &Cancel) -> Option<Reply> {
        let (account, is_retry) = match prompt {
            Prompt::Password { user, host, hop: true, again: is_retry } => {
                (Whose::Hop { host: host.clone(), user: user.clone() }, *is_retry)
            }
            Prompt::Password { user, again: is_retry, .. } => {
                (Whose::Login(user.clone()), *is_retry)
            }
            Prompt::SudoPassword { user, again: is_retry, .. } => {
                (Whose::Sudo(user.clone()), *is_retry)
            }
            // Replies to these prompts are not cached here.
            Prompt::HostKey { .. } | Prompt::Passphrase { .. } | Prompt::Interactive { .. } => {
                return self.prompt_user(prompt, cancel);
            }
        };
        let this_thread = thread::current().id();
        let mut passwords = self.passwords();
        loop {
            match passwords.get(&account) {
                Some(Password::Right(secret)) if !is_retry => {
                    return Some(Reply::Secret(secret.clone()));
                }
                Some(Password::OnTrial(owner, _)) if *owner != this_thread => {
                    if cancel.is_cancelled() {
                        return None;
                    }
                    let waited = self.settled.wait_timeout(passwords, TICK);
                    passwords = waited.unwrap_or_else(PoisonError::into_inner).0;
                }
                // This machine rejected the shared password, so it must have a different one.
                Some(Password::Right(_)) => {
                    drop(passwords);
                    return self.prompt_user(prompt, cancel);
                }
                _ => break,
            }
        }
        passwords.insert(account.clone(), Password::OnTrial(this_thread, None));
        drop(passwords);
        let reply = self.prompt_user(prompt, cancel);
        if let Some(Reply::Secret(secret)) = &reply {
            self.passwords().insert(account, Password::OnTrial(this_thread, Some(secret.clone())));
        }
        reply
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Replies with the host name as the password, and records each prompt.
    #[derive(Default)]
    struct ByHost(Mutex<Vec<String>>);

    impl Prompter for ByHost {
        fn ask(&self, prompt: &Prompt) -> Option<Reply> {
            let Prompt::Password { host, .. } = prompt else { return None };
            self.0.lock().unwrap().push(host.clone());
            Some(Reply::Secret(Secret::new(host.clone().into_bytes())))
        }
    }

    #[test]
    fn a_jump_host_has_its_own_password() {
        let prompter = Arc::new(ByHost::default());
        let cache = AskedOnce::new(Arc::clone(&prompter) as Arc<_>);
        let password_for = |host: &str, hop| {
            let (user, host) = ("ops".to_owned(), host.to_owned());
            let prompt = Prompt::Password { user, host, hop, again: false };
            match cache.ask(&prompt, &Cancel::default()) {
                Some(Reply::Secret(secret)) => secret.reveal().to_vec(),
                _ => Vec::new(),
            }
        };
        assert_eq!(password_for("bastion", true), b"bastion");
        assert_eq!(password_for("n1", false), b"n1", "not what was typed for the bastion");
        cache.settle(true);
        assert_eq!(password_for("bastion", true), b"bastion");
        assert_eq!(password_for("n2", false), b"n1", "the nodes share theirs");
        assert_eq!(*prompter.0.lock().unwrap(), ["bastion", "n1"]);
    }
}
