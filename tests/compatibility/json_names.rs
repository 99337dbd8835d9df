//! Programs that read the `--json` of release 0.9.0 find every event and field under its name.

use std::collections::{BTreeMap, BTreeSet};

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

/// The fields of each event in the manual's tables. A nested field is a path, such as `finding.id`.
fn listed_events() -> BTreeMap<&'static str, Vec<&'static str>> {
    let manual = include_str!("../../docs/automation.md");
    let (_, section) = manual.split_once("### Events of a run").unwrap();
    let (section, _) = section.split_once("\n#").unwrap();
    let quoted = |cell: &'static str| cell.split('`').skip(1).step_by(2);

    let mut listed = BTreeMap::new();
    for row in section.lines().filter(|line| line.starts_with("| `")) {
        let cells: Vec<_> = row.split('|').collect();
        listed.extend(quoted(cells[1]).map(|event| (event, quoted(cells[2]).collect())));
    }
    listed
}

#[test]
fn the_manual_lists_exactly_those_events_and_fields() {
    let listed = listed_events();
    let events: Vec<_> = events().map(|(_, event)| event).collect();
    let names: BTreeSet<_> = events.iter().map(|event| event["is"].as_str().unwrap()).collect();
    assert!(listed.keys().eq(&names), "{names:?}");
    assert_eq!(names.len(), 34);

    for (name, paths) in listed {
        let samples = || events.iter().filter(|event| event["is"] == name);
        for path in &paths {
            let pointer = format!("/{}", path.replace('.', "/"));
            assert!(samples().any(|event| event.pointer(&pointer).is_some()), "{name}: {path}");
        }
        for field in samples().flat_map(|event| event.as_object().unwrap().keys()) {
            let is_listed = paths.iter().any(|path| path.split('.').next() == Some(field));
            assert!(is_listed || field == "is", "the manual lacks {field} of {name}");
        }
    }
}
