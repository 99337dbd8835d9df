//! TCP connections that originate on a node, tunneled through its SSH session.

use std::{
    io::{self, ErrorKind, Read, Write},
    net::{Shutdown, SocketAddr},
    os::{
        fd::{AsFd, OwnedFd},
        unix::net::UnixStream,
    },
    thread,
    time::{Duration, Instant},
};

use rustix::event::PollFlags;

use super::{
    HostError,
    session::{Channel, OpenError, WaitError, reason},
};
use crate::base::platform;

/// Classifies a failure to open a tunnel.
pub(super) fn classify_open_error(error: OpenError, to: SocketAddr) -> HostError {
    let reason = match error {
        OpenError::Refused(e) if e.message().contains("prohibited") => {
            return HostError::NoForwarding { reason: reason(&e) };
        }
        OpenError::Refused(e) => reason(&e),
        OpenError::Crowded | OpenError::Pending => {
            "the node is still trying an earlier connection".to_owned()
        }
        OpenError::Wait(WaitError::TimedOut(after)) => {
            format!("no answer within {} ms", after.as_millis())
        }
        OpenError::Wait(stop) => return stop.into(),
    };
    HostError::Unreachable { to, reason }
}

/// A tunnel as a blocking stream with a timeout.
pub(super) struct Tunnel {
    channel: Channel,
    /// The time allowed for each response.
    timeout: Duration,
    /// The deadline for the current response.
    deadline: Instant,
    /// Whether part of the response has been read, so that the next write starts a new request.
    answered: bool,
}

/// Each byte received extends the deadline, which allows links as slow as 16 KiB/s.
const TIME_PER_BYTE: Duration = Duration::from_micros(61);

impl Tunnel {
    pub(super) fn new(channel: Channel, timeout: Duration) -> Self {
        Self { channel, timeout, deadline: Instant::now() + timeout, answered: true }
    }

    fn with_retry(
        &mut self,
        mut operation: impl FnMut(&mut Channel) -> io::Result<usize>,
    ) -> io::Result<usize> {
        let deadline = self.deadline;
        loop {
            match operation(&mut self.channel) {
                Err(e) if e.kind() == ErrorKind::WouldBlock => {
                    if Instant::now() >= deadline {
                        return Err(ErrorKind::TimedOut.into());
                    }
                    // Not `Interrupted`: callers retry on that error, and would never stop.
                    let cancelled = |_| io::Error::new(ErrorKind::TimedOut, "stopped on request");
                    self.channel.session.wait(deadline).map_err(cancelled)?;
                }
                other => return other,
            }
        }
    }
}

impl Read for Tunnel {
    fn read(&mut self, buf: &mut [u8]) -> io::Result<usize> {
        self.with_retry(|channel| channel.read(buf)).inspect(|n| {
            self.answered = true;
            self.deadline += TIME_PER_BYTE * u32::try_from(*n).unwrap_or(u32::MAX);
        })
    }
}

impl Write for Tunnel {
    fn write(&mut self, buf: &[u8]) -> io::Result<usize> {
        if std::mem::take(&mut self.answered) {
            self.deadline = Instant::now() + self.timeout;
        }
        self.with_retry(|channel| channel.write(buf))
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Spawns a thread that relays another session through a jump host's channel. The thread exits when
/// either side closes.
pub(super) fn relay(mut channel: Channel) -> io::Result<OwnedFd> {
    // The relayed connection outlives the work for which it was opened.
    channel.session.cancel = super::Cancel::default();
    let (ours, theirs) = platform::CURRENT.socket_pair()?;
    theirs.set_nonblocking(true)?;
    thread::Builder::new().name("jump".to_owned()).spawn(move || {
        // On success or failure, the inner session sees a closed connection.
        drop(run_relay(channel, &theirs));
        drop(theirs.shutdown(Shutdown::Both));
    })?;
    Ok(ours.into())
}

fn run_relay(mut channel: Channel, mut local: &UnixStream) -> io::Result<()> {
    let mut inbound = RelayBuffer::default();
    let mut outbound = RelayBuffer::default();
    loop {
        let moved =
            inbound.pump(&mut channel, &mut local)? | outbound.pump(&mut local, &mut channel)?;

        let is_inbound_drained = inbound.eof && inbound.pending.is_empty();
        if outbound.eof || is_inbound_drained {
            return Ok(());
        }

        if !moved {
            let flags = match (inbound.pending.is_empty(), outbound.pending.is_empty()) {
                (true, true) => PollFlags::IN,
                (false, true) => PollFlags::IN | PollFlags::OUT,
                (true, false) => PollFlags::empty(),
                (false, false) => PollFlags::OUT,
            };
            let deadline = Instant::now() + Duration::from_secs(1);
            channel
                .session
                .wait_with_fd(deadline, Some((local.as_fd(), flags)))
                .map_err(|_| ErrorKind::TimedOut)?;
        }
    }
}

/// One direction of a relay.
#[derive(Default)]
struct RelayBuffer {
    pending: Vec<u8>,
    eof: bool,
}

impl RelayBuffer {
    /// Relays available data without blocking. Returns `true` on progress.
    fn pump(&mut self, from: &mut impl Read, to: &mut impl Write) -> io::Result<bool> {
        let mut moved = false;
        if self.pending.is_empty() {
            let mut buffer = [0; 16 * 1024];
            match from.read(&mut buffer) {
                Ok(0) => self.eof = true,
                Ok(n) => {
                    self.eof = false;
                    self.pending.extend_from_slice(buffer.get(..n).unwrap_or_default());
                    moved = true;
                }
                Err(e) if e.kind() == ErrorKind::WouldBlock => self.eof = false,
                Err(e) => return Err(e),
            }
        }
        if !self.pending.is_empty() {
            match to.write(&self.pending) {
                Ok(n) => {
                    self.pending.drain(..n);
                    moved |= n > 0;
                }
                Err(e) if e.kind() == ErrorKind::WouldBlock => {}
                Err(e) => return Err(e),
            }
        }
        Ok(moved)
    }
}
