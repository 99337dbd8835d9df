//! Interactive shells on a real sshd.

use std::{
    sync::mpsc::{self, Receiver},
    time::{Duration, Instant},
};

use quorate::runtime::ssh::shell::{
    self, Exit, ShellAccount, ShellEnd, ShellEvent, ShellHandle, ShellInput, Size,
};
use rustix::process::{Signal, kill_process};

use super::{
    client::{FakePrompter, TIMEOUT, connect, secret},
    proxy::{self, Link},
    server::{PASSWORD, Server},
};
use quorate::runtime::ssh::connect::HostSpec;

const SIZE: Size = Size { cols: 80, rows: 24 };

struct RemoteShell {
    handle: ShellHandle,
    events: Receiver<ShellEvent>,
    seen: String,
}

impl RemoteShell {
    /// Opens a shell whose channel buffers `capacity` chunks of output.
    fn open(spec: HostSpec, prompter: FakePrompter, capacity: usize) -> Self {
        let (tx, events) = mpsc::sync_channel(capacity);
        let open = move |_: &_| {
            let ssh = connect(&spec, &prompter).map_err(|e| e.to_string())?;
            ssh.open_shell(ShellAccount::Root, SIZE).map_err(|e| e.to_string())
        };
        let handle = shell::spawn("n1", open, move |event| tx.send(event).is_ok()).unwrap();
        let remote = Self { handle, events, seen: String::new() };
        assert_eq!(remote.event(), ShellEvent::Opened);
        remote
    }

    #[track_caller]
    fn event(&self) -> ShellEvent {
        let event = self.events.recv_timeout(TIMEOUT);
        event.unwrap_or_else(|error| panic!("{error} after {:?}", self.seen))
    }

    fn press(&self, keys: &str) {
        self.handle.send(ShellInput::Keys(keys.as_bytes().to_vec()));
    }

    /// Reads until the output contains `text`.
    #[track_caller]
    fn wait_for(&mut self, text: &str) {
        while !self.seen.contains(text) {
            match self.event() {
                ShellEvent::Output(bytes) => self.seen.push_str(&String::from_utf8_lossy(&bytes)),
                other => panic!("{text}: {other:?} after {:?}", self.seen),
            }
        }
    }

    fn wait_for_exit(&mut self) -> ShellEnd {
        loop {
            match self.event() {
                ShellEvent::Output(bytes) => self.seen.push_str(&String::from_utf8_lossy(&bytes)),
                ShellEvent::Ended(end) => return end,
                other => panic!("{other:?}"),
            }
        }
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn keys_go_in_and_the_echo_comes_back_and_a_new_size_is_seen() {
    let server = Server::start();
    let mut remote = RemoteShell::open(server.spec("root"), FakePrompter::default(), 16);
    remote.press("echo $((6*7))-$TERM-$(id -un); stty size\r");
    remote.wait_for("42-xterm-256color-root");
    remote.wait_for("24 80");
    remote.handle.send(ShellInput::Resize(Size { cols: 101, rows: 37 }));
    remote.press("stty size\r");
    remote.wait_for("37 101");
    remote.press("exit 7\r");
    assert_eq!(remote.wait_for_exit(), ShellEnd::Exit(Exit::Status(7)));
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn another_user_becomes_root_through_sudo_and_the_password_is_not_seen() {
    let server = Server::start();
    for (user, prompter) in [
        ("bob", FakePrompter::default()),
        ("alice", FakePrompter::with_replies([secret(PASSWORD)])),
    ] {
        let mut remote = RemoteShell::open(server.spec(user), prompter, 16);
        remote.press("echo $((6*7))-$(id -un)-$HOME; exit 0\r");
        remote.wait_for("42-root-/root");
        assert_eq!(remote.wait_for_exit(), ShellEnd::Exit(Exit::Status(0)));
        assert!(!remote.seen.contains(PASSWORD) && !remote.seen.contains("[[password"));
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn ctrl_c_reaches_the_program_there() {
    interrupt_and_close(&Server::start());
}

/// Returns how long it takes to interrupt a command, and to close the shell.
pub(crate) fn interrupt_and_close(server: &Server) -> (Duration, Duration) {
    let mut remote = RemoteShell::open(server.spec("root"), FakePrompter::default(), 16);
    // The child prints the marker itself. An earlier Ctrl-C would reach bash, which would continue.
    let sleeps = "sh -c 'echo a$((1))b; exec sleep 1h'; echo \"ended with $?\"";
    remote.press(&format!("PS1=\"ready$((1))>\"; {sleeps}\r"));
    remote.wait_for("a1b");

    let started_at = Instant::now();
    remote.press("\x03");
    // An interactive bash drops the rest of the line. Input before the next prompt may be lost.
    remote.wait_for("ready1>");
    remote.press("echo \"ended $((100+30))\"\r");
    remote.wait_for("ended 130");
    let stopped = started_at.elapsed();

    let (closing, handle) = (Instant::now(), remote.handle);
    handle.join();
    let closed = closing.elapsed();
    let mut ended = remote.events.iter().filter(|e| matches!(e, ShellEvent::Ended(_)));
    assert_eq!(ended.next(), Some(ShellEvent::Ended(ShellEnd::Closed)));
    (stopped, closed)
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_flood_gets_backpressure_and_loses_no_output() {
    let server = Server::start();
    let mut remote = RemoteShell::open(server.spec("root"), FakePrompter::default(), 2);
    let done = server.file("all-written");
    let then = format!("touch {}; exit 3", done.display());
    remote.press(&format!("stty -opost; PS1=; yes 0123456789abcde | head -c 16000000; {then}\r"));
    remote.wait_for("0123456789abcde\n");
    let mut bytes = remote.seen.len();
    let end = loop {
        match remote.event() {
            ShellEvent::Output(chunk) => bytes += chunk.len(),
            ShellEvent::Ended(end) => break end,
            other => panic!("{other:?}"),
        }
        // The SSH window and the socket buffers bound the data in flight.
        assert!(bytes > 8_000_000 || !done.exists(), "all was written, {bytes} bytes were read");
    };
    assert_eq!(end, ShellEnd::Exit(Exit::Status(3)));
    assert!((16_000_000..16_001_000).contains(&bytes), "{bytes}");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_lost_connection_and_a_killed_shell_are_reported() {
    let server = Server::start();
    let cut_down = Some(200_000);
    let spec = proxy::spec_through(&server, Link { cut_down, ..Link::default() });
    let mut remote = RemoteShell::open(spec, FakePrompter::default(), 16);
    remote.press("yes\r");
    assert!(matches!(remote.wait_for_exit(), ShellEnd::Lost(_)));

    let mut remote = RemoteShell::open(server.spec("root"), FakePrompter::default(), 16);
    remote.press("echo p''id-$$-${#TMPDIR}-ends\r");
    remote.wait_for("pid-");
    remote.wait_for("-0-ends\r\n");
    let at = remote.seen.rfind("pid-").unwrap();
    let pid: i32 = remote.seen[at + 4..].split('-').next().unwrap().parse().unwrap();
    kill_process(rustix::process::Pid::from_raw(pid).unwrap(), Signal::KILL).unwrap();
    assert_eq!(remote.wait_for_exit(), ShellEnd::Exit(Exit::Signal("KILL".to_owned())));
}
