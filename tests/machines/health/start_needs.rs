//! `status` against real restarts, for each thing that a start needs. The node lists those things
//! itself, so a new file or setting gets its cases without an edit here.

use std::path::Path;

use super::reach::add_operator;
use crate::support::{
    lab::{Lab, wait_until},
    run::RunOutput,
    scenario::{N3, Scenario},
};

const FUNCTIONS: &str = include_str!("start_needs.sh");
const SETTINGS: &str = "/etc/default/etcd";

pub(crate) fn status_warns_before_each_restart_that_fails_with_a_package(lab: &Lab) {
    status_warns_before_each_restart_that_fails(lab);
}

pub(crate) fn status_warns_before_each_restart_that_fails_with_a_release(lab: &Lab) {
    status_warns_before_each_restart_that_fails(lab);
}

fn status_warns_before_each_restart_that_fails(lab: &Lab) {
    add_operator(lab);
    let root = Scenario::prepared(lab);
    let mut plain = root.copy();
    plain.ssh_user = "ops";
    let run = |command: &str| lab.run_on(N3, &format!("{FUNCTIONS}\n{command}\n"));

    run("own_data_folder && restart 60");
    let mut missed = Vec::new();
    let mut broken = Vec::new();
    for case in run("list_cases").lines() {
        // Only this case can be the reason for a warning.
        wait_until(&format!("status is green before: {case}"), || root.run(&["status"]).code == 0);
        run(&format!("harm {case}"));
        let [as_root, as_user] = [&root, &plain].map(|folder| folder.run(&["status", "-v"]));

        let outcome = run("if restart >&2; then echo survived; else echo broken; fi");
        println!("{case}: {outcome}; status exits with {} and {}", as_root.code, as_user.code);
        if outcome == "broken" {
            broken.push(case.to_owned());
            if as_root.code != 4 {
                missed.push(format!("{case}, with root: {}", as_root.output()));
            }
            if as_user.code != 4 && !names_as_unchecked(&as_user, case) {
                missed.push(format!("{case}, without root: {}", as_user.output()));
            }
        }
        run(&format!("undo {case} {outcome} && restart 60"));
    }

    assert!(missed.is_empty(), "{}", missed.join("\n"));
    for case in ["close /etc/etcd/ca.pem", "remove /etc/default/etcd", "add ETCD_MAX_TXN_OPS=7d"] {
        assert!(broken.iter().any(|known| known == case), "{case} has broken nothing");
    }
}

/// Whether `--verbose` names the path of a case, a folder above it, or a file in it.
fn names_as_unchecked(status: &RunOutput, case: &str) -> bool {
    let thing = case.split_once(' ').expect("a harm and a thing").1;
    let path = Path::new(if thing.starts_with('/') { thing } else { SETTINGS });
    let unchecked = status
        .stdout
        .split("\n\n")
        .filter(|paragraph| paragraph.starts_with("Not checked on") && paragraph.contains(N3));
    let words = unchecked.flat_map(str::split_whitespace).map(|word| word.trim_end_matches(','));
    words
        .filter(|word| word.starts_with('/'))
        .any(|named| path.starts_with(named) || Path::new(named).starts_with(path))
}
