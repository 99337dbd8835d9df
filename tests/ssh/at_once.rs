//! Prompts for several new host keys are independent, and can all be open at the same time.

use std::{
    fs,
    process::Command,
    sync::{Arc, Condvar, Mutex, PoisonError},
    thread,
};

use quorate::{
    cluster::{Login, Member},
    runtime::{
        engine::{Connector, connector::ssh::SshConnector},
        ssh::{
            Cancel,
            prompt::{HostKeyStatus, PresentedHostKey, Prompt, Prompter, Reply},
        },
    },
};

use super::{client::TIMEOUT, server::Server};

/// Waits until all hosts have prompted, and then accepts the listed fingerprints.
struct BarrierPrompter {
    host_count: usize,
    accepted: Vec<String>,
    prompts: Mutex<Vec<Prompt>>,
    prompt_added: Condvar,
    seen: Mutex<Vec<PresentedHostKey>>,
}

impl Prompter for BarrierPrompter {
    fn ask(&self, ask: &Prompt) -> Option<Reply> {
        let mut asked = self.prompts.lock().unwrap_or_else(PoisonError::into_inner);
        asked.push(ask.clone());
        self.prompt_added.notify_all();
        let Prompt::HostKey { fingerprint, .. } = ask else { return None };
        let waited = self
            .prompt_added
            .wait_timeout_while(asked, TIMEOUT, |asked| asked.len() < self.host_count);
        assert!(!waited.unwrap().1.timed_out(), "they wait for each other");
        Some(if self.accepted.contains(fingerprint) { Reply::Yes } else { Reply::No })
    }

    fn report_host_key(&self, seen: &PresentedHostKey) {
        self.seen.lock().unwrap_or_else(PoisonError::into_inner).push(seen.clone());
    }
}

fn fingerprint(server: &Server) -> String {
    let keygen = Command::new("ssh-keygen").arg("-lf").arg(server.file("host_key.pub")).output();
    let line = String::from_utf8(keygen.unwrap().stdout).unwrap();
    line.split_whitespace().nth(1).unwrap().to_owned()
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn keys_of_several_machines_are_asked_about_at_once() {
    let servers = [Server::with_config(""), Server::with_config(""), Server::with_config("")];
    let dir = tempfile::tempdir().unwrap();
    let file = dir.path().join("known_hosts");
    let prompter = Arc::new(BarrierPrompter {
        host_count: servers.len(),
        accepted: servers[..2].iter().map(fingerprint).collect(),
        prompts: Mutex::default(),
        prompt_added: Condvar::new(),
        seen: Mutex::default(),
    });
    // Logins to practice machines ignore the user's ssh configuration.
    let connect = SshConnector::new(Login::default(), Arc::clone(&prompter) as Arc<_>, false)
        .for_practice(true);

    let member = |(index, server): (usize, &Server)| Member {
        name: format!("n{index}").parse().unwrap(),
        address: "127.0.0.1".parse().unwrap(),
        client_address: None,
        login: Login {
            user: Some("root".to_owned()),
            port: Some(server.address.port()),
            identity: Some(server.file("key")),
            known_hosts: Some(file.clone()),
        },
        ssh_host: None,
    };
    let members: Vec<_> = servers.iter().enumerate().map(member).collect();

    let results: Vec<_> = thread::scope(|scope| {
        let log_in = |member| {
            let connect = &connect;
            scope.spawn(move || connect.connect(member, &Cancel::default()).map(drop))
        };
        let threads: Vec<_> = members.iter().map(log_in).collect();
        threads.into_iter().map(|thread| thread.join().unwrap()).collect()
    });

    assert!(results[0].is_ok() && results[1].is_ok());
    let error = results[2].as_ref().err().unwrap();
    assert_eq!(error.finding.id(), "host-key-unknown");
    let seen = prompter.seen.lock().unwrap().clone();
    assert!(seen.iter().all(|seen| seen.status == HostKeyStatus::New), "{seen:?}");
    assert_eq!(seen.len(), 3, "each host has shown its key");

    // ssh-keygen must find the entries.
    let text = fs::read_to_string(&file).unwrap();
    assert_eq!(text.lines().count(), 2, "{text}");
    for (server, known) in servers.iter().zip([true, true, false]) {
        let host = format!("[127.0.0.1]:{}", server.address.port());
        let find = Command::new("ssh-keygen").args(["-F", &host, "-f"]).arg(&file).output();
        assert_eq!(find.unwrap().status.success(), known, "{host}");
    }

    // The key is now known, so there is no second prompt, and its location is reported.
    connect.connect(&members[0], &Cancel::default()).map(drop).unwrap();
    let seen = prompter.seen.lock().unwrap();
    assert!(
        matches!(&seen.last().unwrap().status, HostKeyStatus::Known(index) if index.file == file)
    );
    assert_eq!(prompter.prompts.lock().unwrap().len(), 3);
}
