//! What release 0.9.0 stored.
//!
//! | sample | what happened |
//! |---|---|
//! | `unfinished-lab/` | a student predicted wrongly, did two steps by hand on one machine, with one mistake, and quit |
//! | `lab/` | the same lab after two more visits: quorate finished the setup; then the drill, a tutorial, a fault that was repaired by hand, and a tutorial that was given up |
//! | `operator/` | the cluster `db` got Patroni, a backup and a rolling restart, and the plan for a new setting is saved |
//! | `operator/status-*.json` | `status --json` after the restart, and with icc-etcd-3 stopped |
//! | `wizard.json` | the purpose "The lab" was chosen on the etcd page |

use std::{
    fs,
    path::{Path, PathBuf},
};

use quorate::runtime::history::{cluster_lock, connections};

use super::{
    assert_has_line, assert_plans_saved_members, copy_folder, lines, resume_draft, says, screen,
    text,
};

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.9").join(name)
}

#[test]
fn a_wizard_draft_keeps_its_lines_and_names() {
    let model = resume_draft(&sample("wizard.json"));
    assert_eq!(lines(&model), ["deploy@127.0.9.1:1", "127.0.9.2:1", "127.0.9.3:1"]);
    assert!(screen(&model).contains("db2"));
}

#[test]
fn the_report_and_a_new_one_from_its_logs_get_the_same_marks() {
    let dir = copy_folder(&sample("lab"), |text, _| text.to_owned());
    let marks =
        || says(&dir, &["report", "--verify", "built-in.md", "--course", "built-in", "--csv"]);
    let stored = text(&sample("lab/built-in.csv"));
    assert_eq!(marks(), stored);

    fs::write(dir.path().join("built-in.md"), says(&dir, &["report", "last"])).unwrap();
    assert_eq!(marks(), stored);
}

#[test]
fn a_new_report_from_the_logs_of_three_visits_has_every_row_of_the_stored_one() {
    let dir = copy_folder(&sample("lab"), |text, _| text.to_owned());
    let rows = |report: &str| -> Vec<_> {
        let is_fact = |line: &&str| line.starts_with('|') && !line.starts_with("| written by |");
        report.lines().filter(is_fact).map(str::to_owned).collect()
    };

    let report = says(&dir, &["report", "last"]);
    assert_eq!(rows(&report), rows(&text(&sample("lab/built-in.md"))));
    assert_has_line(&report, &["Mistype a setting", "the answer, 1 command", "by hand"]);
    assert_has_line(&report, &["Store and watch a key", "given up"]);
    assert_has_line(&report, &["all 229 acknowledged writes were checked: 0 lost"]);
}

/// The plan's release notes are among the first records, and format 1 had no line for them.
#[test]
fn a_lab_keeps_its_fingerprint() {
    let dir = copy_folder(&sample("lab/state/runs/practice"), |text, _| text.to_owned());
    let report = says(&dir, &["report", "20270107T211829Z.ndjson", "--anonymous"]);
    assert_has_line(&report, &["| lab fingerprint | 7951627e |"]);
}

#[test]
fn an_unfinished_lab_keeps_its_work_by_hand() {
    let dir = copy_folder(&sample("unfinished-lab"), |text, _| text.to_owned());
    let report = says(&dir, &["report", "last"]);
    assert_has_line(
        &report,
        &["| icc-etcd-1 |", "**by you, done, 7.6 s** | **by you, done, 31.0 s** | not finished |"],
    );
    assert_has_line(&report, &["| Certificates |", "✗ wrong"]);
    assert_has_line(&report, &["| icc-etcd-1 | Certificates |", "mode 666"]);
}

#[test]
fn the_log_of_a_rolling_restart_has_each_member_in_its_turn() {
    let log = sample("operator/restart.ndjson");
    let replay = says(&tempfile::tempdir().unwrap(), &["replay", log.to_str().unwrap(), "--plain"]);
    for (change, member) in (1..).zip([2, 3, 1]) {
        assert_has_line(&replay, &[&format!("Change {change} of 3: Restart icc-etcd-{member}")]);
    }
    assert_has_line(&replay, &["✓ db is healthy"]);
}

#[test]
fn an_operators_folder_keeps_its_lock_its_application_and_its_members() {
    let file = sample("operator/cluster.toml");
    assert_eq!(cluster_lock::read(&file).unwrap().unwrap().cluster.to_string(), "68e22ededeeb19fb");
    let [patroni] = connections::read(&file).unwrap().try_into().unwrap();
    assert_eq!((patroni.way_in.hosts.len(), patroni.way_in.trusted_cas.len()), (3, 1));
    assert_plans_saved_members(&sample("operator"), "plan-6bda-21b6.txt");
}
