//! When bash on the node connects instead of sshd, and what passes through it.

mod denial;

use std::{
    fs,
    io::{self, Read, Write},
    net::{SocketAddr, TcpListener},
    os::unix::fs::PermissionsExt,
    thread,
    time::Instant,
};

use quorate::runtime::ssh::{Host, HostError, ssh_host::SshHost};

use super::{
    client::{FakePrompter, TIMEOUT, connect, run},
    server::{SHELL, Server},
};
use crate::shared::port::ReservedPort;

/// How long quorate relies on bash's finding that a port is closed.
const CLOSED_SECS: u64 = 5;
const POLLS: usize = 20;

fn log_in(server: &Server) -> SshHost {
    connect(&server.spec("bob"), &FakePrompter::default()).unwrap()
}

/// Opens the port. Each connection echoes up to `limit` bytes, and then closes.
fn start_echo(port: &ReservedPort, limit: u64) {
    let listener = TcpListener::bind(port.address).unwrap();
    thread::spawn(move || {
        while let Ok((peer, _)) = listener.accept() {
            drop(io::copy(&mut (&peer).take(limit), &mut &peer));
        }
    });
}

#[track_caller]
fn assert_echoes(wire: &mut (impl Read + Write + ?Sized), bytes: &[u8]) {
    wire.write_all(bytes).unwrap();
    let mut echo = vec![0; bytes.len()];
    wire.read_exact(&mut echo).unwrap();
    assert_eq!(echo, bytes);
}

#[track_caller]
fn assert_connects(ssh: &mut SshHost, to: SocketAddr) {
    assert_echoes(&mut *ssh.dial(to, TIMEOUT).unwrap(), b"hello");
}

/// Asserts that the error is sshd's, and not that of bash.
#[track_caller]
fn assert_closed(ssh: &mut SshHost, address: SocketAddr) {
    let error = ssh.dial(address, TIMEOUT).err().unwrap();
    let HostError::Unreachable { to, reason } = &error else { panic!("{error}") };
    assert!(*to == address && reason.contains("connect failed"), "{error:?}");
}

/// A server whose users find this script in place of the program `name`.
fn server_with_mock(config: &str, name: &str, script: &str) -> (Server, tempfile::TempDir) {
    // The test users may be unable to enter `TMPDIR`.
    let folder = tempfile::tempdir_in("/tmp").unwrap();
    let program = folder.path().join(name);
    fs::write(&program, format!("#!/bin/sh\n{script}\n")).unwrap();
    for path in [folder.path(), &program] {
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
    }
    let config = format!("{config}\nSetEnv PATH={}:/usr/bin:/bin", folder.path().display());
    (Server::with_config(&config), folder)
}

/// The mock passes on nothing, like a `cat` of uutils 0.8.0 that has locked sshd's pipe.
#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_relay_passes_on_each_byte_at_once_even_if_cat_hangs() {
    let (server, _mock) =
        server_with_mock("DisableForwarding yes", "cat", "while read -r _; do :; done");
    let large: Vec<u8> = (0..=u8::MAX).cycle().take(100_001).collect();
    let messages: [&[u8]; 4] = [b"?", b"no newline", &large, b"\0"];
    let port = ReservedPort::on_loopback();
    start_echo(&port, messages.concat().len().try_into().unwrap());

    let mut ssh = log_in(&server);
    let mut wire = ssh.dial(port.address, TIMEOUT).unwrap();
    for message in messages {
        assert_echoes(&mut *wire, message);
    }
    let mut rest = String::new();
    wire.read_to_string(&mut rest).unwrap();
    assert_eq!(rest, "", "dd's statistics are not data");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn polls_of_a_closed_port_do_not_start_a_shell_each() {
    let server = Server::start();
    let (port, closed) = (ReservedPort::on_loopback(), ReservedPort::on_loopback());
    let mut ssh = log_in(&server);
    let before = server.count(SHELL);
    let started_at = Instant::now();
    for _ in 0..POLLS {
        assert_closed(&mut ssh, port.address);
    }
    let allowed = 1 + usize::try_from(started_at.elapsed().as_secs() / CLOSED_SECS).unwrap();
    let after = server.count(SHELL);
    assert!((1..=allowed).contains(&(after - before)), "{:#?}", server.log());

    // One tunnel proves that sshd may connect.
    start_echo(&port, u64::MAX);
    assert_connects(&mut ssh, port.address);
    assert_closed(&mut ssh, closed.address);
    assert_eq!(server.count(SHELL), after);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_closed_port_is_closed_even_if_bash_cannot_start() {
    let (without_bash, _mock) = server_with_mock("", "bash", "exit 127");
    for (server, attempts) in [(without_bash, 1), (Server::with_config("MaxSessions 1"), 0)] {
        let port = ReservedPort::on_loopback();
        let mut ssh = log_in(&server);
        let shells = server.count(SHELL);
        for _ in 0..2 {
            assert_closed(&mut ssh, port.address);
            run(&mut ssh, ":").unwrap();
        }
        assert_eq!(server.count(SHELL) - shells, attempts);

        start_echo(&port, u64::MAX);
        assert_connects(&mut ssh, port.address);
    }
}
