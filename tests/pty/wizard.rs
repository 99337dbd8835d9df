//! Tests of the wizard in a pty, without machines.

use std::{
    fs,
    net::Ipv4Addr,
    os::unix::fs::PermissionsExt,
    path::Path,
    process::{Command, Stdio},
};

use openssl::{
    asn1::{Asn1Integer, Asn1Time},
    bn::BigNum,
    error::ErrorStack,
    hash::MessageDigest,
    nid::Nid,
    pkcs12::Pkcs12,
    pkey::{PKey, Private},
    x509::{X509, X509Name, X509NameRef, X509Req, extension::BasicConstraints},
};
use quorate::pki::{Authority, Pair, Subject};
use tempfile::TempDir;

use crate::shared::session::{
    Session,
    isolation::{self, program},
};

const CERTIFICATES: &str = "Use my files";
const PURPOSE: &str = "What is the cluster for?";

/// A home directory with an ssh configuration and quorate's state.
struct Home(TempDir);

impl Home {
    /// Defines three host aliases, all of which refuse connections.
    fn new() -> Self {
        let home = Self(tempfile::tempdir().expect("a directory"));
        let ssh = home.path(".ssh");
        fs::create_dir_all(&ssh).expect("a directory");
        fs::create_dir_all(home.path("bin")).expect("a directory");
        let host = |(name, last)| format!("Host {name}\n  HostName 127.0.9.{last}\n");
        let config: String = [("etcd-a", 1), ("etcd-b", 2), ("etcd-c", 3)].map(host).concat();
        // On port 22, this computer may have an sshd of its own.
        fs::write(home.path(".ssh/config"), config + "Host *\n  Port 1\n").expect("a file");
        // ssh finds its configuration through the password database, and ignores HOME.
        let wrapper = home.path("bin/ssh");
        let script = "#!/bin/sh\nexec /usr/bin/ssh -F \"$HOME/.ssh/config\" \"$@\"\n";
        fs::write(&wrapper, script).expect("a file");
        fs::set_permissions(&wrapper, fs::Permissions::from_mode(0o755)).expect("a mode");
        home
    }

    fn path(&self, name: &str) -> String {
        self.0.path().join(name).display().to_string()
    }

    fn open(&self, arguments: &[&str], size: (u16, u16)) -> Session {
        let path = format!("{}:{}", self.path("bin"), std::env::var("PATH").unwrap_or_default());
        let home = self.path("");
        let environment = [
            ("HOME", home.as_str()),
            ("cd", home.as_str()),
            ("PATH", path.as_str()),
            ("QUORATE_STATE", &self.path("state")),
        ];
        Session::start_with_env(&program(), arguments, size, &environment)
    }

    fn open_nodes(&self, size: (u16, u16)) -> Session {
        let mut session = self.open(&[], size);
        session.wait_for("Enter practice");
        session.press("\x1b[B\r");
        session.wait_for("Which machines will run etcd?");
        session
    }
}

/// Answers the question about machines that do not answer, until the Certificates page opens.
pub(crate) fn continue_without_machines(session: &mut Session) {
    const QUESTION: &str = "Continue without th";
    loop {
        session.wait_until("the question, or the next page", 1, |screen| {
            screen.contains(QUESTION) || screen.contains(CERTIFICATES)
        });
        if !session.text().contains(QUESTION) {
            return;
        }
        session.choose("\x1b[B", "▸ Continue anyway");
        session.press("\r");
        session.wait_until_gone("▸ Continue anyway");
    }
}

/// Types host aliases without a pause, saves the file, and fails to connect. The answers must survive going back
/// and quitting.
#[test]
fn from_nothing_to_a_cluster_file_and_back() {
    let home = Home::new();
    let mut session = home.open_nodes((80, 24));
    session.press("etcd-a\retcd-b\retcd-c\r\r");
    continue_without_machines(&mut session);
    session.press("\r");
    session.wait_for(PURPOSE);
    session.press("\t\t\r");
    session.wait_for("Release from");
    // The folder is derived from the name.
    session.press("x\r");
    session.wait_for("./x");
    session.press("\x1b");
    session.wait_for(PURPOSE);
    session.press("\r");
    session.wait_for("cannot be used");
    let text = fs::read_to_string(home.path("x/cluster.toml")).expect("it is saved");
    for line in ["name = \"x\"", "address = \"127.0.9.2\"", "ssh_host = \"etcd-b\""] {
        assert!(text.contains(line), "{line}: {text}");
    }
    let key = fs::metadata(home.path("x/kubernetes-key.pem")).expect("a key is made");
    assert_eq!(key.permissions().mode() & 0o077, 0, "others may not read it");
    session.press("\x1b");
    session.wait_for(PURPOSE);
    session.press("\x1b");
    session.wait_for(CERTIFICATES);
    session.press("\x1b");
    session.wait_for("How do you log in?");
    session.press("\x1b");
    session.wait_for("etcd-a   127.0.9.1");
    session.press("\x03");
    let (code, screen) = session.wait_for_exit();
    assert_eq!(code, 0);
    assert!(screen.contains("Your answers for x are saved"), "{screen}");
    session.assert_terminal_restored();

    let mut session = home.open(&[], (120, 40));
    session.wait_for("▸ Continue x");
    session.wait_for("checked, no changes yet");
    session.press("\r");
    session.wait_for("etcd-a   127.0.9.1");
    session.press("\x03");
    assert_eq!(session.wait_for_exit().0, 0);
    session.assert_terminal_restored();
}

/// Another cluster file in the folder is asked about, and kept under a dated name.
#[test]
fn promise_4_nothing_is_deleted_another_cluster_file_is_moved_aside() {
    let home = Home::new();
    fs::create_dir(home.path("etcd")).expect("a directory");
    fs::write(home.path("etcd/cluster.toml"), "# mine\n").expect("a file");
    let mut session = home.open_nodes((80, 24));
    session.press("\x1b[200~etcd-a\netcd-b\netcd-c\x1b[201~");
    for address in ["127.0.9.1", "127.0.9.2", "127.0.9.3"] {
        session.wait_for(address);
    }
    session.press("\r");
    continue_without_machines(&mut session);
    session.press("\r");
    session.wait_for(PURPOSE);
    session.press("\r");
    session.wait_for("There is already a cluster file");
    assert_eq!(fs::read_to_string(home.path("etcd/cluster.toml")).expect("it"), "# mine\n");
    session.press("\x1b[B\r");
    session.wait_for("cannot be used");
    let files = fs::read_dir(home.path("etcd")).expect("a directory").flatten();
    let aside = files.map(|file| file.path()).find(|path| {
        path.file_name().is_some_and(|name| name.to_string_lossy().starts_with("cluster.toml.2"))
    });
    let aside = fs::read_to_string(aside.expect("it got a dated name")).expect("it");
    assert_eq!(aside, "# mine\n");
    session.press("q");
    session.wait_for_exit();
    session.assert_terminal_restored();
}

#[test]
fn a_killed_wizard_keeps_the_answers() {
    let home = Home::new();
    let mut session = home.open_nodes((80, 24));
    session.press("\x1b[200~n1 127.0.9.7\r\x1b[201~");
    session.wait_for("127.0.9.7");
    session.signal(rustix::process::Signal::TERM);
    session.wait_for_exit();
    session.assert_terminal_restored();
    let mut session = home.open(&[], (80, 24));
    session.wait_for("▸ Continue etcd");
    session.press("\r");
    session.wait_for("n1     127.0.9.7");
    session.press("\x03");
    session.wait_for_exit();
    session.assert_terminal_restored();
}

/// Without a terminal, or with `--plain` or `--json`, quorate prints a short usage message.
#[test]
fn without_a_terminal_the_usage_is_printed() {
    let state = tempfile::tempdir().expect("a directory");
    for arguments in [&[][..], &["--plain"], &["--json"]] {
        let output = isolation::command(program(), &state)
            .args(arguments)
            .stdin(Stdio::null())
            .output()
            .expect("it starts");
        assert_eq!(output.status.code(), Some(2), "{arguments:?}");
        let says = String::from_utf8_lossy(&output.stderr);
        assert!(says.contains("starts the wizard") && says.contains("quorate up"), "{says}");
        assert_eq!(output.stdout.is_empty(), arguments != ["--json"]);
    }
}

/// Reading a pipe without a writer never ends. `benches/terminal` has the time limit.
#[test]
fn the_first_frame_does_not_wait_for_the_ssh_configuration() {
    let home = Home::new();
    let config = home.path(".ssh/config");
    fs::remove_file(&config).expect("removed");
    assert!(Command::new("mkfifo").arg(config).status().expect("mkfifo starts").success());

    home.open(&[], (80, 24)).wait_for_raw("Welcome", 1);
}

/// Issues a certificate with the required names if `right`, or else with a template's names.
fn issue_certificate(ca: &Authority, name: &str, last: u8, right: bool) -> Pair {
    let full = format!("{name}.icc.example");
    let loopback = Ipv4Addr::LOCALHOST;
    let (dns, ips) = if right {
        let node_ip = Ipv4Addr::new(127, 0, 9, last);
        (vec![name.to_owned(), "localhost".to_owned()], vec![node_ip.into(), loopback.into()])
    } else {
        (vec![full.clone()], Vec::new())
    };
    let now = jiff::Timestamp::now().as_second();
    ca.issue(&Subject { common_name: full, dns, ips }, now, 365).expect("a pair")
}

/// Signs a CSR as a CA team would. Returns the certificate, its intermediate and a new root in one
/// file.
fn sign_request(request: &[u8]) -> Result<Vec<u8>, ErrorStack> {
    let named = |text: &str| {
        let mut name = X509Name::builder()?;
        name.append_entry_by_nid(Nid::COMMONNAME, text)?;
        Ok::<_, ErrorStack>(name.build())
    };
    let begun = |serial: u32, name: &X509NameRef, issuer: &X509NameRef| {
        let mut cert = X509::builder()?;
        cert.set_version(2)?;
        let serial = BigNum::from_u32(serial)?;
        let serial = Asn1Integer::from_bn(&serial)?;
        cert.set_serial_number(&serial)?;
        cert.set_subject_name(name)?;
        cert.set_issuer_name(issuer)?;
        let [from, to] = [Asn1Time::days_from_now(0)?, Asn1Time::days_from_now(200)?];
        cert.set_not_before(&from)?;
        cert.set_not_after(&to)?;
        Ok::<_, ErrorStack>(cert)
    };
    let (root_key, between_key) = (PKey::generate_ed25519()?, PKey::generate_ed25519()?);
    let (root_name, between_name) = (named("ICC root 2")?, named("ICC issuing CA")?);
    let authority = |serial, name, key: &PKey<Private>| {
        let mut cert = begun(serial, name, &root_name)?;
        cert.set_pubkey(key)?;
        cert.append_extension(BasicConstraints::new().critical().ca().build()?)?;
        cert.sign(&root_key, MessageDigest::null())?;
        cert.build().to_pem()
    };
    let root = authority(1, &root_name, &root_key)?;
    let between = authority(2, &between_name, &between_key)?;
    let request = X509Req::from_pem(request)?;
    let mut leaf = begun(3, request.subject_name(), &between_name)?;
    let key = request.public_key()?;
    leaf.set_pubkey(&key)?;
    for extension in request.extensions()? {
        leaf.append_extension(extension)?;
    }
    leaf.sign(&between_key, MessageDigest::null())?;
    Ok([leaf.build().to_pem()?, between, root].concat())
}

/// The folder has one encrypted file and one unusable certificate. The wizard writes a CSR, and
/// pairs the signed certificate with the CSR's key.
#[test]
fn certificates_are_imported_and_missing_ones_requested() {
    let home = Home::new();
    fs::create_dir(home.path("icc")).expect("a directory");
    let write = |name: &str, bytes: &[u8]| {
        let path = home.path(&format!("icc/{name}"));
        fs::write(&path, bytes).expect("a file");
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).expect("a mode");
    };
    let now = jiff::Timestamp::now().as_second();
    let ca = Authority::new("ICC root", now, 3650).expect("a CA");
    write("root.crt", &ca.cert_pem().expect("PEM"));
    let a = issue_certificate(&ca, "etcd-a", 1, true);
    write("one.crt", &a.cert_pem);
    write("one.key", a.key_pem.reveal());
    let b = issue_certificate(&ca, "etcd-b", 2, true);
    let cert = X509::from_pem(&b.cert_pem).expect("PEM");
    let key = PKey::private_key_from_pem(b.key_pem.reveal()).expect("a key");
    let store = Pkcs12::builder().cert(&cert).pkey(&key).build2("geheim").expect("a store");
    write("two.p12", &store.to_der().expect("DER"));
    let c = issue_certificate(&ca, "etcd-c", 3, false);
    write("three.pem", &[c.cert_pem.as_slice(), c.key_pem.reveal()].concat());

    let mut session = home.open_nodes((80, 24));
    session.press("\x1b[200~etcd-a\retcd-b\retcd-c\x1b[201~");
    for address in ["127.0.9.1", "127.0.9.2", "127.0.9.3"] {
        session.wait_for(address);
    }
    session.press("\r");
    continue_without_machines(&mut session);
    session.press("\x1b[B\r");
    session.wait_for("Which folder");
    session.press("~/i\t");
    session.wait_for("~/icc/");
    session.press("\r");
    session.wait_for("two.p12");
    session.press("falsch\r");
    session.wait_for("That did not work.");
    session.press("geheim\r");
    session.wait_for("1 root, 3 certificates, 3 keys");
    session.wait_for("etcd-c is valid for etcd-c.icc.example, not for");
    session.wait_for("of 24 checks failed");
    session.press("\t\t\t\t");
    session.wait_for("Enter write request");
    session.press("\r");
    session.wait_for("are in ./etcd/requests");
    let requests = fs::read_dir(home.path("etcd/requests")).expect("it is there");
    let mut names: Vec<_> =
        requests.flatten().map(|file| file.file_name().to_string_lossy().into_owned()).collect();
    names.sort();
    // The `.gitignore` keeps the key out of version control.
    assert_eq!(names, [".gitignore", "etcd-c-key.pem", "etcd-c.csr", "mail-to-the-CA-team.txt"]);

    // The CA returns no key. The key is next to the CSR.
    let request = fs::read(home.path("etcd/requests/etcd-c.csr")).expect("the request");
    write("answer.pem", &sign_request(&request).expect("a bundle"));
    session.choose("\t", "▸ Read again");
    session.press("\r");
    // The passphrase was asked once.
    session.wait_for("All 24 checks passed");
    session.wait_for("Found in ./etcd/requests, with the requests: etcd-c-key.pem.");
    session.press("\r");
    session.wait_for(PURPOSE);
    session.press("\r");
    session.wait_for("cannot be used");
    let text = fs::read_to_string(home.path("etcd/cluster.toml")).expect("it is saved");
    assert!(text.contains("key = \"{member}-key.pem\""), "{text}");
    let key = fs::read(home.path("etcd/etcd-c-key.pem")).expect("it is written");
    let key = PKey::private_key_from_pem(&key).expect("a key without a passphrase");
    let known = fs::read(home.path("etcd/requests/etcd-c-key.pem")).expect("it stays there");
    let known = PKey::private_key_from_pem(&known).expect("a key");
    assert!(key.public_eq(&known), "the key of the new certificate");
    let chain = fs::read(home.path("etcd/etcd-c.pem")).expect("it is written");
    assert_eq!(X509::stack_from_pem(&chain).expect("PEM").len(), 2, "with its intermediate");
    session.press("\x1b");
    session.wait_for(PURPOSE);
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
    session.assert_terminal_restored();
}

/// Release 0.1 stored clusters, their last runs, and an unfinished wizard.
#[test]
fn what_an_older_release_stored_is_on_the_first_page() {
    let home = Home::new();
    let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.1");
    let copy = |from: &str, to: &str| {
        let copied =
            Command::new("cp").arg("-r").arg(stored.join(from)).arg(home.path(to)).status();
        assert!(copied.expect("cp starts").success(), "{from}");
    };
    copy("state", "state");
    copy("drafts/certificates.json", "state/wizard.json");
    for name in ["practice", "kubernetes"] {
        copy(name, name);
        let file = home.path(&format!("{name}/cluster.toml"));
        fs::write(home.path(&format!("state/clusters/{name}")), file).expect("a file");
    }
    let mut session = home.open(&[], (100, 30));
    let line = |words: [&'static str; 2]| {
        move |screen: &str| screen.lines().any(|line| words.iter().all(|word| line.contains(word)))
    };
    // The practice machines are recognized, and are off.
    session.wait_until("practice", 1, line(["practice ", "switched off"]));
    session.wait_until("the last run on a cluster", 1, line(["kubernetes ", "no changes yet"]));
    session.wait_until("the wizard's answers", 1, line(["icc-etcd ", "2 of 4"]));
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);
    session.assert_terminal_restored();
}

#[test]
fn deleted_practice_machines_are_not_listed_but_a_missing_cluster_file_is() {
    let home = Home::new();
    let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.1/state");
    let copied = Command::new("cp").arg("-r").arg(stored).arg(home.path("state")).status();
    assert!(copied.expect("cp starts").success());
    for name in ["practice", "kubernetes"] {
        let file = home.path(&format!("{name}/cluster.toml"));
        fs::write(home.path(&format!("state/clusters/{name}")), file).expect("a file");
    }
    let mut session = home.open(&[], (100, 30));
    session.wait_until("only the real cluster", 1, |screen| {
        let missing: Vec<_> =
            screen.lines().filter(|line| line.contains("file is missing")).collect();
        matches!(missing[..], [line] if line.contains("kubernetes"))
            && !screen.contains("reading its")
    });
}

#[test]
fn the_page_names_a_jump_host_that_a_pattern_of_addresses_sets() {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let jump = listener.local_addr().expect("an address");
    let home = Home::new();
    let config = format!("Host 127.0.9.*\n  ProxyJump {jump}\n");
    fs::write(home.path(".ssh/config"), config).expect("a file");

    let mut session = home.open_nodes((120, 40));
    session.press("\x1b[200~[etcd]\n7 ansible_host=127.0.9.1\x1b[201~");
    let port = jump.port().to_string();
    session.wait_until("the jump host", 1, |screen| {
        screen
            .lines()
            .filter_map(|line| line.split_once("ProxyJump: "))
            .any(|(_, host)| host.contains(&port))
    });
}
