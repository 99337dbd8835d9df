//! The SSH implementation of [`Host`], with host key verification and root access.
//!
//! One thread owns each host. This module ties the other `ssh` modules together.

use std::{
    net::{IpAddr, SocketAddr},
    sync::{Arc, OnceLock},
    time::{Duration, Instant},
};

use tracing::{info, warn};

use super::{
    ByteStream, Call, Cancel, Host, HostError, Received, ScriptOutput, Stream, Upload,
    auth::Needs,
    channel_source::{ChannelSource, Overflow},
    connect::{ConnectError, ConnectionInfo, HostSpec, RootAccess},
    dialer::Dialer,
    download, host_keys,
    keys::KeyCache,
    login,
    login_history::LoginHistory,
    login_log,
    passwords::Scope,
    pool::{AuthenticatedSession, LoginPool},
    prompt::{Attendance, NoPrompter, Prompter},
    script_runner::{REQUEST_TIMEOUT, ScriptRunner},
    session::Channel,
    sudo::{self, SudoError},
    upload,
};
use crate::cluster::Secret;

/// The time an idle shell has to answer a heartbeat, which can queue behind an upload on a slow
/// network.
const HEARTBEAT_TIMEOUT: Duration = Duration::from_mins(1);

/// Prints the effective user ID. On Linux, that takes no program.
const PRINT_USER_ID: &[u8] = b"[ -r /proc/self/status ] || exec id -u
while read -r key _ id _; do [ \"$key\" != Uid: ] || echo \"$id\"; done </proc/self/status";

/// The root shell has the node's lock, which expires after a minute without a script.
const HEARTBEAT_INTERVAL: Duration = Duration::from_secs(15);

/// An authenticated connection to a node.
pub struct SshHost {
    sudo_runner: Option<ScriptRunner>,
    user_runner: Option<ScriptRunner>,
    pub(super) channels: ChannelSource,
    dialer: Dialer,
    /// See [`AuthenticatedSession`].
    destination: String,
    sudo_refusal: Arc<OnceLock<SudoError>>,
    spec: HostSpec,
    pub(super) sudo_password: Option<Secret>,
    pub connection_info: ConnectionInfo,
}

impl SshHost {
    /// Connects, checks the host key, logs in and becomes root. Prompts the user for missing
    /// credentials, and reconnects if the server times out meanwhile.
    ///
    /// # Errors
    /// A [`ConnectError`] that names the failed stage and suggests a fix.
    pub fn connect(
        spec: &HostSpec,
        keys: &KeyCache,
        prompter: &dyn Prompter,
        cancel: &Cancel,
    ) -> Result<Self, ConnectError> {
        let started_at = Instant::now();
        let pool = LoginPool::new(keys.clone(), None);
        let mut ssh = Self::new(spec, login::log_in(spec, &pool, prompter, cancel, &[])?, None);
        ssh.become_root(&pool, prompter)?;
        ssh.connection_info.duration = started_at.elapsed();
        Ok(ssh)
    }

    /// Uses the pool's connection to the node, and logs in only if there is none. That is enough for
    /// tunnels; see [`Self::become_root`].
    ///
    /// # Errors
    /// As [`Self::connect`].
    pub fn from_pool(
        spec: &HostSpec,
        pool: &Arc<LoginPool>,
        prompter: Arc<dyn Prompter>,
        cancel: &Cancel,
    ) -> Result<Self, ConnectError> {
        let logged_in = login::log_in(spec, pool, &*prompter, cancel, &[])?;

        let same_machine =
            HostSpec { accept_new_host_keys: false, replaced: false, ..spec.clone() };
        let pool = Arc::clone(pool);
        let cancel = cancel.clone();
        let overflow: Overflow = Box::new(move |crowded| {
            Ok(login::log_in(&same_machine, &pool, &*prompter, &cancel, crowded)?.session)
        });
        Ok(Self::new(spec, logged_in, Some(overflow)))
    }

    /// Tells connections to the node itself from those to other machines.
    #[must_use]
    pub fn with_own_address(mut self, address: IpAddr) -> Self {
        self.dialer.own_address = Some(address);
        self
    }

    fn new(spec: &HostSpec, logged_in: AuthenticatedSession, overflow: Option<Overflow>) -> Self {
        Self {
            sudo_runner: None,
            user_runner: None,
            channels: ChannelSource { session: logged_in.session, overflow },
            dialer: Dialer::default(),
            destination: logged_in.destination,
            sudo_refusal: logged_in.sudo_refusal,
            spec: spec.clone(),
            sudo_password: None,
            connection_info: ConnectionInfo {
                user: logged_in.user,
                auth_method: logged_in.auth_method,
                address: logged_in.address,
                key_type: logged_in.key.algorithm().to_string(),
                fingerprint: host_keys::fingerprint(&logged_in.key),
                root: RootAccess::Login,
                duration: Duration::ZERO,
            },
        }
    }

    /// Opens a root shell, through sudo unless root has logged in.
    ///
    /// # Errors
    /// If sudo refuses, or no shell answers.
    pub fn become_root(
        &mut self,
        pool: &LoginPool,
        prompter: &dyn Prompter,
    ) -> Result<(), ConnectError> {
        let _span = login_log::node_span(&self.spec).entered();
        let is_root = self.connection_info.user == "root";
        let result = if is_root { Ok(()) } else { self.start_sudo(pool, prompter) };
        result
            .and_then(|()| self.probe())
            .inspect_err(|error| warn!("no root access: {}", login_log::describe(error)))?;
        info!("root access: {}", self.connection_info.root);
        Ok(())
    }

    fn start_sudo(
        &mut self,
        pool: &LoginPool,
        prompter: &dyn Prompter,
    ) -> Result<(), ConnectError> {
        let cancel = self.channels.session.cancel.clone();
        // Otherwise, two threads could both be refused before either has recorded that.
        let _turn = (prompter.attendance() != Attendance::Present)
            .then(|| pool.turns.take(&format!("sudo {}", self.destination), &cancel));
        if let Some(refusal) = self.sudo_refusal.get() {
            return Err(refusal.clone().into());
        }

        let scope = Scope::Sudo(self.destination.clone());
        let group = format!("sudo {}", self.connection_info.user);
        let trial = pool.passwords.trial(scope, group, prompter, &cancel);
        self.sudo_password = trial.recall();
        trial.wait_for_turn();
        if cancel.is_cancelled() {
            return Err(ConnectError::Cancelled);
        }

        let history = pool.sudo_history(&self.destination);
        let runner = self.try_sudo(history.as_ref(), &trial).map_err(ConnectError::from);
        trial.finish(self.sudo_password.as_ref(), runner.as_ref().err());
        if let Err(ConnectError::Sudo(
            refusal @ (SudoError::Refused { .. } | SudoError::NoShell { .. }),
        )) = &runner
        {
            self.sudo_refusal.get_or_init(|| refusal.clone());
        }

        self.sudo_runner = Some(runner?);
        let has_password = self.sudo_password.is_some();
        self.connection_info.root =
            if has_password { RootAccess::SudoPassword } else { RootAccess::Sudo };
        Ok(())
    }

    /// sudo alerts the administrator to each failure, so the background does not repeat one.
    fn try_sudo(
        &mut self,
        history: Option<&LoginHistory>,
        prompter: &dyn Prompter,
    ) -> Result<ScriptRunner, SudoError> {
        let Some(history) = history else { return self.open_sudo(prompter) };
        let is_optional = prompter.attendance() == Attendance::Background;
        if is_optional && self.sudo_password.is_none() && !history.allows_optional_login() {
            return Err(SudoError::NeedsUser { user: self.connection_info.user.clone() });
        }

        let runner = self.open_sudo(prompter);
        let needs = if self.sudo_password.is_some() { Needs::Password } else { Needs::Nothing };
        match &runner {
            Ok(_) => history.record_success(needs, is_optional),
            Err(SudoError::Host(_) | SudoError::Missing) => {}
            Err(_) => history.record_refusal(),
        }
        runner
    }

    /// Checks that scripts run on the node as root.
    fn probe(&mut self) -> Result<(), ConnectError> {
        let call = Call { script: PRINT_USER_ID, as_root: true, timeout: REQUEST_TIMEOUT };
        let answers = self.run(&[call], &mut |_, _, _| {}).map_err(|e| match e {
            HostError::Cancelled => ConnectError::Cancelled,
            other => ConnectError::NoShell(other),
        })?;
        if answers.first().is_some_and(|a| a.stdout.trim() == "0") {
            return Ok(());
        }

        let user_id = answers.first().map_or_default(|a| a.stdout.trim().to_owned());
        let user = self.connection_info.user.clone();
        Err(SudoError::Refused {
            user,
            message: format!("the user ID there is {user_id:?}, not 0"),
        }
        .into())
    }

    fn open_sudo(&mut self, prompter: &dyn Prompter) -> Result<ScriptRunner, SudoError> {
        let user = &self.connection_info.user;
        sudo::open(&mut self.channels, user, &self.spec.host, &mut self.sudo_password, prompter)
    }

    /// Opens another root shell with the cached password, to avoid prompting during a run.
    fn reopen_sudo(&mut self) -> Result<ScriptRunner, HostError> {
        let _span = login_log::node_span(&self.spec).entered();
        let runner = self.open_sudo(&NoPrompter).inspect_err(|error| {
            warn!("failed to open another root shell: {}", login_log::describe_sudo(error));
        });
        runner.map_err(|error| match error {
            SudoError::Host(error) => error,
            other => HostError::NoRoot(other.to_string()),
        })
    }

    /// Opens a separate root shell for a file transfer.
    fn open_root_channel(&mut self) -> Result<Channel, HostError> {
        let root = self.connection_info.user == "root";
        let runner =
            if root { ScriptRunner::open(&mut self.channels)? } else { self.reopen_sudo()? };
        Ok(runner.into_channel())
    }

    /// Returns a function that a transfer calls often, to keep the node's lock.
    fn heartbeat(&mut self) -> impl FnMut() -> Result<(), HostError> {
        let root = self.connection_info.user == "root";
        let cached = if root { &mut self.user_runner } else { &mut self.sudo_runner };
        let mut sent_at = Instant::now();
        move || {
            if let Some(mut runner) = cached.take_if(|_| sent_at.elapsed() >= HEARTBEAT_INTERVAL) {
                let no_op = Call { script: b"", as_root: true, timeout: HEARTBEAT_TIMEOUT };
                runner.run(&[no_op], 0, &mut |_, _, _| ())?;
                *cached = Some(runner);
                sent_at = Instant::now();
            }
            Ok(())
        }
    }

    pub(super) fn close_runners(&mut self) {
        self.sudo_runner = None;
        self.user_runner = None;
    }

    /// Runs calls that all have the same privilege level.
    fn run_batch(
        &mut self,
        calls: &[Call<'_>],
        first_index: usize,
        sink: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError> {
        let needs_sudo =
            calls.iter().any(|call| call.as_root) && self.connection_info.user != "root";
        let cached = if needs_sudo { self.sudo_runner.take() } else { self.user_runner.take() };
        let mut runner = match cached {
            Some(runner) => runner,
            None if needs_sudo => self.reopen_sudo()?,
            None => ScriptRunner::open(&mut self.channels)?,
        };

        match runner.run(calls, first_index, sink) {
            Ok(answers) => {
                let slot = if needs_sudo { &mut self.sudo_runner } else { &mut self.user_runner };
                *slot = Some(runner);
                Ok(answers)
            }
            Err(error) => {
                // A slow script is not worth a new login. The pool tests a connection before reuse.
                let session = &runner.into_channel().session;
                let is_slow = matches!(error, HostError::Cancelled | HostError::TimedOut { .. });
                if !is_slow && !session.is_kept() {
                    session.retire();
                }
                Err(error)
            }
        }
    }
}

impl Host for SshHost {
    fn run(
        &mut self,
        calls: &[Call<'_>],
        sink: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError> {
        let root = self.connection_info.user == "root";
        self.dialer.forget_closed_ports();
        let mut answers = Vec::with_capacity(calls.len());
        for group in calls.chunk_by(|a, b| a.as_root == b.as_root || root) {
            answers.extend(self.run_batch(group, answers.len(), sink)?);
        }
        Ok(answers)
    }

    fn upload(&mut self, file: &Upload<'_>, sink: &mut dyn FnMut(u64)) -> Result<(), HostError> {
        let mut channel = self.open_root_channel()?;
        upload::send(&mut channel, file, sink, &mut self.heartbeat())
    }

    fn download(
        &mut self,
        call: Call<'_>,
        sink: &mut dyn FnMut(Received<'_>) -> bool,
    ) -> Result<ScriptOutput, HostError> {
        let mut channel = self.open_root_channel()?;
        download::receive(&mut channel, call, sink, &mut self.heartbeat())
    }

    fn dial(
        &mut self,
        to: SocketAddr,
        timeout: Duration,
    ) -> Result<Box<dyn ByteStream + '_>, HostError> {
        let reason = "no address was given".to_owned();
        self.dial_all(&[to], timeout).pop().unwrap_or(Err(HostError::Unreachable { to, reason }))
    }

    fn dial_all(
        &mut self,
        to: &[SocketAddr],
        timeout: Duration,
    ) -> Vec<Result<Box<dyn ByteStream + '_>, HostError>> {
        let tunnels = self.dialer.dial_all(&mut self.channels, to, timeout).into_iter();
        tunnels.map(|tunnel| Ok(Box::new(tunnel?) as Box<dyn ByteStream>)).collect()
    }

    fn expect_answers_from(&mut self, machines: &[IpAddr]) {
        self.channels.session.expect_answers_from(machines);
    }
}
