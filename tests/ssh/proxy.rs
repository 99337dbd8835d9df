//! Connections to the test sshd through a slow or failing [`Link`].

use std::{
    net::SocketAddr,
    sync::{Arc, Mutex},
    time::Duration,
};

use quorate::runtime::ssh::{connect::HostSpec, ssh_host::SshHost};

use super::{
    client::{FakePrompter, connect},
    server::Server,
};
pub(crate) use crate::shared::link::Link;

/// Returns the spec for one root login through `link`.
pub(crate) fn spec_through(server: &Server, link: Link) -> HostSpec {
    spec_at(server, link.to(server.address))
}

/// Logs in as root. Also returns the delay of the replies, as [`Link::listen`] does.
pub(crate) fn connect_through_link(server: &Server) -> (SshHost, Arc<Mutex<Duration>>) {
    let (address, delay) = Link::default().listen(server.address);
    let ssh = connect(&spec_at(server, address), &FakePrompter::default()).unwrap();
    (ssh, delay)
}

/// Adds the server's host key to `known_hosts` under `address`, and returns root's spec for it.
fn spec_at(server: &Server, address: SocketAddr) -> HostSpec {
    let known = std::fs::read_to_string(server.file("known_hosts")).unwrap();
    let port = |port: u16| format!("[127.0.0.1]:{port} ");
    let entry = known.lines().next().unwrap();
    let entry = entry.replace(&port(server.address.port()), &port(address.port()));
    std::fs::write(server.file("known_hosts"), format!("{known}{entry}\n")).unwrap();
    HostSpec { port: Some(address.port()), ..server.spec("root") }
}
