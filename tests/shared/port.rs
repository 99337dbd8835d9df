//! A TCP port that no other test can get.

use std::{
    net::{IpAddr, SocketAddr},
    os::fd::OwnedFd,
};

use rustix::net::{
    AddressFamily, SocketFlags, SocketType, bind, getsockname, socket_with,
    sockopt::set_socket_reuseaddr,
};

/// Refuses connections, until a server with `SO_REUSEADDR` listens on it. A port that is only
/// looked up and released may go to the next listener that asks for a free one.
pub(crate) struct ReservedPort {
    pub(crate) address: SocketAddr,
    _socket: OwnedFd,
}

impl ReservedPort {
    pub(crate) fn on_loopback() -> Self {
        Self::on([127, 0, 0, 1].into())
    }

    pub(crate) fn on(ip: IpAddr) -> Self {
        let family = if ip.is_ipv4() { AddressFamily::INET } else { AddressFamily::INET6 };
        let socket = socket_with(family, SocketType::STREAM, SocketFlags::CLOEXEC, None).unwrap();
        set_socket_reuseaddr(&socket, true).unwrap();
        bind(&socket, &SocketAddr::new(ip, 0)).unwrap();
        let address = getsockname(&socket).unwrap().try_into().unwrap();
        Self { address, _socket: socket }
    }
}
