//! Relays bytes between the network and libssh2, one chunk at a time.
//!
//! libssh2 keeps reading for as long as bytes arrive, without checking a clock (its `transport.c`).
//! So it gets one end of a socket pair instead of the network socket. One chunk is relayed between
//! calls, which keeps timeouts and cancellation working whatever the server sends.

use std::{
    fs::File,
    io,
    ops::Range,
    os::fd::{AsRawFd, OwnedFd, RawFd},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use rustix::{
    buffer::spare_capacity,
    event::{PollFd, PollFlags},
    io::{Errno, FdFlags, dup2, fcntl_setfd, ioctl_fionbio},
    net::{RecvFlags, SendFlags, Shutdown, recv, send, shutdown},
};

use super::socket;
use crate::base::platform;

/// About a millisecond of work for libssh2.
const CHUNK_BYTES: usize = 64 * 1024;
/// A packet's length, type, channel, padding and MAC.
const PACKET_OVERHEAD_BYTES: usize = 100;
/// A login needs about a tenth of this limit.
const MAX_PRE_AUTH_BYTES: usize = 1024 * 1024;
/// Limits data that is buffered or has no consumer: libssh2 keeps packets of unknown types forever.
/// A well-behaved server fills only a few channel windows of 2 MiB each.
const MAX_UNREAD_BYTES: usize = 12 * 1024 * 1024;

/// A socket whose bytes are counted on their way to libssh2.
pub(super) struct MeteredSocket {
    network: OwnedFd,
    /// The relay's end of the socket pair.
    relay_end: OwnedFd,
    /// A duplicate of libssh2's end, used to check for unread data.
    libssh2_end: OwnedFd,
    descriptor: Descriptor,
    flow: Mutex<Flow>,
}

/// The descriptor that libssh2 uses.
#[derive(Clone)]
pub(super) struct Descriptor {
    number: RawFd,
    owner: Arc<Mutex<OwnedFd>>,
}

impl AsRawFd for Descriptor {
    fn as_raw_fd(&self) -> RawFd {
        self.number
    }
}

#[derive(Default)]
struct Flow {
    inbound: RelayBuffer,
    /// libssh2's output that the network has not taken yet.
    outbound: Vec<u8>,
    /// A backlog in `outbound` has shrunk since the last exchange.
    has_sent: bool,
    /// The server has hung up.
    eof: bool,
    /// Bytes received but not yet consumed.
    unread: usize,
}

/// The server sent too much unsolicited data.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Flooded;

impl MeteredSocket {
    /// Wraps a connected socket, and also returns the descriptor to pass to libssh2.
    pub(super) fn new(network: OwnedFd) -> io::Result<(Self, Descriptor)> {
        let (relay_end, libssh2_end) = platform::CURRENT.socket_pair()?;
        let owner = OwnedFd::from(libssh2_end.try_clone()?);
        let descriptor = Descriptor { number: owner.as_raw_fd(), owner: Arc::new(owner.into()) };
        let for_libssh2 = descriptor.clone();
        let relay_end = OwnedFd::from(relay_end);
        let libssh2_end = OwnedFd::from(libssh2_end);

        // `MSG_DONTWAIT` would not do: macOS ignores it when sending.
        for socket in [&network, &relay_end, &libssh2_end] {
            ioctl_fionbio(socket, true)?;
        }
        Ok((
            Self { network, relay_end, libssh2_end, descriptor, flow: Mutex::default() },
            for_libssh2,
        ))
    }

    /// Relays one chunk in each direction without blocking. Returns `true` on progress.
    pub(super) fn exchange(&self, logged_in: bool) -> Result<bool, Flooded> {
        self.flush();
        let mut flow = self.flow();
        let sent = std::mem::take(&mut flow.has_sent);
        let received = flow.inbound.relay(&self.network, &self.relay_end);
        flow.unread += received.read;
        if received.eof && !flow.eof {
            flow.eof = true;
            // libssh2 reads the remaining data, and then sees EOF.
            let _ = shutdown(&self.relay_end, Shutdown::Write);
            return Ok(true);
        }
        let limit = if logged_in { MAX_UNREAD_BYTES } else { MAX_PRE_AUTH_BYTES };
        if flow.unread.max(flow.outbound.len()) > limit {
            Err(Flooded)
        } else {
            Ok(sent || received.moved)
        }
    }

    /// Takes all of libssh2's output, and sends as much as possible without blocking. Returns
    /// whether libssh2 had any.
    pub(super) fn flush(&self) -> bool {
        let mut flow = self.flow();
        let backlog = flow.outbound.len();
        loop {
            flow.outbound.reserve(CHUNK_BYTES);
            let space = spare_capacity(&mut flow.outbound);
            if !matches!(recv(&self.relay_end, space, RecvFlags::empty()), Ok((1.., _))) {
                break;
            }
        }

        let total = flow.outbound.len();
        if total > 0 {
            let sent = match send(&self.network, &flow.outbound, SendFlags::empty()) {
                Ok(sent) => sent,
                Err(Errno::AGAIN | Errno::INTR) => 0,
                // The next read reports the lost connection.
                Err(_) => total,
            };
            flow.outbound.drain(..sent);
            flow.has_sent |= backlog > 0 && sent > 0;
        }
        total > backlog
    }

    /// Whether data from the server waits for libssh2.
    pub(super) fn has_backlog(&self) -> bool {
        !self.flow().inbound.is_empty()
    }

    /// Whether the channels have to wait with further data.
    pub(super) fn is_congested(&self) -> bool {
        self.flow().outbound.len() >= CHUNK_BYTES
    }

    /// Gives libssh2 something that is no socket, during `call`. No data is lost.
    pub(super) fn with_failing_reads<T>(&self, call: impl FnOnce() -> T) -> io::Result<T> {
        let mut owner = self.descriptor.owner.lock().unwrap_or_else(PoisonError::into_inner);
        dup2(File::open("/dev/null")?, &mut owner)?;
        let result = call();
        dup2(&self.libssh2_end, &mut owner)?;
        fcntl_setfd(&*owner, FdFlags::CLOEXEC)?;
        Ok(result)
    }

    pub(super) fn outlast_outages(&self) {
        // This fails for the socket pair of a proxy, which has no timeouts.
        drop(socket::remove_timeouts(&self.network));
    }

    pub(super) fn hang_up(&self) {
        // Either call fails only if that socket is closed already.
        let _ = shutdown(&self.libssh2_end, Shutdown::Write);
        let _ = shutdown(&self.network, Shutdown::Both);
    }

    fn flow(&self) -> MutexGuard<'_, Flow> {
        self.flow.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Credits bytes read from a channel against the flood limit.
    pub(super) fn mark_consumed(&self, bytes: usize) {
        let mut flow = self.flow();
        flow.unread = flow.unread.saturating_sub(bytes + PACKET_OVERHEAD_BYTES);
    }

    /// The descriptors to poll for incoming data, or for space to send.
    pub(super) fn poll_fds(&self) -> [PollFd<'_>; 2] {
        let flow = self.flow();
        let mut flags = PollFlags::empty();
        flags.set(PollFlags::IN, flow.inbound.is_empty() && !flow.eof);
        flags.set(PollFlags::OUT, !flow.outbound.is_empty());
        [PollFd::new(&self.network, flags), PollFd::new(&self.libssh2_end, PollFlags::IN)]
    }

    /// Copies the next bytes that libssh2 will read, without consuming them.
    pub(super) fn peek(&self, buffer: &mut [u8]) -> usize {
        recv(&self.libssh2_end, buffer, RecvFlags::PEEK).map_or(0, |(n, _)| n)
    }

    /// Whether the server has disconnected, and all of its data has been read.
    pub(super) fn is_closed(&self) -> bool {
        is_at_end(&self.libssh2_end).unwrap_or_else(|| self.has_hung_up())
    }

    /// Whether the server has disconnected, although libssh2 may have data left to read.
    pub(super) fn has_hung_up(&self) -> bool {
        is_at_end(&self.network) == Some(true)
    }
}

/// `None` if the socket is open, and has nothing to read.
fn is_at_end(socket: &OwnedFd) -> Option<bool> {
    match recv(socket, &mut [0; 1], RecvFlags::PEEK) {
        Ok((n, _)) => Some(n == 0),
        Err(Errno::AGAIN) => None,
        Err(_) => Some(true),
    }
}

impl Drop for MeteredSocket {
    fn drop(&mut self) {
        // Send any final packets, such as a channel close.
        self.flush();
    }
}

/// Bytes in transit from one socket to another.
struct RelayBuffer {
    buffer: Box<[u8]>,
    /// The part of `buffer` that has not been sent yet.
    pending: Range<usize>,
}

#[derive(Default)]
struct RelayResult {
    read: usize,
    moved: bool,
    eof: bool,
}

impl Default for RelayBuffer {
    fn default() -> Self {
        Self { buffer: vec![0; CHUNK_BYTES].into(), pending: 0..0 }
    }
}

impl RelayBuffer {
    fn is_empty(&self) -> bool {
        self.pending.is_empty()
    }

    /// Relays up to one chunk without blocking.
    fn relay(&mut self, from: &OwnedFd, to: &OwnedFd) -> RelayResult {
        let mut result = RelayResult::default();
        if self.is_empty() {
            match recv(from, &mut *self.buffer, RecvFlags::empty()) {
                Ok((_, 0)) => result.eof = true,
                Ok((_, n)) => (result.read, self.pending) = (n, 0..n),
                Err(Errno::AGAIN | Errno::INTR) => {}
                Err(_) => result.eof = true,
            }
        }
        if let Some(bytes) = self.buffer.get(self.pending.clone()).filter(|b| !b.is_empty()) {
            match send(to, bytes, SendFlags::empty()) {
                Ok(n) => {
                    self.pending.start += n;
                    result.moved = n > 0;
                }
                Err(Errno::AGAIN | Errno::INTR) => {}
                Err(_) => {
                    self.pending = 0..0;
                    result.eof = true;
                }
            }
        }
        result
    }
}
