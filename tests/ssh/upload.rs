//! Uploading a file to a node.

use std::{
    fs,
    path::PathBuf,
    sync::mpsc,
    thread,
    time::{Duration, Instant},
};

use quorate::{
    cluster::Digest,
    runtime::ssh::{Cancel, Host, HostError, Upload, ssh_host::SshHost},
};
use rustix::process::{Signal, kill_process};

use super::{
    client::{FakePrompter, TIMEOUT, connect, run, secret},
    proxy::{self, Link},
    server::{PASSWORD, Server},
    subprocess,
};

/// Larger than the 2 MiB channel window, and not a multiple of any buffer size.
const BYTES: usize = 5_000_001;
const REMOTE_PATH: &str = "/run/quorate/sent/a release.tar.gz";

/// A file of bytes that do not repeat.
fn file(server: &Server, name: &str, seed: u32) -> (PathBuf, Digest) {
    let mut state = seed;
    let next = || {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        state.to_be_bytes()[0]
    };
    let bytes: Vec<u8> = std::iter::repeat_with(next).take(BYTES).collect();
    let path = server.file(name);
    fs::write(&path, &bytes).unwrap();
    (path, Digest::of(&bytes))
}

fn send(ssh: &mut SshHost, from: &PathBuf, to: &str) -> (Result<(), HostError>, Vec<u64>) {
    let mut progress = Vec::new();
    let upload = Upload { from, bytes: BYTES as u64, to, stop: &Cancel::default() };
    let came = ssh.upload(&upload, &mut |sent| progress.push(sent));
    (came, progress)
}

/// Returns the remote file's SHA-256, owner and mode, and its folder's owner and mode.
fn remote_state(ssh: &mut SshHost) -> String {
    let text = format!(
        "sha256sum <'{REMOTE_PATH}'; stat -c '%U %a' '{REMOTE_PATH}' \"$(dirname '{REMOTE_PATH}')\"; ls \"$(dirname '{REMOTE_PATH}')\""
    );
    run(ssh, &text).unwrap().stdout
}

fn expected_state(digest: &Digest) -> String {
    format!("{digest}  -\nroot 600\nroot 700\na release.tar.gz\n")
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_file_arrives_as_it_is_where_only_root_can_read_it() {
    let server = Server::start();
    let (from, digest) = file(&server, "release", 1);
    for (user, replies) in [("root", vec![]), ("bob", vec![]), ("alice", vec![secret(PASSWORD)])] {
        let mut ssh = connect(&server.spec(user), &FakePrompter::with_replies(replies)).unwrap();
        run(&mut ssh, "rm -rf /run/quorate").unwrap();
        let (came, progress) = send(&mut ssh, &from, REMOTE_PATH);
        assert_eq!(came, Ok(()), "{user}");
        assert_eq!(remote_state(&mut ssh), expected_state(&digest), "{user}");
        assert!(progress.is_sorted() && progress.len() > 10, "{progress:?}");
        assert_eq!(progress.last(), Some(&(BYTES as u64)));
        // A second upload sends nothing.
        assert_eq!(send(&mut ssh, &from, REMOTE_PATH), (Ok(()), vec![]));
        assert_eq!(remote_state(&mut ssh), expected_state(&digest), "{user}");
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_file_goes_through_a_jump_host() {
    let server = Server::start();
    let (port, key) = (server.address.port(), server.file("key"));
    let config = format!(
        "Host target\nHostName 127.0.0.1\nProxyJump root@hop1\nHost hop1\nHostName 127.0.0.1\n\
         Host *\nPort {port}\nIdentityFile {}\nIdentitiesOnly yes\n",
        key.display()
    );
    subprocess::with_config("upload::subprocess_to_the_target", &server, &config);
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_to_the_target() {
    let folder = tempfile::tempdir().unwrap();
    let from = folder.path().join("release");
    let bytes: Vec<u8> = (0..=250).cycle().take(BYTES).collect();
    fs::write(&from, &bytes).unwrap();
    let mut spec = subprocess::spec("bob");
    spec.host = "target".to_owned();
    spec.port = None;
    let mut ssh = connect(&spec, &FakePrompter::default()).unwrap();
    assert_eq!(send(&mut ssh, &from, REMOTE_PATH).0, Ok(()));
    assert_eq!(remote_state(&mut ssh), expected_state(&Digest::of(&bytes)));
    super::download::assert_download_is_exact(&mut ssh);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_file_continues_after_a_lost_connection_unless_it_is_another() {
    let server = Server::start();
    let (from, digest) = file(&server, "release", 1);
    let (other, other_digest) = file(&server, "other", 2);
    for (second, digest, continues) in [(&from, digest, true), (&other, other_digest, false)] {
        let cut_up = Some(3_000_000);
        let spec = proxy::spec_through(&server, Link { cut_up, ..Link::default() });
        let mut ssh = connect(&spec, &FakePrompter::default()).unwrap();
        let (came, _) = send(&mut ssh, &from, REMOTE_PATH);
        assert!(matches!(came, Err(HostError::Lost { .. })), "{came:?}");
        drop(ssh);
        // The partial file is on disk once sshd has no sessions.
        server.wait_until_idle();
        let mut ssh = connect(&server.spec("root"), &FakePrompter::default()).unwrap();
        assert_ne!(
            run(&mut ssh, &format!("[ -e '{REMOTE_PATH}' ]")).unwrap().status,
            0,
            "not whole"
        );
        let (came, progress) = send(&mut ssh, second, REMOTE_PATH);
        assert_eq!(came, Ok(()));
        assert_eq!(progress[0] > 500_000, continues, "{progress:?}");
        assert_eq!(remote_state(&mut ssh), expected_state(&digest));
        run(&mut ssh, "rm -rf /run/quorate").unwrap();
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn an_upload_that_hangs_ends_when_it_is_stopped() {
    cancel_hanging_upload();
}

/// Returns how long the cancellation took.
pub(crate) fn cancel_hanging_upload() -> Duration {
    let server = Server::start();
    let (from, _) = file(&server, "release", 1);
    let mut ssh = connect(&server.spec("root"), &FakePrompter::default()).unwrap();
    let (stop, (progress_tx, progress_rx)) = (Cancel::default(), mpsc::channel());
    let upload = Upload { from: &from, bytes: BYTES as u64, to: REMOTE_PATH, stop: &stop };
    thread::scope(|scope| {
        let upload = scope.spawn(|| {
            let mut sessions = server.sessions();
            ssh.upload(&upload, &mut move |sent| {
                for pid in sessions.drain(..) {
                    kill_process(pid, Signal::STOP).unwrap();
                }
                progress_tx.send(sent).unwrap();
            })
        });

        // The first report freezes the server. The reports end once the buffers are full.
        progress_rx.recv_timeout(TIMEOUT).unwrap();
        while progress_rx.recv_timeout(Duration::from_millis(200)).is_ok() {}

        let started_at = Instant::now();
        stop.cancel();
        assert_eq!(upload.join().unwrap(), Err(HostError::Cancelled));
        started_at.elapsed()
    })
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_file_that_has_no_place_there_says_why_and_leaves_nothing() {
    let server = Server::start();
    let (from, _) = file(&server, "release", 1);
    let mut ssh = connect(&server.spec("bob"), &FakePrompter::default()).unwrap();
    run(&mut ssh, "mkdir /run/small; mount -t tmpfs -o size=1m,mode=755 tmpfs /run/small").unwrap();
    run(&mut ssh, "mkdir --mode=1777 /run/shared").unwrap();
    for (to, why) in [
        ("/run/small/release", "No space left on device"),
        ("/run/shared/release", "others than root can write to /run/shared"),
        ("/proc/none/release", "No such file or directory"),
    ] {
        let (came, _) = send(&mut ssh, &from, to);
        let Err(HostError::UploadFailed(reason)) = came else { panic!("{came:?}") };
        assert!(reason.contains(why), "{reason}");
        assert_eq!(run(&mut ssh, &format!("ls -d {to}*")).unwrap().stdout, "");
    }
    let (came, _) = send(&mut ssh, &server.file("none"), REMOTE_PATH);
    let Err(HostError::UploadFailed(reason)) = came else { panic!("{came:?}") };
    assert!(
        reason.ends_with("none cannot be read: No such file or directory (os error 2)"),
        "{reason}"
    );
}
