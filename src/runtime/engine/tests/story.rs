//! Snapshots of each node's event sequence. Refactoring the engine must not change them.

use std::{collections::BTreeMap, fmt::Write as _};

use serde_json::Value;

use super::*;
use crate::logic::record::Intent;

/// Formats a node's event as one line. Omits timings, and scripts, which have their own tests.
fn format_event(event: &Event) -> Option<(String, String)> {
    let Value::Object(mut fields) = serde_json::to_value(event).unwrap() else { return None };
    let finding = fields.remove("finding");
    let node = fields.remove("node").or_else(|| finding.as_ref()?.get("node").cloned())?;
    let mut line = fields.remove("is")?.as_str()?.to_owned();
    if let Some(finding) = finding {
        write!(line, " {}", finding["id"]).unwrap();
    }

    for (name, value) in fields {
        match name.as_str() {
            // Addresses and timings vary between nodes. The screen's tests cover the others.
            "host" | "took_ms" | "commands" | "settings" => {}
            "tasks" => {
                for task in value.as_array()? {
                    write!(line, " {}", task["id"].as_str()?).unwrap();
                }
            }
            _ => write!(line, " {}", value.to_string().replace('"', "")).unwrap(),
        }
    }
    Some((node.as_str()?.to_owned(), line))
}

/// Runs the engine and lists each node's events, grouping nodes with identical lists.
fn event_trace(
    config: RunConfig,
    behavior: Behavior,
    mut react: impl FnMut(&Event, &Sender<RunCommand>),
) -> String {
    let world = Arc::new(FakeCluster::new(&config));
    let mut nodes = BTreeMap::<String, String>::new();

    let (_, ended) = run(config, &world, behavior, |event, commands| {
        if let Some((node, line)) = format_event(event) {
            writeln!(nodes.entry(node).or_default(), "  {line}").unwrap();
        }
        react(event, commands);
    });

    let mut groups = BTreeMap::<String, Vec<String>>::new();
    for (node, lines) in nodes {
        groups.entry(lines).or_default().push(node);
    }
    let mut all: Vec<_> =
        groups.into_iter().map(|(lines, names)| (names.join(", "), lines)).collect();
    all.sort();
    all.into_iter()
        .fold(format!("{ended:?}\n"), |all, (names, lines)| format!("{all}\n{names}\n{lines}"))
}

#[test]
fn events_of_each_command() {
    let dir = tempfile::tempdir().unwrap();
    let config = config(dir.path());
    for (name, intent) in [
        ("up", Intent::Up),
        ("check", Intent::Check),
        ("members", Intent::Members),
        ("reset", Intent::Reset),
    ] {
        insta::assert_snapshot!(
            name,
            event_trace(RunConfig { intent, ..config.clone() }, no_faults(), |_, _| ())
        );
    }
}

#[test]
fn events_after_a_lost_connection() {
    let dir = tempfile::tempdir().unwrap();
    insta::assert_snapshot!("lost", event_trace(config(dir.path()), disconnect_once(), |_, _| ()));
}

#[test]
fn events_after_a_retry() {
    let dir = tempfile::tempdir().unwrap();
    let broken = Arc::new(Mutex::new(true));
    let behavior = apt_fails_while(&broken);
    let node: MemberName = "icc-etcd-4".parse().unwrap();
    let config = RunConfig { keep_open: true, ..config(dir.path()) };
    let events = event_trace(config, behavior, |event, commands| {
        if let Event::Judged { .. } = event {
            let was_broken = std::mem::take(&mut *broken.lock().unwrap());
            let command =
                if was_broken { RunCommand::Retry(node.clone()) } else { RunCommand::Leave };
            commands.send(command).unwrap();
        }
    });
    insta::assert_snapshot!("retry", events);
}
