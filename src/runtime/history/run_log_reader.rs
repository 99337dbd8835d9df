//! Reads a run log piece by piece, with random access to its events and state by time.
//!
//! A truncated, damaged or newer log is read as far as possible, and [`RunLogReader::notes`]
//! reports what was skipped. This module must not depend on the screen.

mod read;
mod scan;
mod source;

use std::{
    collections::VecDeque,
    io,
    path::{Path, PathBuf},
    sync::Arc,
};

use self::{
    scan::{Scan, Snapshot, defer_output},
    source::{Lines, Source},
};
pub use super::chapters::Chapter;
use super::{gaps::Gap, migrate::run_log::Migration};
use crate::{
    base::input_file::{self, FileKind},
    cluster::MemberPlan,
    logic::{
        record::{Event, FORMAT, Record, RunOutcome, RunStarted},
        run_view::{RunView, node::NodeState},
    },
};

/// The read size for sequential access.
const CHUNK_BYTES: usize = 1 << 16;
/// The read size for fetching a single line.
const SEEK_CHUNK_BYTES: usize = 1 << 12;

/// Splits `events` into chapters.
pub fn chapters(events: &[Record]) -> Vec<Chapter> {
    let mut chapters = super::chapters::ChapterBuilder::default();
    for record in events {
        chapters.apply(record.ms, record);
    }
    chapters.all()
}

/// Parses an untrusted log that is in memory, and skips the lines that cannot be read.
pub fn parse_log(text: &str) -> Vec<Record> {
    let mut migration = Migration::default();
    text.lines().flat_map(|line| read::records(line.as_bytes(), &mut migration)).collect()
}

/// Reads a log from its start, without the index that seeking needs.
///
/// # Errors
/// If the file cannot be opened.
pub fn stream(path: &Path) -> io::Result<Events> {
    let file = input_file::open_seekable(path, FileKind::RUN_LOG)?;
    Ok(Events::new(Source::File(Arc::new(file)), None))
}

/// A run log cannot be opened. Except for `Io`, messages need no prefix.
#[derive(Debug, thiserror::Error)]
pub enum RunLogError {
    #[error("{0}")]
    Io(#[from] io::Error),
    #[error("{0} is empty; it is not a run log, or the run stopped at once")]
    Empty(PathBuf),
    /// The format is too new to read. Has the path, the quorate version and the format number.
    #[error("{0} was written by quorate {1} in format {2}; this version reads only up to {max}", max = FORMAT)]
    Newer(PathBuf, String, u32),
    #[error("{0} is not a run log")]
    NotARunLog(PathBuf),
}

/// A run log, open for reading.
#[derive(Debug)]
pub struct RunLogReader {
    source: Source,
    started: RunStarted,
    scan: Scan,
}

impl RunLogReader {
    /// Opens a log and indexes all of it.
    ///
    /// # Errors
    /// If the file cannot be read or is not a run log.
    pub fn open(path: &Path) -> Result<Self, RunLogError> {
        Self::open_partial(path, usize::MAX)
    }

    /// Opens a log and indexes at most `max_events`. Continue with [`RunLogReader::read_more`].
    ///
    /// # Errors
    /// Same as [`RunLogReader::open`].
    pub fn open_partial(path: &Path, max_events: usize) -> Result<Self, RunLogError> {
        let file = input_file::open_seekable(path, FileKind::RUN_LOG)?;
        Self::new(Source::File(Arc::new(file)), path, max_events)
    }

    /// Opens a log that is embedded in the binary.
    ///
    /// # Errors
    /// If `bytes` is not a run log.
    pub fn from_bytes(bytes: &'static [u8]) -> Result<Self, RunLogError> {
        Self::new(Source::Bytes(bytes), Path::new("the recording"), usize::MAX)
    }

    fn new(source: Source, path: &Path, max_events: usize) -> Result<Self, RunLogError> {
        let mut scan = Scan::new(source.clone());
        scan.advance(max_events)?;
        let first = scan.snapshots.first().and_then(|first| first.state.started.clone());
        match (first, scan.newer_format.take()) {
            (Some(started), _) => Ok(Self { source, started, scan }),
            (None, Some((format, version))) => {
                Err(RunLogError::Newer(path.to_owned(), version, format))
            }
            _ if scan.bad_lines.is_none() && !scan.truncated => {
                Err(RunLogError::Empty(path.to_owned()))
            }
            _ => Err(RunLogError::NotARunLog(path.to_owned())),
        }
    }

    /// The first run's start event.
    pub fn started(&self) -> &RunStarted {
        &self.started
    }

    /// The time of the last event, relative to the start of the run.
    pub fn end_ms(&self) -> u64 {
        self.scan.ms
    }

    /// The run's outcome, if the log includes it.
    pub fn ended(&self) -> Option<RunOutcome> {
        self.scan.ended
    }

    /// The number of events indexed so far.
    #[expect(clippy::len_without_is_empty, reason = "one without any is refused")]
    pub fn len(&self) -> usize {
        self.scan.events
    }

    pub fn chapters(&self) -> &[Chapter] {
        &self.scan.chapters
    }

    /// The stretches in which nothing changes.
    pub fn gaps(&self) -> &[Gap] {
        &self.scan.gaps.all
    }

    /// Describes the parts of the log that could not be read, one sentence each.
    pub fn notes(&self) -> Vec<String> {
        let scan = &self.scan;
        let mut notes = Vec::new();
        if self.started.format > FORMAT {
            notes.push(format!(
                "This log is from quorate {}, in format {}; this version knows format {}. Unknown \
                 events are skipped ({} so far).",
                self.started.quorate, self.started.format, FORMAT, scan.unknown_events
            ));
        } else if scan.unknown_events > 0 {
            notes.push(format!("Skipped {} events from a newer version.", scan.unknown_events));
        }

        match scan.bad_lines {
            Some((1, line)) => notes.push(format!("Skipped line {line}: it cannot be read.")),
            Some((count, line)) => notes
                .push(format!("Skipped {count} lines that cannot be read, from line {line} on.")),
            None => {}
        }
        if let Some(line) = scan.second_run_line {
            notes.push(format!("Another run starts in line {line}; it is not shown."));
        }
        if scan.truncated {
            notes.push("Skipped the last line: it is incomplete.".to_owned());
        }
        if scan.ended.is_none() {
            notes.push("The log ends before the run does.".to_owned());
        }
        notes
    }

    /// Indexes newly appended events, and returns whether there were any.
    ///
    /// # Errors
    /// If reading the log fails.
    pub fn refresh(&mut self) -> io::Result<bool> {
        self.scan.advance(usize::MAX)
    }

    /// Whether indexing has reached the end of the log.
    pub fn is_fully_indexed(&self) -> bool {
        self.scan.at_end
    }

    /// Indexes up to `max_events` more events.
    ///
    /// # Errors
    /// If reading the log fails.
    pub fn read_more(&mut self, max_events: usize) -> io::Result<()> {
        self.scan.advance(max_events).map(drop)
    }

    /// Returns the state after all events up to and including `ms`.
    pub fn state_at(&self, ms: u64) -> RunView {
        self.seek(ms).0
    }

    /// Returns the events at or after `from_ms`.
    pub fn events(&self, from_ms: u64) -> Events {
        match from_ms.checked_sub(1) {
            // Only the snapshot's offset is needed, not its state.
            Some(before) => {
                let mut events = self.reader(self.snapshot(before));
                while let Ok(true) = events.skip_if(|ms| ms <= before) {}
                events
            }
            None => self.reader(None),
        }
    }

    /// Returns the view at `ms`, and the records after it.
    pub fn seek(&self, ms: u64) -> (RunView, Events) {
        let snapshot = self.snapshot(ms);
        let mut events = self.reader(snapshot);
        let mut state = snapshot.map_or_default(|s| s.state.clone());
        let mut output_offsets: Vec<Vec<u64>> = vec![Vec::new(); self.scan.output_offsets.len()];
        // On a read error, keep the state built so far.
        while let Ok(Some((offset, record))) = events.next_until(ms) {
            state.apply(&record);
            defer_output(&mut state, &mut output_offsets, offset);
        }

        for (index, after) in output_offsets.iter().enumerate() {
            let before = snapshot.and_then(|s| s.outputs.get(index)).cloned().unwrap_or_default();
            let before = self
                .scan
                .output_offsets
                .get(index)
                .and_then(|output_offsets| output_offsets.get(before));
            if let Some(node) = state.nodes.get_mut(index) {
                node.log = self.node_log(&node.plan, before.unwrap_or_default(), after);
            }
        }
        (state, events)
    }

    /// Rebuilds the tail of a node's log from output offsets `before` and `after` a snapshot.
    fn node_log(&self, node: &MemberPlan, before: &[u64], after: &[u64]) -> VecDeque<String> {
        let events =
            self.last_output_events(after.iter().rev().chain(before.iter().rev()).copied());

        // Replay the events into a one-node state, which builds the same log as the real run.
        let mut started = self.started.clone();
        started.members = vec![node.clone()];
        let mut scratch = RunView::default();
        scratch.apply(&Record::new(0, Event::RunStarted(Box::new(started))));
        for event in events.into_iter().rev() {
            scratch.apply(&Record::new(0, event));
        }
        scratch.nodes.pop().map_or_default(|n| n.log)
    }

    /// Reads the events at `offsets`, which are newest first, until they fill a node's log.
    fn last_output_events(&self, offsets: impl Iterator<Item = u64>) -> Vec<Event> {
        let mut lines = Lines::new(self.source.clone(), 0, SEEK_CHUNK_BYTES);
        let mut events = Vec::new();
        let mut line_count = 0;
        for offset in offsets {
            if line_count >= NodeState::LOG_LINES {
                break;
            }

            lines.seek(offset);
            let line = match lines.next() {
                Ok(Some(line)) => line,
                Ok(None) => lines.tail(),
                Err(_) => continue,
            };
            // Output needs no conversion.
            let Some(record) = read::records(line.bytes, &mut Migration::default()).pop() else {
                continue;
            };
            if let Event::Output { lines, .. } = &record.event {
                line_count += lines.len();
            }
            events.push(record.event);
        }
        events
    }

    /// Returns the latest snapshot at or before `ms`.
    fn snapshot(&self, ms: u64) -> Option<&Snapshot> {
        let after = self.scan.snapshots.partition_point(|s| s.ms <= ms);
        after.checked_sub(1).and_then(|index| self.scan.snapshots.get(index))
    }

    fn reader(&self, from: Option<&Snapshot>) -> Events {
        Events::new(self.source.clone(), from)
    }
}

/// An iterator over a log's events that skips unreadable lines. After returning `None`, it can
/// still yield events that are appended later.
#[derive(Debug)]
pub struct Events {
    lines: Lines,
    /// Whether the reader is past the run's start event.
    seen_start: bool,
    /// The latest timestamp, used to keep time monotonic.
    ms: u64,
    migration: Migration,
    /// The next events and their line's offset, read ahead for their timestamp.
    peeked: VecDeque<(u64, Record)>,
    finished: bool,
}

impl Events {
    fn new(source: Source, from: Option<&Snapshot>) -> Self {
        let (offset, ms, migration) =
            from.map_or_default(|s| (s.offset, s.ms, s.migration.clone()));
        let lines = Lines::new(source, offset, CHUNK_BYTES);
        Self {
            lines,
            seen_start: offset > 0,
            ms,
            migration,
            peeked: VecDeque::new(),
            finished: false,
        }
    }

    /// Peeks at the time of the next event. Returns `None` at the end.
    ///
    /// # Errors
    /// If reading the log fails.
    pub fn next_ms(&mut self) -> io::Result<Option<u64>> {
        while self.peeked.is_empty() && !self.finished && self.read_line()? {}
        Ok(self.peeked.front().map(|(_, record)| record.ms))
    }

    /// Returns the next event if it is at or before `ms`.
    ///
    /// # Errors
    /// If reading the log fails.
    pub fn until(&mut self, ms: u64) -> io::Result<Option<Record>> {
        Ok(self.next_until(ms)?.map(|(_, record)| record))
    }

    fn next_until(&mut self, ms: u64) -> io::Result<Option<(u64, Record)>> {
        let due = self.next_ms()?.is_some_and(|next_ms| next_ms <= ms);
        Ok(if due { self.peeked.pop_front() } else { None })
    }

    fn skip_if(&mut self, skip: impl Fn(u64) -> bool) -> io::Result<bool> {
        let skips = self.next_ms()?.is_some_and(skip);
        if skips {
            self.peeked.pop_front();
        }
        Ok(skips)
    }

    /// Adds the next line's records to `peeked`. Returns `false` at the end of the log.
    fn read_line(&mut self) -> io::Result<bool> {
        let (offset, records) = if let Some(line) = self.lines.next()? {
            (line.offset, read::records(line.bytes, &mut self.migration))
        } else {
            let tail = self.lines.tail();
            let (offset, records) = (tail.offset, read::records(tail.bytes, &mut self.migration));
            if records.is_empty() {
                return Ok(false);
            }
            self.lines.consume_tail();
            (offset, records)
        };

        for mut record in records {
            let is_start = matches!(record.event, Event::RunStarted(_));
            self.finished |= is_start && self.seen_start && record.ms <= self.ms;
            self.seen_start |= is_start;
            if self.seen_start && !self.finished {
                record.ms = record.ms.max(self.ms);
                self.ms = record.ms;
                self.peeked.push_back((offset, record));
            }
        }
        Ok(true)
    }
}

impl Iterator for Events {
    type Item = io::Result<Record>;

    fn next(&mut self) -> Option<Self::Item> {
        self.until(u64::MAX).transpose()
    }
}

#[cfg(test)]
mod tests;
