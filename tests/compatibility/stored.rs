//! What older versions stored, opened by today's program: one module for each version's folder in
//! `tests/fixtures`, and their helpers.

mod drafts;
mod every_log;
mod v0_1;
mod v0_2_dev;
mod v0_3;
mod v0_3_dev;
mod v0_4;
mod v0_5;
mod v0_6;
mod v0_6_lab;
mod v0_7;
mod v0_8;
mod v0_9;

use std::{
    fs,
    path::{Path, PathBuf},
    process::Output,
};

use crossterm::event::KeyCode;
use quorate::{
    logic::{
        record::{Event, FORMAT},
        run_view::RunView,
    },
    runtime::{
        backup::Metadata,
        history::{migrate, run_log_reader::parse_log},
    },
    ui::screen::{
        Context, Model, Msg, PageId, update, view,
        wizard::{answers::draft::Draft, pages::welcome::MenuItem},
    },
};
use ratatui::{Terminal, backend::TestBackend};
use serde_json::Value;
use tempfile::TempDir;

use crate::isolation;

fn text(path: &Path) -> String {
    fs::read_to_string(path).unwrap_or_else(|error| panic!("{}: {error}", path.display()))
}

fn files(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        files.extend(if path.is_dir() { self::files(&path) } else { vec![path] });
    }
    files.sort();
    files
}

/// Copies `folder` to a temporary one. `relocate` gets each file's text, and the new folder.
fn copy_folder(folder: &Path, relocate: impl Fn(&str, &Path) -> String) -> TempDir {
    let dir = tempfile::tempdir().unwrap();
    let root = fs::canonicalize(dir.path()).unwrap();
    for from in files(folder) {
        let to = root.join(from.strip_prefix(folder).unwrap());
        fs::create_dir_all(to.parent().unwrap()).unwrap();
        fs::write(to, relocate(&text(&from), &root)).unwrap();
    }
    dir
}

fn quorate(dir: &TempDir, arguments: &[&str]) -> Output {
    let mut command = isolation::command(isolation::program(), dir.path().join("state"));
    command.args(arguments).current_dir(dir.path()).env("HOME", dir.path());
    command.output().unwrap()
}

fn says(dir: &TempDir, arguments: &[&str]) -> String {
    let Output { status, stdout, stderr } = quorate(dir, arguments);
    let error = String::from_utf8_lossy(&stderr);
    assert!(status.success(), "{arguments:?}: {status}: {error}");
    String::from_utf8(stdout).unwrap()
}

#[track_caller]
fn assert_has_line(text: &str, parts: &[&str]) {
    let has_parts = |line: &str| parts.iter().all(|part| line.contains(part));
    assert!(text.lines().any(has_parts), "{parts:?}: {text}");
}

fn assert_plans_saved_members(folder: &Path, saved_plan: &str) {
    let plan = says(&copy_folder(folder, |text, _| text.to_owned()), &["plan", "cluster.toml"]);
    let saved = text(&folder.join(saved_plan));
    let rows: Vec<_> = saved.lines().filter(|line| line.contains("| started |")).collect();
    assert_eq!(rows.len(), 3);
    assert!(rows.iter().all(|row| plan.contains(row)), "{rows:?}: {plan}");
}

/// Whether `new` says all that `old` says; it may say more, and leave out what is null.
pub(crate) fn says_all(new: &Value, old: &Value) -> bool {
    match (new, old) {
        (Value::Object(new), Value::Object(old)) => {
            let same = |(key, old)| says_all(new.get(key).unwrap_or(&Value::Null), old);
            old.iter().all(same)
        }
        (Value::Array(new), Value::Array(old)) => {
            new.len() == old.len() && new.iter().zip(old).all(|(new, old)| says_all(new, old))
        }
        _ => new == old,
    }
}

/// The numbers, strings and `true`s in `value`, apart from the names of its objects.
fn leaves(value: &Value) -> Vec<&Value> {
    match value {
        Value::Object(fields) => {
            fields.iter().filter(|(key, _)| *key != "is").flat_map(|(_, v)| leaves(v)).collect()
        }
        Value::Array(items) => items.iter().flat_map(leaves).collect(),
        Value::Null | Value::Bool(false) => Vec::new(),
        leaf => vec![leaf],
    }
}

/// A run log in format 1, every line of it read and none of its facts lost.
fn folded(log: &Path) -> RunView {
    let records = parse_log(&text(log));
    for line in text(log).lines() {
        // The command in `after` is a secret, and so the only fact that is left out.
        let line = &line.replace(r#"after='cp \"$1\" /srv/'"#, "after=…");
        let mut old: Value = serde_json::from_str(line).unwrap();
        let same_time = records.iter().filter(|record| old["ms"] == record.ms);
        let new: Vec<_> = same_time.map(|new| serde_json::to_value(&new.event).unwrap()).collect();

        if old["event"]["is"] == "run_started" {
            old["event"]["format"] = FORMAT.into();
        }
        let is_exercise = old["event"]["task"].as_str().is_some_and(|id| id.starts_with("drill."));
        let is_invented =
            old["event"]["is"] == "unknown" || (old["event"]["is"] == "task_undone" && is_exercise);
        assert!(is_invented || new.iter().any(|new| says_all(new, &old["event"])), "{line}");

        let facts: Vec<_> = new.iter().flat_map(leaves).collect();
        let lost = leaves(&old["detail"]).into_iter().find(|fact| !facts.contains(fact));
        assert_eq!(lost, None, "{line}");
    }

    let mut state = RunView::default();
    for record in &records {
        assert_ne!(record.event, Event::Unknown, "at {} ms", record.ms);
        state.apply(record);
    }
    state
}

fn resume_draft(path: &Path) -> Model {
    let stored = serde_json::from_str(&text(path)).unwrap();
    let draft: Draft = serde_json::from_value(migrate::draft::upgrade(stored)).unwrap();
    let mut model = Model::from(Context { page: PageId::Welcome, ..Context::default() });
    model.pages.wizard.welcome.unfinished = Some(draft);
    model.pages.wizard.welcome.select(&model.cx, &model.answers, &MenuItem::ResumeDraft);
    update(&mut model, Msg::Key(KeyCode::Enter.into()));
    model
}

/// The lines of the wizard's Nodes page.
fn lines(model: &Model) -> Vec<&str> {
    model.answers.nodes.filled_rows().map(|row| row.entry.line.as_str()).collect()
}

fn screen(model: &Model) -> String {
    let mut screen = Terminal::new(TestBackend::new(120, 40)).unwrap();
    screen.draw(|frame| view(model, frame)).unwrap();
    screen.backend().to_string()
}

#[test]
fn a_backups_metadata_loses_nothing() {
    for version in ["0.5", "0.6", "0.7", "0.8", "0.9"] {
        let stored = text(format!("tests/fixtures/{version}/operator/backup.json").as_ref());
        let new = serde_json::to_value(serde_json::from_str::<Metadata>(&stored).unwrap()).unwrap();
        assert!(says_all(&new, &serde_json::from_str(&stored).unwrap()), "{version}: {new}");
    }
}
