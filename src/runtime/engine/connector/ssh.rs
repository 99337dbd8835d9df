//! Connects to the nodes over SSH. All connections share keys and passwords.

use std::{
    collections::BTreeMap,
    path::PathBuf,
    sync::{
        Arc, Condvar, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    thread::{self, ThreadId},
    time::Duration,
};

use super::{ConnectFailure, Connection, Connector, Tunnel, TunnelLogin};
use crate::{
    cluster::{Login, Member, MemberName, Secret},
    logic::findings::FindingId,
    runtime::{
        engine::diagnose::failures,
        ssh::{
            Cancel, Host, HostError,
            connect::{ConnectError, HostSpec},
            etcd_login::{EtcdLogin, LoginHost},
            keys::KeyCache,
            network::Network,
            prompt::{NoPrompter, PresentedHostKey, Prompt, Prompter, Reply},
            shell::{Shell, ShellAccount, Size},
            ssh_host::SshHost,
        },
    },
};

const PROMPT_TIMEOUT: Duration = Duration::from_hours(24);
/// How often a login that waits for another login's password checks for cancellation.
const CANCEL_POLL_INTERVAL: Duration = Duration::from_millis(50);

type LogIn = fn(&HostSpec, &KeyCache, &dyn Prompter, &Cancel) -> Result<SshHost, ConnectError>;

/// Decides, from a member and the fingerprint of its host key, whether a login may be used.
pub type MachineGuard = Arc<dyn Fn(&Member, &str) -> bool + Send + Sync>;

/// Why a shell could not be opened. The message is a lower-case clause.
#[derive(Debug, thiserror::Error)]
pub enum OpenShellError {
    #[error("{}", .0.reason)]
    Login(Box<ConnectFailure>),
    #[error(transparent)]
    Host(HostError),
}

pub struct SshConnector {
    login: Login,
    keys: KeyCache,
    etcd_login: Arc<EtcdLogin>,
    prompter: Arc<PasswordCache>,
    accept_new_host_keys: bool,
    /// A member whose machine was replaced, so its host key may have changed.
    replaced: Option<MemberName>,
    /// Machines that are known to be switched off, and the command that starts them.
    powered_off: (Vec<MemberName>, String),
    network: Network,
    /// The cluster file's jump host.
    jump: Option<String>,
    fallback_known_hosts: Option<PathBuf>,
    ignores_ssh_config: bool,
    /// Only for machines that were confirmed as disposable.
    guard: Option<MachineGuard>,
}

impl SshConnector {
    /// Uses `login` unless the member overrides it, and asks `prompter` for what is missing.
    pub fn new(login: Login, prompter: Arc<dyn Prompter>, accept_new: bool) -> Self {
        Self {
            login,
            keys: KeyCache::default(),
            etcd_login: Arc::default(),
            prompter: Arc::new(PasswordCache::new(prompter)),
            accept_new_host_keys: accept_new,
            replaced: None,
            powered_off: (Vec::new(), String::new()),
            network: Network::Host,
            jump: None,
            fallback_known_hosts: None,
            ignores_ssh_config: false,
            guard: None,
        }
    }

    /// Accepts a changed host key from a member whose machine was replaced.
    #[must_use]
    pub fn with_replaced(self, replaced: Option<MemberName>) -> Self {
        Self { replaced, ..self }
    }

    /// Fails immediately for `nodes`, which are switched off. `start` is the command that starts
    /// them.
    #[must_use]
    pub fn with_powered_off(self, nodes: Vec<MemberName>, start: String) -> Self {
        Self { powered_off: (nodes, start), ..self }
    }

    /// Connects in `network` instead of this computer's own.
    #[must_use]
    pub fn with_network(self, network: Network) -> Self {
        Self { network, ..self }
    }

    /// Reaches the members without an `ssh_host` through `jump`.
    #[must_use]
    pub fn with_jump(self, jump: Option<String>) -> Self {
        Self { jump, ..self }
    }

    /// Saves new host keys in `file` if ssh's settings would discard them.
    #[must_use]
    pub fn with_fallback_known_hosts(self, file: PathBuf) -> Self {
        Self { fallback_known_hosts: Some(file), ..self }
    }

    /// Ignores `~/.ssh/config` for practice machines, which a `Host *` could lock out.
    #[must_use]
    pub fn for_practice(self, is_practice: bool) -> Self {
        Self { ignores_ssh_config: is_practice, ..self }
    }

    /// Refuses each login that `guard` does not allow, before any script runs.
    #[must_use]
    pub fn with_guard(self, guard: Option<MachineGuard>) -> Self {
        Self { guard, ..self }
    }

    pub fn network(&self) -> &Network {
        &self.network
    }

    /// Returns a connector for another login that shares the cached credentials.
    #[must_use]
    pub fn with_login(&self, login: Login) -> Self {
        Self {
            login,
            keys: self.keys.clone(),
            etcd_login: Arc::clone(&self.etcd_login),
            prompter: Arc::clone(&self.prompter),
            accept_new_host_keys: self.accept_new_host_keys,
            replaced: None,
            powered_off: (Vec::new(), String::new()),
            network: self.network.clone(),
            jump: self.jump.clone(),
            fallback_known_hosts: self.fallback_known_hosts.clone(),
            ignores_ssh_config: self.ignores_ssh_config,
            guard: self.guard.clone(),
        }
    }

    /// Returns a connector that shares the SSH credentials, but not the login for etcd.
    #[must_use]
    pub fn for_another_cluster(&self) -> Self {
        Self {
            etcd_login: Arc::default(),
            jump: None,
            guard: None,
            ..self.with_login(self.login.clone())
        }
    }

    /// Returns a connector that uses the cached credentials and never prompts.
    #[must_use]
    pub fn non_interactive(&self) -> Self {
        Self { accept_new_host_keys: false, ..self.with_prompter(Arc::new(NoPrompter)) }
    }

    /// Returns a connector that uses the cached credentials, and asks `prompter` for any others.
    #[must_use]
    pub fn with_prompter(&self, prompter: Arc<dyn Prompter>) -> Self {
        let cache = PasswordCache::new(prompter);
        for (account, password) in self.prompter.passwords().iter() {
            if let Password::Verified(secret) = password {
                cache.passwords().insert(account.clone(), Password::Verified(secret.clone()));
            }
        }
        Self {
            prompter: Arc::new(cache),
            powered_off: self.powered_off.clone(),
            ..self.with_login(self.login.clone())
        }
    }

    /// Whether the user has answered a prompt, so that a login that has failed may work now.
    pub fn has_prompted(&self) -> bool {
        self.prompter.has_prompted.load(Ordering::Relaxed)
    }

    /// Opens an interactive shell on the member's node, in a new SSH session.
    ///
    /// # Errors
    /// If the login fails or the shell cannot be opened.
    pub fn shell(
        &self,
        member: &Member,
        account: ShellAccount,
        size: Size,
        cancel: &Cancel,
    ) -> Result<Shell, OpenShellError> {
        let ssh = self.log_in(member, cancel, SshHost::connect).map_err(OpenShellError::Login)?;
        ssh.open_shell(account, size).map_err(OpenShellError::Host)
    }

    fn log_in(
        &self,
        member: &Member,
        cancel: &Cancel,
        log_in: LogIn,
    ) -> Result<SshHost, Box<ConnectFailure>> {
        let (off, start) = &self.powered_off;
        if off.contains(&member.name) {
            return Err(Box::new(failures::switched_off(&member.name, start)));
        }

        let spec = self.login_spec(member);
        let prompter = LoginPrompter { cache: &self.prompter, cancel };
        let ssh = log_in(&spec, &self.keys, &prompter, cancel);
        self.prompter.finish_login(ssh.is_ok());
        let ssh = ssh.map_err(|error| Box::new(failures::connect_failed(&member.name, &error)))?;

        if let Some(allows) = &self.guard
            && !allows(member, &ssh.connection_info.fingerprint)
        {
            return Err(Box::new(failures::not_disposable(&member.name)));
        }
        Ok(ssh)
    }

    /// The member's SSH settings, with its jump host and the rules for its host key.
    fn login_spec(&self, member: &Member) -> HostSpec {
        let mut spec = self.host_spec(member);
        spec.accept_new_host_keys = self.accept_new_host_keys;
        spec.replaced = self.replaced.as_ref() == Some(&member.name);
        spec.jump = member.jump_host(self.jump.as_deref()).map(|host| {
            // A member's own SSH settings do not apply to the jump host.
            let ssh_host = Some(host.to_owned());
            let jump = Member { login: Login::default(), ssh_host, ..member.clone() };
            Box::new(self.host_spec(&jump))
        });
        spec
    }

    fn host_spec(&self, member: &Member) -> HostSpec {
        HostSpec {
            network: self.network.clone(),
            fallback_known_hosts: self.fallback_known_hosts.clone(),
            ignores_ssh_config: self.ignores_ssh_config,
            ..HostSpec::for_member(&self.login, member)
        }
    }

    fn with_etcd_login(&self, ssh: SshHost, cancel: &Cancel) -> Box<dyn Host> {
        let prompter = Arc::clone(&self.prompter);
        let cancel = cancel.clone();
        let ask = Box::new(move |prompt: &Prompt| prompter.prompt_user(prompt, &cancel));
        Box::new(LoginHost::new(ssh, Arc::clone(&self.etcd_login), ask))
    }
}

impl Connector for SshConnector {
    fn connect(&self, member: &Member, cancel: &Cancel) -> Result<Connection, Box<ConnectFailure>> {
        let ssh = self.log_in(member, cancel, SshHost::connect)?;
        let user = ssh.connection_info.user.clone();
        let auth_method = ssh.connection_info.auth_method.clone();
        let root = ssh.connection_info.root;
        Ok(Connection { host: self.with_etcd_login(ssh, cancel), user, auth_method, root })
    }

    fn open_tunnel(
        &self,
        member: &Member,
        login: TunnelLogin,
    ) -> Result<Tunnel, Box<ConnectFailure>> {
        let cancel = Cancel::default();
        let ssh = match login {
            TunnelLogin::Full => match self.log_in(member, &cancel, SshHost::connect) {
                // From cron, sudo cannot ask for its password. A tunnel works without it.
                Err(failure) if failure.finding.id() == FindingId::NoRoot => {
                    return self.open_tunnel(member, TunnelLogin::Silent);
                }
                result => result,
            },
            TunnelLogin::Silent => {
                self.non_interactive().log_in(member, &cancel, SshHost::connect_without_root)
            }
        }?;
        let address = ssh.connection_info.address.map(|address| address.ip());
        Ok(Tunnel { host: self.with_etcd_login(ssh, &cancel), address })
    }
}

/// Never prompts, but unlike [`SshConnector::non_interactive`], it also uses the passwords that its
/// connector learns later.
pub struct SilentConnector(pub Arc<SshConnector>);

impl Connector for SilentConnector {
    fn connect(&self, member: &Member, cancel: &Cancel) -> Result<Connection, Box<ConnectFailure>> {
        self.0.non_interactive().connect(member, cancel)
    }

    fn open_tunnel(&self, member: &Member, _: TunnelLogin) -> Result<Tunnel, Box<ConnectFailure>> {
        self.0.non_interactive().open_tunnel(member, TunnelLogin::Silent)
    }
}

/// Prompts for each password once, and tries it on one machine before sharing it. Five simultaneous
/// failures would lock the account (`pam_faillock`).
struct PasswordCache {
    prompter: Arc<dyn Prompter>,
    passwords: Mutex<BTreeMap<Account, Password>>,
    settled: Condvar,
    has_prompted: AtomicBool,
}

/// The cache key of a password. Nodes share passwords, but each jump host has its own.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Account {
    Login(String),
    Sudo(String),
    JumpHost { host: String, user: String },
}

enum Password {
    Unverified(ThreadId, Option<Secret>),
    Verified(Secret),
}

impl PasswordCache {
    fn new(prompter: Arc<dyn Prompter>) -> Self {
        let has_prompted = AtomicBool::new(false);
        Self { prompter, passwords: Mutex::default(), settled: Condvar::new(), has_prompted }
    }

    fn passwords(&self) -> MutexGuard<'_, BTreeMap<Account, Password>> {
        self.passwords.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Ends this thread's login attempt. Its passwords are kept on success, and discarded
    /// otherwise.
    fn finish_login(&self, succeeded: bool) {
        let this_thread = thread::current().id();
        let mut passwords = self.passwords();
        for (account, password) in std::mem::take(&mut *passwords) {
            let password = match password {
                Password::Unverified(owner, secret) if owner == this_thread => match secret {
                    Some(secret) if succeeded => Password::Verified(secret),
                    _ => continue,
                },
                other => other,
            };
            passwords.insert(account, password);
        }
        self.settled.notify_all();
    }
}

/// The prompter for a single login, which can be cancelled while a prompt is open.
struct LoginPrompter<'a> {
    cache: &'a PasswordCache,
    cancel: &'a Cancel,
}

impl Prompter for LoginPrompter<'_> {
    fn ask(&self, prompt: &Prompt) -> Option<Reply> {
        self.cache.ask(prompt, self.cancel)
    }

    fn report_host_key(&self, host_key: &PresentedHostKey) {
        self.cache.prompter.report_host_key(host_key);
    }
}

impl PasswordCache {
    /// Prompts on a separate thread, because a prompt cannot be interrupted.
    fn prompt_user(&self, prompt: &Prompt, cancel: &Cancel) -> Option<Reply> {
        // Nothing would receive the answer.
        if cancel.is_cancelled() {
            return None;
        }

        let prompter = Arc::clone(&self.prompter);
        let prompt = prompt.clone();
        let reply =
            cancel.run_detached("question", PROMPT_TIMEOUT, move || prompter.ask(&prompt))??;
        self.has_prompted.store(true, Ordering::Relaxed);
        Some(reply)
    }

    fn ask(&self, prompt: &Prompt, cancel: &Cancel) -> Option<Reply> {
        let Some((account, is_retry)) = password_request(prompt) else {
            return self.prompt_user(prompt, cancel);
        };

        let this_thread = thread::current().id();
        let mut passwords = self.passwords();
        loop {
            match passwords.get(&account) {
                Some(Password::Verified(secret)) if !is_retry => {
                    return Some(Reply::Secret(secret.clone()));
                }
                Some(Password::Unverified(owner, _)) if *owner != this_thread => {
                    if cancel.is_cancelled() {
                        return None;
                    }
                    let waited = self.settled.wait_timeout(passwords, CANCEL_POLL_INTERVAL);
                    passwords = waited.unwrap_or_else(PoisonError::into_inner).0;
                }
                // This machine rejected the shared password, so it must have a different one.
                Some(Password::Verified(_)) => {
                    drop(passwords);
                    return self.prompt_user(prompt, cancel);
                }
                _ => break,
            }
        }

        passwords.insert(account.clone(), Password::Unverified(this_thread, None));
        drop(passwords);
        let reply = self.prompt_user(prompt, cancel);
        if let Some(Reply::Secret(secret)) = &reply {
            self.passwords()
                .insert(account, Password::Unverified(this_thread, Some(secret.clone())));
        }
        reply
    }
}

/// The account whose password the prompt asks for, and whether the last one was rejected. `None` for
/// the prompts whose replies are not cached here.
fn password_request(prompt: &Prompt) -> Option<(Account, bool)> {
    match prompt {
        Prompt::Password { user, host, is_jump_host: true, is_retry } => {
            Some((Account::JumpHost { host: host.clone(), user: user.clone() }, *is_retry))
        }
        Prompt::Password { user, is_retry, .. } => Some((Account::Login(user.clone()), *is_retry)),
        Prompt::SudoPassword { owner, is_retry, .. } => {
            Some((Account::Sudo(owner.clone()), *is_retry))
        }
        Prompt::HostKey { .. }
        | Prompt::Passphrase { .. }
        | Prompt::Interactive { .. }
        | Prompt::EtcdLogin { .. } => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Replies with the host name as the password, and records each prompt.
    #[derive(Default)]
    struct HostNamePrompter(Mutex<Vec<String>>);

    impl Prompter for HostNamePrompter {
        fn ask(&self, prompt: &Prompt) -> Option<Reply> {
            let Prompt::Password { host, .. } = prompt else { return None };
            self.0.lock().unwrap().push(host.clone());
            Some(Reply::Secret(Secret::new(host.clone().into_bytes())))
        }
    }

    #[test]
    fn a_jump_host_has_its_own_password() {
        let prompter = Arc::new(HostNamePrompter::default());
        let cache = PasswordCache::new(Arc::clone(&prompter) as Arc<_>);
        let password_for = |host: &str, hop| {
            let user = "ops".to_owned();
            let host = host.to_owned();
            let prompt = Prompt::Password { user, host, is_jump_host: hop, is_retry: false };
            match cache.ask(&prompt, &Cancel::default()) {
                Some(Reply::Secret(secret)) => secret.reveal().to_vec(),
                _ => Vec::new(),
            }
        };
        assert_eq!(password_for("bastion", true), b"bastion");
        assert_eq!(password_for("n1", false), b"n1", "not what was typed for the bastion");

        cache.finish_login(true);
        assert_eq!(password_for("bastion", true), b"bastion");
        assert_eq!(password_for("n2", false), b"n1", "the nodes share theirs");
        assert_eq!(*prompter.0.lock().unwrap(), ["bastion", "n1"]);
    }
}
