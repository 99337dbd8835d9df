//! What release 0.8.0 stored.
//!
//! In `lab/`, a student has done one step by hand, with one mistake, and a drill. In `operator/`, a
//! cluster has got Patroni and a backup, and the plan for a new setting is saved.

use std::{
    fs,
    path::{Path, PathBuf},
};

use quorate::{
    logic::record::RunOutcome,
    runtime::history::{cluster_lock, connections},
};

use super::{
    assert_plans_saved_members, copy_folder, folded, lines, resume_draft, says, screen, text,
};

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.8").join(name)
}

#[test]
fn a_wizard_draft_keeps_its_lines_and_names() {
    let model = resume_draft(&sample("wizard.json"));
    assert_eq!(lines(&model), ["deploy@127.0.9.1:1", "127.0.9.2:1", "127.0.9.3:1"]);
    assert!(screen(&model).contains("third"));
}

#[test]
fn a_labs_log_loses_nothing() {
    let log = sample("lab/state/runs/practice/20270105T034024Z.ndjson");
    assert_eq!(folded(&log).ended, Some(RunOutcome::Succeeded));
}

#[test]
fn the_report_and_a_new_one_from_its_log_get_the_same_marks() {
    let dir = copy_folder(&sample("lab"), |text, _| text.to_owned());
    let marks =
        || says(&dir, &["report", "--verify", "built-in.md", "--course", "built-in", "--csv"]);
    let stored = text(&sample("lab/built-in.csv"));
    assert_eq!(marks(), stored);

    fs::write(dir.path().join("built-in.md"), says(&dir, &["report", "last"])).unwrap();
    assert_eq!(marks(), stored);
}

#[test]
fn an_operators_folder_keeps_its_lock_its_application_and_its_members() {
    let file = sample("operator/cluster.toml");
    assert_eq!(cluster_lock::read(&file).unwrap().unwrap().cluster.to_string(), "1c24306c2fb4b3a9");
    let [patroni] = connections::read(&file).unwrap().try_into().unwrap();
    assert_eq!((patroni.way_in.hosts.len(), patroni.way_in.trusted_cas.len()), (3, 1));
    assert_plans_saved_members(&sample("operator"), "plan-b166-1d9d.txt");
}
