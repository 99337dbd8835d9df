//! The failure page on practice machines: copying from other nodes, and undo.

use std::{
    collections::HashSet,
    fs,
    net::Ipv4Addr,
    path::{Path, PathBuf},
};

use quorate::logic::record::{Event, TaskOutcome};
use tempfile::TempDir;

use crate::{
    shared::session::Session,
    support::{
        lab::{Lab, program},
        proxy::{MIRROR, Proxy},
        run::{events, read_run_log, task_outcomes},
        screen::{DOWN, LEFT},
    },
};

/// The timeout factor for a whole step on a busy computer.
const STEP_TIMEOUT_FACTOR: u32 = 12;
/// The node that the tests break.
const BROKEN_NODE: &str = "icc-etcd-3";

/// Points apt at an unreachable mirror.
const NO_MIRROR: &str = "\
echo 'deb http://127.0.0.1/debian bookworm main' >/etc/apt/sources.list
rm -rf /var/lib/apt/lists/*
";
/// Restores the machines' original apt source.
const RESTORE_MIRROR: &str =
    "echo 'deb [trusted=yes] file:/srv/quorate/repo ./' >/etc/apt/sources.list\n";

/// Runs all steps until a node fails. Logs and saved files go to `folder`.
fn run_until_failure(lab: &Lab, folder: &Path) -> Session {
    let program = &program();
    let folder = folder.display().to_string();
    let environment = [("QUORATE_STATE", folder.as_str()), ("cd", folder.as_str())];
    let mut session =
        Session::start_with_env(program, &["up", &lab.file()], (80, 24), &environment);
    session.wait_longer("Enter guided", STEP_TIMEOUT_FACTOR);
    session.press(LEFT);
    session.answer("▸ Run all steps", "\r");
    session.wait_longer("Enter try again", STEP_TIMEOUT_FACTOR);
    session
}

/// Waits for the run to finish, and returns its events.
fn wait_for_success(mut session: Session, folder: &Path) -> Vec<Event> {
    session.wait_longer("Your cluster is up.", STEP_TIMEOUT_FACTOR);
    session.press("q");
    let (code, screen) = session.wait_for_exit();
    assert_eq!(code, 0, "{screen}");
    session.assert_terminal_restored();
    events(&read_run_log(folder))
}

/// Lists the files in `folder` recursively.
fn files(folder: &Path) -> Vec<PathBuf> {
    let entries = fs::read_dir(folder).expect("a folder").flatten().map(|entry| entry.path());
    entries.flat_map(|path| if path.is_dir() { files(&path) } else { vec![path] }).collect()
}

/// Asserts that no file in `folder` contains part of a private key, in raw, hex or PEM form.
fn assert_no_key_in(lab: &Lab, folder: &Path) {
    let files = files(folder);
    assert!(!files.is_empty());
    let hex = |bytes: &[u8]| bytes.iter().map(|b| format!("{b:02x}")).collect::<String>();
    for name in ["ca-key.pem", "kubernetes-key.pem"] {
        let text = fs::read_to_string(lab.dir().join(name)).expect("a key");
        let lines: Vec<_> = text.lines().filter(|line| !line.starts_with("-----")).collect();
        let key = openssl::base64::decode_block(&lines.concat()).expect("base64");
        let raw: HashSet<_> = key.windows(16).map(<[u8]>::to_vec).collect();
        let digits = hex(&key).into_bytes();
        let digits: HashSet<_> = digits.windows(32).map(<[u8]>::to_vec).collect();
        // The last line is the public part, which a certificate has too.
        let (_, secret) = lines.split_last().expect("lines");
        assert!(!secret.is_empty());
        for path in &files {
            let bytes = fs::read(path).expect("a file");
            let lower = bytes.to_ascii_lowercase();
            let told = String::from_utf8_lossy(&bytes);
            let seen = bytes.windows(16).any(|window| raw.contains(window))
                || lower.windows(32).any(|window| digits.contains(window))
                || secret.iter().any(|line| told.contains(line));
            assert!(!seen, "{name} is seen in {}", path.display());
        }
    }
}

pub(crate) fn packages_are_copied_from_another_node_and_the_cluster_is_up(lab: &Lab) {
    lab.run_on(BROKEN_NODE, NO_MIRROR);
    let folder = TempDir::new().expect("a folder");
    let mut session = run_until_failure(lab, folder.path());
    session.wait_for("13 MB over SSH, checked against apt");
    let copied = session.text().matches("Copy ").count();
    assert_eq!(copied, 1, "no file is lacked: {}", session.text());
    session.pick(DOWN, "Copy packages from icc-etcd-");
    let events = wait_for_success(session, folder.path());
    let changed: Vec<_> = task_outcomes(&events)
        .into_iter()
        .filter(|(_, outcome)| *outcome == TaskOutcome::Changed)
        .map(|(task, _)| task)
        .collect();
    for name in ["take-etcd-server", "take-etcd-client", "packages", "release"] {
        let task = format!("{BROKEN_NODE} install.{name}");
        assert_eq!(changed.iter().filter(|t| **t == task).count(), 1, "{task}: {changed:?}");
    }
    let lent: Vec<_> = changed.iter().filter(|task| task.ends_with("install.lend")).collect();
    assert!(lent.len() == 1 && !lent[0].starts_with(BROKEN_NODE), "one donor: {lent:?}");
    let alike = lab.run_on_all(
        "dpkg-query -W -f '${Package} ${Version} ${Status}\\n' etcd-server etcd-client\n\
         dpkg -V etcd-server etcd-client; systemctl is-enabled etcd; systemctl is-active etcd\n\
         ls -d /var/tmp/quorate* /tmp/quorate* 2>/dev/null || :\n",
    );
    assert!(alike.values().all(|says| says == &alike[BROKEN_NODE]), "{alike:?}");
    assert_eq!(lab.run_on(BROKEN_NODE, "ls /var/lib/apt/lists | grep -c Packages || :\n"), "0");
    assert_no_key_in(lab, folder.path());
    let again = lab.quorate(&["up", &lab.file(), "--json", "--yes"]);
    let again = task_outcomes(&again.assert_exit(0).events());
    assert!(again.iter().all(|(_, outcome)| *outcome == TaskOutcome::Unchanged), "{again:?}");
}

/// An address of the machines' network.
fn lab_address(lab: &Lab, host: u8) -> Ipv4Addr {
    let subnet: Ipv4Addr = lab.subnet().parse().expect("a subnet");
    let [a, b, c, _] = subnet.octets();
    Ipv4Addr::new(a, b, c, host)
}

/// The proxy's user name.
const USER: &str = "ops";
const PASSWORD: &str = "sesame/0pen@all";

pub(crate) fn a_missing_proxy_is_copied_from_the_other_nodes(lab: &Lab) {
    let bridge = lab_address(lab, 1);
    let repo = lab.dir().join(format!("image/{}/srv/quorate/repo", lab.release()));
    let proxy = Proxy::start(bridge, &format!("{USER}:{PASSWORD}"), repo);
    let escaped = PASSWORD.replace('/', "%2f").replace('@', "%40");
    let says = format!(
        "// for all\nAcquire::http::Proxy \"http://{USER}:{escaped}@{}/\";\n",
        proxy.address
    );
    let sources = format!(
        "echo 'deb [trusted=yes] http://{MIRROR}/ ./' >/etc/apt/sources.list\n\
         rm -rf /var/lib/apt/lists/*\n"
    );
    let write = format!(
        "umask 027; cat >/etc/apt/apt.conf.d/95proxy <<'EOF'\n{says}EOF\n\
         chgrp adm /etc/apt/apt.conf.d/95proxy\n"
    );
    lab.run_on_all(&sources);
    lab.nodes()
        .into_iter()
        .filter(|node| *node != BROKEN_NODE)
        .for_each(|node| drop(lab.run_on(node, &write)));

    let folder = TempDir::new().expect("a folder");
    let mut session = run_until_failure(lab, folder.path());
    assert!(session.text().contains("95proxy"), "it is named: {}", session.text());
    session.pick(DOWN, "Copy 95proxy from icc-etcd-");
    session.wait_for("Write this file?");
    let shown = session.text();
    assert!(shown.contains(&format!("http://…@{}/", proxy.address)), "{shown}");
    assert!(shown.contains("root:adm 640"), "{shown}");
    session.pick(DOWN, "Write it and try again");
    session.wait_longer("Your cluster is up.", STEP_TIMEOUT_FACTOR);
    let raw = session.raw_text();
    wait_for_success(session, folder.path());
    let file = "cd /etc/apt/apt.conf.d; stat -c '%n %U:%G %a' * .95* 2>/dev/null; cat 95proxy\n";
    let alike = lab.run_on_all(file);
    assert!(alike.values().all(|text| text == &alike["icc-etcd-1"]), "{alike:?}");
    assert!(alike[BROKEN_NODE].contains("95proxy root:adm 640"), "{alike:?}");
    let to_odd = format!("{} etcd-server_", lab.address(BROKEN_NODE));
    assert!(proxy.served().iter().any(|line| line.starts_with(&to_odd)), "{:?}", proxy.served());
    let content = openssl::base64::encode_block(says.as_bytes());
    let login = openssl::base64::encode_block(format!("{USER}:{PASSWORD}").as_bytes());
    for told in [read_run_log(folder.path()), raw] {
        for secret in [PASSWORD, &escaped, &content, &login, "sesame"] {
            assert!(!told.contains(secret), "{secret} is told");
        }
    }
    lab.run_on_all(&format!("{RESTORE_MIRROR}rm /etc/apt/apt.conf.d/95proxy; apt-get update -q\n"));
}

pub(crate) fn a_failed_setup_is_undone_and_its_support_bundle_has_no_key(lab: &Lab) {
    lab.run_on(BROKEN_NODE, NO_MIRROR);
    // A unit's state: enabled or not, up or not, masked or not.
    let units = "systemctl is-active etcd || :; systemctl is-enabled etcd 2>/dev/null | grep -x enabled || :\n\
                 ls /etc/systemd/system | grep etcd || :\n";
    let before = lab.run_on_all(units);
    let folder = TempDir::new().expect("a folder");
    let mut session = run_until_failure(lab, folder.path());
    session.press("b");
    session.wait_for("Support bundle saved: ");
    let bundle = fs::read_dir(folder.path()).expect("a folder").flatten().map(|e| e.path());
    let bundle = bundle.filter(|path| path.to_string_lossy().contains("quorate-help-practice-"));
    let bundle: Vec<_> = bundle.collect();
    let [bundle] = bundle.as_slice() else { panic!("one bundle: {bundle:?}") };
    let events = events(&fs::read_to_string(bundle.join("run.ndjson")).expect("a log"));
    assert!(events.iter().any(|event| matches!(event, Event::Judged { .. })), "to its verdict");
    assert_no_key_in(lab, bundle);

    session.pick(DOWN, "Undo everything");
    session.answer("To confirm, type practice", "practise\r");
    session.answer("That is not practice.", "\x7f\x7fce\r");
    // After the undo, the review opens again.
    session.wait_longer("READY  no changes yet", STEP_TIMEOUT_FACTOR);
    session.wait_longer("Enter guided", STEP_TIMEOUT_FACTOR);
    session.press("q");
    let (code, screen) = session.wait_for_exit();
    assert_eq!(code, 130, "nobody said go again: {screen}");
    session.assert_terminal_restored();
    let packages = lab.run_on_all(
        "dpkg-query -W -f '${Status}\\n' etcd-server etcd-client 2>/dev/null | sort -u\n",
    );
    for (node, says) in &packages {
        let wanted = if *node == BROKEN_NODE { "" } else { "install ok installed" };
        assert_eq!(says, wanted, "{node}: packages stay");
    }
    assert_eq!(lab.run_on_all(units), before);
    let made = lab.run_on_all("ls /etc/etcd/*.pem /etc/profile.d/etcdctl.sh 2>/dev/null; grep -s ^ETCD_ /etc/default/etcd || :\n");
    assert!(made.values().all(String::is_empty), "{made:?}");
    let aside = lab.run_on_all("ls /etc/etcd | sed 's/[.]2[0-9TZ]*Z$/ aside/'\n");
    for (node, names) in aside {
        assert_eq!(names, "ca.pem aside\nkubernetes.pem aside", "{node}: only the key is deleted");
    }
    assert_no_key_in(lab, folder.path());
    lab.run_on(BROKEN_NODE, &format!("{RESTORE_MIRROR}apt-get update -q\n"));
    lab.quorate(&["up", &lab.file(), "--plain", "--yes"])
        .assert_exit(0)
        .assert_prints("practice is healthy");
}
