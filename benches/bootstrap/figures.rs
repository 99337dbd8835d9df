//! Typical times, and step durations from a run log.

use std::{collections::BTreeMap, fs, path::Path, time::Duration};

use quorate::logic::{
    record::{Event, Record},
    script::Step,
};

use super::Result;

/// The mean of the middle half, or zero without any times. etcd's elections make the times fall into
/// groups, between which a median would jump.
pub(super) fn typical(times: impl Iterator<Item = Duration>) -> Duration {
    let mut times: Vec<_> = times.collect();
    times.sort_unstable();
    let middle = &times[times.len() / 4..times.len() - times.len() / 4];
    let count = u32::try_from(middle.len()).unwrap_or(u32::MAX);
    middle.iter().sum::<Duration>().checked_div(count).unwrap_or_default()
}

pub(super) fn seconds(time: Duration) -> String {
    format!("{:.2} s", time.as_secs_f64())
}

/// Returns the duration of connecting and of each step, from the first node's start to the last
/// node's end. Nodes advance independently, so the spans may overlap.
pub(super) fn steps(log: &Path) -> Result<Vec<(String, Duration)>> {
    let mut spans: BTreeMap<u8, (String, u64, u64)> = BTreeMap::new();
    let mut note = |row: u8, name: String, from: u64, to: u64| {
        let span = spans.entry(row).or_insert((name, from, to));
        (span.1, span.2) = (span.1.min(from), span.2.max(to));
    };
    let row = |step: Step| {
        let at = Step::BOOTSTRAP.iter().position(|s| *s == step).unwrap_or_default();
        u8::try_from(at + 1).unwrap_or(u8::MAX)
    };
    let mut connected = 0;
    for line in fs::read_to_string(log)?.lines() {
        let Record { ms, event } = serde_json::from_str(line)?;
        match event {
            Event::Connected { .. } => {
                connected = ms;
                note(0, "connect".to_owned(), 0, ms);
            }
            Event::StepStarted { step, .. } if step != Step::Preflight => {
                note(row(step), step.to_string(), ms, ms);
            }
            Event::StepEnded { step, .. } => {
                let from = if step == Step::Preflight { connected } else { ms };
                note(row(step), step.to_string(), from, ms);
            }
            _ => {}
        }
    }
    let took = |(name, from, to): (String, u64, u64)| (name, Duration::from_millis(to - from));
    Ok(spans.into_values().map(took).collect())
}
