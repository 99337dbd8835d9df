//! Runs a test in a subprocess whose mount namespace has its own ssh configuration.

use std::{env, fs, process::Command};

use quorate::runtime::ssh::connect::HostSpec;
use rustix::process::Pid;

use super::{client::TIMEOUT, server::Server};

/// Runs one (ignored) test of this binary with `config` as the whole of ssh's configuration.
///
/// A login whose key is refused needs this too, or it would go on to the user's own keys and agent.
pub(crate) fn with_config(test: &str, server: &Server, config: &str) {
    let file = server.file("ssh_config");
    fs::write(&file, config).unwrap();
    let empty = server.file("empty");
    fs::create_dir_all(&empty).unwrap();
    let output = Command::new("unshare")
        .args(["-m", "sh", "-euc"])
        .arg(
            "if [ -d /root/.ssh ]; then mount --bind \"$2\" /root/.ssh; fi
             mount --bind \"$1\" /etc/ssh/ssh_config; shift 2; exec \"$@\"",
        )
        .arg("sh")
        .args([&file, &empty])
        .args(["timeout", "--verbose", "--foreground", &TIMEOUT.as_secs().to_string()])
        .arg(env::current_exe().unwrap())
        .args(["--exact", test, "--ignored", "--nocapture"])
        .env("HOME", empty)
        .env("LC_ALL", "C")
        .env_remove("SSH_AUTH_SOCK")
        .env("TEST_SSHD_PID", server.pid().as_raw_nonzero().to_string())
        .env("TEST_SSHD", server.folder.path())
        .env("TEST_SSHD_PORT", server.address.port().to_string())
        .output()
        .unwrap();
    let stdout = String::from_utf8_lossy(&output.stdout);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "with {config}\n{stdout}\n{stderr}");
    assert!(stdout.contains("1 passed"), "no such test: {test}");
}

/// The process ID of the parent test's server.
pub(crate) fn server_pid() -> Pid {
    Pid::from_raw(env::var("TEST_SSHD_PID").unwrap().parse().unwrap()).unwrap()
}

/// Like [`spec`], with the server's unencrypted key.
pub(crate) fn spec_with_key(user: &str) -> HostSpec {
    let spec = spec(user);
    HostSpec { identity: spec.known_hosts.as_ref().map(|file| file.with_file_name("key")), ..spec }
}

/// The spec for the parent test's server. The key comes from the ssh configuration.
pub(crate) fn spec(user: &str) -> HostSpec {
    let folder = env::var("TEST_SSHD").expect("run by another test");
    HostSpec {
        name: "n1".parse().unwrap(),
        host: "127.0.0.1".to_owned(),
        port: Some(env::var("TEST_SSHD_PORT").unwrap().parse().unwrap()),
        user: Some(user.to_owned()),
        identity: None,
        known_hosts: Some(format!("{folder}/known_hosts").into()),
        accept_new_host_keys: false,
        replaced: false,
        fallback_known_hosts: None,
        shared_known_hosts: None,
        ignores_ssh_config: false,
        jump: None,
        network: quorate::runtime::ssh::network::Network::Host,
    }
}
