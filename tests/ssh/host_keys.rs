//! Host key verification.

use std::fs;

use quorate::runtime::ssh::{
    connect::ConnectError,
    prompt::{Prompt, Reply},
};

use super::{
    client::{FakePrompter, connect},
    server::{Server, keygen},
};

/// A line of `known_hosts` with a key that the server does not have.
fn other_key(server: &Server, kind: &str) -> String {
    keygen(&server.file("other"), kind, "");
    let key = fs::read_to_string(server.file("other.pub")).unwrap();
    format!("[127.0.0.1]:{} {key}", server.address.port())
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_certificate_authority_is_named_as_unsupported() {
    let server = Server::start();
    let spec = server.spec("root");
    let line = format!("@cert-authority {}", other_key(&server, "ed25519"));
    fs::write(server.file("known_hosts"), line).unwrap();
    let error = connect(&spec, &FakePrompter::default()).err().unwrap().to_string();
    assert!(error.contains("does not support the @cert-authority line in "), "{error}");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn an_unknown_key_is_asked_about_once_and_remembered() {
    let server = Server::start();
    let spec = server.spec("root");
    fs::remove_file(server.file("known_hosts")).unwrap();
    for refusal in [FakePrompter::default(), FakePrompter::with_replies([Reply::No])] {
        let error = connect(&spec, &refusal).err().unwrap();
        assert!(matches!(error, ConnectError::HostKeyUnknown { .. }), "{error}");
    }
    let prompter = FakePrompter::with_replies([Reply::Yes]);
    let fingerprint = connect(&spec, &prompter).unwrap().connection_info.fingerprint;
    match prompter.prompts().as_slice() {
        [Prompt::HostKey { fingerprint: shown, key_type, replaces, .. }] => {
            assert_eq!((shown, key_type.as_str()), (&fingerprint, "ssh-ed25519"));
            assert!(replaces.is_none());
        }
        other => panic!("{other:?}"),
    }
    connect(&spec, &FakePrompter::default()).unwrap();
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_new_host_can_be_accepted_beforehand() {
    let server = Server::start();
    let mut spec = server.spec("root");
    spec.known_hosts = Some(server.file("new/known_hosts"));
    spec.accept_new_host_keys = true;
    connect(&spec, &FakePrompter::default()).unwrap();
    assert!(server.file("new/known_hosts").exists());
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_changed_key_is_refused_and_its_place_named() {
    let server = Server::start();
    let mut spec = server.spec("root");
    spec.accept_new_host_keys = true;
    let other = other_key(&server, "ed25519");
    let text = format!("# mine\n{other}");
    fs::write(server.file("known_hosts"), &text).unwrap();
    let prompter = FakePrompter::with_replies([Reply::Yes]);
    let error = connect(&spec, &prompter).err().unwrap();
    assert!(matches!(error, ConnectError::HostKeyChanged { .. }), "{error}");
    assert!(error.to_string().contains("known_hosts:2"), "{error}");
    assert!(prompter.prompts().is_empty());
    assert_eq!(fs::read_to_string(server.file("known_hosts")).unwrap(), text);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_key_of_another_type_is_a_changed_key_and_nobody_is_asked() {
    let server = Server::start();
    let mut spec = server.spec("root");
    spec.accept_new_host_keys = true;
    let other = other_key(&server, "ecdsa");
    fs::write(server.file("known_hosts"), &other).unwrap();
    let prompter = FakePrompter::with_replies([Reply::Yes]);
    let error = connect(&spec, &prompter).err().unwrap();
    assert!(matches!(error, ConnectError::HostKeyChanged { .. }), "{error}");
    assert!(prompter.prompts().is_empty());
    assert_eq!(fs::read_to_string(server.file("known_hosts")).unwrap(), other);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_new_machine_may_have_another_key_and_the_old_one_is_forgotten() {
    let server = Server::start();
    let mut spec = server.spec("root");
    spec.replaced = true;
    let other = other_key(&server, "ed25519");
    let (_, key) = other.split_once(' ').unwrap();
    fs::write(server.file("known_hosts"), format!("# mine\n{other}n2 {key}")).unwrap();
    let prompter = FakePrompter::with_replies([Reply::No]);
    assert!(matches!(connect(&spec, &prompter), Err(ConnectError::HostKeyUnknown { .. })));
    assert!(
        fs::read_to_string(server.file("known_hosts")).unwrap().contains(&format!("\n{other}"))
    );

    let prompter = FakePrompter::with_replies([Reply::Yes]);
    connect(&spec, &prompter).unwrap();
    let [Prompt::HostKey { replaces: Some(known), fingerprint, .. }] = &prompter.prompts()[..]
    else {
        panic!("{:?}", prompter.prompts());
    };
    assert!(known.starts_with("SHA256:") && known != fingerprint);
    let now = fs::read_to_string(server.file("known_hosts")).unwrap();
    assert!(now.starts_with(&format!("# mine\n# {other}n2 {key}")), "{now}");
    // From now on, it is a machine like any other.
    spec.replaced = false;
    connect(&spec, &FakePrompter::default()).unwrap();
}
