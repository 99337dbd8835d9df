//! The network in which a cluster's nodes are reached.
//!
//! Practice machines without root are in a network namespace of their own. A socket stays in the
//! namespace it was created in (`network_namespaces(7)`), so a process there creates the sockets and
//! passes them out. quorate itself never leaves this computer's network.

use std::{
    fs::File,
    io::{self, ErrorKind, IoSlice, IoSliceMut, Read as _, Write as _},
    mem::MaybeUninit,
    net::{SocketAddr, TcpStream},
    os::{
        fd::{AsFd, BorrowedFd, OwnedFd},
        unix::net::{UnixListener, UnixStream},
    },
    path::{Path, PathBuf},
    time::{Duration, Instant},
};

use rustix::{
    event::{PollFd, PollFlags, Timespec, poll},
    net::{
        AddressFamily, RecvAncillaryBuffer, RecvAncillaryMessage, SendAncillaryBuffer,
        SendAncillaryMessage, SendFlags,
    },
};

use super::Cancel;
use crate::base::platform;

const CANCEL_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The time allowed for each side of a request for a socket.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Network {
    /// This computer's own network.
    #[default]
    Host,
    /// A network namespace, by the Unix socket of its [`SocketServer`].
    Namespace(PathBuf),
}

impl Network {
    /// Opens a blocking TCP connection.
    ///
    /// # Errors
    /// As connect(2), or [`ErrorKind::Interrupted`] after a cancel.
    pub fn connect(
        &self,
        address: SocketAddr,
        timeout: Duration,
        cancel: &Cancel,
    ) -> io::Result<TcpStream> {
        let version = if address.is_ipv4() { 4 } else { 6 };
        let socket = TcpStream::from(match self {
            Self::Host => tcp_socket(version)?,
            Self::Namespace(server) => request_socket(server, version).map_err(|error| {
                io::Error::other(format!("the practice machines' network is down ({error})"))
            })?,
        });

        socket.set_nonblocking(true)?;
        match rustix::net::connect(&socket, &address) {
            Ok(()) | Err(rustix::io::Errno::INPROGRESS) => {}
            Err(error) => return Err(error.into()),
        }
        wait_until_writable(&socket, timeout, cancel)?;
        if let Some(error) = socket.take_error()? {
            return Err(error);
        }
        socket.set_nonblocking(false)?;
        Ok(socket)
    }
}

/// A non-blocking socket becomes writable once its connection has succeeded or failed.
fn wait_until_writable(socket: &TcpStream, timeout: Duration, cancel: &Cancel) -> io::Result<()> {
    let deadline = Instant::now() + timeout;
    let tick = Timespec { tv_sec: 0, tv_nsec: i64::from(CANCEL_POLL_INTERVAL.subsec_nanos()) };
    while !poll(&mut [PollFd::new(socket, PollFlags::OUT)], Some(&tick)).is_ok_and(|n| n > 0) {
        if cancel.is_cancelled() {
            return Err(ErrorKind::Interrupted.into());
        }
        if Instant::now() >= deadline {
            return Err(ErrorKind::TimedOut.into());
        }
    }
    Ok(())
}

/// Hands out unconnected TCP sockets of its own network namespace. A request is one byte, the IP
/// version.
pub struct SocketServer(UnixListener);

impl SocketServer {
    /// # Errors
    /// If `path` exists or cannot be created.
    pub fn bind(path: &Path) -> io::Result<Self> {
        with_short_path(path, UnixListener::bind).map(Self)
    }

    /// Serves until the process ends.
    pub fn serve(&self) {
        for client in self.0.incoming().flatten() {
            // The client reports a failed request.
            drop(respond(&client));
        }
    }
}

fn respond(mut client: &UnixStream) -> io::Result<()> {
    let mut version = [0];
    client.set_read_timeout(Some(REQUEST_TIMEOUT))?;
    client.read_exact(&mut version)?;
    pass_socket(client.as_fd(), tcp_socket(version[0])?.as_fd())
}

/// Sends `socket` over a Unix socket, with one byte of data. ssh expects the same of a proxy
/// command (`ssh_config(5)`, `ProxyUseFdpass`).
///
/// # Errors
/// If `channel` is closed, or is not a Unix socket.
pub fn pass_socket(channel: BorrowedFd<'_>, socket: BorrowedFd<'_>) -> io::Result<()> {
    let sockets = [socket];
    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut control = SendAncillaryBuffer::new(&mut space);
    control.push(SendAncillaryMessage::ScmRights(&sockets));
    rustix::net::sendmsg(channel, &[IoSlice::new(&[0])], &mut control, SendFlags::empty())?;
    Ok(())
}

fn request_socket(server: &Path, version: u8) -> io::Result<OwnedFd> {
    let mut server = with_short_path(server, UnixStream::connect)?;
    server.set_read_timeout(Some(REQUEST_TIMEOUT))?;
    server.write_all(&[version])?;

    let mut space = [MaybeUninit::uninit(); rustix::cmsg_space!(ScmRights(1))];
    let mut control = RecvAncillaryBuffer::new(&mut space);
    let flags = platform::containers()?.close_on_exec_flag();
    rustix::io::retry_on_intr(|| {
        rustix::net::recvmsg(&server, &mut [IoSliceMut::new(&mut [0])], &mut control, flags)
    })?;
    let socket = control.drain().find_map(|message| match message {
        RecvAncillaryMessage::ScmRights(mut sockets) => sockets.next(),
        _ => None,
    });
    socket.ok_or_else(|| ErrorKind::UnexpectedEof.into())
}

fn tcp_socket(version: u8) -> io::Result<OwnedFd> {
    let family = if version == 4 { AddressFamily::INET } else { AddressFamily::INET6 };
    platform::CURRENT.tcp_socket(family)
}

/// Reaches `path` through its open directory, because a socket's path is limited to 107 bytes
/// (unix(7)).
fn with_short_path<T>(path: &Path, open: impl FnOnce(PathBuf) -> io::Result<T>) -> io::Result<T> {
    let (dir, name) = path.parent().zip(path.file_name()).ok_or(ErrorKind::InvalidInput)?;
    let dir = File::open(dir)?;
    open(platform::containers()?.descriptor_path(&dir).join(name))
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use super::*;

    #[test]
    fn a_namespace_is_reached_only_through_its_server() {
        let dir = tempfile::tempdir().unwrap();
        let deep = dir.path().join("long".repeat(40));
        std::fs::create_dir(&deep).unwrap();
        let path = deep.join("network.sock");
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let network = Network::Namespace(path.clone());
        let address = listener.local_addr().unwrap();
        let connect = || network.connect(address, REQUEST_TIMEOUT, &Cancel::default());

        let error = connect().unwrap_err().to_string();
        assert!(error.starts_with("the practice machines' network is down"), "{error}");

        let server = SocketServer::bind(&path).unwrap();
        std::thread::spawn(move || server.serve());
        let client = connect().unwrap();
        assert_eq!(listener.accept().unwrap().1, client.local_addr().unwrap());
    }
}
