//! Records the shell's screen for a replay, if a presenter asks for it on practice machines.

use std::time::Duration;

use super::{ByHand, Emulator};
use crate::{
    event::RunEvent,
    logic::record::{Detail, Entry},
    ui::screen::{Context, Effect, RunCommand},
};

/// Limits what a flood of output adds to the log.
const MIN_INTERVAL: Duration = Duration::from_millis(100);
/// A line of a PEM file has 64 characters.
const MIN_SECRET_LENGTH: usize = 40;

#[derive(Debug, Default)]
pub struct Recording {
    /// The rows that were recorded last, and when.
    last: Option<(Vec<String>, Duration)>,
}

impl ByHand {
    /// A replay shows only the steps of a run, and a real machine may show secrets.
    pub(super) fn can_record(&self, cx: &Context) -> bool {
        cx.practice() && cx.running() && self.step.is_some()
    }

    pub(super) fn toggle_recording(&mut self) -> Vec<Effect> {
        if self.recording.take().is_some() {
            return self.record(Vec::new());
        }
        self.recording = Some(Recording::default());
        Vec::new()
    }

    /// The time until the shell's screen is recorded; `None` unless it has changed.
    pub(crate) fn recording_due_in(&self, cx: &Context) -> Option<Duration> {
        let Some((rows, at)) = &self.recording.as_ref()?.last else { return Some(Duration::ZERO) };
        (*rows != self.shell.public_rows()).then(|| (*at + MIN_INTERVAL).saturating_sub(cx.now))
    }

    pub(crate) fn record_if_due(&mut self, cx: &Context) -> Vec<Effect> {
        if self.recording_due_in(cx) != Some(Duration::ZERO) {
            return Vec::new();
        }
        let rows = self.shell.public_rows();
        self.recording = Some(Recording { last: Some((rows.clone(), cx.now)) });
        self.record(rows)
    }

    fn record(&self, rows: Vec<String>) -> Vec<Effect> {
        let detail = self.node.clone().map(|node| Detail::ShellScreen { node, rows });
        let entry = detail.map(|detail| Entry::new(RunEvent::Unknown, detail));
        entry.map(|entry| Effect::Send(RunCommand::Record(vec![entry]))).into_iter().collect()
    }

    /// Shows recorded rows in a replay. If the window is smaller, the last ones stay.
    pub(crate) fn show_recorded(&mut self, cx: &Context, rows: &[String]) {
        let (height, width) = self.shell_size(cx);
        self.shell = Emulator(vt100::Parser::new(height, width, 0));
        self.on_output(rows.join("\r\n").as_bytes());
    }
}

impl Emulator {
    /// The screen's text, without trailing blank rows and without the content of PEM files.
    fn public_rows(&self) -> Vec<String> {
        let (_, width) = self.screen().size();
        let rows: Vec<_> = self.screen().rows(0, width).collect();
        let is_base64 = |word: &str| {
            !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "+/=".contains(c))
        };
        // A checksum is as long as a key, but it is no secret, and has no upper-case letters.
        let is_secret = |word: &str| {
            word.len() >= MIN_SECRET_LENGTH && is_base64(word) && word != word.to_lowercase()
        };
        let (mut public, mut in_pem) = (Vec::new(), false);
        for (index, row) in rows.iter().map(|row| row.trim_end()).enumerate() {
            let ends_pem = rows.get(index + 1).is_some_and(|next| next.starts_with("-----END"));
            let is_hidden = row.split(' ').any(is_secret) || (in_pem || ends_pem) && is_base64(row);
            in_pem = is_hidden || row.starts_with("-----BEGIN");
            public.push(if is_hidden { "(not recorded)" } else { row }.to_owned());
        }
        public.truncate(public.iter().rposition(|row| !row.is_empty()).map_or(0, |last| last + 1));
        public
    }
}
