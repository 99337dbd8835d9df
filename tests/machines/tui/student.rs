//! A student's lab, from the name to the verified report.

use std::fs;

use tempfile::TempDir;

use super::{
    by_hand::{
        STEP_TIMEOUT_FACTOR, copy_certificates_with_f3, hand_over, leave_shell, open_shell,
        predict_in_menu, run_step, start_guided, start_member, wait_for_step,
    },
    checklist::{ETCDCTL, follow_checklist},
    guided::{LOSE_DATA, backup_path, inspector, open, rejoin_by_hand, restore_by_hand},
};
use crate::{
    shared::session::{Session, isolation},
    support::{
        lab::{Lab, program},
        screen::ESC,
    },
};

const BUILD_TIMEOUT_FACTOR: u32 = 30;

/// Answers the question that has this text.
fn predict(session: &mut Session, question: &str, (key, answer): (&str, &str)) {
    session.wait_longer(question, STEP_TIMEOUT_FACTOR);
    session.press(key);
    session.wait_for(&format!("▸ {answer} "));
}

/// The leader according to etcdctl.
fn leader(lab: &Lab) -> String {
    let leads = |node: &String| {
        lab.run_on(node, &format!("{ETCDCTL}ctl endpoint status\n")).contains(", true, ")
    };
    ["icc-etcd-1", "icc-etcd-2"].map(str::to_owned).into_iter().find(leads).expect("a leader")
}

fn build_machines(lab: &Lab, state: &TempDir) -> Session {
    let (dir, subnet) = (lab.dir().display().to_string(), lab.subnet());
    let args = ["practice", "--dir", &dir, "--subnet", &subnet, "--machines", "3"];
    let state = state.path().display().to_string();
    let mut session =
        Session::start_with_env(&program(), &args, (80, 24), &[("QUORATE_STATE", &state)]);
    session.answer("Enter practice", "\r");
    session.answer("Build practice machines?", "\r");
    session.answer("Your name", "Zoë O'Neil\r");
    session.wait_longer("Ready. Press Enter", BUILD_TIMEOUT_FACTOR);
    session.press("\r");
    session.wait_longer("Enter guided", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session.answer("▸ Next: Certificates", "\r");
    session
}

pub(crate) fn the_cluster_answers_predictions_and_the_report_belongs_to_the_name(lab: &Lab) {
    let state = TempDir::new().expect("a folder");
    let mut session = build_machines(lab, &state);
    open_shell(&mut session);
    copy_certificates_with_f3(&mut session);
    run_step(&mut session, "Configure");
    run_step(&mut session, "Start");

    predict_in_menu(&mut session, "1");
    start_member(&mut session, 1);
    session.wait_longer("the others? ! No; you predicted yes.", STEP_TIMEOUT_FACTOR);
    session.wait_for("One of three is up.");
    start_member(&mut session, 2);
    session.wait_longer("Two of three are up: a quorum. They elected", STEP_TIMEOUT_FACTOR);
    session.wait_for(&format!("They elected {}.", leader(lab)));
    run_step(&mut session, "Verify");

    predict_in_menu(&mut session, "1");
    hand_over(&mut session, "Do the rest");
    session.wait_longer("✓ Yes, as you predicted.", STEP_TIMEOUT_FACTOR);
    session.answer("Enter drill", "\r");
    predict(&mut session, "The leader stops.", ("2", "no"));
    session.press("\r");
    session.wait_longer("at once? ✓ No, as you predicted.", STEP_TIMEOUT_FACTOR);
    session.press(ESC);
    session.wait_longer("▸ Back to the cluster", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session.wait_longer("Your cluster is up.", STEP_TIMEOUT_FACTOR);
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);

    let output = isolation::command(program(), &state).arg("report").output();
    let report = String::from_utf8(output.expect("quorate starts").stdout).expect("UTF-8");
    for text in [
        "| student | Zoë O'Neil |",
        "| 3 steps, in ",
        "| 2 right, 1 wrong | 4 times |",
        "typed with F3",
    ] {
        assert!(report.contains(text), "{text}\n{report}");
    }
    let settings = lab.run_on("icc-etcd-2", "cat /etc/default/etcd\n");
    assert!(settings.contains("TOKEN=\"zoe-o-neil-"), "{settings}");
    let file = state.path().join("report.md").display().to_string();
    fs::write(&file, &report).expect("written");
    let verdict = lab.quorate(&["report", "--verify", &file]);
    assert!(verdict.assert_exit(0).stdout.contains("✓ The token is that of Zoë O'Neil."));
    fs::write(&file, report.replace("by quorate", "by hand")).expect("written");
    lab.quorate(&["report", "--verify", &file]).assert_exit(1);
}

/// Reaches the first pause of Start, with one step by hand, and one mistake.
fn begin_lab(lab: &Lab) -> Session {
    let mut session = start_guided(lab, lab.state(), (80, 24));
    session.wait_for("The lab requires this step by hand.");
    open_shell(&mut session);
    session.wait_longer("mkdir -p", STEP_TIMEOUT_FACTOR);
    session.press("mkdir /etc/etcd; install -m 0644 kubernetes-key.pem /etc/etcd/\r");
    session.wait_longer("✓ /etc/etcd exists", STEP_TIMEOUT_FACTOR);
    follow_checklist(&mut session, "icc-etcd-1", &inspector(lab));
    run_step(&mut session, "Configure");
    run_step(&mut session, "Start");
    session
}

pub(crate) fn the_screen_and_the_report_count_the_work_of_all_visits(lab: &Lab) {
    let inspect = inspector(lab);
    begin_lab(lab).close();
    let mut session = open(lab, &["up", &lab.file()]);
    session.wait_longer("Enter guided", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    wait_for_step(&mut session, "Start");
    run_step(&mut session, "Verify");
    predict_in_menu(&mut session, "1");
    follow_checklist(&mut session, "icc-etcd-1", &inspect);
    session.wait_longer("All done.", STEP_TIMEOUT_FACTOR);
    leave_shell(&mut session);
    session.wait_longer("✓ Yes, as you predicted.", STEP_TIMEOUT_FACTOR);
    session.close();

    lab.run_on("icc-etcd-3", LOSE_DATA);
    let mut session = open(lab, &["up", &lab.file()]);
    rejoin_by_hand(&mut session, &inspect);
    session.wait_for("2 of 5 steps on icc-etcd-1 and a rejoin, with");
    session.close();
    let report = lab.quorate(&["report"]).assert_exit(0).stdout.clone();
    assert_eq!(report.matches("| rejoined | icc-etcd-3 |").count(), 1, "{report}");

    lab.run_on("icc-etcd-1", &format!("{ETCDCTL}ctl put note kept-value\n"));
    let snapshot = backup_path(&lab.quorate(&["backup", &lab.file(), "--json"]));
    let mut session = open(lab, &["restore", &snapshot, &lab.file()]);
    restore_by_hand(&mut session, &inspect);
    session.wait_for("icc-etcd-1, a rejoin and a restore");
    session.close();
    assert_report_counts_all_visits(lab);
}

fn assert_report_counts_all_visits(lab: &Lab) {
    let file = lab.state().join("report.md").display().to_string();
    lab.quorate(&["report", "-o", &file]).assert_exit(0).assert_prints("7 questions to answer");
    let report = fs::read_to_string(&file).expect("a report");
    let rows = |parts: &[&str]| {
        report.lines().filter(|line| parts.iter().all(|part| line.contains(part))).count()
    };
    for (parts, expected) in [
        (&["| 2 steps, in ", "; a rejoin; a restore | 1 right, 1 skipped |"][..], 1),
        (&["| Start | Can the first member"], 1),
        (&["| icc-etcd-3 | by quorate", "**by you in a rejoin**"], 1),
        (&["old entry", "**done by you on icc-etcd-1**"], 1),
        (&["as a learner", "**done by you on icc-etcd-1 and icc-etcd-3**"], 1),
        (&["Restore the snapshot", "**done by you on icc-etcd-1**"], 1),
        (&["| icc-etcd-1 | Certificates | "], 1),
        (&["| restored |"], 3),
        (&["| rejoined |"], 0),
        (&["| missing | Install by hand; ", "; 2 of 3 predictions; "], 1),
        (&["steps=2 procedures=2 ", "mistakes=1 "], 1),
    ] {
        assert_eq!(rows(parts), expected, "{parts:?}\n{report}");
    }
    lab.quorate(&["report", "--verify", &file]).assert_exit(0);
}
