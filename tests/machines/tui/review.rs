//! On the user's own servers, running needs a confirmation, and nothing changes before it.

use std::{fs, os::unix::fs::PermissionsExt, path::Path};

use tempfile::TempDir;

use super::terminal::PAGE_DOWN;
use crate::{
    shared::session::Session,
    support::{
        lab::{Lab, NODES, program},
        screen::{ESC, RIGHT},
        wizard::{
            CERTIFICATES_PAGE, ETCD_PAGE, LOGIN_PAGE, NODES_PAGE, SETTINGS_PAGE, change_settings,
            continue_to, walk_to_etcd_page,
        },
    },
};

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

pub(crate) fn promise_3_on_own_machines_enter_alone_never_starts_the_run(lab: &Lab) {
    lab.run_on_all("rm /root/*.pem\n");
    let (home, before) = (home(lab), lab.fingerprints());
    let mut session = wizard(home.path());
    walk_to_etcd_page(&mut session, &NODES.join("\r"));
    let settings = [("Name", "icc-etcdx"), ("Token", "my-own-token"), ("Version", "package")];
    change_settings(&mut session, &settings);
    continue_to(&mut session, "▸ Run all steps");
    assert!(session.text().contains("no changes yet"), "{}", session.text());

    session.press("x");
    session.answer("By hand, you would type", PAGE_DOWN);
    session.answer("certificates.directory", ESC);
    session.wait_for("Nothing is in the way.");
    for (key, text) in [("d", "+ ETCD_NAME"), ("t", "PEER ADDRS")] {
        session.press(key);
        session.answer(text, ESC);
        session.wait_for("Nothing is in the way.");
    }

    // Running needs a confirmation, which is not preselected.
    for (button, cancel_key) in [("▸ Run all", "\r"), ("▸ Run all", "\x1b"), ("▸ Guided", "\r")]
    {
        session.choose(RIGHT, button);
        session.press("\r");
        session.wait_for("Change these machines now?");
        session.answer("▸ Cancel", cancel_key);
        session.wait_until("the review again", 1, |screen| {
            screen.contains("▸ Run all steps") && !screen.contains("Change these machines now?")
        });
    }

    // Going back keeps all answers.
    session.choose(RIGHT, "▸ Back");
    continue_to(&mut session, "saved in ./icc-etcdx");
    session.press("\t\t");
    continue_to(&mut session, SETTINGS_PAGE);
    for (_, value) in settings {
        session.wait_for(value);
    }
    for page in [ETCD_PAGE, CERTIFICATES_PAGE, LOGIN_PAGE, "knows these host keys", NODES_PAGE] {
        session.press(ESC);
        session.wait_for(page);
    }
    for node in NODES {
        session.wait_for(&format!("{node}   {}", lab.address(node)));
    }
    for page in [CERTIFICATES_PAGE, ETCD_PAGE, "▸ Run all steps"] {
        continue_to(&mut session, page);
    }
    session.press("q");
    session.wait_for_exit();
    session.assert_terminal_restored();
    assert_eq!(lab.fingerprints(), before);
}
