//! The screen and the plain lines drive the same run: they ask the same question, and log the same
//! failure.

use std::{fs, path::Path};

use openssl::x509::X509;

use crate::{
    shared::session::Session,
    support::{lab::Lab, scenario::Scenario, screen::LEFT},
};

const INSTRUCTION: &str = "To confirm, type practice:";

fn up(lab: &Lab, file: &str, flags: &[&str]) -> Session {
    let arguments = [&["up", file], flags].concat();
    Session::open(lab, &arguments, (120, 40))
}

/// Opens the plan on the screen, and chooses to run it.
fn run_on_the_screen(lab: &Lab, file: &str) -> Session {
    let mut session = up(lab, file, &[]);
    session.wait_for("Run all steps");
    session.pick(LEFT, "Run all steps");
    session
}

/// The words of the only dialog on the screen that ends with [`INSTRUCTION`].
fn dialog_words(screen: &str) -> Vec<String> {
    let rows: Vec<Vec<char>> = screen.lines().map(|row| row.chars().collect()).collect();
    let (last, line) =
        screen.lines().enumerate().find(|(_, row)| row.contains(INSTRUCTION)).expect("a dialog");
    let before = line.split(INSTRUCTION).next().unwrap_or_default();
    let left = before.chars().count() - "│ ".chars().count();
    let first = rows[..last].iter().rposition(|row| row[left] == '╭').expect("its corner");
    let right = left + rows[first][left..].iter().position(|c| *c == '╮').expect("its corner");
    let inside = rows[first..=last].iter().map(|row| String::from_iter(&row[left + 1..right]));
    words(&inside.collect::<Vec<_>>().join(" ").replace('─', " "))
}

fn words(text: &str) -> Vec<String> {
    text.split_whitespace().map(str::to_owned).collect()
}

pub(crate) fn a_dangerous_plan_gets_the_same_question_on_the_screen_and_in_lines(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let _folder = cluster.copy_certificates();
    cluster.run(&["certs", "renew", "--new-ca"]).assert_exit(0);
    let before = cluster.fingerprints(&cluster.nodes);

    let mut lines = up(lab, cluster.save(), &["--plain"]);
    lines.wait_for(INSTRUCTION);
    let text = lines.text();
    let question: Vec<_> = text.trim_end().lines().rev().take(3).collect();
    let question: Vec<_> = question.into_iter().rev().flat_map(words).collect();
    lines.press("go\r");
    lines.answer("Type practice to continue, or no to stop:", "no\r");
    assert_eq!(lines.wait_for_exit().0, 130);

    let mut screen = run_on_the_screen(lab, cluster.save());
    screen.wait_for(INSTRUCTION);
    assert_eq!(dialog_words(&screen.text()), question);
    assert!(question.join(" ").starts_with("Change the cluster's CA?"), "{question:?}");
    screen.press("go\r");
    screen.wait_for("That is not practice.");
    screen.close();
    assert_eq!(cluster.fingerprints(&cluster.nodes), before);
}

pub(crate) fn a_failed_write_is_in_the_log_of_every_front_end(lab: &Lab) {
    let mut cluster = Scenario::prepared(lab);
    let folder = cluster.copy_certificates();
    let file = cluster.save();
    let text = fs::read_to_string(file).expect("a cluster file");
    let text = text.replace("[tls]\n", "[tls]\nextra_names = [\"etcd.example.org\"]\n");
    fs::write(file, text).expect("a cluster file");
    // New keys are added to this file before they are written.
    let blocker = folder.path().join(".gitignore");
    drop(fs::remove_file(&blocker));
    fs::create_dir(&blocker).expect("a folder");
    let before = cluster.fingerprints(&cluster.nodes);

    let approved = lab.quorate(&["up", file, "--plain", "--yes"]);
    approved.assert_exit(3).assert_prints("failed to write the certificates");
    assert_eq!(logs_with_the_failure(lab.state()), 1);

    let mut lines = up(lab, file, &["--plain"]);
    lines.answer("Type go to start:", "yes\r");
    lines.answer("Type go to continue, or no to stop:", "go\r");
    assert_eq!(lines.wait_for_exit().0, 3);
    assert_eq!(logs_with_the_failure(lab.state()), 2);

    let mut screen = run_on_the_screen(lab, file);
    screen.answer("Change these machines now?", "\x1b[B\r");
    screen.wait_for("The new certificates could not be written");
    screen.close();
    assert_eq!(logs_with_the_failure(lab.state()), 3);
    assert_eq!(cluster.fingerprints(&cluster.nodes), before);

    // The remedy is to fix the cause, and to try again.
    fs::remove_dir(&blocker).expect("an empty folder");
    lab.quorate(&["up", file, "--plain", "--yes"]).assert_exit(0);
    for pem in cluster.on(&cluster.nodes, "cat /etc/etcd/kubernetes.pem\n") {
        let certificate = X509::from_pem(pem.as_bytes()).expect("a certificate");
        let names = certificate.subject_alt_names().expect("its names");
        assert!(names.iter().any(|name| name.dnsname() == Some("etcd.example.org")));
    }
}

fn logs_with_the_failure(state: &Path) -> usize {
    let logs = fs::read_dir(state.join("runs/practice")).expect("logs").flatten();
    let texts = logs.filter_map(|log| fs::read_to_string(log.path()).ok());
    texts.filter(|text| text.contains(r#""id":"edit-not-saved""#)).count()
}
