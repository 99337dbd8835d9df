//! Generates very long logs from the events of the demo run.

use std::{
    fs::File,
    io::{BufWriter, Write},
    path::Path,
};

use quorate::logic::record::{Event, Record};

use super::Result;

/// Which events are repeated.
#[derive(Clone, Copy, Debug)]
pub(super) enum Shape {
    /// Only the nodes' output.
    Output,
    /// The whole run, from the first step to the last.
    Changes,
}

impl Shape {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Output => "a million events, most of them output",
            Self::Changes => "a million events, a run over and over",
        }
    }
}

/// The time before each added event, in milliseconds.
const GAP_MS: u64 = 5;

/// Writes a log of `events` events, which starts and ends like a real setup.
pub(super) fn write(shape: Shape, events: usize, path: &Path) -> Result<()> {
    let real = include_str!("../../tests/fixtures/screens/earlier-demo.ndjson").lines();
    let real: Vec<Record> =
        real.filter_map(|line| serde_json::from_str::<Record>(line).ok()).collect();
    let is_end = |s: &Record| matches!(s.event, Event::Judged { .. } | Event::RunEnded { .. });
    let end = real.iter().position(is_end).ok_or("no verdict")?;
    let (first, body) = real[..end].split_first().ok_or("an empty log")?;
    let body_len = events - 2;
    let mut log = Log { out: BufWriter::new(File::create(path)?), ms: 0 };
    log.write(first, 0)?;
    match shape {
        Shape::Output => {
            let is_output = |s: &&Record| matches!(s.event, Event::Output { .. });
            let outputs = body.iter().filter(is_output).count();
            let mut left = body_len - body.len();
            let mut outputs_left = outputs;
            let mut previous_ms = 0;
            for record in body {
                log.write(record, record.ms - previous_ms)?;
                previous_ms = record.ms;
                if is_output(&record) {
                    // Spread the repeats evenly. The last output event gets the remainder.
                    let repeats = left / outputs_left;
                    for _ in 0..repeats {
                        log.write(record, GAP_MS)?;
                    }
                    (left, outputs_left) = (left - repeats, outputs_left - 1);
                }
            }
        }
        Shape::Changes => {
            let mut previous_ms = 0;
            // The first pass is cut short, so that the last one is complete.
            let skipped = body.len() - body_len % body.len();
            for record in body.iter().cycle().skip(skipped).take(body_len) {
                // The timestamps go backward where the cycle restarts.
                log.write(record, record.ms.checked_sub(previous_ms).unwrap_or(GAP_MS))?;
                previous_ms = record.ms;
            }
        }
    }
    log.write(&real[end], GAP_MS)?;
    Ok(log.out.flush()?)
}

struct Log {
    out: BufWriter<File>,
    /// The timestamp of the last event.
    ms: u64,
}

impl Log {
    /// Appends an event `after` milliseconds after the previous one.
    fn write(&mut self, record: &Record, after: u64) -> Result<()> {
        self.ms += after;
        let event = Record::new(self.ms, record.event.clone());
        serde_json::to_writer(&mut self.out, &event)?;
        Ok(self.out.write_all(b"\n")?)
    }
}
