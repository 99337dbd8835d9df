//! Logging in with ssh-agent.

use std::{
    fs,
    io::{BufRead, BufReader},
    path::Path,
    process::{Child, Command, Stdio},
};

use rustix::process::{Pid, Signal, kill_process};

use super::{
    client::{FakePrompter, connect, run},
    server::Server,
    subprocess,
};

/// A test ssh-agent. Killed when dropped.
pub(crate) struct Agent(Child);

impl Drop for Agent {
    fn drop(&mut self) {
        drop(self.0.kill());
        drop(self.0.wait());
    }
}

impl Agent {
    pub(crate) fn start(socket: &Path) -> Self {
        let mut command = Command::new("ssh-agent");
        let mut child =
            command.args(["-D", "-a"]).arg(socket).stdout(Stdio::piped()).spawn().unwrap();
        let stdout = child.stdout.take().unwrap();
        let agent = Self(child);
        // The agent prints its first line once it is listening.
        BufReader::new(stdout).read_line(&mut String::new()).unwrap();
        agent
    }
}

/// Runs commands in the server's folder, with its agent.
fn shell(server: &Server, commands: &str) {
    let mut shell = Command::new("sh");
    shell.args(["-ec", commands]).current_dir(server.folder.path());
    let output = shell.env("SSH_AUTH_SOCK", server.file("agent")).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

fn assert_logs_in(server: &Server, lines: &str) {
    let (agent, folder) = (server.file("agent"), server.folder.path().display().to_string());
    let config = format!("IdentityAgent {}\nIdentitiesOnly yes\n{lines}\n", agent.display());
    let config = config.replace("FOLDER", &folder);
    subprocess::with_config("agent::subprocess_with_an_agent", server, &config);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_certificate_on_disk_or_in_the_agent_is_offered_for_the_agents_key() {
    let ca = tempfile::tempdir().unwrap();
    let ca = ca.path().join("ca").display().to_string();
    let server = Server::with_config(&format!("TrustedUserCAKeys {ca}.pub"));
    let _agent = Agent::start(&server.file("agent"));
    shell(&server, &format!("ssh-keygen -q -N '' -t ed25519 -f {ca}"));
    for kind in ["ed25519", "ecdsa", "rsa"] {
        shell(
            &server,
            &format!(
                "ssh-add -qD; ssh-keygen -q -N '' -t {kind} -f {kind}; ssh-add -q {kind}
             ssh-keygen -q -s {ca} -I bob -n bob {kind}.pub; mv {kind} {kind}.away"
            ),
        );
        let identity = format!("IdentityFile FOLDER/{kind}");
        assert_logs_in(&server, &identity);
        shell(&server, &format!("mv {kind}-cert.pub {kind}.away-cert.pub"));
        assert_logs_in(
            &server,
            &format!("{identity}\nCertificateFile FOLDER/{kind}.away-cert.pub"),
        );
        shell(&server, &format!("ssh-add -q {kind}.away"));
        assert_logs_in(&server, &identity);
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn an_identity_file_can_be_a_public_key_and_have_a_variable_in_its_path() {
    let server = Server::start();
    let _agent = Agent::start(&server.file("agent"));
    shell(&server, "ssh-keygen -q -N '' -t ed25519 -f own; cp own.pub authorized");
    assert_logs_in(&server, "IdentityFile ${TEST_SSHD}/own");
    shell(&server, "ssh-add -q own; rm own");
    assert_logs_in(&server, "IdentityFile FOLDER/own.pub");
    assert_logs_in(&server, "IdentityFile FOLDER/own");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn the_agents_key_is_used_and_no_passphrase_asked_and_a_frozen_agent_is_passed_by() {
    let server = Server::start();
    let socket = server.file("agent");
    let agent = Agent::start(&socket);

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
    subprocess::with_config("agent::subprocess_with_an_agent", &server, &config);

    let only = format!("{config}IdentityFile {}\n", server.file("locked").display());
    subprocess::with_config(
        "agent::subprocess_with_an_agent",
        &server,
        &only.replace("Only no", "Only yes"),
    );

    // A frozen agent must not prevent a login with the key file.
    let pid = i32::try_from(agent.0.id()).ok().and_then(Pid::from_raw).unwrap();
    kill_process(pid, Signal::STOP).unwrap();
    let file = format!("{config}IdentityFile {}\n", plain.display());
    subprocess::with_config("agent::subprocess_with_an_agent", &server, &file);
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_with_an_agent() {
    let prompter = FakePrompter::default();
    let mut ssh = connect(&subprocess::spec("bob"), &prompter).unwrap();
    assert_eq!(run(&mut ssh, "id -un").unwrap().stdout, "root\n");
    assert!(prompter.prompts().is_empty());
}
