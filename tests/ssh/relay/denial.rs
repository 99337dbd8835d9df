//! A policy that denies sshd's forwarding. The imitation needs `::1`; without it, `scripts/test`
//! leaves these tests out.

use std::{cell::RefCell, net::Ipv6Addr};

use quorate::runtime::ssh::{Host, HostError};

use super::{
    super::{
        client::{TIMEOUT, run, wait_until},
        server::Server,
    },
    SHELL, assert_closed, assert_connects, log_in, start_echo,
};
use crate::shared::port::ReservedPort;

/// Makes sshd answer "connect failed" for an IPv6 address, as under SELinux, while bash can connect.
const DENIAL: &str = "AddressFamily inet";

fn denied_port() -> ReservedPort {
    ReservedPort::on(Ipv6Addr::LOCALHOST.into())
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn bash_connects_if_sshd_is_denied_and_is_used_from_then_on() {
    let server = Server::with_config(DENIAL);
    let (open, closed) = (denied_port(), denied_port());
    start_echo(&open, u64::MAX);

    let mut ssh = log_in(&server);
    let shells = server.count(SHELL);
    for _ in 0..3 {
        assert_connects(&mut ssh, open.address);
    }
    assert_eq!(server.count(SHELL) - shells, 3);
    assert_eq!(server.count("connect_to ::1"), 1, "{:#?}", server.log());

    let error = ssh.dial(closed.address, TIMEOUT).err().unwrap();
    assert!(matches!(error, HostError::Unreachable { to, .. } if to == closed.address), "{error}");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_port_that_was_closed_at_first_does_not_hide_the_denial() {
    let server = Server::with_config(DENIAL);
    let port = denied_port();
    let [mut starter, mut watcher] = [(); 2].map(|()| log_in(&server));
    assert_closed(&mut starter, port.address);
    assert_closed(&mut watcher, port.address);

    start_echo(&port, u64::MAX);
    run(&mut starter, ": starts etcd").unwrap();
    assert_connects(&mut starter, port.address);

    let watcher = RefCell::new(watcher);
    wait_until("a connection that only polls sees the port open", || {
        watcher.borrow_mut().dial(port.address, TIMEOUT).is_ok()
    });
}
