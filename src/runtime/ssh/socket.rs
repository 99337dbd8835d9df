//! The TCP connection under SSH, with timeouts.

use std::{
    io::{self, ErrorKind},
    net::{SocketAddr, TcpStream, ToSocketAddrs},
    os::fd::OwnedFd,
    time::Duration,
};

use rustix::net::sockopt;
use tracing::debug;

use super::{Cancel, connect::ConnectError, login_log, network::Network};
use crate::base::platform::{self, Platform};

const SSH_PORT: u16 = 22;
/// Allows for three name servers, each tried twice for 5 s (resolv.conf(5)).
const DNS_TIMEOUT: Duration = Duration::from_secs(30);
const CONNECT_TIMEOUT: Duration = Duration::from_secs(8);

/// Connects to a host by name or address. The first address that answers is used.
pub(super) fn connect_host(
    network: &Network,
    host: &str,
    port: u16,
    cancel: &Cancel,
) -> Result<(OwnedFd, SocketAddr), ConnectError> {
    let addresses = resolve(host, port, cancel)?;

    let mut last_error = not_resolved(host, "the name has none");
    for address in addresses {
        match connect(network, address, cancel) {
            Ok(socket) => {
                debug!("TCP connection to {address}: established");
                return Ok((socket, address));
            }
            Err(error @ ConnectError::Cancelled) => return Err(error),
            Err(error) => {
                debug!("TCP connection to {address}: {}", login_log::describe(&error));
                last_error = error;
            }
        }
    }
    Err(last_error)
}

fn resolve(host: &str, port: u16, cancel: &Cancel) -> Result<Vec<SocketAddr>, ConnectError> {
    let bare = host.trim_matches(['[', ']']);
    if let Ok(ip) = bare.parse() {
        return Ok(vec![SocketAddr::new(ip, port)]);
    }

    let name = (bare.to_owned(), port);
    let look_up = move || name.to_socket_addrs().map(Vec::from_iter);
    match cancel.run_detached("name", DNS_TIMEOUT, look_up) {
        Some(found) => found.map_err(|e| not_resolved(host, &e.to_string())),
        None if cancel.is_cancelled() => Err(ConnectError::Cancelled),
        None => Err(not_resolved(host, "the name service does not answer")),
    }
}

fn not_resolved(host: &str, reason: &str) -> ConnectError {
    ConnectError::NameNotResolved { host: host.to_owned(), reason: reason.to_owned() }
}

/// Whether `peer` is this computer's sshd. Another port is more likely forwarded to a guest.
pub(super) fn is_own_sshd(socket: &OwnedFd, peer: SocketAddr) -> bool {
    let local = socket.try_clone().and_then(|socket| TcpStream::from(socket).local_addr());
    peer.port() == SSH_PORT && local.is_ok_and(|local| local.ip() == peer.ip())
}

fn connect(
    network: &Network,
    address: SocketAddr,
    cancel: &Cancel,
) -> Result<OwnedFd, ConnectError> {
    let connect_error = |e: io::Error| match e.kind() {
        ErrorKind::Interrupted => ConnectError::Cancelled,
        ErrorKind::ConnectionRefused => ConnectError::Refused { address },
        ErrorKind::TimedOut => {
            ConnectError::TimedOut { endpoint: address.to_string(), after: CONNECT_TIMEOUT }
        }
        _ => ConnectError::Unreachable { address, reason: describe(&e, platform::CURRENT) },
    };
    let socket = network.connect(address, CONNECT_TIMEOUT, cancel).map_err(connect_error)?;
    set_tcp_options(&socket).map_err(connect_error)?;
    Ok(socket.into())
}

fn describe(error: &io::Error, platform: &dyn Platform) -> String {
    match platform.local_network_setting() {
        Some(setting) if error.kind() == ErrorKind::HostUnreachable => {
            format!("{error}; your terminal may need permission under {setting}")
        }
        _ => error.to_string(),
    }
}

/// Disables Nagle's algorithm (12 times faster), and enables keepalives. They detect a dead peer in
/// about 9 s, but tolerate a 5 s outage (tcp(7)).
fn set_tcp_options(socket: &TcpStream) -> io::Result<()> {
    sockopt::set_tcp_nodelay(socket, true)?;
    sockopt::set_socket_keepalive(socket, true)?;
    sockopt::set_tcp_keepidle(socket, Duration::from_secs(3))?;
    sockopt::set_tcp_keepintvl(socket, Duration::from_secs(2))?;
    sockopt::set_tcp_keepcnt(socket, 3)?;
    platform::CURRENT.set_tcp_user_timeout(socket, Duration::from_secs(8))
}

/// Goes back to the system's limit, which is about 15 minutes on Linux (tcp(7), `tcp_retries2`).
pub(super) fn remove_timeouts(socket: &OwnedFd) -> io::Result<()> {
    let socket = TcpStream::from(socket.try_clone()?);
    sockopt::set_socket_keepalive(&socket, false)?;
    platform::CURRENT.set_tcp_user_timeout(&socket, Duration::ZERO)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn on_macos_no_route_to_host_names_the_permission_for_the_local_network() {
        let on_macos = |errno: rustix::io::Errno| describe(&errno.into(), &platform::Posix);
        assert!(on_macos(rustix::io::Errno::HOSTUNREACH).ends_with("Local Network"));
        assert!(!on_macos(rustix::io::Errno::NETUNREACH).contains("permission"));
    }
}
