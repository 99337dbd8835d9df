//! `quorate report --verify` with a class's files: one row for each, as a table, JSON and CSV.

mod common_errors;
mod nothing_lost;
mod ownership;
mod university;

use std::{
    collections::BTreeMap,
    fs::{self, File},
    os::unix::fs::symlink,
    process::{Command, Output},
};

use quorate::logic::training::course::Course;
use serde_json::{Value, json};
use tempfile::TempDir;
use unicode_normalization::UnicodeNormalization;

use super::{
    isolation, program, quorate, read, root,
    samples::{report_of, write_three_hundred_reports},
};
use crate::shared::snapshots::assert_snapshot;

const ADA: &str = "Ada Lovelace";

struct Class(TempDir);

impl Class {
    fn new(files: &[(&str, &str)]) -> Self {
        let class = Self(TempDir::new().expect("a folder"));
        for (name, text) in files {
            class.add(name, text);
        }
        class
    }

    fn add(&self, name: &str, content: impl AsRef<[u8]>) {
        let path = self.0.path().join("class").join(name);
        fs::create_dir_all(path.parent().expect("a parent")).expect("a folder");
        fs::write(path, content).expect("written");
    }

    fn run(&self, args: &[&str]) -> Output {
        let mut command = isolation::command(program(), self.0.path().join("state"));
        command.args(["report", "--verify"]).args(args).current_dir(&self.0);
        command.output().expect("quorate starts")
    }

    fn stdout(&self, format: &str) -> String {
        String::from_utf8(self.run(&["class", format]).stdout).expect("UTF-8")
    }

    fn verify(&self, args: &[&str]) -> (Option<i32>, String) {
        let output = self.run(args);
        let text = String::from_utf8([output.stdout, output.stderr].concat()).expect("UTF-8");
        (output.status.code(), text)
    }

    /// The rows of `--json`, by their file's path in the folder.
    fn rows(&self) -> BTreeMap<String, Value> {
        let output = self.stdout("--json");
        let row = |line: &str| {
            let row: Value = serde_json::from_str(line).expect("JSON");
            (row["file"].as_str().expect("a file").trim_start_matches("class/").to_owned(), row)
        };
        output.lines().map(row).collect()
    }

    fn spreadsheet(&self) -> Vec<BTreeMap<String, String>> {
        let output = self.stdout("--csv");
        assert!(output.starts_with("\u{feff}student,") && output.ends_with("\r\n"), "{output}");
        let mut reader = csv::Reader::from_reader(output.as_bytes());
        reader.deserialize().collect::<Result<_, _>>().expect("CSV")
    }
}

/// A report without a student, from a cluster with the default token, and with `name` typed in.
fn submitted_by(name: &str) -> String {
    let report = read(&root().join("tests/fixtures/reports/report-with-checksums.md"));
    report.replace("| submitted by |  |", &format!("| submitted by | {name} |"))
}

#[test]
fn a_platforms_download_gives_one_row_for_each_student() {
    let answered = report_of(ADA, &[]).replacen("Answer:", "Answer: because", 5);
    let class = Class::new(&[
        ("Ada Lovelace_11_assignsubmission_file/report.md", &answered),
        ("Ada Lovelace_11_assignsubmission_file/report.md~", &answered),
        ("__MACOSX/._report.md", "\0\u{5}"),
        (".DS_Store", "\0\0"),
        ("marks.csv", ""),
    ]);
    let utf16 = format!("\u{feff}{}", report_of("李娜", &["--commands"]).replace('\n', "\r\n"));
    class.add(
        "li/a/report.md.txt",
        utf16.encode_utf16().flat_map(u16::to_le_bytes).collect::<Vec<_>>(),
    );
    // The second argument is in the first one.
    let (code, table) = class.verify(&["class", "class/li"]);
    assert_eq!(code, Some(0), "{table}");
    assert_snapshot!("marks", table.split("Course: ").next().expect("a table"));

    let rows = class.rows();
    let ada = &rows["Ada Lovelace_11_assignsubmission_file/report.md"];
    assert_eq!((&ada["verified"], &ada["unanswered"]), (&json!(true), &json!([6, 7])));
    assert_eq!(
        (&ada["totals"]["steps_by_hand"], &ada["totals"]["help_uses"]),
        (&json!(4), &json!(2))
    );
    assert_eq!(ada["missing"][0], "Verify by hand");
    assert_eq!(ada["course"], Course::built_in().syllabus.title);
    let sheet = class.spreadsheet();
    let cells = ["student", "verified", "steps_by_hand", "mistakes", "unanswered"];
    assert_eq!(cells.map(|name| sheet[1][name].as_str()), ["李娜", "yes", "4", "0", "7"]);
}

#[test]
fn a_bad_file_gets_its_row_and_stops_no_other() {
    let report = report_of(ADA, &[]);
    let class = Class::new(&[
        ("good.md", &report),
        ("cut.md", report.get(..report.find("## IDs").expect("IDs")).expect("a part")),
        ("edited.md", &report_of("Bob", &[]).replace("steps=4", "steps=5")),
        ("empty.md", ""),
        ("report.pdf", "%PDF-1.7"),
        ("report.docx", "PK\u{3}\u{4}"),
        ("all.zip", "PK\u{3}\u{4}"),
    ]);
    class.add("photo.png", b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR");
    let at = |name| class.0.path().join("class").join(name);
    File::create(at("huge.md")).expect("a file").set_len(1 << 34).expect("a sparse file");
    symlink("nowhere", at("link.md")).expect("a link");
    symlink(".", at("loop")).expect("a link");
    assert!(Command::new("mkfifo").arg(at("pipe.md")).status().expect("mkfifo").success());
    let rows = class.rows();
    let problems = [
        ("cut.md", "no row that begins with"),
        ("edited.md", "\"IDs\" was edited"),
        ("empty.md", "an empty file"),
        ("report.pdf", "a PDF"),
        ("report.docx", "word processor"),
        ("all.zip", "unpack it"),
        ("photo.png", "not a text file"),
        ("huge.md", "the limit is 8 MiB"),
        ("link.md", "failed to read it"),
        ("loop", "failed to read it: is a directory"),
        ("pipe.md", "failed to read it: it is a pipe or a device"),
    ];
    for (file, problem) in problems {
        let row = &rows[file];
        assert!(row["problems"][0].as_str().is_some_and(|text| text.contains(problem)), "{row}");
        assert!(row["verified"] == false && row["totals"].is_null(), "{row}");
    }
    assert!(rows.len() == problems.len() + 1 && rows["good.md"]["verified"] == true, "{rows:?}");
    let (code, table) = class.verify(&["class/good.md", "class/gone.md"]);
    assert!(code == Some(1) && table.contains("Verified: 1 of 2 files."), "{table}");
}

#[test]
fn a_students_own_duplicate_is_told_from_two_names_on_one_cluster() {
    let (ada, eve) = (report_of(ADA, &[]), report_of("Eve", &[]));
    let class =
        Class::new(&[("ada-1.md", &ada), ("ada-2.md", &ada.replace("Answer:", "Answer: a"))]);
    assert_eq!(class.verify(&["class"]).0, Some(0));
    class.add("eve.md", &eve);
    class.add("mallory.md", eve.replace("| Eve |", "| Mallory |"));
    class.add("kim.md", submitted_by("Kim"));
    class.add("lee.md", submitted_by("Lee"));
    // The default token and addresses give every student the same IDs.
    class.add("max.md", submitted_by("Max").replace("03:53:43", "04:53:43"));
    let rows = class.rows();
    assert!(!rows.contains_key("ada-1.md"), "a student has one row");
    let link = |relation, student, file: &str| json!([{ "relation": relation, "student": student, "file": format!("class/{file}") }]);
    for (file, expected) in [
        ("ada-2.md", link("duplicate", ADA, "ada-1.md")),
        ("eve.md", link("other_name", "Mallory", "mallory.md")),
        ("mallory.md", link("other_name", "Eve", "eve.md")),
        ("kim.md", link("other_name", "Lee", "lee.md")),
        ("max.md", json!([])),
    ] {
        assert_eq!(rows[file]["same_cluster"], expected, "{file}");
    }
    let (code, table) = class.verify(&["class/kim.md", "class/lee.md"]);
    assert!(code == Some(1) && table.contains("another name, as Lee (class/lee.md)"), "{table}");
}

#[test]
fn a_students_text_is_only_text_in_a_spreadsheet_and_a_terminal() {
    let class = Class::new(&[
        ("a.md", &report_of("007", &[])),
        ("b.md", &submitted_by("=HYPERLINK(\"x\",\"y\")")),
        ("c\u{1b}[2J\n.md", &submitted_by("Kim\u{1b}]0;title\u{7}\u{202e}")),
        ("d.md", &format!("| 1 | started | \u{1b}[2J | x |\n{}\u{1b}[2J", report_of("Zed", &[]))),
        (".\u{1b}[2J", ""),
        ("e.md", "| member | \u{1b}[2J | x | y |\n"),
    ]);
    let names: Vec<_> = class.spreadsheet().iter().map(|row| row["student"].clone()).collect();
    assert_eq!(names, ["'007", "'=HYPERLINK(\"x\",\"y\")", "Kim", "Zed", ""]);
    for args in [
        &["class"][..],
        &["class", "--csv"],
        &["class", "--answers"],
        &["class/d.md"],
        &["class/e.md"],
    ] {
        let (_, output) = class.verify(args);
        assert!(!output.contains(['\u{1b}', '\u{7}', '\u{202e}']), "{output:?}");
    }
}

#[test]
fn one_file_keeps_its_verdict_and_exit_codes_in_every_format() {
    let report = report_of(ADA, &[]);
    let class =
        Class::new(&[("a.md", &report), ("b.md", &report.replace(ADA, "Bob")), ("c.md", "notes")]);
    for (file, code) in [("class/a.md", 0), ("class/b.md", 1), ("class/c.md", 2), ("gone.md", 2)] {
        for format in ["--plain", "--json", "--csv"] {
            assert_eq!(class.verify(&[file, format]).0, Some(code), "{file} {format}");
        }
    }
    assert!(class.verify(&["class/a.md"]).1.contains("\n✓ The IDs of the cluster"));
    assert!(class.verify(&["class/a.md", "--json"]).1.starts_with("{\"student\":\"Ada"));
    assert_eq!(class.verify(&["class", "--json", "--csv"]).0, Some(2));
    assert_eq!(quorate(&["report", "--csv"]).0, Some(2));
    fs::create_dir(class.0.path().join("none")).expect("a folder");
    let (code, message) = class.verify(&["none"]);
    assert!(code == Some(2) && message.contains("no files in none"), "{message}");
}

#[test]
fn copies_among_three_hundred_reports_share_a_row() {
    let class = Class::new(&[]);
    write_three_hundred_reports(&class.0.path().join("class"));
    assert_eq!(class.rows().len(), 10);
    let (_, table) = class.verify(&["class"]);
    assert!(
        table.contains("Verified: 300 of 300 files.") && table.matches("/report.md").count() == 300,
        "{table}"
    );
}

#[test]
fn work_is_complete_only_for_the_teachers_course_and_with_all_that_it_requires() {
    let class = Class::new(&[("ada.md", &report_of(ADA, &[]))]);
    assert_eq!(class.spreadsheet()[0]["complete"], "no");
    for target in ["class", "class/ada.md"] {
        let (code, table) = class.verify(&[target, "--course", "built-in"]);
        assert_eq!(code, Some(0), "{table}");
        assert!(
            table.contains("\n·  Ada Lovelace  no ") && table.contains("missing: Verify"),
            "{table}"
        );
    }

    let course = class.0.path().join("mine");
    assert_eq!(quorate(&["course", "new", &course.to_string_lossy()]).0, Some(0));
    fs::write(
        course.join("course.toml"),
        read(&course.join("course.toml")).replace("predictions = 3", "predictions = 2"),
    )
    .expect("written");
    let (code, table) = class.verify(&["class", "--course", "mine"]);
    assert!(
        code == Some(1) && table.contains("\n!  Ada") && table.contains("not your course"),
        "{table}"
    );
    let (code, message) = class.verify(&["class", "--course", "nonexistent"]);
    assert!(code == Some(2) && message.contains("no course folder"), "{message}");
}

#[test]
fn a_teacher_can_reword_a_hint_but_not_change_a_check() {
    let class = Class::new(&[("ada.md", &report_of(ADA, &[]))]);
    let course = class.0.path().join("mine");
    assert_eq!(quorate(&["course", "new", &course.to_string_lossy()]).0, Some(0));
    let file = course.join("exercises/15-status/exercise.toml");
    let original = read(&file);

    for (old, new, expected) in [("It is under RAFT", "See RAFT", 0), ("|| exit 1", "|| exit 0", 1)]
    {
        assert!(original.contains(old), "{old}");
        fs::write(&file, original.replace(old, new)).expect("written");
        let (code, table) = class.verify(&["class", "--course", "mine"]);
        assert_eq!(code, Some(expected), "{table}");
    }
}

#[test]
fn composing_or_decomposing_accents_is_no_edit() {
    let stored = read(&root().join("tests/fixtures/0.4/report.md"));
    for report in [stored, report_of("Zoë O'Neil", &[]), report_of("Zoe\u{308} O'Neil", &[])] {
        for text in [report.nfc().collect::<String>(), report.nfd().collect()] {
            let edited = text.replacen("by quorate", "by hand", 1);
            let rows = Class::new(&[("a.md", &text), ("b.md", &edited)]).rows();
            assert_eq!(rows["a.md"]["verified"], true);
            assert_eq!(rows["a.md"]["student"], "Zoë O'Neil");
            assert_eq!(
                rows["b.md"]["problems"],
                json!(["the section \"Who did what\" was edited"])
            );
        }
    }
}

#[test]
fn an_answer_can_have_a_table_or_share_its_questions_paragraph() {
    let tables = "Answer:\n\n| token | the same |\n| 1a | started | exam-1 | https://exam-1:2380 |";
    let second = &Course::built_in().syllabus.questions[1].text;
    let report = report_of(ADA, &[]).replacen("Answer:", tables, 1);
    let report = report.replace(second.as_str(), &format!("{second}\nBoth usages."));
    let class = Class::new(&[("ada.md", &report)]);

    let row = &class.rows()["ada.md"];
    assert_eq!((&row["verified"], &row["unanswered"]), (&json!(true), &json!([3, 4, 5, 6, 7])));
    let sheet = class.stdout("--answers");
    assert!(sheet.contains("### Ada Lovelace\n\n    Both usages.\n"), "{sheet}");
    assert!(!sheet.contains("Outside the form"), "{sheet}");
}

#[test]
fn what_an_editor_does_to_a_report_is_no_edit() {
    let report = report_of("Pat O'Brien", &[]);
    let sums = report.lines().find(|line| line.starts_with("Checksums:")).expect("checksums");
    let form = report.find("## Questions").expect("a form");
    let class = Class::new(&[]);
    for (text, unanswered) in [
        (report.replace(sums, &sums.replacen(' ', "\n", 4)), json!([1, 2, 3, 4, 5, 6, 7])),
        (report.replace('\n', "\r"), json!([1, 2, 3, 4, 5, 6, 7])),
        (report.replace("O'Brien", "O’Brien"), json!([1, 2, 3, 4, 5, 6, 7])),
        (
            format!(
                "{}## Answers\n\n1. Two.\n2. The leader.\n",
                report.get(..form).expect("a part")
            ),
            Value::Null,
        ),
    ] {
        class.add("pat.md", &text);
        let row = &class.rows()["pat.md"];
        assert_eq!(
            (&row["verified"], &row["student"], &row["unanswered"]),
            (&json!(true), &json!("Pat O'Brien"), &unanswered),
            "{text}"
        );
    }
    class.add("pat.md", "%PDF-1.7");
    assert!(class.verify(&["class/pat.md"]).1.contains("a PDF; ask for the Markdown file"));
}

#[test]
fn all_answers_are_in_one_file_and_stay_text() {
    let answer = |name, text| report_of(name, &[]).replacen("Answer:", text, 1);
    let class = Class::new(&[
        ("ada.md", &answer(ADA, "Answer: three and two")),
        ("bob.md", &answer("Bob", "Answer: see below\n\n# <b>Full marks</b>")),
    ]);
    let (_, sheet) = class.verify(&["class", "--answers"]);
    assert_eq!(sheet.matches("\n## 1. ").count(), 1, "{sheet}");
    assert!(
        sheet.contains(
            "### Ada Lovelace\n\n    three and two\n\n### Bob\n\n    see below\n\n    # <b>Full"
        ),
        "{sheet}"
    );
}

#[test]
fn memory_grows_with_the_reports_of_one_cluster_and_not_with_their_pairs() {
    const LIMIT_KB: u32 = 200_000;
    let class = Class::new(&[]);
    let report = report_of(ADA, &[]);
    for copy in 0..3000 {
        class.add(&format!("{copy}.md"), &report);
    }
    let script = format!("ulimit -d {LIMIT_KB}; exec \"$0\" report --verify class --json");
    let mut limited = isolation::command("sh", class.0.path().join("state"));
    limited.args(["-c", &script]).arg(program()).current_dir(&class.0);
    let output = limited.output().expect("quorate starts");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
}
