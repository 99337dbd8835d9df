//! The SSH implementation of [`Host`], with host key verification and root access.
//!
//! One thread owns each host. This module ties the other `ssh` modules together.

use std::{
    net::SocketAddr,
    time::{Duration, Instant},
};

use tracing::{info, warn};

use super::{
    ByteStream, Call, Cancel, Host, HostError, ScriptOutput, Stream, Upload,
    connect::{ConnectError, ConnectionInfo, HostSpec, RootAccess},
    download, host_keys,
    keys::KeyCache,
    login, login_log,
    prompt::{NoPrompter, Prompter},
    proxy::Proxy,
    script_runner::{self, REQUEST_TIMEOUT, ScriptRunner},
    session::{SshSession, WaitError},
    sudo::{self, SudoError},
    tunnel::{self, Tunnel},
    upload,
};
use crate::cluster::Secret;

/// The time an idle shell has to answer a heartbeat, which can queue behind an upload on a slow
/// network.
const HEARTBEAT_TIMEOUT: Duration = Duration::from_mins(1);

/// An authenticated connection to a node.
pub struct SshHost {
    // Drop order matters: the runners, then their session, then the proxy.
    sudo_runner: Option<ScriptRunner>,
    user_runner: Option<ScriptRunner>,
    pub(super) session: SshSession,
    /// A tunnel that timed out while opening. libssh2 must finish it before opening another
    /// channel.
    pending_tunnel: Option<SocketAddr>,
    /// Set once the server refuses port forwarding, so that it is not requested again.
    no_forwarding: bool,
    _proxy: Option<Proxy>,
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
        let mut ssh = Self::connect_without_root(spec, keys, prompter, cancel)?;

        let _span = login_log::node_span(spec).entered();
        ssh.become_root(prompter)
            .inspect_err(|error| warn!("no root access: {}", login_log::describe(error)))?;
        info!("root access: {}", ssh.connection_info.root);

        ssh.connection_info.duration = started_at.elapsed();
        Ok(ssh)
    }

    /// Only logs in, which is enough for tunnels.
    ///
    /// # Errors
    /// As [`Self::connect`].
    pub fn connect_without_root(
        spec: &HostSpec,
        keys: &KeyCache,
        prompter: &dyn Prompter,
        cancel: &Cancel,
    ) -> Result<Self, ConnectError> {
        let _span = login_log::node_span(spec).entered();
        let logged_in = login::log_in(spec, keys, prompter, cancel)
            .inspect_err(|error| warn!("login failed: {}", login_log::describe(error)))?;

        Ok(Self {
            sudo_runner: None,
            user_runner: None,
            session: logged_in.session,
            pending_tunnel: None,
            no_forwarding: false,
            _proxy: logged_in.proxy,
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
        })
    }

    fn become_root(&mut self, prompter: &dyn Prompter) -> Result<(), ConnectError> {
        if self.connection_info.user != "root" {
            self.sudo_runner = Some(self.open_sudo(prompter)?);
            let has_password = self.sudo_password.is_some();
            self.connection_info.root =
                if has_password { RootAccess::SudoPassword } else { RootAccess::Sudo };
        }
        self.probe()
    }

    /// Checks that scripts run on the node as root.
    fn probe(&mut self) -> Result<(), ConnectError> {
        let call = Call { script: b"id -u", as_root: true, timeout: REQUEST_TIMEOUT };
        let answers = self.run(&[call], &mut |_, _, _| {}).map_err(|e| match e {
            HostError::Cancelled => ConnectError::Cancelled,
            other => ConnectError::NoShell(other),
        })?;
        if answers.first().is_some_and(|a| a.stdout.trim() == "0") {
            return Ok(());
        }

        let user_id = answers.first().map(|a| a.stdout.trim().to_owned()).unwrap_or_default();
        let user = self.connection_info.user.clone();
        Err(SudoError::Refused {
            user,
            message: format!("the user ID there is {user_id:?}, not 0"),
        }
        .into())
    }

    fn open_sudo(&mut self, prompter: &dyn Prompter) -> Result<ScriptRunner, SudoError> {
        let user = &self.connection_info.user;
        sudo::open(&self.session, user, &self.spec.host, &mut self.sudo_password, prompter)
    }

    /// Opens another root shell with the cached password, to avoid prompting during a run.
    fn reopen_sudo(&mut self) -> Result<ScriptRunner, HostError> {
        self.finish_pending_tunnel(REQUEST_TIMEOUT)?;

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
    fn open_root_channel(&mut self) -> Result<ssh2::Channel, HostError> {
        self.finish_pending_tunnel(REQUEST_TIMEOUT)?;
        let root = self.connection_info.user == "root";
        let runner = if root { ScriptRunner::open(&self.session)? } else { self.reopen_sudo()? };
        Ok(runner.into_channel())
    }

    /// Finishes and closes a tunnel that is still opening, so that a new channel can be opened.
    pub(super) fn finish_pending_tunnel(&mut self, timeout: Duration) -> Result<(), HostError> {
        if let Some(to) = self.pending_tunnel {
            match tunnel::open(&self.session, &to.ip().to_string(), to.port(), timeout) {
                Ok(mut channel) => self.session.close(&mut channel),
                Err(WaitError::Failed(_)) => {}
                Err(WaitError::TimedOut(_)) => {
                    let reason = "the node is still trying an earlier connection".to_owned();
                    return Err(HostError::Unreachable { to, reason });
                }
                Err(stop) => return Err(stop.into()),
            }
            self.pending_tunnel = None;
        }
        Ok(())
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
            None => {
                self.finish_pending_tunnel(REQUEST_TIMEOUT)?;
                ScriptRunner::open(&self.session)?
            }
        };

        match runner.run(&self.session, calls, first_index, sink) {
            Ok(answers) => {
                let slot = if needs_sudo { &mut self.sudo_runner } else { &mut self.user_runner };
                *slot = Some(runner);
                Ok(answers)
            }
            Err(error) => {
                runner.close(&self.session);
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
        if self.session.half_sent.get() {
            let reason = "something was given up halfway to the machine".to_owned();
            return Err(HostError::Lost { reason });
        }
        let root = self.connection_info.user == "root";
        let mut answers = Vec::with_capacity(calls.len());
        for group in calls.chunk_by(|a, b| a.as_root == b.as_root || root) {
            answers.extend(self.run_batch(group, answers.len(), sink)?);
        }
        Ok(answers)
    }

    fn keep_alive(&mut self) -> Result<(), HostError> {
        Ok(self.session.with_retry(REQUEST_TIMEOUT, ssh2::Session::keepalive_send).map(drop)?)
    }

    fn upload(&mut self, file: &Upload<'_>, sink: &mut dyn FnMut(u64)) -> Result<(), HostError> {
        let mut channel = self.open_root_channel()?;
        let root = self.connection_info.user == "root";
        let cached = if root { &mut self.user_runner } else { &mut self.sudo_runner };
        let session = &self.session;

        let result = upload::send(session, &mut channel, file, sink, &mut || {
            let Some(mut runner) = cached.take() else { return Ok(()) };
            runner.run(
                session,
                &[Call { script: b"", as_root: true, timeout: HEARTBEAT_TIMEOUT }],
                0,
                &mut |_, _, _| (),
            )?;
            *cached = Some(runner);
            Ok(())
        });

        session.close(&mut channel);
        result
    }

    fn download(
        &mut self,
        call: Call<'_>,
        sink: &mut dyn FnMut(&[u8]) -> bool,
    ) -> Result<ScriptOutput, HostError> {
        let mut channel = self.open_root_channel()?;
        let result = download::receive(&self.session, &mut channel, call, sink);
        self.session.close(&mut channel);
        result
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
        if let Err(error) = self.finish_pending_tunnel(timeout) {
            return vec![Err(error)];
        }

        let Self { session, pending_tunnel, no_forwarding, .. } = self;
        let session: &SshSession = session;
        let mut dialed: Vec<Result<Box<dyn ByteStream + '_>, HostError>> =
            Vec::with_capacity(to.len());
        for &to in to {
            if !*no_forwarding {
                match tunnel::open(session, &to.ip().to_string(), to.port(), timeout) {
                    Ok(channel) => {
                        dialed.push(Ok(Box::new(Tunnel::new(session, channel, timeout))));
                        continue;
                    }
                    Err(WaitError::TimedOut(after)) => {
                        *pending_tunnel = Some(to);
                        let reason = format!("no answer within {} ms", after.as_millis());
                        dialed.push(Err(HostError::Unreachable { to, reason }));
                        return dialed;
                    }
                    Err(stop) => match tunnel::classify_open_error(stop, to) {
                        HostError::NoForwarding { .. } => *no_forwarding = true,
                        other => {
                            dialed.push(Err(other));
                            continue;
                        }
                    },
                }
            }

            let channel = if dialed.is_empty() {
                script_runner::open_channel(session)
            } else {
                match script_runner::try_open_channel(session) {
                    // The caller dials the rest once it has closed these.
                    Err(HostError::SessionLimit) => break,
                    channel => channel,
                }
            };
            let relay =
                channel.and_then(|channel| tunnel::through_bash(session, channel, to, timeout));
            dialed.push(relay.map(|relay| Box::new(relay) as Box<dyn ByteStream>));
        }
        dialed
    }
}
