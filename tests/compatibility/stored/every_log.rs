//! Every run log in `tests/fixtures`, with the replay, the report and the marks that it has to give.
//!
//! A snapshot changes only together with quorate's wording or layout, never with the log's format.

use std::{fmt::Write, fs, path::Path};

use quorate::{
    runtime::history::run_log_reader::RunLogReader,
    ui::export::frames::{RenderOptions, render_still},
};
use ratatui::buffer::Cell;

use super::{files, quorate, says};

/// The list of chapters that older captions can name, and the last screen.
fn replay_on_screen(log: &Path) -> String {
    let reader = RunLogReader::open(log).unwrap();
    let mut text = String::new();
    for chapter in reader.chapters().iter().filter(|chapter| !chapter.is_highlight()) {
        writeln!(text, "{:>7} ms  {}", chapter.ms, chapter.key).unwrap();
    }

    let records: Vec<_> = reader.events(0).map(Result::unwrap).collect();
    let screen = render_still(&records, reader.end_ms(), &RenderOptions::default());
    for row in screen.content.chunks(screen.area.width.into()) {
        writeln!(text, "{}", row.iter().map(Cell::symbol).collect::<String>().trim_end()).unwrap();
    }
    text
}

fn outputs(log: &Path) -> String {
    let dir = tempfile::tempdir().unwrap();
    fs::copy(log, dir.path().join("run.ndjson")).unwrap();

    let lines = says(&dir, &["replay", "run.ndjson", "--plain"]);
    let report = says(&dir, &["report", "run.ndjson"]);
    fs::write(dir.path().join("report.md"), &report).unwrap();
    let marks = quorate(&dir, &["report", "--verify", "report.md", "--csv"]).stdout;
    let marks = String::from_utf8(marks).unwrap();

    let screen = replay_on_screen(log);
    format!("== screen\n{screen}\n== lines\n{lines}\n== report\n{report}\n== marks\n{marks}")
}

#[test]
fn each_log_keeps_its_replay_its_report_and_its_marks() {
    let fixtures = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures");
    let mut logs = files(&fixtures);
    logs.retain(|file| file.extension().is_some_and(|extension| extension == "ndjson"));
    assert!(logs.len() > 40, "{logs:?}");

    for log in logs {
        let name = log.strip_prefix(&fixtures).unwrap().with_extension("");
        let name = name.to_str().unwrap().replace("state/runs/", "").replace('/', "-");
        insta::with_settings!({ prepend_module_to_snapshot => false, omit_expression => true }, {
            insta::assert_snapshot!(name, outputs(&log));
        });
    }
}
