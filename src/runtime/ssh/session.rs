//! An SSH session that never blocks: every wait has a time limit and can be cancelled.
//!
//! libssh2's own timeouts restart with every byte, and its blocking calls cannot be cancelled. So
//! the session is non-blocking from the start, and all waiting is done here.

use std::{
    cell::Cell,
    os::fd::BorrowedFd,
    time::{Duration, Instant},
};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use ssh2::{Channel, ErrorCode, Session};

use super::{
    Cancel, HostError,
    metered::{Flooded, MeteredSocket},
};

/// A session, its socket, and a way to cancel it. Used by one thread.
pub(super) struct SshSession {
    pub(super) inner: Session,
    socket: MeteredSocket,
    pub(super) cancel: Cancel,
    /// Whether a packet is partially sent. libssh2 sends nothing else until the same write is
    /// retried and completes.
    pub(super) half_sent: Cell<bool>,
}

/// The reason why waiting for a session operation failed.
#[derive(Debug)]
pub(super) enum WaitError {
    Cancelled,
    TimedOut(Duration),
    /// The server sent too much unsolicited data.
    Flooded,
    Failed(ssh2::Error),
}

const CANCEL_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// Keeps the server from closing an idle session.
const KEEPALIVE_SECS: u32 = 10;

impl SshSession {
    pub(super) fn new(session: Session, socket: MeteredSocket, cancel: Cancel) -> Self {
        session.set_blocking(false);
        session.set_keepalive(true, KEEPALIVE_SECS);
        Self { inner: session, socket, cancel, half_sent: Cell::new(false) }
    }

    /// Retries `operation` until it stops returning `EAGAIN`. Only waiting counts toward `timeout`,
    /// so time spent prompting the user does not.
    pub(super) fn with_retry<T>(
        &self,
        timeout: Duration,
        mut operation: impl FnMut(&Session) -> Result<T, ssh2::Error>,
    ) -> Result<T, WaitError> {
        let mut deadline = Instant::now() + timeout;
        loop {
            let started_at = Instant::now();
            let result = operation(&self.inner);
            deadline += started_at.elapsed();
            match result {
                Err(e) if would_block(&e) => {
                    if Instant::now() >= deadline {
                        return Err(WaitError::TimedOut(timeout));
                    }
                    self.wait(deadline)?;
                }
                result => {
                    self.socket.flush();
                    return result.map_err(WaitError::Failed);
                }
            }
        }
    }

    /// Waits for the socket until `deadline`, but for one poll interval at most.
    pub(super) fn wait(&self, deadline: Instant) -> Result<(), WaitError> {
        self.wait_with_fd(deadline, None)
    }

    /// Like [`Self::wait`], but also wakes up when `extra_fd` is ready.
    pub(super) fn wait_with_fd(
        &self,
        deadline: Instant,
        extra_fd: Option<(BorrowedFd<'_>, PollFlags)>,
    ) -> Result<(), WaitError> {
        if self.cancel.is_cancelled() {
            return Err(WaitError::Cancelled);
        }
        let logged_in = self.inner.authenticated();
        if self.socket.exchange(logged_in)? {
            return Ok(());
        }

        let timeout = deadline.saturating_duration_since(Instant::now()).min(CANCEL_POLL_INTERVAL);
        let timeout = Timespec { tv_sec: 0, tv_nsec: i64::from(timeout.subsec_nanos()) };
        let [network, unread] = self.socket.poll_fds();
        // Ignore an interrupt or a closed socket: the next session call reports any failure.
        let _ = match extra_fd {
            None => poll(&mut [network, unread], Some(&timeout)),
            Some((fd, flags)) => {
                let extra_fd = PollFd::from_borrowed_fd(fd, flags);
                poll(&mut [network, unread, extra_fd], Some(&timeout))
            }
        };
        self.socket.exchange(logged_in)?;
        Ok(())
    }

    /// Credits bytes read from a channel against the flood limit.
    pub(super) fn mark_consumed(&self, bytes: usize) {
        self.socket.mark_consumed(bytes);
    }

    /// Closes a channel without waiting for the server.
    pub(super) fn close(&self, channel: &mut Channel) {
        // `EAGAIN` is expected in non-blocking mode; the close message is still sent.
        drop(channel.close());
        self.socket.flush();
    }

    /// Closes the connection. Nothing that libssh2 sends from now on reaches the server.
    pub(super) fn disconnect(&self) {
        self.socket.disconnect();
    }

    /// Copies the next bytes that the session will read, without consuming them.
    pub(super) fn peek(&self, buffer: &mut [u8]) -> usize {
        self.socket.peek(buffer)
    }

    /// Whether the server has disconnected, and all of its data has been read.
    pub(super) fn is_closed(&self) -> bool {
        self.socket.is_closed()
    }

    /// Describes libssh2's most recent error.
    pub(super) fn last_error(&self) -> String {
        ssh2::Error::last_session_error(&self.inner)
            .map_or_else(|| "no reason given".to_owned(), |e| reason(&e))
    }
}

/// Describes a libssh2 error for the user.
pub(super) fn reason(error: &ssh2::Error) -> String {
    match error.code() {
        ErrorCode::Session(
            libssh2_sys::LIBSSH2_ERROR_SOCKET_RECV
            | libssh2_sys::LIBSSH2_ERROR_SOCKET_SEND
            | libssh2_sys::LIBSSH2_ERROR_SOCKET_DISCONNECT,
        ) => "the connection was closed, or the machine is down".to_owned(),
        _ => error.message().to_owned(),
    }
}

fn would_block(error: &ssh2::Error) -> bool {
    error.code() == ErrorCode::Session(libssh2_sys::LIBSSH2_ERROR_EAGAIN)
}

impl From<Flooded> for WaitError {
    fn from(_: Flooded) -> Self {
        Self::Flooded
    }
}

impl From<WaitError> for HostError {
    fn from(stop: WaitError) -> Self {
        match stop {
            WaitError::Cancelled => Self::Cancelled,
            WaitError::TimedOut(after) => Self::TimedOut { after },
            WaitError::Flooded => Self::Flooded,
            WaitError::Failed(error) => Self::Lost { reason: reason(&error) },
        }
    }
}
