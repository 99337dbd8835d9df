//! Reads the end of etcd's journal on a node, for a user who follows it.

use std::{collections::BTreeMap, time::Duration};

use itertools::Itertools;
use serde_json::{Map, Value};

use crate::{base::sanitize, logic::script::Script};

/// How many entries are read and kept.
pub const MAX_ENTRIES: usize = 200;
/// Longer lines are truncated on the node. Only the line in which etcd logs all its settings is
/// that long.
const MAX_LINE_BYTES: usize = 1200;
const MAX_TEXT_CHARS: usize = 400;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JournalTail {
    /// journald's position of the last entry; empty if there is none.
    pub cursor: String,
    /// Oldest first.
    pub entries: Vec<JournalEntry>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct JournalEntry {
    /// By the node's clock.
    pub at_unix: i64,
    pub level: Level,
    pub message: String,
    /// The other fields of a structured entry, as `key=value`.
    pub fields: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Level {
    Info,
    Warning,
    Error,
}

/// Which entries are read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Topic {
    All,
    /// Raft's votes, its changes of role, and conflicts between logs.
    Elections,
}

/// The script prints nothing if the journal still ends at `known_cursor`.
pub fn script(known_cursor: &str, topic: Topic) -> Script {
    let script = Script::builder().var("known_cursor", known_cursor).var("lines", MAX_ENTRIES);
    let script = script.var("max_bytes", MAX_LINE_BYTES).include(include_str!("journal.sh"));
    let script = script.include(match topic {
        Topic::All => include_str!("journal_all.sh"),
        Topic::Elections => include_str!("journal_elections.sh"),
    });
    script.build().with_timeout(Duration::from_secs(10))
}

impl JournalTail {
    /// `None` if nothing is new.
    pub fn parse(output: &str) -> Option<Self> {
        let cursor = output.lines().next()?.strip_prefix("cursor")?.trim();
        let priority = |line| match str::split_once(line, ' ')? {
            ("warning", time) => Some((time, Level::Warning)),
            ("error", time) => Some((time, Level::Error)),
            _ => None,
        };
        let priorities = output.lines().filter_map(priority).collect();
        let parse = |line| JournalEntry::parse(line, &priorities);
        let newest = output.lines().rev().filter_map(parse).take(MAX_ENTRIES);
        let mut entries: Vec<_> = newest.collect();
        entries.reverse();
        Some(Self { cursor: sanitize::truncated_line(cursor, MAX_TEXT_CHARS), entries })
    }

    /// Puts back the entries of an earlier read that are too old for this one.
    pub fn keep_older(&mut self, earlier: Self) {
        let first = self.entries.first();
        let older = earlier.entries.into_iter().take_while(|entry| Some(entry) != first);
        let older: Vec<_> = older.collect();
        self.entries.splice(..0, older);
        self.entries.drain(..self.entries.len().saturating_sub(MAX_ENTRIES));
    }
}

impl JournalEntry {
    /// Parses `1790000000.123456 etcd[71]: MESSAGE`. `priorities` has the journal's own levels, by time.
    fn parse(line: &str, priorities: &BTreeMap<&str, Level>) -> Option<Self> {
        let (time, rest) = line.split_once(' ')?;
        let at_unix = time.split_once('.')?.0.parse().ok()?;
        let (_, text) = rest.split_once(": ")?;
        let LogLine { level, message, fields } = match json_fields(text) {
            Some(fields) => from_json(&fields),
            None => from_text(text, priorities.get(time).copied().unwrap_or(Level::Info)),
        };
        // JSON can hide escape sequences from the transport's sanitizer.
        let [message, fields] =
            [message, fields].map(|text| sanitize::truncated_line(&text, MAX_TEXT_CHARS));
        Some(Self { at_unix, level, message, fields })
    }
}

/// A line of etcd's log, before it is sanitized.
struct LogLine {
    level: Level,
    message: String,
    fields: String,
}

/// Parses the fields of a JSON log line. A truncated line is cut back to its last complete field.
fn json_fields(text: &str) -> Option<Map<String, Value>> {
    if !text.starts_with('{') {
        return None;
    }

    let starts = text.rmatch_indices(",\"").filter_map(|(at, _)| text.get(..at)).take(8);
    let mut candidates =
        std::iter::once(text.to_owned()).chain(starts.map(|start| format!("{start}}}")));
    candidates.find_map(|json| serde_json::from_str(&json).ok())
}

fn from_json(fields: &Map<String, Value>) -> LogLine {
    let text = |key| fields.get(key).and_then(Value::as_str).unwrap_or_default();
    let level = match text("level") {
        "warn" => Level::Warning,
        "error" | "dpanic" | "panic" | "fatal" => Level::Error,
        _ => Level::Info,
    };

    let is_shown =
        |key: &str| !matches!(key, "level" | "ts" | "caller" | "logger" | "msg" | "stacktrace");
    let mut others: Vec<_> = fields.iter().filter(|(key, _)| is_shown(key)).collect();
    others.sort_by_key(|(key, _)| *key != "error");
    let mut others = others.into_iter().map(|(key, value)| match value.as_str() {
        Some(text) => format!("{key}={text}"),
        None => format!("{key}={value}"),
    });
    LogLine { level, message: text("msg").to_owned(), fields: others.join(" ") }
}

/// Up to 3.4, etcd logs `DATE TIME W | package: message`, and 3.4's Raft library logs
/// `raftDATE TIME WARN: message`. Any other line has only its `priority`.
fn from_text(text: &str, priority: Level) -> LogLine {
    let separator = if text.starts_with("raft") { ": " } else { " | " };
    let (head, message) = text.split_once(separator).unwrap_or(("", text));
    let level = match head.rsplit(' ').next() {
        Some("W" | "WARN") => Level::Warning,
        Some("E" | "C" | "ERROR" | "FATAL") => Level::Error,
        Some("I" | "N" | "D" | "INFO" | "DEBUG") => Level::Info,
        _ => return LogLine { level: priority, message: text.to_owned(), fields: String::new() },
    };
    LogLine { level, message: message.to_owned(), fields: String::new() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_line_without_a_level_gets_the_journals_priority() {
        let output = "cursor s=1\n1.000001 etcd[7]: ready\n1.000002 etcd[7]: slow\n\
                      1.000003 etcd[7]: cannot open\nwarning 1.000002\nerror 1.000003\n";
        let entries = JournalTail::parse(output).unwrap().entries;
        let levels: Vec<_> = entries.iter().map(|entry| entry.level).collect();
        assert_eq!(levels, [Level::Info, Level::Warning, Level::Error]);
    }

    fn entry(message: &str) -> (Level, String, String) {
        let tail =
            JournalTail::parse(&format!("cursor s=1\n17.000001 etcd[9]: {message}\n")).unwrap();
        let JournalEntry { at_unix: 17, level, message, fields } = tail.entries[0].clone() else {
            panic!("{tail:?}")
        };
        (level, message, fields)
    }

    #[test]
    fn every_log_format_of_etcd_is_read() {
        for (line, level, message, fields) in [
            (
                r#"{"level":"warn","ts":"x","msg":"slow","a":1,"error":"eof"}"#,
                Level::Warning,
                "slow",
                "error=eof a=1",
            ),
            (r#"{"level":"fatal","msg":"failed","stacktrace":"cut he"#, Level::Error, "failed", ""),
            ("2026-01-01 10:00:00.1 C | etcdmain: no WAL", Level::Error, "etcdmain: no WAL", ""),
            ("raft2026/01/01 10:00:00 INFO: raft.node: a", Level::Info, "raft.node: a", ""),
            ("raft2026/01/01 10:00:00 WARN: a stepped down", Level::Warning, "a stepped down", ""),
            ("Started etcd.service", Level::Info, "Started etcd.service", ""),
        ] {
            assert_eq!(entry(line), (level, message.to_owned(), fields.to_owned()));
        }
    }

    #[test]
    fn entries_that_a_newer_read_no_longer_reaches_are_kept_once() {
        let read = |seconds: &[i64]| {
            let lines = seconds.iter().map(|second| format!("{second}.0 etcd[9]: vote\n"));
            JournalTail::parse(&format!("cursor s=1\n{}", lines.collect::<String>())).unwrap()
        };
        for (newer, want) in [(&[2, 3][..], &[1, 2, 3][..]), (&[], &[1, 2]), (&[4], &[1, 2, 4])] {
            let mut tail = read(newer);
            tail.keep_older(read(&[1, 2]));
            assert_eq!(tail, read(want));
        }
    }

    #[test]
    fn escape_sequences_inside_json_are_removed() {
        let (_, message, fields) =
            entry(r#"{"msg":"a\u001b[2Jb\nc","key":"\u001b]52;c;eA==\u0007d"}"#);
        assert_eq!((message.as_str(), fields.as_str()), ("abc", "key=d"));
    }

    #[test]
    fn only_the_newest_entries_are_kept_and_each_is_short() {
        let lines: Vec<_> =
            (0..1000).map(|n| format!("{n}.0 etcd[9]: {}", "x".repeat(2000))).collect();
        let tail = JournalTail::parse(&format!("cursor s=1\n{}", lines.join("\n"))).unwrap();
        assert_eq!((tail.entries.len(), tail.entries.last().unwrap().at_unix), (MAX_ENTRIES, 999));
        assert!(
            tail.entries.iter().all(|entry| entry.message.chars().count() <= MAX_TEXT_CHARS + 1)
        );
        assert_eq!(JournalTail::parse(""), None);
    }
}
