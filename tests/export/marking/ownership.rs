//! Whose work a file is: the folder says who has handed it in, and the report whose cluster it is.

use quorate::logic::{record::Record, training::course::Course};
use serde_json::{Value, json};

use super::Class;
use crate::samples::{report, report_of};

const ZOE: &str = "Zoë Müller_101_assignsubmission_file_/report.md";
const JOSE: &str = "José Núñez_102_assignsubmission_file_/report.md";

fn course_without_requirements() -> &'static Course {
    Course::parse([("course.toml", "title = 'Easy'")].into_iter().collect()).expect("a course")
}

/// A lab on the university's machines. All share their token, addresses and starting second.
fn own_machines(course: &Course, login_ms: u64) -> String {
    let delay = |line: &str| {
        let mut record: Record = serde_json::from_str(line).expect("a record");
        record.ms += login_ms;
        serde_json::to_string(&record).expect("JSON") + "\n"
    };
    report(None, course, &[], |log| log.lines().map(delay).collect())
}

#[test]
fn a_report_that_two_students_hand_in_is_flagged_and_each_keeps_their_answers() {
    for blank in [report_of("Zoë Müller", &[]), own_machines(Course::built_in(), 0)] {
        let hers = blank.replacen("Answer:", "Answer: hers", 1);
        let his = blank.replace("Answer:", "Answer: his");
        let flat = [ZOE, JOSE].map(|file| file.replace('/', ""));

        for (zoe, jose) in
            [(ZOE, JOSE), (flat[0].as_str(), flat[1].as_str()), ("zoe/a.md", "jose/lab/a.md")]
        {
            for copy in [&his, &hers] {
                let (code, table) = Class::new(&[(zoe, &hers), (jose, copy)]).verify(&["class"]);
                assert_eq!((code, table.matches("\n!  ").count()), (Some(1), 2), "{table}");
                assert!(table.contains("2 of 2 files"), "{table}");
            }
        }

        let sheet = Class::new(&[(ZOE, &hers), (JOSE, &his)]).stdout("--answers").replace('\\', "");
        assert!(sheet.contains(&format!("### Zoë Müller (class/{ZOE})\n\n    hers\n")), "{sheet}");
        assert!(sheet.contains(&format!("### José Núñez (class/{JOSE})\n\n    his\n")), "{sheet}");
    }
}

#[test]
fn another_students_report_is_not_complete_even_if_its_author_hands_in_none() {
    let zoe = "Zoë Müller".parse().expect("a name");
    let hers = report(Some(&zoe), course_without_requirements(), &[], str::to_owned);
    for file in [ZOE, "Participant_101_assignsubmission_file_/a.md"] {
        let row = &Class::new(&[(file, &hers)]).rows()[file];
        assert_eq!((&row["student"], &row["complete"]), (&json!("Zoë Müller"), &json!(true)));
    }

    let class = Class::new(&[(JOSE, &hers)]);
    let row = &class.rows()[JOSE];
    assert_eq!((&row["student"], &row["complete"]), (&json!("José Núñez"), &Value::Null));
    assert!(class.stdout("--plain").contains("the name in the report is Zoë Müller"));
}

#[test]
fn a_file_that_is_no_report_gets_its_folders_name() {
    let rows = Class::new(&[
        ("Jose\u{301} Ruiz_102_assignsubmission_file_/lab/a.pdf", "%PDF"),
        ("monday/kim/a.pdf", "%PDF"),
        ("monday/b.pdf", "%PDF"),
        ("monday/ada.md", &report_of("Ada", &[])),
        ("monday/bob.md", &report_of("Bob", &[])),
    ])
    .rows();
    let names: Vec<_> = rows.values().map(|row| &row["student"]).collect();
    assert_eq!(json!(names), json!(["José Ruiz", "Ada", null, "Bob", "kim"]));
}

#[test]
fn labs_with_the_same_ids_are_neither_accused_nor_vouched_for() {
    let course = course_without_requirements();
    let class = Class::new(&[(ZOE, &own_machines(course, 0)), (JOSE, &own_machines(course, 3))]);
    let rows = class.rows();
    assert_eq!(rows[ZOE]["cluster_id"], rows[JOSE]["cluster_id"]);
    assert_eq!(rows[ZOE]["first_run"], rows[JOSE]["first_run"]);

    let (code, table) = class.verify(&["class"]);
    assert!(code == Some(0) && !table.contains("same cluster"), "{table}");
    assert!(table.contains("✓  José Núñez") && table.contains("✓  Zoë Müller"), "{table}");
    assert_eq!(table.matches("whose cluster").count(), 1, "{table}");
}

#[test]
fn a_lab_on_any_machines_has_the_same_report() {
    let headings = |report: &str| -> Vec<String> {
        report.lines().filter(|line| line.starts_with("## ")).map(str::to_owned).collect()
    };
    let own = own_machines(Course::built_in(), 0);
    assert_eq!(headings(&own), headings(&report_of("Ada", &[])));
    assert!(own.contains("on the lab's own machines") && own.contains("steps=4"), "{own}");
}
