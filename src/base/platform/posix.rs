//! macOS, with nothing but POSIX.

use std::{
    fs::File,
    io::{self, ErrorKind},
    net::TcpStream,
    os::{
        fd::{AsRawFd, BorrowedFd, OwnedFd},
        unix::net::UnixStream,
    },
    time::Duration,
};

use filedescriptor::{POLLIN, pollfd};
use rustix::{
    io::{FdFlags, fcntl_setfd, ioctl_fionread},
    net::{AddressFamily, SocketType, socket, sockopt},
    system::uname,
};

use super::{Containers, Platform, Wakeup};

/// About Linux's default. That of macOS is 8 KiB, a quarter of one SSH packet.
const SOCKET_BUFFER_BYTES: usize = 200 * 1024;

pub struct Posix;

impl Platform for Posix {
    fn description(&self) -> String {
        let system = uname();
        format!("{} {}", system.sysname().to_string_lossy(), system.release().to_string_lossy())
    }

    fn tcp_socket(&self, family: AddressFamily) -> io::Result<OwnedFd> {
        let socket = socket(family, SocketType::STREAM, None)?;
        fcntl_setfd(&socket, FdFlags::CLOEXEC)?;
        Ok(socket)
    }

    fn socket_pair(&self) -> io::Result<(UnixStream, UnixStream)> {
        let pair = UnixStream::pair()?;
        for end in [&pair.0, &pair.1] {
            sockopt::set_socket_send_buffer_size(end, SOCKET_BUFFER_BYTES)?;
            sockopt::set_socket_recv_buffer_size(end, SOCKET_BUFFER_BYTES)?;
        }
        Ok(pair)
    }

    /// POSIX has no such option. If a node dies while data is on its way, the script times out.
    fn set_tcp_user_timeout(&self, _: &TcpStream, _: Duration) -> io::Result<()> {
        Ok(())
    }

    fn start_writeback(&self, _: &File) {}

    /// On macOS, poll(2) rejects `/dev/tty`, so `filedescriptor` calls select(2) there. select reports
    /// a hang-up as input, of which there is none to read.
    fn wait_for_input(&self, terminal: BorrowedFd<'_>, stop: BorrowedFd<'_>) -> io::Result<Wakeup> {
        let mut fds =
            [terminal, stop].map(|fd| pollfd { fd: fd.as_raw_fd(), events: POLLIN, revents: 0 });
        while let Err(error) = filedescriptor::poll(&mut fds, None) {
            match error {
                filedescriptor::Error::Poll(error) | filedescriptor::Error::Io(error)
                    if error.kind() == ErrorKind::Interrupted => {}
                error => return Err(io::Error::other(error)),
            }
        }
        let [_, stop] = fds;
        Ok(if stop.revents != 0 {
            Wakeup::Stop
        } else if ioctl_fionread(terminal).is_ok_and(|bytes| bytes > 0) {
            Wakeup::Input
        } else {
            Wakeup::HangUp
        })
    }

    fn keychain_command(&self) -> Option<&'static str> {
        Some("ssh-add --apple-load-keychain")
    }

    fn local_network_setting(&self) -> Option<&'static str> {
        Some("System Settings, Privacy & Security, Local Network")
    }

    fn containers(&self) -> Option<&'static dyn Containers> {
        None
    }
}
