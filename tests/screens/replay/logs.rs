//! Logs of every released version must stay playable. Add files to `tests/fixtures/logs`, but never edit
//! them. The log of a future version is synthetic.

use std::{fs, path::Path};

use quorate::{
    logic::run_view::table,
    runtime::history::{run_log_reader::RunLogReader, timeline::Timeline},
    ui::screen::{Model, open_replay, replay::State},
};

use crate::{draw, shared::snapshots::assert_snapshot};

/// Renders a log's notes, its last page and its member table.
fn render_end(path: &Path) -> String {
    let reader = RunLogReader::open(path).expect("a run log");
    let timeline = Timeline::new(reader.gaps(), reader.end_ms(), Some(2000), reader.chapters());
    let chapters = timeline.place(reader.chapters().to_vec());
    let (at, speed) = (timeline.duration_ms(), 100);
    let state = State { timeline, chapters, position_ms: at, speed, ..State::default() };
    let (run, rest) = reader.seek(reader.end_ms());
    assert_eq!(rest.count(), 0, "nothing comes after the end");
    let table = table::observed(&run).unwrap_or_default();
    let model = open_replay(Model::default(), state, run, false);
    let notes = reader.notes().join("\n");
    let page = draw(&model, 80, 24).backend().to_string();
    format!("{notes}\n\n{page}\n{table}\n")
}

#[test]
fn logs_of_every_version_stay_playable_to_their_end() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures/logs");
    let files = fs::read_dir(dir).expect("golden logs").map(|entry| entry.expect("a file").path());
    let mut names = Vec::new();
    for path in files {
        let name = path.file_stem().expect("a name").to_string_lossy().into_owned();
        assert_snapshot!(format!("log-{name}"), render_end(&path));
        names.push(name);
    }
    for kind in ["healthy", "failure", "by-hand", "drill", "cut-off", "details", "later-version"] {
        assert!(names.iter().any(|name| name.contains(kind)), "no log {kind}: {names:?}");
    }
}
