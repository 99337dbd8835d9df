//! `quorate report --verify`: what it notices, and what it admits that it cannot check.

use quorate::{
    cluster::Identity,
    event::RunEvent,
    logic::{
        record::{Detail, Record},
        steps::OperationKind,
        student::Student,
        training::course::Course,
    },
};

use super::{quorate, read, root};

fn verify(report: &str) -> (Option<i32>, String) {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, report).expect("written");
    quorate(&["report", "--verify", file.path().to_str().expect("a name")])
}

/// The report of a setup with steps by hand, on machines that were built for Ada Lovelace.
fn report(flags: &[&str]) -> String {
    report_of("Ada Lovelace", flags)
}

pub(super) fn report_of(name: &str, flags: &[&str]) -> String {
    let student: Student = name.parse().expect("a name");
    let log = read(&root().join("tests/fixtures/screens/by-hand.ndjson"));
    let (first, rest) = log.split_once('\n').expect("a run");
    let mut first: Record = serde_json::from_str(first).expect("a record");
    let RunEvent::RunStarted(started) = &mut first.event else { unreachable!("a log's start") };
    started.token = Some(student.token().clone());
    let addresses = started.members.iter().map(|member| (member.name.clone(), member.address));
    let identity = Identity::of(student.token(), addresses);
    let mut ids = vec![(started.cluster_id.to_string(), identity.cluster.to_string())];
    ids.extend(
        started.members.iter().map(|m| (m.id.to_string(), identity.members[&m.name].to_string())),
    );
    let (kind, student) = (OperationKind::Apply, Some(student.to_string()));
    let course = Some(Box::new(Course::built_in().syllabus.clone()));
    first.detail = Some(Box::new(Detail::Operation {
        kind,
        installs_release: false,
        is_for_kubeadm: false,
        student,
        course,
        argument: None,
    }));
    let log = format!("{}\n{rest}", serde_json::to_string(&first).expect("JSON"));
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, ids.iter().fold(log, |log, (old, new)| log.replace(old, new)))
        .expect("written");
    quorate(&[&["report", file.path().to_str().expect("a name")], flags].concat()).1
}

#[test]
fn an_honest_report_passes_and_the_verdict_names_its_limits() {
    let report = report(&[]);
    let reformatted =
        report.replace("| --- ", "|:-----").replace(" | ", "  |  ").replace('\n', "\r\n");
    let answered =
        format!("For Dr. Smith\n\n{}", reformatted.replace("Answer:", "Answer: by hand"));
    for report in [report, answered] {
        let (code, verdict) = verify(&report);
        assert_eq!(code, Some(0), "{verdict}\n{report}");
        for line in
            ["✓ The token is that of Ada Lovelace.", "✓ The sections", "? Cannot be checked"]
        {
            assert!(verdict.contains(line), "{verdict}");
        }
    }
}

#[test]
fn an_edit_is_noticed_and_located() {
    let report = report(&[]);
    let part = |from, to| {
        let (_, rest) = report.split_once(from).expect("the start");
        format!("{from}{}", rest.split_once(to).expect("the end").0)
    };
    for (from, to, sentence) in [
        ("by quorate, done", "by hand, done", "\"Who did what\" was edited"),
        ("10.0 s", "1.00 s", "\"Who did what\" was edited"),
        ("the full command", "a hint", "\"Help used\" was edited"),
        ("Ada Lovelace", "Bob", "The token is not that of Bob"),
        (&part("## Help used", "## "), "", "a section was removed"),
        (&part("Checksums:", "\n"), "", "the checksums were removed"),
    ] {
        let (code, verdict) = verify(&report.replace(from, to));
        assert!(code == Some(1) && verdict.contains(sentence), "{from}: {verdict}");
    }
}

#[test]
fn an_anonymous_report_names_no_student() {
    let report = report(&["--anonymous", "--commands"]);
    assert!(!report.to_lowercase().contains("lovelace"), "{report}");
    let (code, verdict) = verify(&report.replace("| submitted by |  |", "| submitted by | Bob |"));
    assert!(code == Some(0) && verdict.contains("? Not checked: whose"), "{verdict}");
}

#[test]
fn the_demos_report_is_recognized() {
    let (code, verdict) = verify(include_str!("../fixtures/reports/report-of-the-0.4-demo.md"));
    assert!(code == Some(1) && verdict.contains("quorate's demo"), "{verdict}");
    for log in ["demo", super::EARLIER_DEMO] {
        let redated = quorate(&["report", log]).1.replace(" UTC", " CET");
        for report in [redated, quorate(&["report", log, "--anonymous"]).1] {
            let (code, verdict) = verify(&report);
            assert!(code == Some(1) && verdict.contains("quorate's demo"), "{verdict}");
        }
    }
}

#[test]
fn stored_reports_still_verify() {
    for (file, sentence) in [
        ("tests/fixtures/0.3-dev/report.md", "? Not checked: who did what"),
        ("tests/fixtures/reports/report-with-checksums.md", "✓ The sections"),
    ] {
        let (code, verdict) = quorate(&["report", "--verify", file]);
        assert!(code == Some(0) && verdict.contains(sentence), "{verdict}");
    }
}
