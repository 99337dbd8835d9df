//! Parses untrusted log lines into events.

use serde::Deserialize;

use crate::{
    base::sanitize,
    cluster::url_login,
    logic::record::{Event, Record},
    runtime::history::migrate::run_log::Migration,
};

/// Ten years. A later timestamp is corrupt. Because time is kept monotonic, accepting it would
/// shift every following event.
const MAX_RUN_MS: u64 = 10 * 365 * 86_400_000;

/// The fields common to all versions of the format.
#[derive(Deserialize)]
struct Envelope {
    ms: u64,
    event: EventHeader,
}

#[derive(Deserialize)]
struct EventHeader {
    is: String,
    format: Option<u32>,
    quorate: Option<String>,
}

/// Parses a line, which in an older format can hold several records. An event with an unknown name
/// or shape becomes [`Event::Unknown`]. Returns nothing if the line is not an event.
pub(super) fn records(line: &[u8], migration: &mut Migration) -> Vec<Record> {
    let sanitized;
    let line = if sanitize::may_need_sanitizing(line) {
        let Ok(value) = serde_json::from_slice(line) else { return Vec::new() };
        sanitized = sanitize::json(value).to_string();
        sanitized.as_bytes()
    } else {
        line
    };
    // A log from an older version can contain a mirror's or a setting's password.
    let hidden = str::from_utf8(line).ok().map(url_login::hide);
    let line = hidden.as_deref().map_or(line, str::as_bytes);

    let as_unknown = || {
        let Envelope { ms, .. } = serde_json::from_slice(line).ok()?;
        Some(Record::new(ms, Event::Unknown))
    };
    let as_written = || Vec::from_iter(serde_json::from_slice(line).ok().or_else(as_unknown));
    let mut records = migration.convert(line).unwrap_or_else(as_written);
    records.retain(|record| is_plausible_time(record.ms));
    records
}

pub(super) fn is_plausible_time(ms: u64) -> bool {
    ms <= MAX_RUN_MS
}

/// Returns the format number and quorate version from a start event, or `None` for any other line.
pub(super) fn format(line: &[u8]) -> Option<(u32, String)> {
    let Envelope { event, .. } = serde_json::from_slice(line).ok()?;
    if event.is != "run_started" {
        return None;
    }
    let format = event.format?;
    Some((format, sanitize::truncated_line(&event.quorate.unwrap_or_default(), 40)))
}
