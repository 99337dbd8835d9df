//! An operator sets up a cluster behind firewalls for Patroni, and never opens its file.

use std::{fs, path::Path};

use quorate::logic::script::here_doc;

use super::review::{home, wizard};
use crate::{
    connect::patroni::{START, UNIT, lock},
    shared::session::Session,
    support::{
        application::{SPARE, await_script, install_packages},
        firewall::start_firewalld,
        lab::Lab,
        scenario::{N1, N2, N3, Scenario},
        screen::{DOWN, ESC, RIGHT},
        wizard::{choose_local_release, continue_to, walk_to_etcd_page},
    },
};

const MONITOR: &str = "icc-etcd-5";
const FILTERED: [&str; 2] = [N1, N2];

/// sudo hides the address of the SSH client, so the login is not root's.
const ADD_USER: &str = "set -e; useradd --create-home --password '*' jo\n\
                        cp -r /root/.ssh /home/jo; chown -R jo /home/jo/.ssh\n\
                        echo 'jo ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/jo\n";

/// Whether `from` can connect to this port, on each member with a firewall.
fn reaches(lab: &Lab, from: &str, port: u16) -> [bool; 2] {
    FILTERED.map(|node| {
        let script = format!("timeout 3 bash -c ': </dev/tcp/{}/{port}'\n", lab.address(node));
        lab.try_run_on(from, &script).status.success()
    })
}

/// Starts the plan on the screen, and waits for the cluster page.
fn run(session: &mut Session) {
    session.answer("▸ Run all steps", "\r");
    session.answer("Change these machines now?", &format!("{DOWN}\r"));
    session.wait_longer("Your cluster is up.", 18);
}

fn set_up(lab: &Lab, session: &mut Session) {
    walk_to_etcd_page(session, &[N1, N2, N3].join("\r"));
    session.choose(DOWN, "▸ Patroni");
    choose_local_release(session);
    continue_to(session, "Which machines run Patroni?");
    for firewall in ["ufw", "firewalld"] {
        session.wait_for(firewall);
    }
    session.answer(
        &format!("the nodes see it as {}", lab.own_address()),
        &format!("{}\r{RIGHT}", lab.address(SPARE)),
    );
    session.wait_for(&format!("{}, {} may connect", lab.own_address(), lab.address(SPARE)));
    session.pick(DOWN, "Continue");
    session.wait_for("daily; the last");
    run(session);
}

/// Copies the settings, and each file to the path that they name.
fn install_script(folder: &Path) -> String {
    let read = |name: &str| fs::read_to_string(folder.join(name)).expect("a written file");
    let settings = read("patroni-etcd.yml");
    let paths = settings.split_whitespace().map(|word| word.trim_matches(['"', '\'']));
    let paths = paths.filter(|word| word.starts_with('/'));
    let copies = paths.chain(["/etc/patroni/conf/patroni-etcd.yml"]).map(|path| {
        let content = here_doc(&read(path.rsplit('/').next().expect("a name")));
        format!("install -D -o postgres -m 600 /dev/stdin {path} {content}\n")
    });
    ["set -e\n".to_owned()].into_iter().chain(copies).collect()
}

fn open_connect(session: &mut Session) {
    session.pick(RIGHT, "Connect Patroni");
    session.wait_for("Press a to add the machines that run Patroni.");
}

pub(crate) fn patroni_and_monitoring_get_through_the_firewalls_with_the_wizard_alone(lab: &Lab) {
    lab.run_on_all(ADD_USER);
    lab.run_on(N1, "ufw allow 22/tcp && ufw --force enable\n");
    start_firewalld(lab, N2);
    let home = home(lab);
    let config = home.path().join(".ssh/config");
    let as_user = fs::read_to_string(&config).expect("a file").replace("User root", "User jo");
    fs::write(config, as_user).expect("a file");

    let mut session = wizard(home.path());
    set_up(lab, &mut session);
    open_connect(&mut session);
    session.press("\r");
    session.answer("Connect this application?", "y\r");
    session.answer("all three members served a read", ESC);
    session.wait_for("Which application do you want to connect?");

    install_packages(lab, &["patroni", "python3-etcd", "postgresql"]);
    lab.run_on(SPARE, &(install_script(&home.path().join("icc-etcd/patroni")) + START));
    let has_lock = format!("journalctl -u {UNIT} | grep -q 'the leader with the lock'\n");
    await_script(&Scenario::file_only(lab, 3), UNIT, &has_lock);
    let held = lock(lab);
    assert_eq!(held["value"], "ZGIx", "db1 in Base64: {held}");
    assert_eq!(reaches(lab, SPARE, 2379), [true; 2]);
    assert_eq!(reaches(lab, MONITOR, 2381), [false; 2]);

    session.press(&DOWN.repeat(2));
    session.answer("▸ Prometheus", "a");
    session.answer("The plan comes first.", &lab.address(MONITOR));
    session.answer(&format!("+ metrics = [\"{}\"]", lab.address(MONITOR)), "\r\r");
    run(&mut session);
    assert_eq!(reaches(lab, MONITOR, 2381), [true; 2]);
    assert_eq!(reaches(lab, MONITOR, 2379), [false; 2]);

    open_connect(&mut session);
    session.press("a");
    session.answer("The plan comes first.", &lab.address(MONITOR));
    session.answer("+ clients = ", "\r\r");
    run(&mut session);
    for machine in [SPARE, MONITOR] {
        assert_eq!(reaches(lab, machine, 2379), [true; 2], "{machine}");
    }
    assert_eq!(lock(lab), held);
    session.press("q");
    session.wait_for_exit();
    session.assert_terminal_restored();
}
