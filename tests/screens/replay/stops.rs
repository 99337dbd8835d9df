//! The frames on which a talk waits: the last one of each chapter.

use quorate::{
    logic::record::{Event, Record},
    runtime::history::{chapters::whole_spans, excerpt::Moments, run_log_reader::chapters},
    ui::export::frames::{RenderOptions, render_still},
};
use ratatui::buffer::Cell;

/// A real setup, a drill and a repair, without the presenter's own chapters.
fn unmarked_run() -> Vec<Record> {
    let lines = include_str!("../../../assets/demo/run.ndjson").lines();
    let records = lines.map(|line| serde_json::from_str::<Record>(line).expect("a record"));
    records.filter(|record| !matches!(record.event, Event::Marked { .. })).collect()
}

fn stop_ms(records: &[Record], key: &str) -> u64 {
    let chapters = chapters(records);
    // The demo has these first in a shell, and then on the progress page.
    let index = usize::from(["certificates", "install"].contains(&key));
    let (_, span) = whole_spans(&chapters)
        .into_iter()
        .filter(|(chapter, _)| chapter.key == key)
        .nth(index)
        .expect(key);
    span.end - 1
}

fn screen_at_stop(records: &[Record], key: &str) -> String {
    let frame = render_still(records, stop_ms(records, key), &RenderOptions::default());
    frame.content.iter().map(Cell::symbol).collect()
}

#[test]
fn each_step_stops_on_its_ticks() {
    let records = unmarked_run();
    for (key, headline) in [
        ("certificates", "The certificates are in place. All five"),
        ("install", "etcd is installed. All five"),
        ("configure", "The settings are written. All five"),
        ("start", "etcd is running. All five"),
    ] {
        let screen = screen_at_stop(&records, key);
        assert!(screen.contains(headline) && !screen.contains("· Verify"), "{screen}");
    }
}

#[test]
fn the_picture_of_a_step_is_its_stop() {
    let records = unmarked_run();
    let chapters = chapters(&records);
    let moments = Moments { logged: &chapters, shown: &chapters, end_ms: u64::MAX };
    assert_eq!(moments.shown_ms("install#2"), Ok(stop_ms(&records, "install")));
}

#[test]
fn the_result_stops_on_the_member_table_before_a_drill_and_before_another_run() {
    let before_drill = unmarked_run();

    let mut before_run = unmarked_run();
    let verdict = before_run.iter().position(|r| matches!(r.event, Event::Judged { .. }));
    let repair = before_run.iter().rposition(|r| matches!(r.event, Event::RunStarted(_)));
    before_run.drain(verdict.expect("a verdict") + 1..repair.expect("a run"));

    for records in [before_drill, before_run] {
        let screen = screen_at_stop(&records, "end");
        assert!(screen.contains("Your cluster is up") && screen.contains("PEER ADDRS"), "{screen}");
    }
}
