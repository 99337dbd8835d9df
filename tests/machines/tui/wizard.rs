//! The wizard on real machines, as a new user meets it.

use super::by_hand::start_step;
use crate::{
    shared::session::Session,
    support::lab::{Lab, NODES, program},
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
