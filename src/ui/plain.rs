//! The plain front end: lines of text, or events as JSON. Apart from colors, it uses no escape sequences
//! and never redraws, so it suits logs, pipes, screen readers and serial lines.

#[expect(clippy::disallowed_methods, reason = "opens the terminal")]
pub mod ask;
pub mod check;
#[expect(clippy::disallowed_methods, reason = "writes to the standard streams")]
pub(crate) mod held_output;
pub mod lines;
mod outage;
pub(crate) mod prometheus;
pub mod summary;
pub(crate) mod wrap;

use std::io::{self, Write};

use self::outage::{Outage, Report};
use crate::logic::{
    findings::Severity,
    record::{Event, Record, RunOutcome},
    run_view::{RunView, node::Link},
    status::Status,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verbosity {
    /// Only the result.
    Quiet,
    /// A line for each node and step.
    Normal,
    /// Also each task and its output.
    Verbose,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OutputOptions {
    pub verbosity: Verbosity,
    pub color: bool,
    /// Print one JSON object per line, instead of text.
    pub json: bool,
}

/// Prints a run as it happens.
pub struct Reporter<W> {
    out: W,
    options: OutputOptions,
    state: RunView,
    outage: Outage,
    width: usize,
    has_full_summary: bool,
}

impl<W: Write> Reporter<W> {
    pub fn new(out: W, options: OutputOptions) -> Self {
        let has_full_summary = options.verbosity == Verbosity::Verbose;
        let (state, outage) = Default::default();
        Self { out, options, state, outage, width: usize::MAX, has_full_summary }
    }

    /// Ends even a healthy check on the member table.
    #[must_use]
    pub fn with_full_summary(self) -> Self {
        Self { has_full_summary: true, ..self }
    }

    /// Wraps the findings for a terminal with this many columns.
    #[must_use]
    pub fn with_width(self, width: usize) -> Self {
        Self { width, ..self }
    }

    /// Takes in a poll that has followed the run.
    pub fn set_status(&mut self, status: Status) {
        self.state.set_status(self.state.ms, status);
    }

    /// Everything known about the run so far.
    pub fn state(&self) -> &RunView {
        &self.state
    }

    pub fn prints_json(&self) -> bool {
        self.options.json
    }

    /// Takes in an event without printing it, such as one that is cut from a replay.
    pub fn skip(&mut self, event: &Record) {
        self.outage.apply(&event.event);
        self.state.apply(event);
    }

    /// Prints one event.
    ///
    /// # Errors
    /// If writing to the output fails.
    pub fn report(&mut self, event: &Record) -> io::Result<()> {
        let current = |view: &RunView| view.changes.current().map(|(_, row)| row.clone());
        let previous = current(&self.state);
        self.state.apply(event);
        // Without a node, the next change does not begin, and no member can be counted.
        let has_node = self.state.nodes.iter().any(|node| !matches!(node.link, Link::Lost(_)));
        let begins_change =
            has_node && current(&self.state).is_some_and(|now| previous != Some(now));

        if self.options.json {
            writeln!(self.out, "{}", serde_json::to_string(event)?)?;
            return self.out.flush();
        }

        let lines = self.format(event, begins_change);
        let found = match &event.event {
            Event::Found { finding } => Some(finding.diagnosis.clone()),
            _ => None,
        };
        if !lines.is_empty() {
            writeln!(self.out, "{}", wrap::for_terminal(&lines.join("\n"), &found, self.width))?;
        }
        self.out.flush()
    }

    /// The lines to print for an event that is already applied to the state.
    fn format(&mut self, event: &Record, begins_change: bool) -> Vec<String> {
        let paint = lines::Paint(self.options.color);
        match (self.options.verbosity, self.outage.apply(&event.event)) {
            (Verbosity::Normal, Report::Nothing) => return Vec::new(),
            (Verbosity::Normal, Report::Return(nodes)) => {
                return vec![lines::format_return(&self.state, event.ms, &nodes)];
            }
            _ => {}
        }

        match (self.options.verbosity, &event.event) {
            // Print blocking findings even with `--quiet`.
            (Verbosity::Quiet, Event::Found { finding })
                if finding.severity == Severity::Blocker =>
            {
                lines::format_finding(finding, paint)
            }
            (Verbosity::Quiet, _) => Vec::new(),
            _ if begins_change => {
                lines::format_change(&self.state.changes, event.ms, paint).into_iter().collect()
            }
            (verbosity, _) => {
                lines::format_event(&self.state, event, paint, verbosity == Verbosity::Verbose)
            }
        }
    }

    /// Prints how the run ended. `table` is shown if a member has responded.
    ///
    /// # Errors
    /// If writing to the output fails.
    pub fn finish(&mut self, ended: RunOutcome, table: &str) -> io::Result<()> {
        if !self.options.json {
            let paint = lines::Paint(self.options.color);
            let summary = summary::summary(&self.state, ended, table, paint, self.has_full_summary);
            write!(self.out, "{}", wrap::wrap(&summary, self.width))?;
        }
        self.out.flush()
    }
}
