//! Opens channels in turn. libssh2 opens one at a time, so a jump host's tunnel to a silent machine
//! would hold up the connection's other users for two minutes (tcp(7), `tcp_syn_retries`).

use std::{
    io,
    net::IpAddr,
    time::{Duration, Instant},
};

use super::{
    Channel, SshSession, WaitError,
    connection::{Connection, State},
    would_block,
};

/// How long another user's tunnel may take before a second connection is worth its login.
const PATIENCE: Duration = Duration::from_secs(1);
/// If another login needs the user, a tunnel is given up instead, once the server has answered
/// something this much later. That outlasts the 3 s in which Linux finds a neighbor off (arp(7)).
const PATIENCE_IF_COSTLY: Duration = Duration::from_millis(3500);
/// How long an answer shows that the connection works.
const ANSWER_LIFETIME: Duration = Duration::from_millis(500);
/// How long another machine that has answered the server is expected to answer again.
const EXPECTATION_LIFETIME: Duration = Duration::from_secs(30);
const PING_TIMEOUT: Duration = Duration::from_secs(5);
const REFUSAL: ssh2::ErrorCode =
    ssh2::ErrorCode::Session(libssh2_sys::LIBSSH2_ERROR_CHANNEL_FAILURE);

#[derive(Clone, PartialEq, Eq)]
pub(in crate::runtime::ssh) enum ChannelKind {
    /// For a command or a shell. It counts against sshd's `MaxSessions`.
    Command,
    /// A TCP connection from the server to this host and port.
    Tunnel(String, u16),
}

pub(in crate::runtime::ssh) enum OpenError {
    /// Other users have all of sshd's sessions, or their tunnel hangs. Another connection would do.
    Crowded,
    /// An earlier channel is still opening.
    Pending,
    Refused(ssh2::Error),
    Wait(WaitError),
}

/// The channel that libssh2 is opening.
pub(super) struct Opening {
    kind: ChannelKind,
    user: u64,
    started_at: Instant,
    is_abandoned: bool,
}

impl ChannelKind {
    fn open(&self, session: &ssh2::Session) -> Result<ssh2::Channel, ssh2::Error> {
        match self {
            Self::Command => session.channel_session(),
            Self::Tunnel(host, port) => session.channel_direct_tcpip(host, *port, None),
        }
    }
}

impl SshSession {
    pub(in crate::runtime::ssh) fn open(
        &self,
        kind: &ChannelKind,
        timeout: Duration,
    ) -> Result<Channel, OpenError> {
        if self.connection.lock().silence.is_outage() {
            return Err(OpenError::Wait(WaitError::Silent));
        }
        self.take_turn(kind, Instant::now() + timeout)?;
        let result = self.await_reply(kind, timeout);

        let mut state = self.connection.lock();
        if let Some(opening) = self.own_opening(&mut state) {
            opening.is_abandoned = true;
        }
        state.announce_progress();

        match result {
            Ok(channel) => {
                state.answered_at = Some(Instant::now());
                state.has_had_channel = true;
                state.hung.retain(|hung| hung != kind);
                state.channel_users.push(self.user.id);
                Ok(Channel::new(channel, self.clone()))
            }
            Err(WaitError::Failed(error)) if error.code() == REFUSAL => {
                state.answered_at = Some(Instant::now());
                state.has_had_channel = true;
                let is_shared = state.channel_users.iter().any(|user| *user != self.user.id);
                let is_crowded = is_shared && *kind == ChannelKind::Command;
                Err(if is_crowded { OpenError::Crowded } else { OpenError::Refused(error) })
            }
            Err(stop) => {
                // The failure may be libssh2's own timeout, or the late reply to an earlier tunnel.
                state.is_retired |= matches!(stop, WaitError::Failed(_)) && !state.is_kept;
                Err(OpenError::Wait(stop))
            }
        }
    }

    /// Replaces the machines that have just answered the server.
    pub(in crate::runtime::ssh) fn expect_answers_from(&self, machines: &[IpAddr]) {
        self.connection.lock().answers = machines.iter().map(|ip| (*ip, Instant::now())).collect();
    }

    /// Whether a tunnel to another machine is unlikely to hang, and would then cost only a login that
    /// the user does not notice.
    pub(in crate::runtime::ssh) fn can_risk_tunnel_to(&self, machine: IpAddr) -> bool {
        let state = self.connection.lock();
        let answered_at = state.answers.get(&machine);
        !state.is_kept && answered_at.is_some_and(|at| at.elapsed() < EXPECTATION_LIFETIME)
    }

    fn own_opening<'a>(&self, state: &'a mut State) -> Option<&'a mut Opening> {
        state.opening.as_mut().filter(|opening| opening.user == self.user.id)
    }

    fn await_reply(
        &self,
        kind: &ChannelKind,
        timeout: Duration,
    ) -> Result<ssh2::Channel, WaitError> {
        let started_at = Instant::now();
        loop {
            let mut state = self.connection.lock();
            if self.own_opening(&mut state).is_none() {
                return Err(WaitError::TimedOut(started_at.elapsed()));
            }
            if let Some(result) = self.connection.poll_opening(kind) {
                state.opening = None;
                return result.map_err(WaitError::Failed);
            }
            drop(state);

            if started_at.elapsed() >= timeout {
                return Err(WaitError::TimedOut(timeout));
            }
            self.wait(started_at + timeout)?;
        }
    }

    /// Whether the server still answers on this connection. A refusal is an answer too.
    pub(in crate::runtime::ssh) fn responds(&self) -> bool {
        let state = self.connection.lock();
        let is_tunneling = state.opening.as_ref().is_some_and(Opening::is_tunnel) && state.is_kept;
        drop(state);
        if is_tunneling {
            return !self.is_silent();
        }

        let has_answered =
            || self.connection.lock().answered_at.is_some_and(|at| at.elapsed() < ANSWER_LIFETIME);
        has_answered() || self.open(&ChannelKind::Command, PING_TIMEOUT).is_ok() || has_answered()
    }

    fn take_turn(&self, kind: &ChannelKind, deadline: Instant) -> Result<(), OpenError> {
        let user = self.user.id;
        loop {
            let mut guard = self.connection.lock();
            self.connection.clean_up(&mut guard);
            let state = &mut *guard;
            let Some(earlier) = &mut state.opening else {
                let started_at = Instant::now();
                state.opening =
                    Some(Opening { kind: kind.clone(), user, started_at, is_abandoned: false });
                return Ok(());
            };

            let is_same = earlier.kind == *kind;
            let is_delayed = state.silence.delays_replies();
            if is_same && earlier.is_abandoned && !is_delayed {
                (earlier.user, earlier.is_abandoned) = (user, false);
                return Ok(());
            }

            // Two silent machines must not displace each other again and again.
            let has_priority = !is_same && earlier.user != user && !state.hung.contains(kind);
            let is_hopeless = Instant::now() >= deadline + PING_TIMEOUT;
            if has_priority && earlier.is_tunnel() && !is_delayed && !is_hopeless {
                // Its wait must not look like a fault of this user's destination.
                if !state.is_costly && earlier.started_at.elapsed() >= PATIENCE {
                    return Err(OpenError::Crowded);
                }
                if state.is_costly && state.heard_at > Some(earlier.started_at + PATIENCE_IF_COSTLY)
                {
                    self.connection.give_up_opening(state).map_err(|_| OpenError::Crowded)?;
                    continue;
                }
            } else if Instant::now() >= deadline {
                return Err(OpenError::Pending);
            }
            drop(guard);
            self.wait(Instant::now() + PATIENCE).map_err(OpenError::Wait)?;
        }
    }
}

impl Opening {
    fn is_tunnel(&self) -> bool {
        self.kind != ChannelKind::Command
    }
}

impl Connection {
    /// `None` until the server has replied.
    fn poll_opening(&self, kind: &ChannelKind) -> Option<Result<ssh2::Channel, ssh2::Error>> {
        let result = self.complete(|| kind.open(&self.libssh2), would_block);
        (!result.as_ref().is_err_and(would_block)).then_some(result)
    }

    pub(super) fn finish_abandoned_opening(&self, state: &mut State) {
        let Some(Opening { kind, is_abandoned: true, .. }) = &state.opening else { return };
        // After a minute, libssh2 would stop waiting, and then take the reply for an error.
        if !state.silence.delays_replies()
            && let Some(result) = self.poll_opening(kind)
        {
            state.opening = None;
            state.closing.extend(result);
            state.announce_progress();
        }
    }

    /// libssh2 has no call for this, but forgets the channel after a failed read (its `channel.c`).
    fn give_up_opening(&self, state: &mut State) -> io::Result<()> {
        let Some(Opening { kind, .. }) = &state.opening else { return Ok(()) };
        let result = self.socket.with_failing_reads(|| self.poll_opening(kind))?;
        state.closing.extend(result.ok_or(io::ErrorKind::WouldBlock)?);
        state.hung.extend(state.opening.take().map(|opening| opening.kind));
        state.announce_progress();
        Ok(())
    }
}
