//! Streaming a script's binary output from a node.

use quorate::{
    cluster::Digest,
    runtime::ssh::{Call, Host, HostError, Received, ssh_host::SshHost},
};

use super::{
    client::{FakePrompter, TIMEOUT, connect, run, secret},
    server::{PASSWORD, Server},
};

fn as_root(script: &str) -> Call<'_> {
    Call { script: script.as_bytes(), as_root: true, timeout: TIMEOUT }
}

/// Downloads a file that only root can read, and that is larger than the channel window.
pub(super) fn assert_download_is_exact(ssh: &mut SshHost) {
    let create = "umask 077; head -c 5000001 /dev/urandom | tee /run/download | sha256sum";
    let (sum, mut bytes) = (run(ssh, create).unwrap().stdout, Vec::new());
    let mut has_reason = false;
    let output =
        ssh.download(as_root("cat /run/download; echo reason >&2; exit 3"), &mut |received| {
            match received {
                Received::Data(chunk) => bytes.extend_from_slice(chunk),
                Received::Message(line) => has_reason |= line == "reason",
            }
            true
        });
    assert_eq!(output.map(|output| (output.status, output.stderr)), Ok((3, "reason".to_owned())));
    assert!(has_reason);
    assert_eq!(format!("{}  -\n", Digest::of(&bytes)), sum);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn output_arrives_byte_for_byte_and_can_be_canceled() {
    let server = Server::start();
    for (user, replies) in [("root", vec![]), ("alice", vec![secret(PASSWORD)])] {
        let mut ssh = connect(&server.spec(user), &FakePrompter::with_replies(replies)).unwrap();
        assert_download_is_exact(&mut ssh);
        let endless = ssh.download(as_root("yes"), &mut |_| false);
        assert_eq!(endless.err(), Some(HostError::Cancelled));
    }
}
