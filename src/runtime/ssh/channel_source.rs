//! Opens a host's channels, on another connection if the shared one has no room.

use std::time::Duration;

use super::{
    HostError,
    connect::ConnectError,
    script_runner::REQUEST_TIMEOUT,
    session::{Channel, ChannelKind, OpenError, SshSession},
};

/// The limit on connections that one channel is tried on.
pub(super) const MAX_CONNECTIONS: usize = 8;

/// Returns a session to the same node, on none of these sessions' connections.
pub(super) type Overflow = Box<dyn Fn(&[SshSession]) -> Result<SshSession, ConnectError> + Send>;

pub(super) struct ChannelSource {
    pub(super) session: SshSession,
    /// `None` if the connection is not shared.
    pub(super) overflow: Option<Overflow>,
}

impl ChannelSource {
    /// The outer error is that of a further login.
    pub(super) fn open(
        &mut self,
        kind: &ChannelKind,
        timeout: Duration,
    ) -> Result<Result<Channel, OpenError>, HostError> {
        let mut crowded = Vec::new();
        loop {
            match (self.session.open(kind, timeout), &self.overflow) {
                (Err(OpenError::Crowded), Some(overflow)) if crowded.len() < MAX_CONNECTIONS => {
                    crowded.push(self.session.clone());
                    self.session = overflow(&crowded).map_err(|error| match error {
                        ConnectError::Cancelled => HostError::Cancelled,
                        other => HostError::Lost { reason: other.to_string() },
                    })?;
                }
                (result, _) => return Ok(result),
            }
        }
    }

    /// Continues as a new user of the connection, who does not wait for the old one's tunnel.
    pub(super) fn leave_hanging_tunnel(&mut self) {
        if self.overflow.is_some()
            && let Ok(session) = self.session.share(self.session.cancel.clone())
        {
            self.session = session;
        }
    }

    /// Opens a channel for a command, unless sshd's `MaxSessions` is reached.
    pub(super) fn try_command_channel(&self) -> Result<Channel, HostError> {
        self.session.open(&ChannelKind::Command, REQUEST_TIMEOUT).map_err(command_error)
    }

    /// Waits for a free session. sshd counts a closed one until its process has ended, and does not
    /// report that end.
    pub(super) fn command_channel(&mut self) -> Result<Channel, HostError> {
        for doublings in 0..10 {
            match self.open(&ChannelKind::Command, REQUEST_TIMEOUT)?.map_err(command_error) {
                Err(HostError::SessionLimit) => {
                    if self.session.cancel.sleep(Duration::from_millis(4 << doublings)) {
                        return Err(HostError::Cancelled);
                    }
                }
                result => return result,
            }
        }
        self.try_command_channel()
    }

    /// Starts `command` on a new channel.
    pub(super) fn exec(&mut self, command: &str) -> Result<Channel, HostError> {
        let mut channel = self.command_channel()?;
        channel.request(REQUEST_TIMEOUT, |channel| channel.exec(command))?;
        Ok(channel)
    }
}

fn command_error(error: OpenError) -> HostError {
    match error {
        OpenError::Crowded | OpenError::Refused(_) => HostError::SessionLimit,
        OpenError::Pending => HostError::TimedOut { after: REQUEST_TIMEOUT },
        OpenError::Wait(stop) => stop.into(),
    }
}
