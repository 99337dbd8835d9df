//! A lab that release 0.6.0 stored, with `used_for = "lab"` on three machines.
//!
//! | sample | what happened |
//! |---|---|
//! | the first log, and `built-in.md` | two steps by hand, with three of the handout's mistakes; quorate did the rest |
//! | `course/` | `quorate course new`, edited to require an exercise that these machines cannot run |
//! | the second log, and `course.md` | `quorate check --course course` |
//! | `built-in.csv`, `course.csv` | `quorate report --verify NAME.md --course NAME --csv` |

use std::{fs, path::Path};

use tempfile::TempDir;

use super::{copy_folder, says, text};

const SECOND_LOG: &str = "state/runs/icc-etcd/20270101T191316Z.ndjson";

fn lab() -> TempDir {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.6/lab");
    copy_folder(&folder, |text, _| text.to_owned())
}

#[track_caller]
fn assert_same_marks(dir: &TempDir, course: &str) {
    let report = format!("{course}.md");
    let marks = says(dir, &["report", "--verify", &report, "--course", course, "--csv"]);
    let stored = text(&dir.path().join(format!("{course}.csv")));

    assert_eq!(marks.lines().count(), stored.lines().count());
    // New columns come last.
    for (row, stored) in marks.lines().zip(stored.lines()) {
        assert!(row.starts_with(&format!("{stored},")), "{row}\n{stored}");
    }
}

#[test]
fn each_report_still_follows_its_course_and_gets_the_same_marks() {
    let dir = lab();
    assert_same_marks(&dir, "built-in");
    assert_same_marks(&dir, "course");
}

#[test]
fn a_new_report_from_the_old_logs_gets_the_same_marks() {
    let dir = lab();
    let write = |name| fs::write(dir.path().join(name), says(&dir, &["report", "last"])).unwrap();

    write("course.md");
    assert_same_marks(&dir, "course");

    fs::remove_file(dir.path().join(SECOND_LOG)).unwrap();
    write("built-in.md");
    assert_same_marks(&dir, "built-in");
}
