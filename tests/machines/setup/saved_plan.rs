//! A plan that was saved for a ticket: `up --plan` goes on the machines that were reviewed, and on
//! no others.

use std::fs;

use crate::support::lab::Lab;

pub(crate) fn a_saved_plan_runs_only_on_unchanged_machines(lab: &Lab) {
    let file = lab.file();
    let ran = lab.quorate(&["plan", &file, "--live", "--save"]);
    ran.assert_exit(0).assert_prints("saved as ");
    let number = ran.stdout.lines().find_map(|line| line.strip_prefix("Plan "));
    let number = number.and_then(|rest| rest.split(' ').next()).expect("the plan's number");
    let said = ran.stderr.lines().find_map(|line| line.split_once("saved as "));
    let (saved, _) = said.and_then(|(_, rest)| rest.split_once(';')).expect("a path");
    let text = fs::read_to_string(saved).expect("the saved plan");
    for words in [
        number,
        "+ ETCD_NAME=\"icc-etcd-3\"",
        "+ <kubernetes-key.pem: ",
        "The cluster you will get, ",
        "quorate up ",
    ] {
        assert!(text.contains(words), "{words}: {text}");
    }
    for line in lab.key_lines() {
        assert!(!text.contains(&line), "a line of the key");
    }
    // The same again is as good; nothing is overwritten.
    lab.quorate(&["plan", &file, "--live", "--save"]).assert_exit(0);

    // Somebody was there meanwhile.
    lab.run_on("icc-etcd-3", "echo 'ETCD_NAME=\"default\"' >/etc/default/etcd");
    let before = lab.fingerprints();
    let up = ["up", &file, "--plain", "--yes", "--plan", number];
    lab.quorate(&up)
        .assert_exit(3)
        .assert_prints("Nothing was changed")
        .assert_prints(
            "now       Nothing is deleted. Moved aside: /etc/default/etcd on icc-etcd-3;",
        )
        .assert_prints("now       - ETCD_NAME=default");
    assert_eq!(lab.fingerprints(), before);

    // As reviewed again: it goes.
    lab.run_on("icc-etcd-3", "rm /etc/default/etcd");
    lab.quorate(&up).assert_exit(0).assert_prints("healthy");
    fs::remove_file(saved).expect("the saved plan");
}
