//! An SSH session that never blocks: every wait has a time limit and can be cancelled.
//!
//! libssh2's own timeouts restart with every byte, and its blocking calls cannot be cancelled. So
//! the session is non-blocking from the start, and all waiting is done here.

mod channel;
mod connection;
mod opening;
mod silence;

use std::{
    io::{self, Read},
    os::{fd::BorrowedFd, unix::net::UnixStream},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::{Duration, Instant},
};

use rustix::event::{PollFd, PollFlags, Timespec, poll};
use ssh2::{ErrorCode, Session};

use self::connection::Connection;
pub(super) use self::{
    channel::Channel,
    opening::{ChannelKind, OpenError},
};
use super::{
    Cancel, HostError,
    metered::{Flooded, MeteredSocket},
    proxy::Proxy,
};

/// One thread's use of a connection. A clone is for the same thread; see [`Self::share`].
#[derive(Clone)]
pub(super) struct SshSession {
    connection: Arc<Connection>,
    user: Arc<User>,
    pub(super) cancel: Cancel,
}

struct User {
    id: u64,
    /// The connection's progress when this user last stopped waiting.
    seen_progress: AtomicU64,
    wake_tx: Arc<UnixStream>,
    wake_rx: UnixStream,
}

impl User {
    fn new() -> io::Result<Arc<Self>> {
        static NEXT_ID: AtomicU64 = AtomicU64::new(0);
        let (wake_tx, wake_rx) = UnixStream::pair()?;
        wake_tx.set_nonblocking(true)?;
        wake_rx.set_nonblocking(true)?;
        let id = NEXT_ID.fetch_add(1, Ordering::Relaxed);
        Ok(Arc::new(Self {
            id,
            seen_progress: AtomicU64::new(0),
            wake_tx: wake_tx.into(),
            wake_rx,
        }))
    }
}

/// The reason why waiting for a session operation failed.
#[derive(Debug)]
pub(super) enum WaitError {
    Cancelled,
    TimedOut(Duration),
    /// The server sent too much unsolicited data.
    Flooded,
    /// The server has stopped answering. The connection stays open, and may work again.
    Silent,
    Failed(ssh2::Error),
}

const SILENT: &str = "the network or the machine has stopped answering";
const CANCEL_POLL_INTERVAL: Duration = Duration::from_millis(50);

impl SshSession {
    pub(super) fn new(
        session: Session,
        socket: MeteredSocket,
        proxy: Option<Arc<Proxy>>,
        cancel: Cancel,
    ) -> io::Result<Self> {
        let connection = Arc::new(Connection::new(session, socket, proxy));
        Ok(Self { connection, user: User::new()?, cancel })
    }

    /// Only for the login, during which no other thread has the connection.
    pub(super) fn libssh2(&self) -> &Session {
        &self.connection.libssh2
    }

    /// Starts the keepalives. A login `is_costly` if another one would need the user again.
    pub(super) fn finish_login(&self, is_costly: bool) -> io::Result<()> {
        let mut state = self.connection.lock();
        state.is_costly = is_costly;
        state.answered_at = Some(Instant::now());
        self.connection.start_upkeep()
    }

    /// Keeps the connection open through an outage, for as long as ssh would.
    pub(super) fn keep(&self) {
        self.connection.lock().is_kept = true;
        self.connection.socket.outlast_outages();
    }

    /// Keeps it even after a newer login to the same server.
    pub(super) fn keep_for_shell(&self) {
        self.keep();
        self.connection.lock().may_carry_shell = true;
    }

    /// Ends a silent connection that a newer one has replaced. An idle user would hold it for good.
    pub(super) fn give_way(&self) {
        if !self.connection.lock().may_carry_shell {
            self.connection.socket.hang_up();
        }
    }

    pub(super) fn is_kept(&self) -> bool {
        self.connection.lock().is_kept
    }

    /// Whether a kept connection has an outage. The question itself starts the pings that find out.
    pub(super) fn is_silent(&self) -> bool {
        let mut state = self.connection.lock();
        if state.is_kept && state.has_had_channel {
            state.silence.begin_waiting();
        }
        state.silence.is_outage()
    }

    /// How long a kept connection has owed an answer.
    pub(super) fn overdue(&self) -> Option<Duration> {
        Some(Duration::from_secs(self.connection.lock().silence.overdue_secs()?.into()))
    }

    /// Whether no other session or channel has this connection.
    pub(super) fn is_unused(&self) -> bool {
        Arc::strong_count(&self.connection) == 1
    }

    /// A session on the same connection, for another thread.
    pub(super) fn share(&self, cancel: Cancel) -> io::Result<Self> {
        Ok(Self { connection: Arc::clone(&self.connection), user: User::new()?, cancel })
    }

    pub(super) fn shares_connection(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.connection, &other.connection)
    }

    /// Keeps new users away from a connection that may be broken.
    pub(super) fn retire(&self) {
        self.connection.lock().is_retired = true;
    }

    pub(super) fn is_usable(&self) -> bool {
        let mut state = self.connection.lock();
        // The end of the connection can be behind data that nobody has waited for.
        self.connection.exchange(&mut state).is_ok()
            && !state.is_retired
            && !self.connection.socket.has_hung_up()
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
            let state = self.connection.lock();
            let result = self.connection.complete(|| operation(self.libssh2()), would_block);
            drop(state);
            deadline += started_at.elapsed();
            match result {
                Err(e) if would_block(&e) => {
                    if Instant::now() >= deadline {
                        return Err(WaitError::TimedOut(timeout));
                    }
                    self.wait(deadline)?;
                }
                result => return result.map_err(WaitError::Failed),
            }
        }
    }

    /// Waits for the socket until `deadline`, but for one poll interval at most.
    pub(super) fn wait(&self, deadline: Instant) -> Result<(), WaitError> {
        if self.is_silent() && !self.cancel.is_cancelled() {
            return Err(WaitError::Silent);
        }
        self.wait_with_fd(deadline, None)
    }

    /// Like [`Self::wait`], but outlasts silence, and also wakes up when `extra_fd` is ready.
    pub(super) fn wait_with_fd(
        &self,
        deadline: Instant,
        extra_fd: Option<(BorrowedFd<'_>, PollFlags)>,
    ) -> Result<(), WaitError> {
        if self.cancel.is_cancelled() {
            return Err(WaitError::Cancelled);
        }
        let Self { connection, user, .. } = self;
        let mut state = connection.lock();
        connection.exchange(&mut state)?;

        if state.progress == user.seen_progress.load(Ordering::Relaxed) {
            state.sleepers.push(Arc::clone(&user.wake_tx));
            let mut fds = Vec::from(connection.socket.poll_fds());
            fds.push(PollFd::new(&user.wake_rx, PollFlags::IN));
            fds.extend(extra_fd.map(|(fd, flags)| PollFd::from_borrowed_fd(fd, flags)));
            drop(state);

            let timeout =
                deadline.saturating_duration_since(Instant::now()).min(CANCEL_POLL_INTERVAL);
            let timeout = Timespec { tv_sec: 0, tv_nsec: i64::from(timeout.subsec_nanos()) };
            // Ignore an interrupt or a closed socket: the next session call reports any failure.
            let _ = poll(&mut fds, Some(&timeout));

            state = connection.lock();
            state.sleepers.retain(|sleeper| !Arc::ptr_eq(sleeper, &user.wake_tx));
            drop((&user.wake_rx).read(&mut [0; 8]));
            connection.exchange(&mut state)?;
        }
        user.seen_progress.store(state.progress, Ordering::Relaxed);
        Ok(())
    }

    /// Copies the next bytes that the session will read, without consuming them.
    pub(super) fn peek(&self, buffer: &mut [u8]) -> usize {
        self.connection.socket.peek(buffer)
    }

    /// Whether the server has disconnected, and all of its data has been read.
    pub(super) fn is_closed(&self) -> bool {
        self.connection.socket.is_closed()
    }

    /// Ends the connection. Nothing that libssh2 sends afterwards reaches the server.
    pub(super) fn hang_up(&self) {
        self.connection.socket.hang_up();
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
            WaitError::Silent => Self::Lost { reason: SILENT.to_owned() },
            WaitError::Failed(error) => Self::Lost { reason: reason(&error) },
        }
    }
}
