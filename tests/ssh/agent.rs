//! Logging in with ssh-agent.

use std::{
    fs,
    io::{BufRead, BufReader},
    process::{Child, Command, Stdio},
    time::Instant,
};

use rustix::process::{Pid, Signal, kill_process};

use super::{
    client::{FakePrompter, TIMEOUT, connect, run},
    server::Server,
    subprocess,
};

/// A test ssh-agent. Killed when dropped.
struct Agent(Child);

impl Drop for Agent {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn the_agents_key_is_used_and_no_passphrase_asked_and_a_frozen_agent_is_passed_by() {
    let server = Server::start();
    let socket = server.file("agent");
    let mut child = Command::new("ssh-agent")
        .args(["-D", "-a"])
        .arg(&socket)
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let stdout = child.stdout.take().unwrap();
    let agent = Agent(child);
    // The agent prints its first line once it is listening.
    BufReader::new(stdout).read_line(&mut String::new()).unwrap();
    // Give the agent a decrypted copy of the encrypted key.
    let plain = server.file("plain");
    fs::copy(server.file("locked"), &plain).unwrap();
    let opened = Command::new("ssh-keygen")
        .args(["-q", "-p", "-P", "open sesame", "-N", "", "-f"])
        .arg(&plain)
        .stdout(Stdio::null())
        .status();
    assert!(opened.unwrap().success());
    let added =
        Command::new("ssh-add").arg("-q").arg(&plain).env("SSH_AUTH_SOCK", &socket).status();
    assert!(added.unwrap().success());
    let locked = fs::read_to_string(server.file("locked.pub")).unwrap();
    fs::write(server.file("authorized"), locked).unwrap();
    let config = format!("Host *\nIdentityAgent {}\nIdentitiesOnly no\n", socket.display());
    subprocess::with_config("ssh::agent::subprocess_with_an_agent", &server, &config);
    let only = format!("{config}IdentityFile {}\n", server.file("locked").display());
    subprocess::with_config(
        "ssh::agent::subprocess_with_an_agent",
        &server,
        &only.replace("Only no", "Only yes"),
    );
    // A frozen agent must not prevent a login with the key file.
    let pid = i32::try_from(agent.0.id()).ok().and_then(Pid::from_raw).unwrap();
    kill_process(pid, Signal::STOP).unwrap();
    let file = format!("{config}IdentityFile {}\n", plain.display());
    let started_at = Instant::now();
    subprocess::with_config("ssh::agent::subprocess_with_an_agent", &server, &file);
    assert!(started_at.elapsed() < TIMEOUT, "{:?}", started_at.elapsed());
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_with_an_agent() {
    let prompter = FakePrompter::default();
    let mut ssh = connect(&subprocess::spec("bob"), &prompter).unwrap();
    assert_eq!(run(&mut ssh, "id -un").unwrap().stdout, "root\n");
    assert!(prompter.prompts().is_empty());
}
