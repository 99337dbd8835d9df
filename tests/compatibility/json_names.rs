//! Programs that read the `--json` of release 0.9.0 find every event and field under its name.

use quorate::runtime::history::run_log_reader::parse_log;
use serde_json::Value;

use crate::stored::says_all;

const EVENTS: &str = include_str!("../fixtures/0.9/events.jsonl");

fn events() -> impl Iterator<Item = (u64, Value)> {
    EVENTS.lines().map(|line| {
        let mut record: Value = serde_json::from_str(line).unwrap();
        (record["ms"].as_u64().unwrap(), record["event"].take())
    })
}

#[test]
fn each_event_is_printed_with_the_names_and_values_that_it_had() {
    let records = parse_log(EVENTS);
    for (ms, mut old) in events() {
        old.as_object_mut().unwrap().remove("format");
        let same_time = records.iter().filter(|record| record.ms == ms);
        let new: Vec<_> = same_time.map(|new| serde_json::to_value(&new.event).unwrap()).collect();
        assert!(new.iter().any(|new| says_all(new, &old)), "{old}\nis printed as\n{new:?}");
        assert!(new.iter().all(|new| new["is"] != "unknown"), "{old}");
    }
}

#[test]
fn the_manual_lists_exactly_those_events() {
    let manual = include_str!("../../docs/commands.md");
    let (_, table) = manual.split_once("| about | events |").unwrap();
    let (table, _) = table.split_once("\n\n").unwrap();
    let mut listed: Vec<_> = table.split('`').skip(1).step_by(2).collect();
    listed.sort_unstable();

    let mut names: Vec<_> =
        events().map(|(_, old)| old["is"].as_str().unwrap().to_owned()).collect();
    names.sort();
    names.dedup();
    assert_eq!(listed, names);
    assert_eq!(names.len(), 34);
}
