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

/// A person may think for a day.
const THINKING: Duration = Duration::from_hours(24);
/// How soon a cancel is heard by who waits for another's password.
const TICK: Duration = Duration::from_millis(50);

/// Logs in over SSH.
pub struct SshConnector {
    login: Login,
    keys: Keys,
    prompter: Arc<AskedOnce>,
    accept_new_host_keys: bool,
    /// A member with a new machine.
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

    /// Accepts a new host key from that member, because its machine was replaced.
    #[must_use]
    pub fn with_replaced(self, replaced: Option<MemberName>) -> Self {
        Self { replaced, ..self }
    }

    /// Does not try these machines, because they are switched off. `start` is the command that
    /// starts them.
    #[must_use]
    pub fn with_off(self, nodes: Vec<MemberName>, start: String) -> Self {
        Self { off: (nodes, start), ..self }
    }

    /// Uses another login, and keeps the answers given so far.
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

    /// The same login, with the answers given so far. It asks nothing.
    #[must_use]
    pub fn without_questions(&self) -> Self {
        let silent = AskedOnce::new(Arc::new(Nobody));
        for (whose, password) in self.prompter.passwords().iter() {
            if let Password::Right(secret) = password {
                silent.passwords().insert(whose.clone(), Password::Right(secret.clone()));
            }
        }
        Self {
            prompter: Arc::new(silent),
            accept_new_host_keys: false,
            off: self.off.clone(),
            ..self.by(self.login.clone())
        }
    }

    /// Opens a shell for the person on that member's node, on a session of its own.
    ///
    /// # Errors
    /// Why not, as a clause.
    pub fn shell(&self, member: &Member, size: Size, cancel: &Cancel) -> Result<Shell, String> {
        let ssh = self.log_in(member, cancel).map_err(|no| no.reason)?;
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

/// A password is asked for once and tried on one machine; only then the others use it. Five wrong
/// ones at the same moment would lock the account (`pam_faillock`).
struct AskedOnce {
    person: Arc<dyn Prompter>,
    passwords: Mutex<BTreeMap<Whose, Password>>,
    settled: Condvar,
}

/// Whose password it is. The nodes share theirs; a host on the way has its own.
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
    fn new(person: Arc<dyn Prompter>) -> Self {
        Self { person, passwords: Mutex::default(), settled: Condvar::new() }
    }

    fn passwords(&self) -> MutexGuard<'_, BTreeMap<Whose, Password>> {
        self.passwords.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// This thread's login came to its end: what it tried is right, or is forgotten.
    fn settle(&self, right: bool) {
        let me = thread::current().id();
        let mut passwords = self.passwords();
        for (whose, password) in std::mem::take(&mut *passwords) {
            let password = match password {
                Password::OnTrial(who, secret) if who == me => match secret.filter(|_| right) {
                    Some(secret) => Password::Right(secret),
                    None => continue,
                },
                other => other,
            };
            passwords.insert(whose, password);
        }
        self.settled.notify_all();
    }
}

/// Asks for one login, which may be cancelled while the person thinks.
struct Asking<'a> {
    once: &'a AskedOnce,
    cancel: &'a Cancel,
}

impl Prompter for Asking<'_> {
    fn ask(&self, ask: &Prompt) -> Option<Reply> {
        self.once.ask(ask, self.cancel)
    }

    fn saw(&self, seen: &PresentedHostKey) {
        self.once.person.saw(seen);
    }
}

impl AskedOnce {
    /// Nobody takes a person's question back, so it is asked on a thread of its own.
    fn person(&self, ask: &Prompt, cancel: &Cancel) -> Option<Reply> {
        let (person, ask) = (Arc::clone(&self.person), ask.clone());
        cancel.alone("question", THINKING, move || person.ask(&ask)).flatten()
    }

    fn ask(&self, ask: &Prompt, cancel: &Cancel) -> Option<Reply> {
        let (whose, again) = match ask {
            Prompt::Password { user, host, hop: true, again } => {
                (Whose::Hop { host: host.clone(), user: user.clone() }, *again)
            }
            Prompt::Password { user, again, .. } => (Whose::Login(user.clone()), *again),
            Prompt::SudoPassword { user, again, .. } => (Whose::Sudo(user.clone()), *again),
            // Each waits for its own answer.
            Prompt::HostKey { .. } | Prompt::Passphrase { .. } | Prompt::Interactive { .. } => {
                return self.person(ask, cancel);
            }
        };
        let me = thread::current().id();
        let mut passwords = self.passwords();
        loop {
            match passwords.get(&whose) {
                Some(Password::Right(secret)) if !again => {
                    return Some(Reply::Secret(secret.clone()));
                }
                Some(Password::OnTrial(who, _)) if *who != me => {
                    if cancel.is_cancelled() {
                        return None;
                    }
                    let waited = self.settled.wait_timeout(passwords, TICK);
                    passwords = waited.unwrap_or_else(PoisonError::into_inner).0;
                }
                // Right elsewhere and wrong here: this machine has one of its own.
                Some(Password::Right(_)) => {
                    drop(passwords);
                    return self.person(ask, cancel);
                }
                _ => break,
            }
        }
        passwords.insert(whose.clone(), Password::OnTrial(me, None));
        drop(passwords);
        let reply = self.person(ask, cancel);
        if let Some(Reply::Secret(secret)) = &reply {
            self.passwords().insert(whose, Password::OnTrial(me, Some(secret.clone())));
        }
        reply
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Every host has another password, and each question is counted.
    #[derive(Default)]
    struct ByHost(Mutex<Vec<String>>);

    impl Prompter for ByHost {
        fn ask(&self, ask: &Prompt) -> Option<Reply> {
            let Prompt::Password { host, .. } = ask else { return None };
            self.0.lock().unwrap().push(host.clone());
            Some(Reply::Secret(Secret::new(host.clone().into_bytes())))
        }
    }

    #[test]
    fn a_host_on_the_way_has_a_password_of_its_own() {
        let person = Arc::new(ByHost::default());
        let once = AskedOnce::new(Arc::clone(&person) as Arc<_>);
        let given = |host: &str, hop| {
            let (user, host) = ("ops".to_owned(), host.to_owned());
            let ask = Prompt::Password { user, host, hop, again: false };
            match once.ask(&ask, &Cancel::default()) {
                Some(Reply::Secret(secret)) => secret.reveal().to_vec(),
                _ => Vec::new(),
            }
        };
        assert_eq!(given("bastion", true), b"bastion");
        assert_eq!(given("n1", false), b"n1", "not what was typed for the bastion");
        once.settle(true);
        assert_eq!(given("bastion", true), b"bastion");
        assert_eq!(given("n2", false), b"n1", "the nodes share theirs");
        assert_eq!(*person.0.lock().unwrap(), ["bastion", "n1"]);
    }
}
