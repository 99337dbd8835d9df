//! Saving a report again keeps what the student has typed.

use std::fs;

use tempfile::TempDir;

use super::{quorate, read, root};

const LOG: &str = "tests/fixtures/0.3/student/state/runs/practice/20261226T232635Z.ndjson";

/// Saves a report over a file with `earlier`. Returns the output, the report, and the other files.
fn save_over(earlier: &str, flags: &[&str]) -> (String, String, Vec<String>) {
    let dir = TempDir::new().expect("a folder");
    let file = dir.path().join("report.md");
    fs::write(&file, earlier).expect("written");
    let name = file.to_str().expect("a name");
    let (code, output) = quorate(&[&["report", LOG, "-o", name, "--force"], flags].concat());
    assert_eq!(code, Some(0), "{output}");
    assert_eq!(quorate(&["report", "--verify", name]).0, Some(0));
    let paths = fs::read_dir(&dir).expect("a folder").flatten().map(|entry| entry.path());
    (output, read(&file), paths.filter(|path| *path != file).map(|path| read(&path)).collect())
}

#[test]
fn the_answers_in_an_older_report_move_into_the_new_one() {
    let older = read(&root().join("tests/fixtures/0.3/student/report.md"));
    let (output, _, others) = save_over(&older, &[]);
    assert!(output.contains("It has 7 questions to answer.") && others.is_empty(), "{output}");

    let answered = older.replacen("Answer:", "Answer: first", 1) + "\nlast\n";
    let (output, report, others) = save_over(&answered, &[]);
    assert!(output.contains("It has 5 questions to answer.") && others.is_empty(), "{output}");
    assert!(report.contains("change?\n\n   Answer: first\n\n2. "), "{report}");
    assert!(report.contains("Totals:") && report.ends_with("\nlast\n\n"), "{report}");
    assert_eq!(save_over(&report, &[]).1, report);
}

#[test]
fn a_report_with_text_that_has_no_place_in_the_new_one_is_kept() {
    let answered = quorate(&["report", LOG]).1.replace("Answer:", "Answer: Zoë thinks so");
    let other_question = answered.replace("A member uses", "A node uses");
    for (earlier, flags) in [(other_question, &[][..]), (answered, &["--anonymous"])] {
        let (output, report, others) = save_over(&earlier, flags);
        assert!(output.contains("so it is kept as"), "{output}");
        assert_eq!(report.contains("Zoë thinks"), flags.is_empty());
        assert_eq!(others, [earlier]);
    }
}
