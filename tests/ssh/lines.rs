//! Running scripts over a real connection.

use std::time::{Duration, Instant};

use quorate::runtime::ssh::{
    Call, Cancel, Host, HostError, ScriptOutput, Stream, keys::KeyCache, ssh_host::SshHost,
};

use super::{
    client::{FakePrompter, TIMEOUT, connect, run},
    server::Server,
};

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_flood_on_stderr_neither_hangs_nor_fills_memory() {
    let server = Server::start();
    let mut ssh = connect(&server.spec("bob"), &FakePrompter::default()).unwrap();
    // About twice the channel window of 2 MiB.
    let text = b"yes 0123456789abcde | head -c 4000000 >&2; echo done";
    let mut lines = [0_usize; 2];
    let calls = [Call { script: text, as_root: true, timeout: TIMEOUT }];
    let answers = ssh
        .run(&calls, &mut |_, stream, _| lines[usize::from(stream == Stream::Err)] += 1)
        .unwrap();
    assert_eq!(lines, [1, 250_000]);
    assert_eq!(answers[0].stdout, "done\n");
    assert!(answers[0].stderr.len() <= ScriptOutput::MAX_CAPTURED_BYTES);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_silent_script_times_out_and_the_next_one_runs() {
    let server = Server::start();
    for user in ["root", "bob"] {
        time_out(&server, user);
    }
}

/// Returns how long a script with a timeout of 0.3 s took.
pub(crate) fn time_out(server: &Server, user: &str) -> Duration {
    let mut ssh = connect(&server.spec(user), &FakePrompter::default()).unwrap();
    let (script, timeout) = (server.endless_command(), Duration::from_millis(300));
    let call = Call { script: script.as_bytes(), as_root: true, timeout };

    let started_at = Instant::now();
    assert_eq!(ssh.run(&[call], &mut |_, _, _| {}), Err(HostError::TimedOut { after: timeout }));
    let took = started_at.elapsed();

    assert_eq!(run(&mut ssh, "echo again").unwrap().stdout, "again\n");
    took
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_running_script_can_be_canceled() {
    cancel_script(&Server::start());
}

/// Returns the time from the start of the script to its cancellation.
pub(crate) fn cancel_script(server: &Server) -> Duration {
    let cancel = Cancel::default();
    let (spec, prompter) = (server.spec("root"), FakePrompter::default());
    let mut ssh = SshHost::connect(&spec, &KeyCache::default(), &prompter, &cancel).unwrap();
    let script = format!("echo started; {}", server.endless_command());
    let call = Call { script: script.as_bytes(), as_root: true, timeout: TIMEOUT };

    let started_at = Instant::now();
    // The first line of output shows that the script is running.
    let ended = ssh.run(&[call], &mut |_, _, _| cancel.cancel());
    assert_eq!(ended, Err(HostError::Cancelled));
    started_at.elapsed()
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn scripts_in_a_batch_are_isolated() {
    let server = Server::start();
    let mut ssh = connect(&server.spec("carol"), &FakePrompter::default()).unwrap();
    let texts =
        ["cat; exit 4", "X=1; cd /; trap 'exit 9' EXIT", "exit 5", "echo \"${X-unset}\"; printf x"];
    let calls = texts.map(|text| Call { script: text.as_bytes(), as_root: true, timeout: TIMEOUT });
    let mut seen = Vec::new();
    let answers = ssh.run(&calls, &mut |i, _, line| seen.push((i, line.to_owned()))).unwrap();
    assert_eq!(answers.iter().map(|a| a.status).collect::<Vec<_>>(), [4, 9, 5, 0]);
    assert_eq!(answers[3].stdout, "unset\nx");
    assert_eq!(seen, [(3, "unset".to_owned()), (3, "x".to_owned())]);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_syntax_error_is_reported_and_the_next_script_runs() {
    let server = Server::start();
    let mut ssh = connect(&server.spec("root"), &FakePrompter::default()).unwrap();
    match run(&mut ssh, "if true; then") {
        Err(HostError::Lost { reason }) => assert!(reason.contains("yntax error"), "{reason}"),
        other => panic!("{other:?}"),
    }
    assert_eq!(run(&mut ssh, "echo again").unwrap().stdout, "again\n");
}
