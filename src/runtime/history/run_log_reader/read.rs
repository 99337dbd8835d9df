//! Parses untrusted log lines into events.

use serde::Deserialize;
use serde_json::Value;

use crate::{
    base::sanitize, cluster::url_login, event::RunEvent, logic::record::Record,
    runtime::history::migrate,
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

/// Parses a line. An event with an unknown name or shape becomes [`RunEvent::Unknown`]. Returns
/// `None` if the line is not an event.
pub(in crate::runtime::history) fn event(line: &[u8]) -> Option<Record> {
    let sanitized;
    let line = if sanitize::may_need_sanitizing(line) {
        let value = sanitize::json(serde_json::from_slice(line).ok()?);
        sanitized = serde_json::to_vec(&value).ok()?;
        &sanitized
    } else {
        line
    };
    // An older version may have logged a mirror's password.
    let hidden =
        memchr::memchr(b'@', line).and_then(|_| str::from_utf8(line).ok()).map(url_login::hide);
    let line = hidden.as_deref().map_or(line, str::as_bytes);
    let upgraded = upgrade(line);
    let line = upgraded.as_deref().unwrap_or(line);

    let as_unknown = || {
        let Envelope { ms, .. } = serde_json::from_slice(line).ok()?;
        Some(Record::new(ms, RunEvent::Unknown))
    };
    serde_json::from_slice(line)
        .ok()
        .or_else(as_unknown)
        .filter(|record| is_plausible_time(record.ms))
}

/// Returns `None` unless the line has a node's survey, a member's answer or a page of the wizard.
fn upgrade(line: &[u8]) -> Option<Vec<u8>> {
    [r#""there""#, r#""knows""#, r#""wizard""#]
        .iter()
        .find_map(|key| memchr::memmem::find(line, key.as_bytes()))?;
    let mut record: Value = serde_json::from_slice(line).ok()?;
    if let Some(what) = record.pointer_mut("/event/what") {
        migrate::member::upgrade_observation(what);
    }
    if let Some(status) = record.get_mut("detail").filter(|detail| detail["is"] == "status_polled")
    {
        migrate::member::upgrade_status(status);
    }
    if let Some(answers) = record.pointer_mut("/detail/etcd") {
        migrate::draft::upgrade_etcd_answers(answers);
    }
    serde_json::to_vec(&record).ok()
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
