//! No server keeps us longer, or makes us store more, than it may.

use std::{
    net::{IpAddr, Ipv4Addr},
    sync::mpsc,
    thread,
    time::{Duration, Instant},
};

use quorate::ssh::{
    Cancel,
    connect::{ConnectError, HostSpec},
    keys::Keys,
    ssh_host::SshHost,
};

use super::person::{LONG, Person};
use crate::support::hostile::{Hostile, Talks};

const HERE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// How to log in there, whoever it is.
fn spec(server: &Hostile, folder: &tempfile::TempDir) -> HostSpec {
    HostSpec {
        name: "n1".parse().unwrap(),
        host: server.address.ip().to_string(),
        port: Some(server.address.port()),
        user: Some("root".to_owned()),
        identity: Some(folder.path().join("key")),
        known_hosts: Some(folder.path().join("known_hosts")),
        accept_new_host_keys: true,
        replaced: false,
    }
}

/// What comes of a login that is cancelled after a while, and how long after that.
fn login(talks: Talks, cancelled_after: Duration) -> (ConnectError, Duration) {
    let (server, folder) = (Hostile::start(HERE, talks), tempfile::tempdir().unwrap());
    let (spec, cancel) = (spec(&server, &folder), Cancel::default());
    let (stop, (done, ended)) = (cancel.clone(), mpsc::channel());
    // Not joined: an endless login must fail this test, not hang it.
    thread::spawn(move || {
        let came = SshHost::connect(&spec, &Keys::default(), &Person::default(), &stop);
        drop(done.send(came.err()));
    });
    let early = ended.recv_timeout(cancelled_after);
    let cancelled = Instant::now();
    cancel.cancel();
    let error = early.or_else(|_| ended.recv_timeout(LONG)).expect("an end");
    (error.expect("no login"), cancelled.elapsed())
}

#[test]
fn who_talks_without_end_is_left_and_named() {
    for talks in [Talks::BeforeItsName, Talks::BeforeTheLogin, Talks::AfterTheLogin] {
        let (error, _) = login(talks, LONG);
        let said = error.to_string();
        let known = match talks {
            Talks::BeforeItsName => {
                said.contains("is not an SSH server; it answered \"no shell today")
            }
            _ => said.contains("keeps sending data"),
        };
        assert!(known, "{talks:?}: {said}");
    }
}

#[test]
fn a_cancel_is_heard_while_a_server_drips() {
    let (error, took) = login(Talks::Slowly, Duration::from_secs(1));
    assert!(matches!(error, ConnectError::Cancelled), "{error}");
    assert!(took < Duration::from_secs(2), "{took:?}");
}
