//! `quorate report --verify`: what it notices, and what it admits that it cannot check.

use super::{quorate, samples::report_of};

fn verify(report: &str) -> (Option<i32>, String) {
    let file = tempfile::NamedTempFile::new().expect("a file");
    std::fs::write(&file, report).expect("written");
    quorate(&["report", "--verify", file.path().to_str().expect("a name")])
}

/// The report of a setup with steps by hand, on machines that were built for Ada Lovelace.
fn report(flags: &[&str]) -> String {
    report_of("Ada Lovelace", flags)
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
        ("by quorate, done", "by you, done", "\"Who did what\" was edited"),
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
