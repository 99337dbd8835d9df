//! The wizard on real machines, as a new user meets it.

use super::by_hand::start_step;
use crate::{
    shared::session::Session,
    support::{
        lab::{Lab, NODES, program},
        releases::VERSION,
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
    session.wait_for("Enter practice");
    session.press("\r");
    session.wait_for("Build practice machines?");
    session.press("\r");
    session.wait_for("Enter continue without a name");
    session.press("\r");
    session.wait_for("Building the machines");
    session.wait_longer("Ready. Press Enter", BUILDING);
    session.press("\r");
    session.wait_longer("Enter guided", 3);
    assert!(session.text().contains("READY  no changes yet"), "{}", session.text());
    session.press("\r");
    session.wait_for("▸ Next: Certificates");
    session.press("\r");
    for next in ["Install", "Configure", "Start", "Verify"] {
        start_step(&mut session);
        session.wait_longer(&format!("▸ Next: {next}"), 6);
        session.wait_for("done and checked on all five nodes.");
        session.press("\r");
    }
    start_step(&mut session);
    session.wait_longer("Your cluster is up.", 3);
    assert!(session.text().contains(" HEALTHY  checked"), "{}", session.text());

    // From here, the members cannot be reached any more: their answers to this computer are dropped.
    let here = lab.subnet().replace(".0", ".1");
    for node in NODES {
        lab.run_on(node, &format!("ip rule add to {here} ipproto 6 sport 2379 blackhole\n"));
    }
    lab.practice(&["new", "icc-etcd-4", "--yes"]).assert_exit(0);
    session.wait_longer("icc-etcd-4 is down. Writes still work", 3);
    session.wait_for("▸ Repair");
    session.press("\r");
    session.wait_longer("Enter run all", 3);
    session.press("\r");
    session.wait_longer("Your cluster is up.", 6);
    session.press("q");
    let (code, screen) = session.wait_for_exit();
    assert_eq!(code, 0);
    assert!(screen.contains("healthy: 5 of 5 members up"), "{screen}");
    session.assert_terminal_restored();
    let opened = session.raw_text().matches("?1049h").count();
    assert_eq!(opened, 1, "no shell shows between two pages");
}

/// Someone who reads only each new page's question, and then types without looking.
struct Typist {
    session: Session,
    /// The keys so far, besides the typed values.
    keys: usize,
}

impl Typist {
    #[track_caller]
    fn on(&mut self, page: &str) -> &mut Self {
        self.session.wait_longer(page, 6);
        self
    }

    fn press(&mut self, key: &str) -> &mut Self {
        self.session.press(key);
        self.keys += 1;
        self
    }

    fn enter(&mut self) -> &mut Self {
        self.press("\r")
    }

    fn type_value(&mut self, value: &str) -> &mut Self {
        for character in value.chars() {
            self.session.press(&character.to_string());
        }
        self
    }
}

/// With new host keys, one password for SSH and sudo, and the package's own etcd on every machine.
pub(crate) fn sixteen_keys_lead_from_installed_packages_to_the_member_table(lab: &Lab) {
    let university = University::prepare(lab);
    lab.run_on_all(&format!("rm /home/{USER}/*.pem\n"));
    lab.run_on_all("apt update -q && apt install -y -q etcd-server </dev/null && pidof etcd\n");
    let mut user = Typist { session: university.start(&[], (80, 24)), keys: 0 };

    user.on("Set up your own servers").press("\x1b[B").enter().on(NODES_PAGE);
    for node in lab.nodes() {
        user.type_value(&lab.address(node)).enter();
    }
    user.enter();
    user.on(HOST_KEYS_PAGE).press("y").enter();
    user.on(LOGIN_PAGE).type_value(USER).enter().type_value(PASSWORD).enter();
    user.on(CERTIFICATES_PAGE).enter();
    choose_local_release(&mut user.on(ETCD_PAGE).session);
    user.enter();
    user.on("Ready to set up").enter();
    user.on("Change these machines now?").press("y").enter();

    let Typist { mut session, keys } = user;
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
