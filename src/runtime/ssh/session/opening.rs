//! Opens channels in turn. libssh2 opens one at a time and cannot give up on it, so a tunnel to an
//! address that never answers holds up the connection's other users.

use std::time::{Duration, Instant};

use super::{
    Channel, SshSession, WaitError,
    connection::{Connection, State},
    would_block,
};

/// How long another user's tunnel may take before a second connection is worth its login.
const PATIENCE: Duration = Duration::from_secs(1);
/// Outlasts the 3 s after which Linux reports that a neighbor is off (arp(7)).
const PATIENCE_IF_COSTLY: Duration = Duration::from_secs(5);
/// How long an answer shows that the connection works.
const ANSWER_LIFETIME: Duration = Duration::from_millis(500);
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
        self.take_turn(kind, Instant::now() + timeout)?;
        let result = self.with_retry(timeout, |session| kind.open(session));

        let mut state = self.connection.lock();
        if matches!(result, Ok(_) | Err(WaitError::Failed(_))) {
            state.opening = None;
        } else if let Some(opening) = &mut state.opening {
            opening.is_abandoned = true;
        }
        state.announce_progress();

        match result {
            Ok(channel) => {
                state.answered_at = Some(Instant::now());
                state.channel_users.push(self.user.id);
                Ok(Channel::new(channel, self.clone()))
            }
            Err(WaitError::Failed(error)) if error.code() == REFUSAL => {
                state.answered_at = Some(Instant::now());
                let is_shared = state.channel_users.iter().any(|user| *user != self.user.id);
                let is_crowded = is_shared && *kind == ChannelKind::Command;
                Err(if is_crowded { OpenError::Crowded } else { OpenError::Refused(error) })
            }
            Err(stop) => {
                state.is_retired |= matches!(stop, WaitError::Failed(_));
                Err(OpenError::Wait(stop))
            }
        }
    }

    /// Whether the server still answers on this connection. A refusal is an answer too.
    pub(in crate::runtime::ssh) fn responds(&self) -> bool {
        let has_answered =
            || self.connection.lock().answered_at.is_some_and(|at| at.elapsed() < ANSWER_LIFETIME);
        has_answered() || self.open(&ChannelKind::Command, PING_TIMEOUT).is_ok() || has_answered()
    }

    fn take_turn(&self, kind: &ChannelKind, deadline: Instant) -> Result<(), OpenError> {
        let user = self.user.id;
        loop {
            let mut state = self.connection.lock();
            self.connection.clean_up(&mut state);
            let Some(earlier) = &state.opening else {
                let started_at = Instant::now();
                state.opening =
                    Some(Opening { kind: kind.clone(), user, started_at, is_abandoned: false });
                return Ok(());
            };

            let patience = if state.is_costly { PATIENCE_IF_COSTLY } else { PATIENCE };
            let may_hang = earlier.is_abandoned || earlier.kind != ChannelKind::Command;
            if earlier.user != user && may_hang {
                // Its wait must not look like a fault of this user's destination.
                if earlier.started_at.elapsed() >= patience {
                    return Err(OpenError::Crowded);
                }
            } else if Instant::now() >= deadline {
                return Err(OpenError::Pending);
            }
            drop(state);
            self.wait(Instant::now() + patience).map_err(OpenError::Wait)?;
        }
    }
}

impl Connection {
    pub(super) fn finish_abandoned_opening(&self, state: &mut State) {
        let Some(Opening { kind, is_abandoned: true, .. }) = &state.opening else { return };
        let result = self.complete(|| kind.open(&self.libssh2), would_block);
        if !result.as_ref().is_err_and(would_block) {
            state.opening = None;
            state.closing.extend(result);
            state.announce_progress();
        }
    }
}
