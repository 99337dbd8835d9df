use serde_json::{Value, json};

use crate::{
    logic::record::{Event, Record},
    runtime::history::run_log_reader::parse_log,
};

const CHECK: &str = include_str!("../../../../../tests/fixtures/logs/v1-check.ndjson");
const RESTORE: &str = include_str!("../../../../../tests/fixtures/0.3-dev/restore.ndjson");
const TODAY: &str = include_str!("../../../../../tests/fixtures/screens/restore.ndjson");

/// The events that `line` becomes, after the first line of `log`.
fn convert(log: &str, line: &Value) -> Vec<Value> {
    let records = parse_log(&format!("{}\n{line}", log.lines().next().unwrap()));
    records[1..].iter().map(|record| serde_json::to_value(&record.event).unwrap()).collect()
}

#[test]
fn todays_format_is_read_as_it_is_written() {
    let written: Vec<Record> =
        TODAY.lines().map(|line| serde_json::from_str(line).unwrap()).collect();
    assert_eq!(parse_log(TODAY), written);
}

#[test]
fn promise_6_an_old_log_is_read_without_the_command_in_after() {
    let log = include_str!("../../../../../tests/fixtures/0.9/operator/after.ndjson");
    let records = parse_log(log);
    assert!(records.iter().all(|record| record.event != Event::Unknown));
    let read = serde_json::to_string(&records).unwrap();
    for part in ["hunter2", "hunter3", "hunter4"] {
        assert!(log.contains(part) && !read.contains(part), "{part}");
    }
    for rest in [r"`after` runs `…`\n\nRestarts of", r"\nafter=…\nledger=/var/lib/"] {
        assert!(read.contains(rest), "{rest}");
    }

    // A script from before the ledger.
    let read = serde_json::to_string(&parse_log(RESTORE)).unwrap();
    assert!(read.contains(r"\nafter=…\ndata=/var/lib/etcd"));
}

#[test]
fn only_an_old_log_gets_a_transition_from_a_tasks_name() {
    let started = json!({ "is": "task_started", "node": "n1", "task": "configure.stop-old" });
    let line = json!({ "ms": 1, "event": started });
    let stopping = json!({ "is": "member_transition", "node": "n1", "transition": "stopping" });
    assert_eq!(convert(CHECK, &line), [started.clone(), stopping]);
    assert_eq!(convert(TODAY, &line), [started]);
}

#[test]
fn a_detail_that_cannot_be_read_leaves_its_event_intact() {
    let event = json!({ "is": "judged", "ended": "well" });
    let unreadable = json!({ "is": "unfinished", "command": 1 });
    for detail in [json!({ "is": "new" }), unreadable, json!([]), json!(null)] {
        let line = json!({ "ms": 1, "event": event, "detail": detail });
        assert_eq!(convert(CHECK, &line), std::slice::from_ref(&event), "{detail}");
    }
}

#[test]
fn the_end_of_an_exercise_is_no_undo() {
    let undone = |task| {
        let outcome = json!({ "kind": "changed" });
        let event = json!({ "is": "task_undone", "node": "n1", "task": task, "outcome": outcome, "took_ms": 0 });
        let events = convert(CHECK, &json!({ "ms": 1, "event": event }));
        events.iter().map(|event| event["is"].clone()).collect::<Vec<_>>()
    };
    assert_eq!(undone("drill.fault-lost-data"), ["exercise"]);
    assert_eq!(undone("install.packages"), ["task_undone"]);
}

#[test]
fn a_log_that_another_program_has_reformatted_is_converted_too() {
    let sort_keys = |line| serde_json::from_str::<Value>(line).unwrap().to_string() + "\n";
    let reformatted: String = RESTORE.lines().map(sort_keys).collect();
    assert!(reformatted.starts_with(r#"{"event":"#));

    let records = parse_log(&reformatted);
    assert!(records.iter().all(|record| record.event != Event::Unknown));
    assert_eq!(records, parse_log(RESTORE));
}

/// Indexing a `Value` panics if it is of the wrong kind.
#[test]
fn a_field_of_the_wrong_kind_stops_nothing() {
    fn pointers(value: &Value, path: &str, all: &mut Vec<String>) {
        all.push(path.to_owned());
        match value {
            Value::Object(fields) => {
                fields
                    .iter()
                    .for_each(|(key, field)| pointers(field, &format!("{path}/{key}"), all));
            }
            Value::Array(items) => {
                items.iter().take(1).for_each(|item| pointers(item, &format!("{path}/0"), all));
            }
            _ => {}
        }
    }

    let logs = [
        include_str!("../../../../../tests/fixtures/0.3-dev/exercise.ndjson"),
        include_str!("../../../../../tests/fixtures/logs/v1-earlier-demo.ndjson"),
    ];
    for log in logs {
        let mut tried = std::collections::HashSet::new();
        let mut migration = super::Migration::default();
        for line in log.lines() {
            let record: Value = serde_json::from_str(line).unwrap();
            let mut paths = Vec::new();
            pointers(&record, "", &mut paths);

            let kind = format!("{} {}", record["event"]["is"], record["event"]["what"]["kind"]);
            for path in paths.into_iter().filter(|path| tried.insert((kind.clone(), path.clone())))
            {
                for wrong in [json!(7), json!([7]), json!(null)] {
                    let mut damaged = record.clone();
                    *damaged.pointer_mut(&path).unwrap() = wrong;
                    migration.clone().convert(damaged.to_string().as_bytes());
                }
            }
            migration.convert(line.as_bytes());
        }
        assert!(tried.len() > 200, "{}", tried.len());
    }
}
