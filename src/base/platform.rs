//! Everything that differs between Linux and macOS, on the computer that runs quorate.
//!
//! The rest of quorate uses only POSIX, which `tests/architecture.rs` checks. [`Posix`] is what macOS
//! gets. It is compiled and tested on Linux too.
//!
//! No socket needs `MSG_NOSIGNAL` or `SO_NOSIGPIPE`, because Rust's runtime ignores `SIGPIPE`.

#[cfg(target_os = "linux")]
#[expect(clippy::disallowed_methods, reason = "reads the name of the distribution")]
mod linux;
mod posix;
#[cfg(test)]
mod tests;

use std::{
    fs::File,
    io::{self, ErrorKind},
    net::TcpStream,
    os::{
        fd::{BorrowedFd, OwnedFd},
        unix::net::UnixStream,
    },
    path::{Path, PathBuf},
    time::Duration,
};

use rustix::{
    net::{AddressFamily, RecvFlags},
    process::{Pid, Signal},
};

pub use self::posix::Posix;

#[cfg(target_os = "linux")]
pub const CURRENT: &dyn Platform = &linux::Linux;
#[cfg(not(target_os = "linux"))]
pub const CURRENT: &dyn Platform = &Posix;

pub trait Platform {
    /// The operating system and its version, for bug reports.
    fn description(&self) -> String;

    /// An unconnected TCP socket that child processes do not inherit.
    fn tcp_socket(&self, family: AddressFamily) -> io::Result<OwnedFd>;

    /// Connected sockets whose buffers have room for several SSH packets.
    fn socket_pair(&self) -> io::Result<(UnixStream, UnixStream)>;

    /// Drops the connection if sent data stays unacknowledged this long, where the system can.
    fn set_tcp_user_timeout(&self, socket: &TcpStream, timeout: Duration) -> io::Result<()>;

    /// Starts the writes that a later sync would wait for, and frees the finished pages. Only a hint.
    fn start_writeback(&self, file: &File);

    /// Blocks until a terminal in raw mode has input or hangs up, or `stop` is closed.
    fn wait_for_input(&self, terminal: BorrowedFd<'_>, stop: BorrowedFd<'_>) -> io::Result<Wakeup>;

    /// The setting without which programs cannot reach the local network, if the system has one.
    fn local_network_setting(&self) -> Option<&'static str>;

    /// The command that loads the SSH keys whose passphrases the system keeps, if it can keep any.
    fn keychain_command(&self) -> Option<&'static str>;

    /// `None` where practice machines cannot run.
    fn containers(&self) -> Option<&'static dyn Containers>;
}

/// The reason why [`Platform::wait_for_input`] returned.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Wakeup {
    Input,
    HangUp,
    Stop,
}

/// The system calls that only practice machines need.
pub trait Containers {
    /// Returns a pidfd, which becomes readable when the process exits.
    fn open_process(&self, pid: Pid) -> io::Result<OwnedFd>;

    fn signal_process(&self, pidfd: BorrowedFd<'_>, signal: Signal) -> io::Result<()>;

    /// Moves this thread, and the threads and processes that it starts later.
    fn enter_network_namespace(&self, namespace: &File) -> io::Result<()>;

    /// Whether the calling thread's network has an interface of this name.
    fn has_interface(&self, name: &str) -> bool;

    /// The magic number of the file system that contains `path` (statfs(2)).
    fn file_system_type(&self, path: &Path) -> io::Result<i64>;

    /// A short path to an open file, valid until the file is closed.
    fn descriptor_path(&self, file: &File) -> PathBuf;

    /// Keeps child processes from inheriting the descriptors that `recvmsg` returns.
    fn close_on_exec_flag(&self) -> RecvFlags;
}

/// The [`Containers`] of this computer.
pub(crate) fn containers() -> io::Result<&'static dyn Containers> {
    let unsupported = || io::Error::new(ErrorKind::Unsupported, "practice machines need Linux");
    CURRENT.containers().ok_or_else(unsupported)
}
