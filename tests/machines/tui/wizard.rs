//! The wizard on real machines, as a new user meets it.

use super::by_hand::start_step;
use crate::{
    shared::session::Session,
    support::{
        lab::{Lab, NODES, program},
        releases::VERSION,
        screen::{DOWN, ENTER},
        university::{PASSWORD, USER, University},
        wizard::{
            CERTIFICATES_PAGE, ETCD_PAGE, HOST_KEYS_PAGE, LOGIN_PAGE, NODES_PAGE,
            choose_local_release,
        },
    },
};

/// Longer than it takes to build an image on a slow computer.
const BUILDING: u32 = 30;

/// From nothing at all to the member table, and back to it after a machine has died, with Enter alone.
pub(crate) fn enter_alone_leads_from_nothing_to_the_member_table(lab: &Lab) {
    let (dir, release) = (lab.dir().display().to_string(), lab.release().to_string());
    let subnet = lab.subnet();
    let words = ["practice", "--dir", &dir, "--release", &release, "--subnet", &subnet];
    let mut session = Session::start(&program(), &words, (80, 24));
    session.answer("Enter practice", "\r");
    session.answer("Build practice machines?", "\r");
    session.answer("Enter continue without a name", "\r");
    session.wait_for("Building the machines");
    session.wait_longer("Ready. Press Enter", BUILDING);
    session.press("\r");
    session.wait_for("Enter guided");
    assert!(session.text().contains("READY  no changes yet"), "{}", session.text());
    session.press("\r");
    session.answer("▸ Next: Certificates", "\r");
    for next in ["Install", "Configure", "Start", "Verify"] {
        start_step(&mut session);
        session.wait_for(&format!("▸ Next: {next}"));
        session.answer("done and checked on all five nodes.", "\r");
    }
    start_step(&mut session);
    session.wait_for("Your cluster is up.");
    assert!(session.text().contains(" HEALTHY  checked"), "{}", session.text());

    // From here, the members cannot be reached any more: their answers to this computer are dropped.
    let here = lab.subnet().replace(".0", ".1");
    for node in NODES {
        lab.run_on(node, &format!("ip rule add to {here} ipproto 6 sport 2379 blackhole\n"));
    }
    lab.practice(&["new", "icc-etcd-4", "--yes"]).assert_exit(0);
    session.wait_for("icc-etcd-4 is down. Writes still work");
    session.answer("▸ Repair", "\r");
    session.answer("Enter run all", "\r");
    session.answer("Your cluster is up.", "q");
    let (code, screen) = session.wait_for_exit();
    assert_eq!(code, 0);
    assert!(screen.contains("healthy: 5 of 5 members up"), "{screen}");
    session.assert_terminal_restored();
    let opened = session.raw_text().matches("?1049h").count();
    assert_eq!(opened, 1, "no shell shows between two pages");
}

/// Types one character at a time, and then Enter. Returns the number of keys besides the value.
fn type_line(session: &mut Session, value: &str) -> usize {
    value.chars().for_each(|character| session.press(&character.to_string()));
    session.answer_each(&[("", ENTER)])
}

/// With new host keys, one password for SSH and sudo, and the package's own etcd on every machine.
pub(crate) fn sixteen_keys_lead_from_installed_packages_to_the_member_table(lab: &Lab) {
    let university = University::prepare(lab);
    lab.run_on_all(&format!("rm /home/{USER}/*.pem\n"));
    lab.run_on_all("apt update -q && apt install -y -q etcd-server </dev/null && pidof etcd\n");
    let mut session = university.start(&[], (80, 24));

    // The user reads only each new page's question, and then types without looking.
    let mut keys = session.answer_each(&[("Set up your own servers", DOWN), ("", ENTER)]);
    session.wait_for(NODES_PAGE);
    for node in lab.nodes() {
        keys += type_line(&mut session, &lab.address(node));
    }
    keys += session.answer_each(&[("", ENTER), (HOST_KEYS_PAGE, "y"), ("", ENTER)]);
    session.wait_for(LOGIN_PAGE);
    keys += type_line(&mut session, USER) + type_line(&mut session, PASSWORD);
    keys += session.answer_each(&[(CERTIFICATES_PAGE, ENTER)]);
    session.wait_for(ETCD_PAGE);
    choose_local_release(&mut session);
    keys += session.answer_each(&[("", ENTER), ("Ready to set up", ENTER)]);
    keys += session.answer_each(&[("Change these machines now?", "y"), ("", ENTER)]);

    assert!(keys <= 16, "{keys} keys");
    session.wait_longer("Your cluster is up.", 18);
    for node in lab.nodes() {
        let is_its_row = |row: &str| row.contains(node) && row.contains(&lab.address(node));
        session.wait_until("the member table", 1, |screen| screen.lines().any(is_its_row));
    }
    assert!(session.frames().iter().all(|frame| !frame.contains(PASSWORD)));

    for (node, output) in lab.run_on_all("/proc/$(pidof etcd)/exe --version\n") {
        assert!(output.contains(VERSION), "{node}: {output}");
    }
    for (node, log) in lab.run_on_all("journalctl -u ssh -o cat; journalctl -t sudo -o cat\n") {
        assert!(log.contains(&format!("session opened for user {USER}")), "{node}: {log}");
        assert!(!log.contains("authentication failure"), "{node}: {log}");
    }
}
