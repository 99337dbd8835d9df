//! An export has the frames that a replay shows.

use quorate::{
    logic::{script::Step, training::lesson::lesson},
    runtime::history::{chapters::spans, run_log_reader::RunLogReader},
    ui::{
        export::frames::{RenderOptions, render_picture},
        screen::{Msg, follow_replay, update},
    },
};
use ratatui::buffer::Buffer;

use super::playback::replayed;
use crate::{HEALTHY, draw};

const GUIDED: &str = include_str!("../../fixtures/screens/lab.ndjson");
const BY_HAND: &str = include_str!("../../../assets/demo/run.ndjson");
/// Everything between the title and the last two rows, which have the captions and the key hints.
const PAGE_ROWS: std::ops::Range<u16> = 1..22;
/// The keys that a page itself names, and what an export has in their cells.
const KEY_HINTS: [(&str, &str); 3] = [
    ("d shows the whole plan: its number, the files, and the IDs.", " "),
    (" w: more ", "─"),
    ("; r checks", " "),
];

fn page(frame: &Buffer) -> Vec<String> {
    let row = |y| (0..frame.area.width).map(|x| frame[(x, y)].symbol()).collect();
    let blank =
        |row: String, (hint, cell): &(&str, &str)| row.replace(hint, &cell.repeat(hint.len()));
    PAGE_ROWS.map(|y| KEY_HINTS.iter().fold(row(y), blank)).collect()
}

/// Compares the first and the last frame of each chapter, and returns the export's pages.
fn compare(log: &'static str) -> Vec<String> {
    let reader = RunLogReader::from_bytes(log.as_bytes()).expect("a run log");
    let events: Vec<_> = reader.events(0).map(|event| event.expect("an event")).collect();
    let moments = spans(reader.chapters())
        .flat_map(|(_, span)| [span.start, span.end.saturating_sub(1).min(reader.end_ms())]);

    let compare_at = |ms| {
        let export =
            page(&render_picture(&events, reader.chapters(), ms, &RenderOptions::default()));
        // A replay has one more row, for its progress bar.
        let mut model = replayed(log, ms);
        update(&mut model, Msg::Resized(80, 25));
        follow_replay(&mut model);
        let replay = page(draw(&model, 80, 25).backend().buffer());
        assert!(export == replay, "at {ms} ms:\n{}\n{}", export.join("\n"), replay.join("\n"));
        export.join("\n")
    };
    moments.map(compare_at).collect()
}

#[test]
fn a_run_all_at_once_is_exported_as_it_is_replayed() {
    assert!(compare(HEALTHY).len() >= 14);
}

#[test]
fn a_guided_run_is_exported_as_it_is_replayed_with_its_lessons() {
    let pages = compare(GUIDED);
    assert!(pages.iter().any(|page| page.contains(lesson(Step::Preflight).headline)), "{pages:#?}");
}

#[test]
fn a_run_by_hand_is_exported_as_it_is_replayed() {
    assert!(compare(BY_HAND).iter().any(|page| page.contains("mkdir")));
}
