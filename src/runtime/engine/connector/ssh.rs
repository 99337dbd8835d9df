//! Connects to the nodes over SSH. Connectors that derive from one another share their logins.

use std::{
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use super::{ConnectFailure, Connection, Connector, Tunnel, TunnelLogin};
use crate::{
    cluster::{Login, Member, MemberName},
    runtime::{
        engine::{diagnose::failures, kept_nodes::KeptNodes},
        ssh::{
            Cancel, Host, HostError,
            connect::{ConnectError, HostSpec},
            etcd_login::{EtcdLogin, LoginHost},
            host_keys::shared::{Machine, MachineKeys},
            keys::KeyCache,
            network::Network,
            pool::LoginPool,
            prompt::{Attendance, PresentedHostKey, Prompt, Prompter, Reply},
            shell::{Shell, ShellAccount, Size},
            ssh_host::SshHost,
        },
    },
};

const PROMPT_TIMEOUT: Duration = Duration::from_hours(24);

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
    pool: Arc<LoginPool>,
    etcd_login: Arc<EtcdLogin>,
    /// `None` for logins that the user has not asked for.
    prompter: Option<Arc<dyn Prompter>>,
    has_prompted: Arc<AtomicBool>,
    accept_new_host_keys: bool,
    /// A member whose machine was replaced, so its host key may have changed.
    replaced: Option<MemberName>,
    /// Machines that are known to be switched off, and the command that starts them.
    powered_off: (Vec<MemberName>, String),
    network: Network,
    /// The cluster file's jump host.
    jump: Option<String>,
    fallback_known_hosts: Option<PathBuf>,
    shared_known_hosts: Option<PathBuf>,
    ignores_ssh_config: bool,
    /// Only for machines that were confirmed as disposable.
    guard: Option<MachineGuard>,
    kept_nodes: Option<KeptNodes>,
}

impl SshConnector {
    /// Uses `login` unless the member overrides it, and asks `prompter` for what is missing.
    pub fn new(login: Login, prompter: Arc<dyn Prompter>, accept_new: bool) -> Self {
        Self {
            login,
            pool: Arc::default(),
            etcd_login: Arc::default(),
            prompter: Some(prompter),
            has_prompted: Arc::default(),
            accept_new_host_keys: accept_new,
            replaced: None,
            powered_off: (Vec::new(), String::new()),
            network: Network::Host,
            jump: None,
            fallback_known_hosts: None,
            shared_known_hosts: None,
            ignores_ssh_config: false,
            guard: None,
            kept_nodes: None,
        }
    }

    /// Starts afresh, and remembers in `folder` which logins work without the user.
    #[must_use]
    pub fn with_history(self, folder: Option<PathBuf>) -> Self {
        Self { pool: Arc::new(LoginPool::new(KeyCache::default(), folder)), ..self }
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

    /// Also trusts the host keys in `file`, which the team shares.
    #[must_use]
    pub fn with_shared_known_hosts(self, file: Option<PathBuf>) -> Self {
        Self { shared_known_hosts: file, ..self }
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
            pool: Arc::clone(&self.pool),
            etcd_login: Arc::clone(&self.etcd_login),
            prompter: self.prompter.clone(),
            has_prompted: Arc::clone(&self.has_prompted),
            accept_new_host_keys: self.accept_new_host_keys,
            replaced: None,
            powered_off: (Vec::new(), String::new()),
            network: self.network.clone(),
            jump: self.jump.clone(),
            fallback_known_hosts: self.fallback_known_hosts.clone(),
            shared_known_hosts: self.shared_known_hosts.clone(),
            ignores_ssh_config: self.ignores_ssh_config,
            guard: self.guard.clone(),
            kept_nodes: None,
        }
    }

    /// Returns a connector that shares the SSH credentials, but not the login for etcd.
    #[must_use]
    pub fn for_another_cluster(&self) -> Self {
        Self {
            etcd_login: Arc::default(),
            jump: None,
            shared_known_hosts: None,
            guard: None,
            ..self.with_login(self.login.clone())
        }
    }

    /// Returns a connector for optional logins. It never prompts, and leaves out a login that is known
    /// to need the user.
    #[must_use]
    pub fn non_interactive(&self) -> Self {
        Self {
            accept_new_host_keys: false,
            prompter: None,
            kept_nodes: self.kept_nodes.clone(),
            powered_off: self.powered_off.clone(),
            ..self.with_login(self.login.clone())
        }
    }

    /// Like [`Self::non_interactive`], for checks that repeat. They share their root shells.
    #[must_use]
    pub fn for_watching(&self) -> Self {
        Self { kept_nodes: Some(KeptNodes::default()), ..self.non_interactive() }
    }

    /// Returns a connector that uses the cached credentials, and asks `prompter` for any others.
    #[must_use]
    pub fn with_prompter(&self, prompter: Arc<dyn Prompter>) -> Self {
        Self {
            prompter: Some(prompter),
            powered_off: self.powered_off.clone(),
            ..self.with_login(self.login.clone())
        }
    }

    pub fn can_prompt(&self) -> bool {
        self.prompter.as_ref().is_some_and(|prompter| prompter.attendance() == Attendance::Present)
    }

    /// Whether the user has answered a prompt, so that a login that has failed may work now.
    pub fn has_prompted(&self) -> bool {
        self.has_prompted.load(Ordering::Relaxed)
    }

    /// Opens an interactive shell on the member's node.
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
        let ssh = self.log_in_as_root(member, cancel).map_err(OpenShellError::Login)?;
        ssh.open_shell(account, size).map_err(OpenShellError::Host)
    }

    fn log_in_as_root(
        &self,
        member: &Member,
        cancel: &Cancel,
    ) -> Result<SshHost, Box<ConnectFailure>> {
        let mut ssh = self.log_in(member, cancel)?;
        ssh.become_root(&self.pool, &self.prompter(cancel))
            .map_err(|error| failure(member, &error))?;
        Ok(ssh)
    }

    fn log_in(&self, member: &Member, cancel: &Cancel) -> Result<SshHost, Box<ConnectFailure>> {
        let (off, start) = &self.powered_off;
        if off.contains(&member.name) {
            return Err(Box::new(failures::switched_off(&member.name, start)));
        }

        let spec = self.login_spec(member);
        let ssh = SshHost::from_pool(&spec, &self.pool, Arc::new(self.prompter(cancel)), cancel)
            .map_err(|error| failure(member, &error))?
            .with_own_address(member.address.ip());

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
        // Other machines may be new too, but only the user can accept their keys.
        let asks = self.can_prompt() && !self.accept_new_host_keys;
        spec.replaced = self.replaced.as_ref().is_some_and(|named| *named == member.name || asks);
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
            shared_known_hosts: self.shared_known_hosts.clone(),
            ignores_ssh_config: self.ignores_ssh_config,
            ..HostSpec::for_member(&self.login, member)
        }
    }

    fn prompter(&self, cancel: &Cancel) -> LoginPrompter {
        LoginPrompter {
            prompter: self.prompter.clone(),
            has_prompted: Arc::clone(&self.has_prompted),
            cancel: cancel.clone(),
        }
    }

    fn with_etcd_login(&self, ssh: SshHost, cancel: &Cancel) -> Box<dyn Host> {
        let prompter = self.prompter(cancel);
        let ask = Box::new(move |prompt: &Prompt| prompter.ask(prompt));
        Box::new(LoginHost::new(ssh, Arc::clone(&self.etcd_login), ask))
    }
}

impl Connector for SshConnector {
    fn connect(&self, member: &Member, cancel: &Cancel) -> Result<Connection, Box<ConnectFailure>> {
        let ssh = self.log_in_as_root(member, cancel)?;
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
            TunnelLogin::Full => self.log_in(member, &cancel).map(|mut ssh| {
                // The diagnosis of an outage needs sudo's password, but a tunnel works without it.
                if self.can_prompt() {
                    drop(ssh.become_root(&self.pool, &self.prompter(&cancel)));
                }
                ssh
            }),
            TunnelLogin::Silent => self.non_interactive().log_in(member, &cancel),
        }?;
        let address = ssh.connection_info.address.map(|address| address.ip());
        Ok(Tunnel { host: self.with_etcd_login(ssh, &cancel), address })
    }

    fn host_keys(&self, members: &[Member]) -> MachineKeys {
        let mut keys = MachineKeys::new();
        for member in members {
            let spec = self.login_spec(member);
            keys.insert(Machine::Node(member.name.clone()), self.pool.verified_key(&spec));
            if let Some(jump) = &spec.jump {
                keys.insert(Machine::JumpHost, self.pool.verified_key(jump));
            }
        }
        keys
    }

    fn kept_nodes(&self) -> KeptNodes {
        self.kept_nodes.clone().unwrap_or_default()
    }
}

fn failure(member: &Member, error: &ConnectError) -> Box<ConnectFailure> {
    Box::new(failures::connect_failed(&member.name, error))
}

/// The prompter for a single login, which can be cancelled while a prompt is open.
struct LoginPrompter {
    prompter: Option<Arc<dyn Prompter>>,
    has_prompted: Arc<AtomicBool>,
    cancel: Cancel,
}

impl Prompter for LoginPrompter {
    /// Prompts on a separate thread, because a prompt cannot be interrupted.
    fn ask(&self, prompt: &Prompt) -> Option<Reply> {
        let prompter = self.prompter.clone().filter(|_| !self.cancel.is_cancelled())?;
        let prompt = prompt.clone();
        let reply = self
            .cancel
            .run_detached("question", PROMPT_TIMEOUT, move || prompter.ask(&prompt))??;
        self.has_prompted.store(true, Ordering::Relaxed);
        Some(reply)
    }

    fn attendance(&self) -> Attendance {
        self.prompter.as_ref().map_or(Attendance::Background, |prompter| prompter.attendance())
    }

    fn report_host_key(&self, host_key: &PresentedHostKey) {
        if let Some(prompter) = &self.prompter {
            prompter.report_host_key(host_key);
        }
    }
}
