//! Logs of every released version must stay playable. Add files to `tests/logs`, but never edit
//! them. The log of a future version is synthetic.

use std::{fs, path::Path};

use quorate::{
    event::table,
    history::{narration::Narration, run_log_reader::RunLogReader, timeline::Timeline},
    screen::{
        Model,
        pages::cluster,
        replay::{self, State},
    },
};

use super::draw;

/// Renders a log's notes, its last page and its member table.
fn render_end(path: &Path) -> String {
    let reader = RunLogReader::open(path).expect("a run log");
    let timeline = Timeline::new(reader.gaps(), reader.end_ms(), Some(2000));
    let chapters = Narration::default().annotate(reader.chapters());
    let (at, speed) = (timeline.duration_ms(), 100);
    let state = State { timeline, chapters, position_ms: at, speed, ..State::default() };
    let (run, rest) = reader.seek(reader.end_ms());
    assert_eq!(rest.count(), 0, "nothing comes after the end");
    let table = table::observed(&run).unwrap_or_default();
    let model = replay::open(Model::default(), state, run, false);
    let notes = reader.notes().join("\n");
    let page = draw(&model, 80, 24).backend().to_string();
    format!("{notes}\n\n{page}\n{table}\n")
}

/// The demo has one node done by hand through every step, a drill without lost writes, and for each
/// chapter a caption that fits the smallest window.
#[test]
fn the_shipped_run_is_what_is_said_of_it() {
    let reader = RunLogReader::from_bytes(include_bytes!("../../assets/demo/run.ndjson"))
        .expect("a run log");
    assert_eq!(reader.notes(), Vec::<String>::new());
    let run = reader.state_at(u64::MAX);
    let done = cluster::manual_work_summary(&run).expect("somebody typed");
    assert!(done.starts_with("5 of 5 steps on icc-etcd-1, with one hint"), "{done}");
    assert!(
        run.drill.and_then(|drill| drill.checked).is_some_and(|(of, lost)| of > 0 && lost == 0)
    );
    let narration = include_str!("../../assets/demo/narration.toml");
    let told = Narration::parse(narration).expect("a narration").annotate(reader.chapters());
    assert_eq!(told.len(), Narration::parse(narration).expect("a narration").chapter.len());
    for (chapter, says) in told {
        let says = says.unwrap_or_default();
        assert!((1..=76).contains(&says.chars().count()), "{}: {says}", chapter.key);
    }
}

#[test]
fn logs_of_every_version_stay_playable_to_their_end() {
    let dir = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/logs");
    let files = fs::read_dir(dir).expect("golden logs").map(|entry| entry.expect("a file").path());
    let mut names = Vec::new();
    for path in files {
        let name = path.file_stem().expect("a name").to_string_lossy().into_owned();
        insta::assert_snapshot!(format!("log-{name}"), render_end(&path));
        names.push(name);
    }
    for kind in ["healthy", "failure", "by-hand", "drill", "cut-off", "later-version"] {
        assert!(names.iter().any(|name| name.contains(kind)), "no log {kind}: {names:?}");
    }
}
