//! One channel of a session that other threads use too.

use std::{
    io::{self, ErrorKind, Read, Write},
    time::Duration,
};

use super::{SshSession, WaitError, reason};

/// Never blocks. Dropping it closes the channel, without waiting for the server.
pub(in crate::runtime::ssh) struct Channel {
    /// `None` only while being dropped.
    inner: Option<ssh2::Channel>,
    pub session: SshSession,
}

impl Channel {
    pub(super) fn new(inner: ssh2::Channel, session: SshSession) -> Self {
        Self { inner: Some(inner), session }
    }

    /// Sends a request, and waits for its reply.
    pub(in crate::runtime::ssh) fn request<T>(
        &mut self,
        timeout: Duration,
        mut request: impl FnMut(&mut ssh2::Channel) -> Result<T, ssh2::Error>,
    ) -> Result<T, WaitError> {
        self.session.with_retry(timeout, |_| {
            let channel = self.inner.as_mut().ok_or_else(ssh2::Error::eof)?;
            // libssh2 fails if it meets another channel's reply while it looks for this one.
            queue_packets(channel);
            request(channel)
        })
    }

    /// Reads standard output (0) or standard error (1). Returns 0 only at EOF.
    pub(in crate::runtime::ssh) fn read_stream(
        &mut self,
        id: i32,
        buffer: &mut [u8],
    ) -> io::Result<usize> {
        let count = self.transfer(|channel| match channel.stream(id).read(buffer) {
            Ok(0) if !buffer.is_empty() && !channel.eof() => Err(ErrorKind::WouldBlock.into()),
            result => result,
        })?;
        if count > 0 {
            self.session.connection.socket.mark_consumed(count);
        }
        Ok(count)
    }

    pub(in crate::runtime::ssh) fn eof(&self) -> bool {
        let _state = self.session.connection.lock();
        self.inner.as_ref().is_none_or(ssh2::Channel::eof)
    }

    fn transfer(
        &mut self,
        mut operation: impl FnMut(&mut ssh2::Channel) -> io::Result<usize>,
    ) -> io::Result<usize> {
        let channel = self.inner.as_mut().ok_or(ErrorKind::NotConnected)?;
        let connection = &self.session.connection;
        let _state = connection.lock();
        let would_block = |error: &io::Error| error.kind() == ErrorKind::WouldBlock;
        connection.complete(|| operation(channel), would_block).map_err(|error| {
            if would_block(&error) {
                return error;
            }
            // `io::Error` has lost libssh2's code.
            let cause = ssh2::Error::last_session_error(&connection.libssh2);
            cause.map_or(error, |cause| io::Error::other(reason(&cause)))
        })
    }
}

/// Has libssh2 sort all that has arrived into its queue. The next call reports any failure.
fn queue_packets(channel: &mut ssh2::Channel) {
    drop(channel.read(&mut []));
}

impl Read for Channel {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.read_stream(0, buffer)
    }
}

impl Write for Channel {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        let is_congested = self.session.connection.socket.is_congested();
        self.transfer(|channel| {
            if is_congested {
                queue_packets(channel);
                return Err(ErrorKind::WouldBlock.into());
            }
            match channel.write(bytes) {
                Ok(0) if !bytes.is_empty() => Err(ErrorKind::WouldBlock.into()),
                result => result,
            }
        })
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for Channel {
    fn drop(&mut self) {
        let connection = &self.session.connection;
        let mut state = connection.lock();
        if let Some(index) = state.channel_users.iter().position(|id| *id == self.session.user.id) {
            state.channel_users.swap_remove(index);
        }
        state.closing.extend(self.inner.take());
        connection.clean_up(&mut state);
    }
}
