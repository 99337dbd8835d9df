//! What a proxy or a server says during the login reaches the user, and ssh's settings apply.

use std::{
    fs,
    io::{self, Read, Write},
    net::{SocketAddr, TcpListener, TcpStream},
    sync::mpsc::{Receiver, Sender, channel},
    thread,
};

use quorate::runtime::ssh::{
    Cancel,
    connect::{ADVISED_KEY_EXCHANGES, ConnectError, HostSpec},
    keys::KeyCache,
    prompt::{Prompt, Prompter, Reply},
    ssh_host::SshHost,
};

use super::{
    client::{FakePrompter, connect, run, secret},
    server::Server,
    subprocess,
};

fn failure(spec: &HostSpec) -> ConnectError {
    connect(spec, &FakePrompter::default()).err().expect("the login fails")
}

/// A server that sends `banner` before the login. The folder has that file.
fn with_banner(banner: &str) -> (Server, tempfile::TempDir) {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("banner");
    fs::write(&file, banner).unwrap();
    (Server::with_config(&format!("Banner {}", file.display())), folder)
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_banner_is_shown_only_if_the_login_fails() {
    let (server, _folder) = with_banner("*****\nClosed for \x1b[31mmaintenance\n*****\n");
    let prompter = FakePrompter::default();
    connect(&server.spec("root"), &prompter).unwrap();
    assert_eq!(prompter.prompts(), []);
    subprocess::with_config("messages::subprocess_as_an_unknown_user", &server, "");
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_as_an_unknown_user() {
    let message = failure(&subprocess::spec_with_key("nobody-here")).to_string();
    assert!(message.ends_with("; the server wrote: Closed for maintenance"), "{message}");
}

/// Makes a banner longer than anything else that sshd sends before the login.
const PADDING: usize = 4000;

/// sshd sends its banner together with the next packet. This relay holds back the end of that, as a
/// server that waits would, until the user has `visited` the link.
fn hold_after_banner(server: SocketAddr, visited: Receiver<()>) -> u16 {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    thread::spawn(move || -> io::Result<u64> {
        let (mut client, mut server) = (listener.accept()?.0, TcpStream::connect(server)?);
        let mut upstream = (client.try_clone()?, server.try_clone()?);
        thread::spawn(move || io::copy(&mut upstream.0, &mut upstream.1));
        let mut buffer = [0; 4 * PADDING];
        let mut length = server.read(&mut buffer)?;
        while (1..PADDING).contains(&length) {
            client.write_all(&buffer[..length])?;
            length = server.read(&mut buffer)?;
        }
        let (start, end) = buffer[..length].split_at(length.saturating_sub(1));
        client.write_all(start)?;
        visited.recv().map_err(io::Error::other)?;
        client.write_all(end)?;
        io::copy(&mut server, &mut client)
    });
    port
}

/// Does what the banner asks for.
struct Visitor(Sender<()>);

impl Prompter for Visitor {
    fn ask(&self, prompt: &Prompt) -> Option<Reply> {
        let Prompt::Interactive { prompt, .. } = prompt else { panic!("{prompt:?}") };
        assert!(prompt.starts_with("To authenticate, visit: https://login.example/1"), "{prompt}");
        self.0.send(()).unwrap();
        Some(secret(""))
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_server_that_waits_after_its_banner_gets_the_time_that_the_user_needs() {
    let banner = "#".repeat(PADDING) + "\n# To authenticate, visit: https://login.example/1\n";
    let (server, _folder) = with_banner(&banner);
    let (visit, visited) = channel();
    let port = Some(hold_after_banner(server.address, visited));
    let spec = HostSpec { port, accept_new_host_keys: true, ..server.spec("root") };
    SshHost::connect(&spec, &KeyCache::default(), &Visitor(visit), &Cancel::default()).unwrap();
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_server_with_only_an_unknown_key_exchange_gets_the_setting_named() {
    let server = Server::with_config("KexAlgorithms sntrup761x25519-sha512@openssh.com");
    let error = failure(&server.spec("root"));
    assert!(matches!(error, ConnectError::NoCommonAlgorithm { .. }), "{error}");
    assert!(error.to_string().ends_with(&ADVISED_KEY_EXCHANGES.join(", ")), "{error}");
    for method in ADVISED_KEY_EXCHANGES {
        let server = Server::with_config(&format!("KexAlgorithms {method}"));
        connect(&server.spec("root"), &FakePrompter::default()).unwrap();
    }
}

#[test]
#[ignore = "needs root, sshd and python3: run scripts/test"]
fn aliases_and_proxies_apply_even_if_the_cluster_file_has_all_four_ssh_keys() {
    let server = Server::start();
    let config = r#"Host expired
        ProxyCommand sh -c 'echo Connecting >&2; echo Your session has expired. >&2'
        Host passed
        HostName 127.0.0.1
        ProxyUseFdpass yes
        ProxyCommand python3 -c 'import socket; s = socket.create_connection(("%h", %p)); socket.send_fds(socket.socket(fileno=1), [b"x"], [s.fileno()])'
        "#;
    subprocess::with_config("messages::subprocess_through_proxies", &server, config);
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_through_proxies() {
    let spec = |host: &str| HostSpec { host: host.to_owned(), ..subprocess::spec_with_key("root") };
    assert_eq!(
        failure(&spec("expired")).to_string(),
        "the ProxyCommand in your SSH config failed: Your session has expired"
    );
    let mut ssh = connect(&spec("passed"), &FakePrompter::default()).unwrap();
    assert_eq!(run(&mut ssh, "id -un").unwrap().stdout, "root\n");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn an_accepted_key_is_remembered_although_ssh_would_discard_it() {
    let server = Server::start();
    let (keys, cancel) = (KeyCache::default(), Cancel::default());
    let in_wizard = HostSpec { known_hosts: Some("/dev/null".into()), ..server.spec("root") };
    let in_run =
        HostSpec { fallback_known_hosts: Some(server.file("beside")), ..in_wizard.clone() };
    let prompter = FakePrompter::with_replies([Reply::Yes]);
    for (spec, keys) in [(&in_wizard, &keys), (&in_run, &keys), (&in_run, &KeyCache::default())] {
        SshHost::connect(spec, keys, &prompter, &cancel).unwrap();
    }
    assert_eq!(prompter.prompts().len(), 1);
}
