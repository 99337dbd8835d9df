//! The export of a lab whose shells were recorded.

use std::{collections::BTreeSet, convert::Infallible, fs};

use quorate::{
    logic::record::Record,
    runtime::history::run_log_reader,
    ui::export::frames::{RenderOptions, render_frames},
};
use ratatui::buffer::Cell;

use super::checklist::shown_step;
use crate::{shared::session::Session, support::university::University};

/// Each checklist's title, and a part of its caption.
const CAPTIONS: [(&str, &str); 5] = [
    ("Certificates", "prove who it is"),
    ("Install", "the same etcd"),
    ("Configure", "learns its name"),
    ("Start", " a leader"),
    ("Verify", "form one cluster"),
];

pub(super) fn open_editor(student: &mut Session) {
    student.start_command("seq -f 'row %g' 30 >rows; nano rows");
    student.answer("row 12", "\x18");
    student.wait_until_gone("GNU nano");
}

/// Checks every frame. The student has done each step on each of the `nodes`, and [`open_editor`].
pub(super) fn assert_captions_fit(university: &University<'_>, nodes: usize) {
    let mut seen = BTreeSet::new();
    let frames = frames(university);
    for frame in &frames {
        let Some(step) = shown_step(frame) else { continue };
        let (_, caption) = CAPTIONS.iter().find(|(title, _)| *title == step).expect(step);
        let footer: String = frame.lines().skip(22).collect();
        assert!(footer.starts_with(&format!(" {step}")) && footer.contains(caption), "{frame}");
        seen.insert((
            step,
            frame.split_once("@icc-etcd-").and_then(|(_, rest)| rest.chars().next()),
        ));
    }
    assert!(seen.len() > 4 * nodes, "{seen:?}");
    assert!(
        frames
            .iter()
            .any(|frame| ["GNU nano", "row 9", "^X Exit"].iter().all(|text| frame.contains(text)))
    );
}

fn frames(university: &University<'_>) -> Vec<String> {
    let files = fs::read_dir(university.home().join(".local/state/quorate/runs/icc-etcd"));
    let mut paths = files.expect("runs").flatten().map(|file| file.path());
    let log = paths.find(|path| path.extension().is_some_and(|extension| extension == "ndjson"));
    let log = fs::read_to_string(log.expect("a log")).expect("text");
    let events: Vec<Record> =
        log.lines().map_while(|line| serde_json::from_str(line).ok()).collect();
    let chapters = run_log_reader::chapters(&events);

    let mut frames = Vec::new();
    let Ok(()) = render_frames(&events, &chapters, &RenderOptions::default(), |frame| {
        let rows = frame.buffer.content.chunks(80);
        frames.push(rows.flat_map(|row| row.iter().map(Cell::symbol).chain(["\n"])).collect());
        Ok::<(), Infallible>(())
    });
    frames
}
