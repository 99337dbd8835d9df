//! Jump hosts and proxy commands from ~/.ssh/config.

use super::{
    client::{FakePrompter, connect, run},
    server::{Server, keygen},
    subprocess,
};

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn jump_hosts_and_proxy_commands_are_followed() {
    let server = Server::start();
    let (port, key) = (server.address.port(), server.file("key"));
    let common =
        format!("Host *\nPort {port}\nIdentityFile {}\nIdentitiesOnly yes\n", key.display());
    for way in [
        "Host target\nHostName 127.0.0.1\nProxyJump root@hop1\nHost hop1\nHostName 127.0.0.1\n",
        "Host target\nHostName 127.0.0.1\nProxyJump root@hop1,hop2\n\
         Host hop1 hop2\nHostName 127.0.0.1\nUser root\n",
        // Use bash, because netcat may not be installed.
        "Host target\nHostName 127.0.0.1\nProxyCommand bash -c 'exec 3<>/dev/tcp/%h/%p; \
         cat <&3 & cat >&3; kill $!'\n",
    ] {
        subprocess::with_config(
            "jump::subprocess_to_the_target",
            &server,
            &format!("{way}{common}"),
        );
    }
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_to_the_target() {
    let mut spec = subprocess::spec("bob");
    spec.host = "target".to_owned();
    spec.port = None;
    let mut ssh = connect(&spec, &FakePrompter::default()).unwrap();
    assert_eq!(ssh.connection_info.address, None, "there is a proxy");
    assert_eq!(run(&mut ssh, "id -un").unwrap().stdout, "root\n");
    let flood = run(&mut ssh, "yes 0123456789abcde | head -c 2000000 | cksum").unwrap();
    assert_eq!(flood.status, 0);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_changed_key_on_the_way_is_refused_whatever_holds_for_the_host_behind_it() {
    let server = Server::start();
    let (port, key) = (server.address.port(), server.file("key"));
    keygen(&server.file("other"), "ed25519", "");
    let other = std::fs::read_to_string(server.file("other.pub")).unwrap();
    let bastion = server.file("bastion");
    std::fs::write(&bastion, format!("hop1 {other}")).unwrap();
    let config = format!(
        "Host target\nHostName 127.0.0.1\nProxyJump root@hop1\nUserKnownHostsFile /dev/null\n\
         Host hop1\nHostName 127.0.0.1\nHostKeyAlias hop1\nUserKnownHostsFile {}\n\
         Host *\nPort {port}\nIdentityFile {}\n",
        bastion.display(),
        key.display()
    );
    subprocess::with_config("jump::subprocess_a_changed_hop", &server, &config);
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_a_changed_hop() {
    let mut spec = subprocess::spec("bob");
    spec.host = "target".to_owned();
    spec.port = None;
    spec.known_hosts = None;
    spec.accept_new_host_keys = true;
    let error = connect(&spec, &FakePrompter::default()).err().unwrap().to_string();
    assert!(
        error.starts_with("at the jump host root@hop1: the host key of hop1 has changed"),
        "{error}"
    );
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_host_key_is_checked_on_every_hop() {
    let server = Server::start();
    let (port, key) = (server.address.port(), server.file("key"));
    let config = format!(
        "Host target\nHostName 127.0.0.1\nProxyJump root@hop1\nHost hop1\nHostName 127.0.0.1\n\
         HostKeyAlias stranger\nHost *\nPort {port}\nIdentityFile {}\n",
        key.display()
    );
    subprocess::with_config("jump::subprocess_an_unknown_hop", &server, &config);
}

#[test]
#[ignore = "run by the test above, with a configuration of its own"]
fn subprocess_an_unknown_hop() {
    let mut spec = subprocess::spec("bob");
    spec.host = "target".to_owned();
    spec.port = None;
    let error = connect(&spec, &FakePrompter::default()).err().unwrap().to_string();
    assert!(error.starts_with("at the jump host root@hop1: the host key of stranger"), "{error}");
}
