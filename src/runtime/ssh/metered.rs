//! Relays bytes between the network and libssh2, one chunk at a time.
//!
//! libssh2 keeps reading for as long as bytes arrive, without checking a clock (its `transport.c`).
//! So it gets one end of a socket pair instead of the network socket. One chunk is relayed between
//! calls, which keeps timeouts and cancellation working whatever the server sends.

use std::{cell::RefCell, io, ops::Range, os::fd::OwnedFd};

use rustix::{
    event::{PollFd, PollFlags},
    io::{Errno, ioctl_fionbio},
    net::{RecvFlags, SendFlags, Shutdown, recv, send, shutdown},
};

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
    flow: RefCell<Flow>,
}

#[derive(Default)]
struct Flow {
    inbound: RelayBuffer,
    outbound: RelayBuffer,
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
    pub(super) fn new(network: OwnedFd) -> io::Result<(Self, OwnedFd)> {
        let (relay_end, libssh2_end) = platform::CURRENT.socket_pair()?;
        let for_libssh2 = libssh2_end.try_clone()?.into();
        let relay_end = OwnedFd::from(relay_end);
        let libssh2_end = OwnedFd::from(libssh2_end);

        // `MSG_DONTWAIT` would not do: macOS ignores it when sending.
        for socket in [&network, &relay_end, &libssh2_end] {
            ioctl_fionbio(socket, true)?;
        }
        Ok((Self { network, relay_end, libssh2_end, flow: RefCell::default() }, for_libssh2))
    }

    /// Relays one chunk in each direction without blocking. Returns `true` on progress.
    pub(super) fn exchange(&self, logged_in: bool) -> Result<bool, Flooded> {
        let mut flow = self.flow.borrow_mut();
        let sent = flow.outbound.relay(&self.relay_end, &self.network).moved;
        let received = flow.inbound.relay(&self.network, &self.relay_end);
        flow.unread += received.read;
        if received.eof && !flow.eof {
            flow.eof = true;
            // libssh2 reads the remaining data, and then sees EOF.
            let _ = shutdown(&self.relay_end, Shutdown::Write);
            return Ok(true);
        }
        let limit = if logged_in { MAX_UNREAD_BYTES } else { MAX_PRE_AUTH_BYTES };
        if flow.unread > limit { Err(Flooded) } else { Ok(sent || received.moved) }
    }

    /// Sends as much of libssh2's output as possible without blocking.
    pub(super) fn flush(&self) {
        let mut flow = self.flow.borrow_mut();
        while flow.outbound.relay(&self.relay_end, &self.network).moved {}
    }

    /// Closes the connection, without sending any more of libssh2's output.
    pub(super) fn disconnect(&self) {
        // An error means that the server has already closed it.
        let _ = shutdown(&self.network, Shutdown::Both);
    }

    /// Credits bytes read from a channel against the flood limit.
    pub(super) fn mark_consumed(&self, bytes: usize) {
        let mut flow = self.flow.borrow_mut();
        flow.unread = flow.unread.saturating_sub(bytes + PACKET_OVERHEAD_BYTES);
    }

    /// The descriptors to poll for incoming data, or for space to send.
    pub(super) fn poll_fds(&self) -> [PollFd<'_>; 2] {
        let flow = self.flow.borrow();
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
        let next = |fd| recv(fd, &mut [0; 1], RecvFlags::PEEK);
        match next(&self.libssh2_end) {
            Ok((n, _)) => n == 0,
            Err(Errno::AGAIN) => match next(&self.network) {
                Ok((n, _)) => n == 0,
                Err(error) => error != Errno::AGAIN,
            },
            Err(_) => true,
        }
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
