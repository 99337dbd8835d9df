//! What version 0.4 (commit bfdaa255) stored, opened by today's program.
//!
//! | sample | what happened |
//! |---|---|
//! | `course/` | `quorate course new`, and then a teacher's edits: a title, three machines, three exercises |
//! | the log of `practice`, and `report.md` | the student Zoë O'Neil set up that course's practice machines |
//! | `marks.csv` | `quorate report --verify report.md --csv` |
//! | `disposable/`, and the log of `class` | `quorate up --disposable class` on the same machines, with a jump host and a client address |
//! | `state/labs/` | the records of both labs |

use std::{
    fs,
    path::{Path, PathBuf},
};

use quorate::{
    cluster::{Cluster, Digest, MemberName},
    logic::{record::RunOutcome, training::course::Course},
    runtime::history::lab_record::{CourseChoice, LabRecord},
};
use serde_json::Value;

use super::{assert_has_line, files, folded, says, says_all, text};

/// The folder in which the samples were written.
const ORIGIN: &str = "/var/lib/quorate-samples";

fn sample(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/0.4").join(name)
}

#[test]
fn the_course_keeps_its_exercises_and_the_digest_that_its_reports_have() {
    let folder = sample("course");
    let texts: Vec<_> = files(&folder)
        .iter()
        .map(|file| (file.strip_prefix(&folder).unwrap().display().to_string(), text(file)))
        .collect();
    let course = Course::parse(texts.into_iter().collect()).unwrap();
    assert_eq!(course.exercises.len(), 3);
    assert_eq!(course.machines.iter().map(MemberName::as_str).collect::<String>(), "adabobcy");
    assert!(course.hides_commands);
    let syllabus = serde_json::to_string(&course.syllabus).unwrap();
    assert!(syllabus.contains("Operations 101") && syllabus.contains("f46bce49"), "{syllabus}");
    assert!(syllabus.contains(r#""criteria":"88f91b3e"#), "{syllabus}");
}

#[test]
fn a_labs_record_keeps_its_course_and_its_confirmed_machines() {
    let mut confirmed = Vec::new();
    for file in files(&sample("state/labs")) {
        let record: LabRecord = serde_json::from_str(&text(&file)).unwrap();
        let old: Value = serde_json::from_str(&text(&file)).unwrap();
        assert!(says_all(&serde_json::to_value(&record).unwrap(), &old), "{record:?}");
        assert_eq!(record.course, Some(CourseChoice::Folder(Path::new(ORIGIN).join("course"))));
        confirmed.extend(record.disposable.into_iter().filter_map(|machine| machine.host_key));
    }
    assert_eq!(confirmed.len(), 3);

    // A record is found by the digest of its cluster file's path.
    let key = Digest::of(format!("{ORIGIN}/own/cluster.toml\0").as_bytes());
    assert!(text(&sample(&format!("state/labs/{key}.json"))).contains("\"class\""));
}

#[test]
fn the_cluster_file_keeps_its_new_keys() {
    let folder = sample("disposable");
    let cluster = Cluster::parse(&text(&folder.join("cluster.toml")), &folder, None).unwrap();
    assert!(cluster.disposable);
    assert_eq!(cluster.jump.as_deref(), Some("198.18.100.32"));
    let members = cluster.members.iter();
    let addresses: Vec<_> =
        members.map(|member| member.address_for_clients().to_string()).collect();
    assert_eq!(addresses, ["198.18.100.32", "198.18.100.133", "198.18.100.34"]);
}

#[test]
fn each_log_loses_nothing_and_ends_with_the_members() {
    let dir = tempfile::tempdir().unwrap();
    let logs = files(&sample("state/runs"));
    assert_eq!(logs.len(), 2);
    for log in logs {
        assert_eq!(folded(&log).ended, Some(RunOutcome::Succeeded));
        let replay = says(&dir, &["replay", log.to_str().unwrap(), "--plain"]);
        assert_has_line(&replay, &["e14763bf292b78fa", "started", "bob"]);
    }
}

#[test]
fn the_report_is_verified_and_gets_the_same_marks() {
    let dir = tempfile::tempdir().unwrap();
    fs::copy(sample("report.md"), dir.path().join("report.md")).unwrap();
    let verdict = says(&dir, &["report", "--verify", "report.md"]);
    assert_has_line(&verdict, &["✓", "The token is that of Zoë O'Neil."]);
    let marks = says(&dir, &["report", "--verify", "report.md", "--csv"]);
    let stored = text(&sample("marks.csv"));
    assert_eq!(marks.lines().count(), stored.lines().count());
    // New columns come last.
    for (row, stored) in marks.lines().zip(stored.lines()) {
        assert!(row.starts_with(&format!("{stored},")), "{row}\n{stored}");
    }
}
