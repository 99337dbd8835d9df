//! On the user's own servers, running needs a confirmation, and nothing changes before it.

use std::{fs, os::unix::fs::PermissionsExt, path::Path};

use tempfile::TempDir;

use crate::{
    shared::session::Session,
    support::lab::{Lab, NODES, program},
};

const DOWN: &str = "\x1b[B";
const LEFT: &str = "\x1b[D";

/// Creates a home directory whose ssh configuration has an alias for each machine.
pub(super) fn home(lab: &Lab) -> TempDir {
    let home = TempDir::new().expect("a home");
    let path = |name: &str| home.path().join(name);
    fs::create_dir(path(".ssh")).expect("a folder");
    fs::create_dir(path("bin")).expect("a folder");
    let login = format!(
        "Host icc-etcd-*\n  User root\n  IdentityFile {}\n  IdentitiesOnly yes\n  \
         UserKnownHostsFile {}\n",
        lab.dir().join("id_ed25519").display(),
        lab.dir().join("known_hosts").display()
    );
    let host = |node| format!("Host {node}\n  HostName {}\n", lab.address(node));
    let config = login + &NODES.map(host).concat();
    fs::write(path(".ssh/config"), config).expect("a file");
    // ssh finds its configuration through the password database, and ignores HOME.
    let ssh = path("bin/ssh");
    let script = "#!/bin/sh\nexec /usr/bin/ssh -F \"$HOME/.ssh/config\" \"$@\"\n";
    fs::write(&ssh, script).expect("a file");
    fs::set_permissions(&ssh, fs::Permissions::from_mode(0o755)).expect("a mode");
    home
}

pub(super) fn wizard(home: &Path) -> Session {
    let path = std::env::var("PATH").unwrap_or_default();
    let path = format!("{}:{path}", home.join("bin").display());
    let (state, home) = (home.join("state").display().to_string(), home.display().to_string());
    let environment = [
        ("HOME", home.as_str()),
        ("cd", home.as_str()),
        ("PATH", path.as_str()),
        ("QUORATE_STATE", state.as_str()),
    ];
    Session::start_with_env(&program(), &[], (80, 24), &environment)
}

/// Selects Continue, and waits for the text `page`.
pub(super) fn continue_to(session: &mut Session, page: &str) {
    // The selection stops at the last item.
    for _ in 0..8 {
        session.press(DOWN);
    }
    session.wait_for("▸ Continue");
    session.press("\r");
    session.wait_longer(page, 3);
}

/// The proposed token has the cluster's new name and the year; what was typed comes after it.
fn shows_custom_token(screen: &str) -> bool {
    let mut words = screen.split_whitespace();
    words.any(|word| word.starts_with("icc-etcdx-2") && word.ends_with("-mine"))
}

pub(crate) fn promise_3_on_own_machines_enter_alone_never_starts_the_run(lab: &Lab) {
    lab.run_on_all("rm /root/*.pem\n");
    let (home, before) = (home(lab), lab.fingerprints());
    let mut session = wizard(home.path());
    session.wait_for("Enter practice");
    session.press(DOWN);
    session.wait_for("▸ Set up your own servers");
    session.press("\r");
    for node in NODES {
        session.wait_for(&lab.address(node));
    }
    session.wait_until("five machines that were tried", 3, |screen| {
        let words = |row: &str| row.split_whitespace().collect::<Vec<_>>().join(" ");
        screen.lines().filter(|l| words(l).ends_with("✓ root ✓ root Deb 12 │")).count()
            == NODES.len()
    });
    // Enter values that differ from the defaults.
    continue_to(&mut session, "Without a folder, quorate creates");
    continue_to(&mut session, "Data directory");
    session.press("icc-etcdx\r");
    session.wait_for("./icc-etcdx");
    session.press(&format!("{DOWN}{DOWN}icc-etcdx-2026-mine\r"));
    session.wait_until("a token of one's own", 1, shows_custom_token);
    session.choose(DOWN, "▸ Version");
    session.choose("\x1b[C", "[Debian's package]");
    continue_to(&mut session, "▸ Run all steps");
    assert!(session.text().contains("READY  no changes yet"), "{}", session.text());

    // Running needs a confirmation, which is not preselected.
    for cancel_key in ["\r", "\x1b"] {
        session.press("\r");
        session.wait_for("Change these machines now?");
        session.wait_for("▸ Cancel");
        session.press(cancel_key);
        session.wait_until("the review again", 1, |screen| {
            screen.contains("▸ Run all steps") && !screen.contains("Change these machines now?")
        });
    }

    // Going back keeps all answers.
    session.press(LEFT);
    session.wait_for("▸ Save the plan");
    session.press(LEFT);
    session.wait_for("▸ Back");
    session.press("\r");
    session.wait_for("Saved in        ./icc-etcdx");
    assert!(shows_custom_token(&session.text()), "{}", session.text());
    session.press("\x1b");
    session.wait_for("Without a folder, quorate creates");
    session.press("\x1b");
    for node in NODES {
        session.wait_for(&format!("{node}   {}", lab.address(node)));
    }
    for page in ["Without a folder, quorate creates", "Data directory", "▸ Run all steps"] {
        continue_to(&mut session, page);
    }
    session.press("q");
    session.wait_for_exit();
    session.assert_terminal_restored();
    assert_eq!(lab.fingerprints(), before);
}
