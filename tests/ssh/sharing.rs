//! All of a command's work on a node shares one login.

use std::{
    net::{SocketAddr, TcpListener, TcpStream},
    sync::Arc,
    thread,
    time::Duration,
};

use quorate::{
    cluster::{Login, Member},
    runtime::{
        engine::{Connector, connector::ssh::SshConnector},
        ssh::{Call, Cancel, Host, HostError, prompt::Prompt},
    },
};

use super::{
    client::{FakePrompter, TIMEOUT, run, secret},
    server::{CODE, CONNECTION, LOGIN, PASSWORD, SHELL, SUDO_PASSWORD, Server},
};

fn member(server: &Server, user: &str) -> Member {
    let spec = server.spec(user);
    let login = Login {
        user: spec.user,
        port: spec.port,
        identity: spec.identity,
        known_hosts: spec.known_hosts,
    };
    Member { login, ..Member::new(spec.name, "127.0.0.1".parse().unwrap()) }
}

fn connector(answers: &[&str]) -> (SshConnector, Arc<FakePrompter>) {
    let prompter = Arc::new(FakePrompter::with_replies(answers.iter().map(|text| secret(text))));
    // Logins to practice machines ignore the user's ssh configuration.
    let connector = SshConnector::new(Login::default(), Arc::clone(&prompter) as _, false);
    (connector.for_practice(true), prompter)
}

fn host(connector: &SshConnector, member: &Member) -> Box<dyn Host> {
    connector.connect(member, &Cancel::default()).unwrap().host
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn threads_share_one_code_and_each_gets_its_own_data() {
    let server = Server::with_config("PubkeyAuthentication no\nMaxSessions 50\nRekeyLimit 1M");
    let (connector, _) = connector(&[PASSWORD, CODE]);
    let member = member(&server, "erin");
    let work = |thread: usize| {
        for round in 0..6 {
            let text = format!("{thread} {round}\n").repeat(40_000);
            let output = run(&mut *host(&connector, &member), &format!("printf %s '{text}'"));
            assert_eq!(output.unwrap().stdout, text);
        }
    };
    thread::scope(|scope| {
        for thread in 0..5 {
            scope.spawn(move || work(thread));
        }
    });
    assert_eq!(server.count(LOGIN), 1);

    server.cut_connections();
    assert!(connector.non_interactive().connect(&member, &Cancel::default()).is_err());
    assert_eq!(server.count(CONNECTION), 1, "a login with a code is not repeated unasked");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_connection_outlives_its_first_user_and_is_replaced_with_the_known_password() {
    let server = Server::with_config("PubkeyAuthentication no");
    let (connector, _) = connector(&[PASSWORD]);
    let member = member(&server, "alice");
    let cancel = Cancel::default();
    let mut first = connector.connect(&member, &cancel).unwrap().host;
    cancel.cancel();
    assert_eq!(run(&mut *first, "sleep 1"), Err(HostError::Cancelled));

    let slow = Call { script: b"sleep 1", as_root: true, timeout: Duration::ZERO };
    let result = host(&connector, &member).run(&[slow], &mut |_, _, _| {});
    assert_eq!(result, Err(HostError::TimedOut { after: Duration::ZERO }));

    for logins in [1, 2] {
        host(&connector.non_interactive(), &member);
        assert_eq!(server.count(LOGIN), logins);
        server.cut_connections();
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn max_sessions_leads_to_a_second_login() {
    let server = Server::with_config("MaxSessions 2");
    let (connector, _) = connector(&[]);
    let mut hosts = [(); 3].map(|()| host(&connector, &member(&server, "root")));
    for host in &mut hosts {
        assert_eq!(run(&mut **host, "echo here").unwrap().stdout, "here\n");
    }
    assert_eq!(server.count(LOGIN), 2);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_tunnel_that_hangs_does_not_fail_another_users_tunnel() {
    // A tunnel to the node itself takes sshd's forwarding, as a jump host's does.
    for (ip, user, logins) in
        [("127.0.8.2", "root", 1), ("127.0.0.1", "root", 2), ("127.0.0.1", "erin", 1)]
    {
        let listener = TcpListener::bind((ip, 0)).unwrap();
        let silent = listener.local_addr().unwrap();
        let _queued = silence(&listener);

        let server =
            Server::with_config(if user == "erin" { "PubkeyAuthentication no" } else { "" });
        let (connector, _) = connector(&[PASSWORD, CODE]);
        let [mut first, mut second] = [(); 2].map(|()| host(&connector, &member(&server, user)));
        assert!(first.dial(silent, Duration::from_millis(100)).is_err());
        assert!(second.dial(server.address, TIMEOUT).is_ok());
        assert_eq!(server.count(LOGIN), logins, "{ip} {user}");
        assert_eq!(run(&mut *first, "echo here").unwrap().stdout, "here\n");
    }
}

/// A port of another machine than the node's.
fn peer_port() -> (TcpListener, SocketAddr) {
    let listener = TcpListener::bind("127.0.8.2:0").unwrap();
    let address = listener.local_addr().unwrap();
    (listener, address)
}

/// With its queue full, a listener drops further attempts, as a firewall does.
fn silence(listener: &TcpListener) -> TcpStream {
    rustix::net::listen(listener, 0).unwrap();
    TcpStream::connect(listener.local_addr().unwrap()).unwrap()
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_peer_that_has_just_answered_needs_no_shell_unless_the_login_took_a_code() {
    for (user, config, expected, shells) in [
        ("root", "", "127.0.8.2", 0),
        ("root", "", "127.0.8.3", 1),
        ("root", "DisableForwarding yes", "127.0.8.2", 1),
        ("erin", "PubkeyAuthentication no", "127.0.8.2", 1),
    ] {
        let (_listener, peer) = peer_port();
        let server = Server::with_config(config);
        let (connector, _) = connector(&[PASSWORD, CODE]);
        let mut host = host(&connector, &member(&server, user));
        let before = server.count(SHELL);

        host.expect_answers_from(&[expected.parse().unwrap()]);
        assert!(host.dial(peer, TIMEOUT).is_ok());
        assert_eq!(server.count(SHELL) - before, shells, "{user} {config} {expected}");
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_peer_that_falls_silent_after_its_answer_costs_one_login_and_fails_no_other_peer() {
    let [(listener, silent), (_listener, open)] = [(); 2].map(|()| peer_port());
    let _queued = silence(&listener);
    let server = Server::start();
    let (connector, _) = connector(&[]);
    let mut host = host(&connector, &member(&server, "root"));

    host.expect_answers_from(&[silent.ip()]);
    for _ in 0..2 {
        let dialed = host.dial_all(&[silent, open], Duration::from_secs(2));
        assert!(matches!(dialed[..], [Err(HostError::Unreachable { .. }), Ok(_)]));
    }
    assert_eq!(server.count(LOGIN), 2);
    assert_eq!(run(&mut *host, "echo here").unwrap().stdout, "here\n");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_wrong_password_goes_to_one_machine() {
    let servers = [(); 3].map(|()| Server::with_config("AuthenticationMethods password"));
    let (connector, prompter) = connector(&["wrong", PASSWORD]);
    thread::scope(|scope| {
        for server in &servers {
            scope.spawn(|| drop(host(&connector, &member(server, "alice"))));
        }
    });
    assert_eq!(servers.iter().map(|server| server.count("Failed password")).sum::<usize>(), 1);
    assert_eq!(prompter.prompts().len(), 2);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_jump_host_has_its_own_password() {
    let [jump, node] =
        ["127.0.0.1", "127.0.8.1"].map(|ip| Server::start_at(ip, "AuthenticationMethods password"));
    let (connector, prompter) = connector(&[PASSWORD; 2]);
    let connector =
        connector.with_login(member(&jump, "alice").login).with_jump(Some("127.0.0.1".to_owned()));
    let mut member = member(&node, "alice");
    member.address = node.address.ip().to_string().parse().unwrap();
    host(&connector, &member);
    let prompts = prompter.prompts();
    assert!(matches!(
        prompts[..],
        [Prompt::Password { is_jump_host: true, .. }, Prompt::Password { is_jump_host: false, .. },]
    ));
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_sudo_with_another_password_gets_that_of_the_login_once() {
    for sudoers in ["", "Defaults passwd_tries=1"] {
        let servers = [(); 3].map(|()| Server::with_config("AuthenticationMethods password"));
        let (connector, prompter) = connector(&[PASSWORD, SUDO_PASSWORD]);
        thread::scope(|scope| {
            for server in &servers {
                server.separate_sudo_password();
                server.sudoers(sudoers);
                scope.spawn(|| drop(host(&connector, &member(server, "alice"))));
            }
        });

        // Each machine has one login and one sudo that work.
        let mut failures = servers.each_ref().map(|server| server.pam_attempts() - 2);
        failures.sort_unstable();
        assert_eq!((failures, prompter.prompts().len()), ([0, 0, 1], 2), "{sudoers}");
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn sudo_gets_the_logins_password_but_not_its_code_and_not_in_place_of_roots() {
    let server = Server::with_config("PubkeyAuthentication no");
    server.sudoers("erin ALL=(ALL:ALL) ALL\nDefaults:alice targetpw");
    let (connector, prompter) = connector(&[PASSWORD, CODE, PASSWORD]);
    host(&connector, &member(&server, "erin"));
    assert_eq!((prompter.prompts().len(), server.pam_attempts()), (2, 2));

    assert!(connector.connect(&member(&server, "alice"), &Cancel::default()).is_err());
    assert!(matches!(prompter.prompts()[3..], [Prompt::SudoPassword { is_retry: false, .. }]));
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn after_a_password_change_one_machine_gets_the_old_one() {
    // sudo opens its next prompt at once.
    for (first_to_reject, attempts) in [("sudo", 2), ("sshd", 1)] {
        let servers = [(); 3].map(|()| Server::with_config("PubkeyAuthentication no"));
        let (connector, _) = connector(&[PASSWORD]);
        for server in &servers {
            host(&connector, &member(server, "alice"));
            server.change_password("sudo");
            server.change_password("sshd");
        }

        let background = connector.non_interactive();
        let poll =
            |server| background.connect(&member(server, "alice"), &Cancel::default()).is_ok();
        for is_cut in [first_to_reject == "sshd", true] {
            servers.iter().filter(|_| is_cut).for_each(Server::cut_connections);
            thread::scope(|scope| {
                for server in servers.iter().chain(&servers) {
                    scope.spawn(move || assert!(!poll(server)));
                }
            });
        }

        let mut failures = servers.each_ref().map(|server| server.pam_attempts() - 2);
        failures.sort_unstable();
        assert_eq!(failures, [0, 0, attempts], "{first_to_reject}");
    }
}
