//! SSH setups, with OpenSSH as the judge. Where `ssh NAME true` works, `check` and the wizard work
//! with the same prompts and one login to each server.

use std::fs;

use self::Typed::{Code, Passphrase, Password};
use super::{
    agent::Agent,
    secrets::PASSPHRASE,
    security_key::{ECDSA, ED25519, SecurityKey},
    server::{CODE, LOGIN, PASSWORD},
    site::Site,
    wizard::{LOGGED_IN, LOGIN_PAGE, enter_secret, start_in},
};
use crate::shared::session::Session;

/// erin's codes for ssh, `check` and the wizard (RFC 4226, appendix D).
const CODES: [&str; 3] = [CODE, "287082", "359152"];
/// Answers ssh's prompts with the lines of a file, and uses them up.
const ASKPASS: &str = "#!/bin/sh\ngrep -m 1 . ~/answers && sed -i 1d ~/answers\n";
const OTHER_KEY: &str = "ssh-keygen -q -t ed25519 -a 1";

#[derive(Clone, Copy, PartialEq)]
enum Typed {
    Passphrase,
    Password,
    Code,
}

impl Typed {
    fn text(self, client: usize) -> &'static str {
        match self {
            Passphrase => PASSPHRASE,
            Password => PASSWORD,
            Code => CODES[client],
        }
    }
}

#[derive(Default)]
struct Setup<'a> {
    sshd: &'a str,
    /// The settings of a jump host, `etcd-4`, with three nodes behind it.
    jump_host: Option<&'a str>,
    ssh: &'a str,
    security_key: Option<&'static str>,
    /// Commands in the home directory; see [`Site`].
    prepare: &'a str,
    /// What ssh asks for, to reach one node.
    typed: &'a [Typed],
    /// ssh's own connection to the jump host stays open, so quorate has nothing to ask.
    has_master: bool,
}

macro_rules! setups {
    ($($name:ident { $($field:ident: $value:expr),* })*) => {$(
        #[test]
        #[ignore = "needs root and sshd: run scripts/test"]
        fn $name() {
            Setup { $($field: $value,)* ..Setup::default() }.judge();
        }
    )*};
}

setups! {
    a_host_pattern { sshd: "AllowUsers bob", ssh: "Host etcd-* !etcd-9\nUser bob\nIdentityFile ~/key" }
    a_match_block { sshd: "AllowUsers bob", ssh: "Match originalhost etcd-?\nUser bob\nIdentityFile ~/key" }
    an_rsa_key { prepare: "ssh-keygen -q -t rsa -b 2048 -m PEM -N '' -f .ssh/id; cat .ssh/id.pub >server1/authorized" }
    an_ecdsa_key { prepare: "ssh-keygen -q -t ecdsa -N '' -f .ssh/id; cat .ssh/id.pub >server1/authorized" }
    a_key_with_a_passphrase { ssh: "IdentityFile ~/locked", typed: &[Passphrase] }
    a_key_in_the_agent { prepare: "ssh-add -q key" }
    an_ed25519_security_key { security_key: Some(ED25519) }
    an_ecdsa_security_key { security_key: Some(ECDSA) }
    an_rsa_certificate_only_in_the_agent {
        prepare: "ssh-keygen -q -t rsa -b 2048 -N '' -f rsa; ssh-keygen -q -s key -I test -n alice rsa.pub
                  ssh-add -q rsa; echo cert-authority $(cat key.pub) >server1/authorized"
    }
    a_password { sshd: "KbdInteractiveAuthentication no", typed: &[Password] }
    a_password_and_an_unrelated_locked_key {
        prepare: &format!("{OTHER_KEY} -N unrelated -f .ssh/id"), typed: &[Password]
    }
    a_password_and_many_keys_that_are_switched_off {
        ssh: "PubkeyAuthentication no",
        prepare: &format!("for n in $(seq 7); do {OTHER_KEY} -N '' -f $n; ssh-add -q $n; done"),
        typed: &[Password]
    }
    a_preferred_password {
        ssh: "PreferredAuthentications password,publickey\nIdentityFile ~/locked", typed: &[Password]
    }
    a_key_then_a_code {
        sshd: "AuthenticationMethods publickey,keyboard-interactive",
        ssh: "User erin\nIdentityFile ~/key",
        typed: &[Password, Code]
    }
    a_code_then_a_key {
        sshd: "AuthenticationMethods keyboard-interactive,publickey",
        ssh: "User erin\nIdentityFile ~/key",
        typed: &[Password, Code]
    }
    a_password_then_a_key {
        sshd: "AuthenticationMethods password,publickey", ssh: "IdentityFile ~/key", typed: &[Password]
    }
    two_keys {
        sshd: "AuthenticationMethods publickey,publickey",
        ssh: "IdentityFile ~/key\nIdentityFile ~/locked",
        typed: &[Passphrase]
    }
    a_jump_host_with_a_code {
        jump_host: Some("PubkeyAuthentication no"),
        ssh: "IdentityFile ~/key\nHost etcd-4\nUser erin",
        typed: &[Password, Code]
    }
    a_jump_host_with_an_open_master {
        jump_host: Some("PubkeyAuthentication no"),
        ssh: "IdentityFile ~/key\nHost etcd-4\nUser erin\nControlMaster auto\nControlPath ~/%r\nControlPersist 100",
        typed: &[Password, Code],
        has_master: true
    }
}

impl Setup<'_> {
    fn judge(&self) {
        let site = match self.jump_host {
            None => Site::new(&[self.sshd], 1, self.ssh),
            Some(jump_host) => {
                let ssh = format!("{}\nHost * !etcd-4\nProxyJump etcd-4", self.ssh);
                Site::new(&[self.sshd, self.sshd, self.sshd, jump_host], 3, &ssh)
            }
        };
        let _agent = self.security_key.is_none().then(|| Agent::start(&site.file("agent")));
        if let Some(kind) = self.security_key {
            let key = SecurityKey::serve(kind, &site.file("agent"));
            fs::write(site.file("server1/authorized"), key.line()).unwrap();
        }
        site.shell(self.prepare);

        let answers: Vec<_> = self.typed.iter().map(|typed| typed.text(0)).collect();
        fs::write(site.file("answers"), answers.join("\n")).unwrap();
        fs::write(site.file("askpass"), ASKPASS).unwrap();
        site.shell(
            "chmod +x askpass; export SSH_ASKPASS=~/askpass SSH_ASKPASS_REQUIRE=force
             ssh etcd-1 true; [ ! -s answers ]",
        );

        let typed = if self.has_master { &[] } else { self.typed };
        let mut logins = site.count(LOGIN);
        for client in [check, wizard] {
            client(&site, typed);
            for count in logins.iter_mut().rev().skip(self.has_master.into()) {
                *count += 1;
            }
            assert_eq!(site.count(LOGIN), logins);
        }
    }
}

fn check(site: &Site, typed: &[Typed]) {
    let mut session = start_in(site.home.path(), &["check", ".site/", "--plain"]);
    for typed in typed {
        session.wait_for(match typed {
            Passphrase => "Passphrase for",
            Password => "Password for",
            Code => "One-time password",
        });
        session.press(&format!("{}\r", typed.text(1)));
    }
    session.wait_for_exit();
    let output = session.raw_text();
    assert!(!output.contains("cannot be used"), "{output}");
}

/// Keeps the user, and leaves the nodes' password empty.
fn enter_below_password(session: &mut Session, label: &str, secret: &str) {
    session.wait_for(label);
    session.press("\r\r");
    enter_secret(session, label, secret);
}

fn wizard(site: &Site, typed: &[Typed]) {
    // The wizard would look at a cluster that it knows.
    site.shell("rm -rf state .site");
    let has_jump_host = site.servers.len() > 1;
    let mut session = start_in(site.home.path(), &[]);
    session.wait_for("Enter practice");
    session.press("\x1b[B\r");
    session.wait_for("Which machines will run etcd?");
    session.press(if has_jump_host { "etcd-1 etcd-2 etcd-3\r\r" } else { "etcd-1\r\r" });

    for typed in typed {
        match typed {
            Passphrase => enter_below_password(&mut session, "Passphrase", PASSPHRASE),
            Password if has_jump_host => {
                enter_below_password(&mut session, "Jump host password", PASSWORD);
            }
            Password => {
                session.wait_for(LOGIN_PAGE);
                session.press(&format!("\r{PASSWORD}\r"));
            }
            Code => enter_secret(&mut session, "Answer", typed.text(2)),
        }
    }
    session.wait_for(LOGGED_IN);
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_limit_or_the_right_user_is_named() {
    let configs = [
        "GSSAPIAuthentication yes\nAuthenticationMethods gssapi-with-mic",
        "HostbasedAuthentication yes\nAuthenticationMethods hostbased",
        r#"ForceCommand echo 'Please login as the user "debian" rather than the user "root".'"#,
    ];
    let check = Site::new(&configs, 3, "User root\nIdentityFile ~/key").unattended("check");
    for text in ["does not support Kerberos", "does not support host-based", "Set the user debian"]
    {
        assert!(check.contains(text), "{check}");
    }
    assert!(!check.contains("key is wrong") && !check.contains("has to be on"), "{check}");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_smart_card_outside_the_agent_is_named_as_a_limit() {
    let site = Site::new(&["AuthenticationMethods publickey"], 1, "PKCS11Provider ~/card.so");
    let check = site.unattended("check");
    assert!(check.contains("PKCS11Provider only in an agent; load it with ssh-add -s"), "{check}");
    assert!(!check.contains("key is wrong"), "{check}");
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_setting_with_which_only_ssh_accepts_a_new_host_key_is_named() {
    for (option, value) in [
        ("KnownHostsCommand", "/bin/cat ~/server1/known_hosts"),
        ("StrictHostKeyChecking", "accept-new"),
    ] {
        let site = Site::new(&[""], 1, &format!("IdentityFile ~/key\n{option} {value}"));
        site.shell(": >.ssh/known_hosts");
        let check = site.unattended("check");
        assert!(check.contains(option), "{check}");
        site.shell("ssh etcd-1 true");
    }
}

#[test]
#[ignore = "needs root and sshd: run scripts/test"]
fn a_member_with_a_password_can_be_the_jump_host_of_the_others() {
    let site = Site::new(&[""; 3], 3, "Host etcd-2 etcd-3\nProxyJump etcd-1");
    site.shell("rm -r .site");
    let mut session = start_in(site.home.path(), &[]);
    session.wait_for("Enter practice");
    session.press("\x1b[B\r");
    session.wait_for("Which machines will run etcd?");
    session.press("etcd-1 etcd-2 etcd-3\r\r");
    session.wait_for(LOGIN_PAGE);
    session.press(&format!("\r{PASSWORD}\r"));

    // Its first login is either its own, or that on the way to another member.
    let field = "▸ Jump host password";
    session.wait_until("a login", 1, |screen| screen.contains(LOGGED_IN) || screen.contains(field));
    if session.text().contains(field) {
        enter_secret(&mut session, "Jump host password", PASSWORD);
    }
    session.wait_for(LOGGED_IN);
    assert_eq!(site.count(LOGIN), [1; 3]);
}
