//! The frames on which a talk waits: the last one of each chapter.

use quorate::{
    event::{RunEvent, Step},
    logic::{record::Record, run_view::RunView},
    runtime::history::{chapters::spans, run_log_reader::chapters},
    ui::export::frames::{RenderOptions, render_still},
};
use ratatui::buffer::Cell;

/// A real setup, a drill and a repair, without the presenter's own chapters.
fn unmarked_run() -> Vec<Record> {
    let lines = include_str!("../../assets/demo/run.ndjson").lines();
    let records = lines.map(|line| serde_json::from_str::<Record>(line).expect("a record"));
    records.filter(|record| !matches!(record.event, RunEvent::Marked { .. })).collect()
}

fn stop_ms(records: &[Record], key: &str) -> u64 {
    let chapters = chapters(records);
    let (_, span) = spans(&chapters).find(|(chapter, _)| chapter.key == key).expect(key);
    span.end - 1
}

#[test]
fn each_step_stops_on_its_ticks() {
    let records = unmarked_run();
    for step in [Step::Certificates, Step::Install, Step::Configure, Step::Start] {
        let stop_ms = stop_ms(&records, step.id());

        let mut run = RunView::default();
        for record in records.iter().take_while(|record| record.ms <= stop_ms) {
            run.apply(record);
        }

        assert_eq!(run.nodes.iter().filter(|node| node.is_past(step)).count(), 5, "{step}");
    }
}

#[test]
fn the_result_stops_on_the_member_table_before_a_drill_and_before_another_run() {
    let before_drill = unmarked_run();

    let mut before_run = unmarked_run();
    let verdict = before_run.iter().position(|r| matches!(r.event, RunEvent::Judged { .. }));
    let repair = before_run.iter().rposition(|r| matches!(r.event, RunEvent::RunStarted(_)));
    before_run.drain(verdict.expect("a verdict") + 1..repair.expect("a run"));

    for records in [before_drill, before_run] {
        let frame = render_still(&records, stop_ms(&records, "end"), &RenderOptions::default());
        let screen: String = frame.content.iter().map(Cell::symbol).collect();
        assert!(screen.contains("Your cluster is up") && screen.contains("PEER ADDRS"), "{screen}");
    }
}
