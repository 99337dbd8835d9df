//! A student's lab, from the name to the verified report.

use std::fs;

use tempfile::TempDir;

use super::by_hand::{F3, STEP_TIMEOUT_FACTOR, leave_shell, open_shell};
use crate::{
    machines::support::lab::{Lab, program},
    support::session::Session,
};

const BUILD_TIMEOUT_FACTOR: u32 = 30;

/// Answers the question that has this text.
fn predict(session: &mut Session, question: &str, (key, answer): (&str, &str)) {
    session.wait_longer(question, STEP_TIMEOUT_FACTOR);
    session.press(key);
    session.wait_for(&format!("▸ {answer} "));
}

fn build_machines(lab: &Lab, state: &TempDir) -> Session {
    let (dir, subnet) = (lab.dir().display().to_string(), lab.subnet());
    let args = ["practice", "--dir", &dir, "--subnet", &subnet, "--machines", "3"];
    let state = state.path().display().to_string();
    let mut session =
        Session::start_with_env(&program(), &args, (80, 24), &[("QUORATE_STATE", &state)]);
    session.wait_for("Enter practice");
    session.press("\r");
    session.wait_for("Build practice machines?");
    session.press("\r");
    session.wait_for("Your name");
    session.press("Zoë O'Neil\r");
    session.wait_longer("Enter continue", BUILD_TIMEOUT_FACTOR);
    session.press("\r");
    session.wait_longer("Enter guided", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    session.wait_for("▸ Next: Certificates");
    session.press("\r");
    session
}

fn copy_certificates_with_f3(session: &mut Session) {
    open_shell(session);
    for done in 0..4 {
        session.wait_longer(&format!("{done} of 4 done"), STEP_TIMEOUT_FACTOR);
        session.press(F3);
        session.press("\r");
    }
    session.wait_longer("by you", STEP_TIMEOUT_FACTOR);
    leave_shell(session);
}

pub(crate) fn the_cluster_answers_predictions_and_the_report_belongs_to_the_name(lab: &Lab) {
    let state = TempDir::new().expect("a folder");
    let mut session = build_machines(lab, &state);
    predict(&mut session, "read the private key?", ("2", "no"));
    copy_certificates_with_f3(&mut session);
    session.wait_longer("As you predicted: no. The key is -r", STEP_TIMEOUT_FACTOR);
    session.press("\r");
    for (step, question, answer, verdict) in [
        ("Install", "once it is installed?", ("1", "yes"), "it is no. systemd calls it inactive"),
        ("Configure", "settings name?", ("3", "all"), "all. ETCD_INITIAL_CLUSTER names 3"),
        ("Start", "how many ports", ("1", "one"), "it is two. etcd listens on 2379 and 2380"),
        ("Verify", "return it at once?", ("1", "yes"), "As you predicted: yes."),
    ] {
        session.wait_longer(&format!("▸ Next: {step}"), STEP_TIMEOUT_FACTOR);
        session.press("\r");
        predict(&mut session, question, answer);
        session.press("\r");
        session.wait_longer(verdict, STEP_TIMEOUT_FACTOR);
    }
    session.wait_for("Enter drill");
    session.press("\r");
    predict(&mut session, "The leader stops.", ("1", "yes"));
    session.press("\r");
    session.wait_longer("took over, and writes work", STEP_TIMEOUT_FACTOR);
    session.press("\x1b");
    session.wait_longer("Your cluster is up.", STEP_TIMEOUT_FACTOR);
    session.press("q");
    assert_eq!(session.wait_for_exit().0, 0);

    let mut command = std::process::Command::new(program());
    let output = command.arg("report").env("QUORATE_STATE", state.path()).output();
    let report = String::from_utf8(output.expect("quorate starts").stdout).expect("UTF-8");
    for text in [
        "| student | Zoë O'Neil |",
        "| 1 step, in ",
        "| 4 right, 2 wrong | 4 times |",
        "typed with F3",
    ] {
        assert!(report.contains(text), "{text}\n{report}");
    }
    let settings = lab.run_on("icc-etcd-2", "cat /etc/default/etcd\n");
    assert!(settings.contains("TOKEN=\"zo-o-neil-"), "{settings}");
    let file = state.path().join("report.md").display().to_string();
    fs::write(&file, &report).expect("written");
    let verdict = lab.quorate(&["report", "--verify", &file]);
    assert!(verdict.assert_exit(0).stdout.contains("✓ The token is that of Zoë O'Neil."));
    fs::write(&file, report.replace("by quorate", "by hand")).expect("written");
    lab.quorate(&["report", "--verify", &file]).assert_exit(1);
}
