//! Marking never drops a file or an answer without saying so, whatever a class hands in.

use std::{fs, os::unix::fs::symlink, sync::LazyLock};

use proptest::{
    collection::vec,
    prelude::*,
    sample::{Index, select},
    test_runner::RngSeed,
};
use quorate::logic::training::course::Course;

use super::Class;
use crate::{
    samples::{report, report_of},
    shared::sweep,
};

static REPORTS: LazyLock<[String; 3]> = LazyLock::new(|| {
    [
        report_of("Zoë Müller", &[]),
        report(None, Course::built_in(), &[], str::to_owned),
        include_str!("../../fixtures/0.3/student/report.md").to_owned(),
    ]
});

const FOLDERS: &[&str] = &["", "zoe/", "zoe/old/", "José Núñez_2_assignsubmission_file_/"];
/// In these patterns, `@` stands for a unique word.
const SKIPPED_NAMES: &[&str] = &[".@.md", "@.md~", "@.md.bak", "@.json", ".@/report.md"];
const TYPED: &[&str] = &[
    " @",
    "\n@",
    "\n\n@\n",
    "\n2. @",
    "\n\n8. @?\n\nAnswer:",
    "\n## @",
    "\n## Commands of @",
    "\nChecksums: `@`",
];
const FORM_EDITS: &[(&str, &str)] = &[
    ("## Questions", "# My answers"),
    ("   Answer:", ""),
    ("Answer:", "Antwort:"),
    ("\n1. ", "\nFirst: "),
    ("\n3. ", "\n### 3) "),
    ("?", ""),
];

#[derive(Clone, Debug)]
enum Upload {
    Report {
        base: Index,
        edits: Vec<(&'static str, &'static str)>,
        typed: Vec<(Index, &'static str)>,
    },
    Skipped(&'static str),
    Unreadable(&'static str),
    LinkToPrevious,
    EmptyFolder,
}

fn upload() -> impl Strategy<Value = Upload> {
    let typed = vec((any::<Index>(), select(TYPED)), 0..4);
    let report = (any::<Index>(), vec(select(FORM_EDITS), 0..4), typed);
    prop_oneof![
        10 => report.prop_map(|(base, edits, typed)| Upload::Report { base, edits, typed }),
        1 => select(SKIPPED_NAMES).prop_map(Upload::Skipped),
        1 => select(vec!["", "%PDF", "PK\u{3}\u{4}", "notes"]).prop_map(Upload::Unreadable),
        1 => Just(Upload::LinkToPrevious),
        1 => Just(Upload::EmptyFolder),
    ]
}

/// Types after the title, or after any line from the checksums on. Adds each word to `answers`.
fn type_into(report: &str, typed: &[(Index, &str)], answers: &mut Vec<String>) -> String {
    let mut lines: Vec<_> = report.lines().map(str::to_owned).collect();
    let checksums = lines.iter().position(|line| line.starts_with("Checksums:")).expect("a line");
    let places: Vec<_> = (checksums..lines.len()).chain([0]).collect();

    for (place, pattern) in typed {
        let word = format!("answer{}x", answers.len());
        let line = *place.get(&places);
        // Checksums above the first table would make the file no report.
        let pattern = if line == 0 { " @" } else { *pattern };
        lines[line].push_str(&pattern.replace('@', &word));
        answers.push(word);
    }
    lines.join("\n")
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: if sweep::is_full() { 200 } else { 24 },
        rng_seed: RngSeed::Fixed(2379),
        failure_persistence: None,
        ..ProptestConfig::default()
    })]

    #[test]
    fn every_file_is_named_and_every_answer_is_shown(uploads in vec((select(FOLDERS), upload()), 1..30)) {
        let class = Class::new(&[("first.md", REPORTS[0].as_str())]);
        let root = class.0.path().join("class");
        let mut previous = root.join("first.md");
        let (mut names, mut answers) = (Vec::new(), Vec::new());

        for (folder, upload) in uploads {
            let name = format!("upload{}x", names.len());
            let file = format!("{folder}{name}.md");
            fs::create_dir_all(root.join(folder)).expect("a folder");
            match upload {
                Upload::Report { base, edits, typed } => {
                    let text = base.get(REPORTS.as_slice()).clone();
                    let text = edits.iter().fold(text, |text, (old, new)| text.replace(old, new));
                    class.add(&file, type_into(&text, &typed, &mut answers));
                }
                Upload::Skipped(pattern) => {
                    class.add(&format!("{folder}{}", pattern.replace('@', &name)), &REPORTS[0]);
                }
                Upload::Unreadable(text) => class.add(&file, text),
                Upload::LinkToPrevious => symlink(&previous, root.join(&file)).expect("a link"),
                Upload::EmptyFolder => fs::create_dir(root.join(&file)).expect("a folder"),
            }
            previous = root.join(file);
            names.push(name);
        }

        for format in ["--quiet", "--csv", "--json", "--answers"] {
            let (_, output) = class.verify(&["class", format]);
            let shown = if format == "--answers" { answers.as_slice() } else { &[] };
            for word in names.iter().chain(shown) {
                prop_assert!(output.contains(word.as_str()), "{format} lacks {word}:\n{output}");
            }
        }
    }
}

#[test]
fn the_answer_sheet_says_what_it_cannot_show() {
    let with_commands = report_of("Ada", &["--commands"]) + "\nMy answers, at the very end.\n";
    let class = Class::new(&[
        ("a.md", &report_of("Ada", &[])),
        ("b.md", &with_commands),
        ("c.txt", "My answers, in a file of their own."),
    ]);
    let sheet = class.stdout("--answers");
    let (_, files) = sheet.split_once("\n    class/b.md\n").expect("an entry");
    let (second, third) = files.split_once("\n    class/c.txt\n").expect("an entry");
    assert!(
        second.contains("not shown: its appendix") && third.contains("open it yourself"),
        "{sheet}"
    );
}
