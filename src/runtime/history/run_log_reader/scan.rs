//! Indexes a log in one pass, for fast seeking.
//!
//! Most of a log is node output. The scan records only its offsets, and the lines that a screen can
//! show are parsed on demand.

use std::{io, ops::Range};

use serde::{Deserialize, de::IgnoredAny};

use super::{
    read,
    source::{Lines, Source},
};
use crate::{
    logic::{
        record::{Event, FORMAT, Record, RunOutcome},
        run_view::{RunView, activity::logged_lines},
    },
    runtime::history::{
        chapters::{Chapter, ChapterBuilder},
        gaps::GapFinder,
        migrate::run_log::Migration,
    },
};

const EVENTS_PER_SNAPSHOT: usize = 2_500;
const MAX_LINES_BEFORE_START: u64 = 1000;
const CHUNK_BYTES: usize = 1 << 20;

/// A checkpoint of the run's state, without node output.
#[derive(Debug)]
pub(super) struct Snapshot {
    /// The byte offset of the next event.
    pub(super) offset: u64,
    /// The time of the last event applied.
    pub(super) ms: u64,
    pub(super) state: RunView,
    pub(super) migration: Migration,
    /// The current run's output events so far, per node, as indices into the output offsets.
    pub(super) outputs: Vec<Range<usize>>,
}

/// The index of a log, built incrementally.
#[derive(Debug)]
pub(super) struct Scan {
    lines: Lines,
    migration: Migration,
    /// The current line number, starting at 1.
    line: u64,
    /// The number of events indexed.
    pub(super) events: usize,
    /// The time of the last event.
    pub(super) ms: u64,
    /// The latest state, without node output.
    pub(super) state: RunView,
    /// The byte offsets of the output events, per node.
    pub(super) output_offsets: Vec<Vec<u64>>,
    /// The number of output events in earlier runs, per node.
    earlier_outputs: Vec<usize>,
    pub(super) snapshots: Vec<Snapshot>,
    chapter_builder: ChapterBuilder,
    pub(super) chapters: Vec<Chapter>,
    pub(super) gaps: GapFinder,
    /// The number of unreadable lines, and the line number of the first.
    pub(super) bad_lines: Option<(u64, u64)>,
    /// The number of events that this version does not know.
    pub(super) unknown_events: u64,
    /// The format number and quorate version, if the start event has a newer format.
    pub(super) newer_format: Option<(u32, String)>,
    pub(super) ended: Option<RunOutcome>,
    /// Whether the last scan reached the end of the log.
    pub(super) at_end: bool,
    /// Whether the last line is incomplete.
    pub(super) truncated: bool,
    /// The line where an unrelated run starts, whose clock begins again. The scan stops there.
    pub(super) second_run_line: Option<u64>,
}

impl Scan {
    pub(super) fn new(source: Source) -> Self {
        Self {
            lines: Lines::new(source, 0, CHUNK_BYTES),
            migration: Migration::default(),
            line: 0,
            events: 0,
            ms: 0,
            state: RunView::default(),
            output_offsets: Vec::new(),
            earlier_outputs: Vec::new(),
            snapshots: Vec::new(),
            chapter_builder: ChapterBuilder::default(),
            chapters: Vec::new(),
            gaps: GapFinder::default(),
            bad_lines: None,
            unknown_events: 0,
            newer_format: None,
            ended: None,
            at_end: false,
            truncated: false,
            second_run_line: None,
        }
    }

    /// Indexes up to `max_events` more events, and returns whether there were any.
    pub(super) fn advance(&mut self, max_events: usize) -> io::Result<bool> {
        let has_grown = self.read_lines(max_events)?;
        if has_grown {
            self.chapters = self.chapter_builder.all();
        }
        Ok(has_grown)
    }

    fn read_lines(&mut self, max_events: usize) -> io::Result<bool> {
        let before = self.events;
        self.at_end = false;
        while self.second_run_line.is_none() && !self.is_not_a_run_log() {
            if self.events >= before.saturating_add(max_events) {
                return Ok(true);
            }
            let Some(line) = self.lines.next()? else { break };
            self.line += 1;
            let offset = line.offset;
            let parsed = parse_line(line.bytes, &self.state, &mut self.migration);
            if self.newer_format.is_none() && self.state.started.is_none() {
                let newer_format = read::format(line.bytes);
                self.newer_format = newer_format.filter(|(format, _)| *format > FORMAT);
            }
            self.record(offset, parsed);
        }

        if self.second_run_line.is_none() && !self.is_not_a_run_log() {
            self.read_tail();
        }
        self.at_end = true;
        Ok(self.events > before)
    }

    /// Accepts a last line without a newline if it is a complete event.
    fn read_tail(&mut self) {
        let tail = self.lines.tail();
        let offset = tail.offset;
        let parsed = parse_line(tail.bytes, &self.state, &mut self.migration);
        self.truncated = matches!(parsed, ParsedLine::Invalid);
        if !self.truncated && !matches!(parsed, ParsedLine::Blank) {
            self.lines.consume_tail();
            self.line += 1;
            self.record(offset, parsed);
        }
    }

    /// Whether too many lines have passed without a start event.
    fn is_not_a_run_log(&self) -> bool {
        self.state.started.is_none() && self.line >= MAX_LINES_BEFORE_START
    }

    fn record(&mut self, offset: u64, parsed: ParsedLine) {
        let mut is_start = false;
        let before = self.events;
        match parsed {
            ParsedLine::Blank => return,
            ParsedLine::Invalid => return self.count_bad_line(),
            ParsedLine::Output { ms, node, line_count } => {
                self.advance_clock(ms);
                self.gaps.apply_output(self.ms);
                self.state.count_output(node, line_count);
                if let Some(output_offsets) = self.output_offsets.get_mut(node) {
                    output_offsets.push(offset);
                }
            }
            ParsedLine::Records(records) => {
                let Some(record) = records.first() else { return };
                is_start = matches!(record.event, Event::RunStarted(_));
                let has_started = self.state.started.is_some();
                if is_start && has_started && record.ms <= self.ms {
                    self.second_run_line = Some(self.line);
                    return;
                }
                // Before the start event, there are no nodes to apply an event to.
                if !is_start && !has_started {
                    return self.count_bad_line();
                }
                for record in records {
                    self.apply(offset, record);
                }
            }
        }

        self.state.ms = self.ms;
        if before / EVENTS_PER_SNAPSHOT < self.events / EVENTS_PER_SNAPSHOT || is_start {
            self.take_snapshot();
        }
    }

    fn count_bad_line(&mut self) {
        let (count, _first_line) = self.bad_lines.get_or_insert((0, self.line));
        *count += 1;
    }

    /// Applies an event other than output.
    fn apply(&mut self, offset: u64, mut record: Record) {
        self.advance_clock(record.ms);
        self.unknown_events += u64::from(record.event == Event::Unknown);
        self.chapter_builder.apply(self.ms, &record);
        self.gaps.apply(self.ms, &record.event);
        record.ms = self.ms;
        self.state.apply(&record);

        match &record.event {
            Event::RunStarted(_) => {
                let nodes = self.state.nodes.len().max(self.output_offsets.len());
                self.output_offsets.resize_with(nodes, Vec::new);
                self.earlier_outputs = self.output_offsets.iter().map(Vec::len).collect();
                self.ended = None;
            }
            Event::RunEnded { ended, .. } => self.ended = Some(*ended),
            _ => {}
        }
        defer_output(&mut self.state, &mut self.output_offsets, offset);
    }

    fn take_snapshot(&mut self) {
        let outputs = self.earlier_outputs.iter().zip(&self.output_offsets);
        self.snapshots.push(Snapshot {
            offset: self.lines.offset(),
            ms: self.ms,
            state: self.state.clone(),
            migration: self.migration.clone(),
            outputs: outputs.map(|(earlier, offsets)| *earlier..offsets.len()).collect(),
        });
    }

    /// Counts an event, and keeps time monotonic even if the log's timestamps are not.
    fn advance_clock(&mut self, ms: u64) {
        self.ms = self.ms.max(ms);
        self.events += 1;
    }
}

/// Clears the node logs that the event at `offset` wrote to, and records the offset so that they
/// can be rebuilt later.
pub(super) fn defer_output(state: &mut RunView, output_offsets: &mut [Vec<u64>], offset: u64) {
    for (node, output_offsets) in
        state.nodes.iter_mut().zip(output_offsets).filter(|(n, _)| !n.log.is_empty())
    {
        node.log.clear();
        output_offsets.push(offset);
    }
}

enum ParsedLine {
    Blank,
    /// Output from the node with this index. The text is not kept.
    Output {
        ms: u64,
        node: usize,
        line_count: usize,
    },
    /// At least one.
    Records(Vec<Record>),
    Invalid,
}

fn parse_line(line: &[u8], state: &RunView, migration: &mut Migration) -> ParsedLine {
    if line.trim_ascii().is_empty() {
        return ParsedLine::Blank;
    }
    if let Some(OutputSummary { ms, name, line_count }) = parse_output_prefix(line) {
        let node = state.nodes.iter().position(|n| n.plan.name.as_str().as_bytes() == name);
        if let Some(node) = node {
            return ParsedLine::Output { ms, node, line_count };
        }
    }
    let records = read::records(line, migration);
    let Some(record) = records.first() else { return ParsedLine::Invalid };
    // Output that another program has reformatted misses the fast path above.
    if let Event::Output { node, lines, left_out, .. } = &record.event
        && let Some(node) = state.nodes.iter().position(|n| &n.plan.name == node)
    {
        let line_count = logged_lines(lines.len(), *left_out);
        return ParsedLine::Output { ms: record.ms, node, line_count };
    }
    ParsedLine::Records(records)
}

/// An output record, read without allocating its text.
#[derive(Deserialize)]
struct OutputRecord {
    event: OutputSize,
}

#[derive(Deserialize)]
struct OutputSize {
    lines: Vec<IgnoredAny>,
    #[serde(default)]
    left_out: u64,
}

struct OutputSummary<'a> {
    ms: u64,
    /// The node's name.
    name: &'a [u8],
    line_count: usize,
}

/// The fast path: extracts the time, the node and the size of an output event in quorate's exact layout.
fn parse_output_prefix(line: &[u8]) -> Option<OutputSummary<'_>> {
    let text = std::str::from_utf8(line).ok().filter(|text| text.ends_with("}}"))?;
    let rest = line.strip_prefix(b"{\"ms\":")?;
    let digits = rest.iter().take_while(|b| b.is_ascii_digit()).count();
    let (ms, rest) = rest.split_at_checked(digits)?;
    let rest = rest.strip_prefix(b",\"event\":{\"is\":\"output\",\"node\":\"")?;
    let name = rest.get(..memchr::memchr(b'"', rest)?)?;
    let OutputSize { lines, left_out } = serde_json::from_str::<OutputRecord>(text).ok()?.event;
    let ms = std::str::from_utf8(ms).ok()?.parse().ok()?;
    let line_count = logged_lines(lines.len(), left_out);
    read::is_plausible_time(ms).then_some(OutputSummary { ms, name, line_count })
}
