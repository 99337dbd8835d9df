//! What version 0.5 (commit ad796773) stored, opened by today's program.
//!
//! | sample | what happened |
//! |---|---|
//! | `student/` | the student Zoë O'Neil set up three practice machines; then `report`, and `report --verify --csv` |
//! | `operator/` | the cluster `prod` on the same machines got Patroni and the root user, and is halfway to a new CA |
//! | `operator/new-ca.ndjson` | `quorate up --plain`, with the saved plan beside it; the members still accept the old CA |
//! | `operator/backup.json` | the metadata of a backup after that run |
//! | `wizard.json` | an SSH config was pasted into the Nodes page |

use std::{
    fs,
    path::{Path, PathBuf},
};

use quorate::{
    logic::{
        machine_list::{Machine, SshTarget},
        record::RunOutcome,
    },
    runtime::history::{cluster_lock, connections},
    ui::screen::{PageId, wizard::answers::nodes::Row},
};
use serde::Deserialize;
use serde_json::Value;

use super::{
    assert_has_line, assert_plans_saved_members, folded, resume_draft, says, screen, text,
};

const CLUSTER_ID: &str = "8f7224ac6a0b5df5";

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.5").join(name)
}

#[test]
fn each_log_loses_nothing_and_ends_with_the_members() {
    let dir = tempfile::tempdir().unwrap();
    for log in ["student/setup.ndjson", "operator/new-ca.ndjson"].map(sample) {
        assert_eq!(folded(&log).ended, Some(RunOutcome::Succeeded));

        let replay = says(&dir, &["replay", log.to_str().unwrap(), "--plain"]);
        assert_has_line(&replay, &["e14763bf292b78fa", "started", "icc-etcd-2"]);
    }
}

#[test]
fn a_move_to_a_new_ca_is_still_known_to_be_halfway() {
    let cluster_file = sample("operator/cluster.toml");

    let lock = cluster_lock::read(&cluster_file).unwrap().unwrap();
    assert_eq!(lock.cluster.to_string(), CLUSTER_ID);
    assert_eq!(lock.serial, Some(3));
    assert!(lock.accepts_old_ca);

    let [patroni] = connections::read(&cluster_file).unwrap().try_into().unwrap();
    let access = &patroni.way_in;
    assert_eq!(patroni.client.label(), "patroni-billing");
    assert_eq!((access.hosts.len(), access.trusted_cas.len()), (3, 2));
    assert!(access.keeps_issuer);
    assert!(access.trusted_cas.contains(access.issuer.as_ref().unwrap()));
}

#[test]
fn the_cluster_file_gives_the_ids_of_its_saved_plan() {
    assert_plans_saved_members(&sample("operator"), "plan-4aba-e450.txt");
}

#[test]
fn a_wizard_draft_keeps_each_rows_login() {
    let model = resume_draft(&sample("wizard.json"));
    assert_eq!(model.page, PageId::NODES);
    let machines = model.answers.nodes.rows().iter().filter_map(Row::machine);
    let stored: Value = serde_json::from_str(&text(&sample("wizard.json"))).unwrap();
    let targets =
        ["db1", "db2", "db3"].map(|name| SshTarget::deserialize(&stored["ssh"][name]).unwrap());
    assert!(machines.map(Machine::ssh_target).eq(targets));

    let shown = screen(&model);
    assert!(shown.contains("deploy@198.18.100.33:2222"), "{shown}");
}

#[test]
fn the_report_is_verified_and_gets_the_same_marks() {
    let dir = tempfile::tempdir().unwrap();
    fs::copy(sample("student/report.md"), dir.path().join("report.md")).unwrap();

    let marks = says(&dir, &["report", "--verify", "report.md", "--csv"]);
    let stored = text(&sample("student/marks.csv"));
    assert_eq!(marks.lines().count(), stored.lines().count());
    // New columns come last.
    for (row, stored) in marks.lines().zip(stored.lines()) {
        assert!(format!("{row},").starts_with(&format!("{stored},")), "{row}\n{stored}");
    }
}
