//! A server that floods the client cannot exceed its time and memory limits.

use std::{
    net::{IpAddr, Ipv4Addr},
    sync::mpsc,
    thread,
    time::{Duration, Instant},
};

use quorate::runtime::ssh::{
    Cancel,
    connect::{ConnectError, HostSpec},
    keys::KeyCache,
    ssh_host::SshHost,
};

use super::client::{FakePrompter, TIMEOUT};
use crate::shared::hostile::{Flood, Hostile};

const LOOPBACK: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// A spec for `server` that accepts any host key.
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
        fallback_known_hosts: None,
        shared_known_hosts: None,
        ignores_ssh_config: true,
        jump: None,
        network: quorate::runtime::ssh::network::Network::Host,
    }
}

/// Cancels a login after a delay. Returns its error, and how long the cancellation took.
fn login(flood: Flood, cancelled_after: Duration) -> (ConnectError, Duration) {
    let (server, folder) = (Hostile::start(LOOPBACK, flood), tempfile::tempdir().unwrap());
    let (spec, cancel) = (spec(&server, &folder), Cancel::default());
    let (stop, (done, ended)) = (cancel.clone(), mpsc::channel());
    // Not joined: an endless login must fail this test, not hang it.
    thread::spawn(move || {
        let result = SshHost::connect(&spec, &KeyCache::default(), &FakePrompter::default(), &stop);
        drop(done.send(result.err()));
    });
    let early = ended.recv_timeout(cancelled_after);
    let cancelled = Instant::now();
    cancel.cancel();
    let error = early.or_else(|_| ended.recv_timeout(TIMEOUT)).expect("an end");
    (error.expect("no login"), cancelled.elapsed())
}

#[test]
fn a_flooding_server_is_disconnected_and_reported() {
    for flood in [Flood::BeforeVersion, Flood::BeforeLogin, Flood::AfterLogin] {
        let (error, _) = login(flood, TIMEOUT);
        let message = error.to_string();
        let known = match flood {
            Flood::BeforeVersion => {
                message.contains("is not an SSH server; it answered \"no shell today")
            }
            _ => message.contains("keeps sending data"),
        };
        assert!(known, "{flood:?}: {message}");
    }
}

#[test]
fn a_login_to_a_slow_server_can_be_canceled() {
    cancel_slow_login();
}

/// Returns how long the cancellation took.
pub(crate) fn cancel_slow_login() -> Duration {
    let (error, took) = login(Flood::Slowly, Duration::from_secs(1));
    assert!(matches!(error, ConnectError::Cancelled), "{error}");
    took
}
