//! A link before the server, with its key known there.

use quorate::ssh::connect::HostSpec;

use super::server::Server;
pub(crate) use crate::support::link::Link;

/// For one connection of root's; gives how to log in through it.
pub(crate) fn before(server: &Server, link: Link) -> HostSpec {
    let address = link.to(server.address);
    let known = std::fs::read_to_string(server.file("known_hosts")).unwrap();
    let port = |port: u16| format!("[127.0.0.1]:{port} ");
    let own = known.lines().next().unwrap();
    let own = own.replace(&port(server.address.port()), &port(address.port()));
    std::fs::write(server.file("known_hosts"), format!("{known}{own}\n")).unwrap();
    HostSpec { port: Some(address.port()), ..server.spec("root") }
}
