//! Records the shell's screen for a replay, if a presenter asks for it in a lab.

use std::time::Duration;

use super::{ByHand, Emulator, record};
use crate::{
    logic::record::{Detail, shell::ShellPurpose},
    ui::screen::{
        Context, Effect,
        input::{
            key_hints::{KeyHint, bookmark},
            keymap::Command,
        },
    },
};

/// The minimum time between two recorded screens, so that a flood of output does not fill the log.
const MIN_INTERVAL: Duration = Duration::from_millis(100);
/// A base64 word of this length is treated as a secret. A full line of a PEM file has 64
/// characters.
const MIN_SECRET_LENGTH: usize = 40;

#[derive(Debug, Default)]
pub struct Recording {
    /// What was recorded last, and when.
    last: Option<(Detail, Duration)>,
}

impl ByHand {
    pub(super) fn recording_hints(&self, cx: &Context) -> impl Iterator<Item = KeyHint> {
        // An operator's machine may show secrets.
        let can_record = cx.is_lab() && cx.accepts_commands();
        let label = if self.recording.is_some() { "stop recording" } else { "record" };
        let record = can_record.then(|| KeyHint::new(&[Command::RecordShell], label));
        record.into_iter().chain(bookmark(cx))
    }

    pub(super) fn toggle_recording(&mut self) -> Vec<Effect> {
        let stop = self.stop_recording();
        self.recording = stop.is_none().then(Recording::default);
        Vec::from_iter(stop)
    }

    pub(super) fn stop_recording(&mut self) -> Option<Effect> {
        let node = self.recording.take().and(self.node.clone())?;
        Some(record(Detail::ShellScreen { node, rows: Vec::new(), purpose: None }))
    }

    /// The time until the shell's screen is recorded; `None` unless it has changed.
    pub(crate) fn recording_due_in(&self, cx: &Context) -> Option<Duration> {
        let Some((last, at)) = &self.recording.as_ref()?.last else { return Some(Duration::ZERO) };
        (*last != self.capture(cx)?).then(|| (*at + MIN_INTERVAL).saturating_sub(cx.now))
    }

    pub(crate) fn record_if_due(&mut self, cx: &Context) -> Option<Effect> {
        self.recording_due_in(cx).filter(Duration::is_zero)?;
        let screen = self.capture(cx)?;
        self.recording = Some(Recording { last: Some((screen.clone(), cx.now)) });
        Some(record(screen))
    }

    fn capture(&self, cx: &Context) -> Option<Detail> {
        let exercise = cx.live.shell.as_ref().map(|shell| ShellPurpose::Exercise(shell.progress()));
        let purpose = self.step.map(|step| ShellPurpose::Step { step }).or(exercise);
        Some(Detail::ShellScreen {
            node: self.node.clone()?,
            rows: self.shell.redacted_rows(),
            purpose,
        })
    }

    /// Shows recorded rows in a replay. If the window is too small for all of them, the top rows
    /// scroll out.
    pub(crate) fn show_recorded(&mut self, cx: &Context, rows: &[String]) {
        let (height, width) = self.shell_size(cx);
        self.shell = Emulator::new(height, width);
        self.on_output(rows.join("\r\n").as_bytes());
    }
}

impl Emulator {
    /// The screen's text, without trailing blank rows and without the content of PEM files.
    fn redacted_rows(&self) -> Vec<String> {
        let (_, width) = self.screen().size();
        let rows: Vec<_> = self.screen().rows(0, width).collect();
        let is_base64 = |word: &str| {
            !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "+/=".contains(c))
        };
        // A checksum is as long as a key, but it is no secret, and has no upper-case letters.
        let is_secret = |word: &str| {
            word.len() >= MIN_SECRET_LENGTH && is_base64(word) && word != word.to_lowercase()
        };
        let mut redacted = Vec::new();
        let mut in_pem = false;
        for (index, row) in rows.iter().map(|row| row.trim_end()).enumerate() {
            let ends_pem = rows.get(index + 1).is_some_and(|next| next.starts_with("-----END"));
            let is_hidden = row.split(' ').any(is_secret) || (in_pem || ends_pem) && is_base64(row);
            in_pem = is_hidden || row.starts_with("-----BEGIN");
            redacted.push(if is_hidden { "(not recorded)" } else { row }.to_owned());
        }
        redacted
            .truncate(redacted.iter().rposition(|row| !row.is_empty()).map_or(0, |last| last + 1));
        redacted
    }
}
