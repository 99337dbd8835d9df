//! Linux, with the system calls that only it has.

use std::{
    fs::{self, File},
    io,
    net::TcpStream,
    os::{
        fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd},
        unix::net::UnixStream,
    },
    path::{Path, PathBuf},
    time::Duration,
};

use rustix::{
    event::{PollFd, PollFlags, poll},
    fs::{Advice, fadvise, statfs},
    io::retry_on_intr,
    net::{AddressFamily, RecvFlags, SocketFlags, SocketType, netdevice, socket_with, sockopt},
    process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal},
    thread::{LinkNameSpaceType, move_into_link_name_space},
};

use super::{Containers, Platform, Posix, Wakeup};

pub(super) struct Linux;

impl Platform for Linux {
    fn description(&self) -> String {
        let release = fs::read_to_string("/etc/os-release").unwrap_or_default();
        let name = release.lines().find_map(|line| line.strip_prefix("PRETTY_NAME="));
        name.map_or_else(|| Posix.description(), |name| name.trim_matches('"').to_owned())
    }

    fn tcp_socket(&self, family: AddressFamily) -> io::Result<OwnedFd> {
        Ok(socket_with(family, SocketType::STREAM, SocketFlags::CLOEXEC, None)?)
    }

    fn socket_pair(&self) -> io::Result<(UnixStream, UnixStream)> {
        UnixStream::pair()
    }

    fn set_tcp_user_timeout(&self, socket: &TcpStream, timeout: Duration) -> io::Result<()> {
        let millis = u32::try_from(timeout.as_millis()).map_err(io::Error::other)?;
        Ok(sockopt::set_tcp_user_timeout(socket, millis)?)
    }

    fn start_writeback(&self, file: &File) {
        let _ = fadvise(file, 0, None, Advice::DontNeed);
    }

    fn wait_for_input(&self, terminal: BorrowedFd<'_>, stop: BorrowedFd<'_>) -> io::Result<Wakeup> {
        let mut fds = [terminal, stop].map(|fd| PollFd::from_borrowed_fd(fd, PollFlags::IN));
        retry_on_intr(|| poll(&mut fds, None))?;
        let [terminal, stop] = fds.map(|fd| fd.revents());
        Ok(if !stop.is_empty() {
            Wakeup::Stop
        } else if terminal.intersects(PollFlags::HUP | PollFlags::ERR | PollFlags::NVAL) {
            Wakeup::HangUp
        } else {
            Wakeup::Input
        })
    }

    fn keychain_command(&self) -> Option<&'static str> {
        None
    }

    fn local_network_setting(&self) -> Option<&'static str> {
        None
    }

    fn containers(&self) -> Option<&'static dyn Containers> {
        Some(&Self)
    }
}

impl Containers for Linux {
    fn open_process(&self, pid: Pid) -> io::Result<OwnedFd> {
        Ok(pidfd_open(pid, PidfdFlags::empty())?)
    }

    fn signal_process(&self, pidfd: BorrowedFd<'_>, signal: Signal) -> io::Result<()> {
        Ok(pidfd_send_signal(pidfd, signal)?)
    }

    fn enter_network_namespace(&self, namespace: &File) -> io::Result<()> {
        Ok(move_into_link_name_space(namespace.as_fd(), Some(LinkNameSpaceType::Network))?)
    }

    /// Asks through a socket, because /sys/class/net shows the network in which /sys was mounted.
    fn has_interface(&self, name: &str) -> bool {
        socket_with(AddressFamily::INET, SocketType::DGRAM, SocketFlags::CLOEXEC, None)
            .and_then(|socket| netdevice::name_to_index(socket, name))
            .is_ok()
    }

    fn file_system_type(&self, path: &Path) -> io::Result<i64> {
        Ok(statfs(path)?.f_type)
    }

    fn descriptor_path(&self, file: &File) -> PathBuf {
        format!("/proc/self/fd/{}", file.as_raw_fd()).into()
    }

    fn close_on_exec_flag(&self) -> RecvFlags {
        RecvFlags::CMSG_CLOEXEC
    }
}
