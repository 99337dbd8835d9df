//! Slow, broken and stalled connections.

use std::{
    fs, thread,
    time::{Duration, Instant},
};

use quorate::runtime::ssh::{Call, Host, HostError, ssh_host::SshHost};
use rustix::process::{Signal, kill_process};

use super::{
    client::{FakePrompter, TIMEOUT, connect, run, wait_until},
    proxy::{self, Link},
    server::Server,
};

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn twenty_scripts_take_one_round_trip() {
    let server = Server::start();
    let (mut ssh, reply_delay) = proxy::connect_through_link(&server);
    let tally = server.file("tally");
    let script = format!("echo >>{}", tally.display());

    thread::scope(|scope| {
        let _replies_blocked = reply_delay.lock().unwrap();
        scope.spawn(|| run_twenty_times(&mut ssh, &script));
        wait_until("all scripts have run without a reply", || {
            fs::read(&tally).is_ok_and(|lines| lines.len() == 20)
        });
    });
}

/// Returns how long the batch took.
pub(crate) fn run_twenty_times(ssh: &mut SshHost, script: &str) -> Duration {
    let call = Call { script: script.as_bytes(), as_root: true, timeout: TIMEOUT };
    let started_at = Instant::now();
    assert_eq!(ssh.run(&[call; 20], &mut |_, _, _| {}).unwrap().len(), 20);
    started_at.elapsed()
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_peer_that_vanishes_is_given_up_at_the_deadline() {
    let client = thread::spawn(leave_frozen_server);
    wait_until("the client has disconnected", || client.is_finished());
    client.join().unwrap();
}

/// Returns how long a script with a timeout of one second took, together with the disconnect.
pub(crate) fn leave_frozen_server() -> Duration {
    let server = Server::with_config("");
    let mut ssh = connect(&server.spec("root"), &FakePrompter::default()).unwrap();
    for pid in server.sessions() {
        kill_process(pid, Signal::STOP).unwrap();
    }

    let (started_at, limit) = (Instant::now(), Duration::from_secs(1));
    let ended =
        ssh.run(&[Call { script: b"true", as_root: true, timeout: limit }], &mut |_, _, _| {});
    assert_eq!(ended, Err(HostError::TimedOut { after: limit }));
    drop(ssh);
    started_at.elapsed()
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_connection_cut_in_mid_output_is_lost_and_not_a_success() {
    let server = Server::start();
    let cut_down = Some(200_000);
    let spec = proxy::spec_through(&server, Link { cut_down, ..Link::default() });
    let mut ssh = connect(&spec, &FakePrompter::default()).unwrap();
    let mut lines = 0;
    let text = b"yes 0123456789abcde | head -c 1000000; exit 0";
    let calls = [Call { script: text, as_root: true, timeout: TIMEOUT }];
    let ended = ssh.run(&calls, &mut |_, _, _| lines += 1);
    assert!(matches!(ended, Err(HostError::Lost { .. })), "{ended:?}");
    assert!((1..62_500).contains(&lines), "{lines}");
    assert!(matches!(run(&mut ssh, "true"), Err(HostError::Lost { .. })));
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_truncated_script_never_runs() {
    let server = Server::start();
    let place = server.file("half");
    // Longer than one packet, so that some cuts fall between two.
    let text = format!(
        "touch '{}'\n: <<'EOF'\n{}EOF\nrm '{0}'\n",
        place.display(),
        "a line of a file\n".repeat(12_000),
    );
    for cut in [6_000, 40_000, 80_000, 120_000, 160_000, 200_000] {
        let spec = proxy::spec_through(&server, Link { cut_up: Some(cut), ..Link::default() });
        let mut ssh = connect(&spec, &FakePrompter::default()).unwrap();
        let ended = run(&mut ssh, &text);
        assert!(matches!(ended, Err(HostError::Lost { .. })), "cut at {cut}: {ended:?}");
        // The remote shell has exited once sshd has no sessions.
        server.wait_until_idle();
        assert!(!place.exists(), "cut at {cut} ran a part of the text");
    }
}
