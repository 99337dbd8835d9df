//! Records the shell's screen for a replay, if a presenter asks for it in a lab.
//!
//! A recording leaves out the sudo password, even where the terminal has echoed it. quorate cannot
//! recognize a mistyped one.

use std::{fmt, time::Duration};

use ratatui::buffer::Buffer;

use super::{ByHand, Emulator, record, terminal};
use crate::{
    cluster::Secret,
    logic::record::{
        Event,
        shell::{ShellPurpose, ShellScreen},
    },
    ui::screen::{
        frame::Context,
        kit::{Command, KeyHint, RowWriter, Theme, text},
        lab::{Effect, LabState},
    },
};

/// The minimum time between two recorded screens, so that a flood of output does not fill the log.
const MIN_INTERVAL: Duration = Duration::from_millis(100);
/// A base64 word of this length is treated as a secret. A full line of a PEM file has 64
/// characters.
const MIN_SECRET_LENGTH: usize = 40;
pub(super) const ENDED: &str = "The recording has ended. In a shell, F2, then o, starts another.";
const NOT_RECORDED: &str = "(not recorded)";
const ALTERNATE_SCREEN: &[u8] = b"\x1b[?1049h";
/// nano's prompt, and its two rows of keys.
const EDITOR_FOOTER_ROWS: usize = 3;

#[derive(Debug, Default)]
pub struct Recording {
    /// What was recorded last, and when.
    last: Option<(Event, Duration)>,
}

/// The terminal echoes a password that is typed before sudo asks for it, or when it does not ask.
#[derive(Default)]
pub(super) struct SudoPassword(Option<Secret>);

impl fmt::Debug for SudoPassword {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("SudoPassword(…)")
    }
}

impl From<Secret> for SudoPassword {
    fn from(password: Secret) -> Self {
        Self(Some(password))
    }
}

impl SudoPassword {
    pub(super) fn is_known(&self) -> bool {
        self.0.is_some()
    }

    /// The screen's rows without the password, and without the part of it that is typed so far.
    fn rows_without_it(&self, screen: &vt100::Screen) -> Vec<String> {
        let mut rows: Vec<_> = screen.rows(0, screen.size().1).collect();
        let password = self.0.as_ref().and_then(|secret| std::str::from_utf8(secret.reveal()).ok());
        let Some(password) = password.filter(|password| !password.is_empty()) else { return rows };

        for row in rows.iter_mut().filter(|row| row.contains(password)) {
            NOT_RECORDED.clone_into(row);
        }
        let is_wrapped = rows.concat().contains(password);
        if is_wrapped {
            return vec![NOT_RECORDED.to_owned()];
        }

        if let Some(row) = rows.get_mut(usize::from(screen.cursor_position().0)) {
            let mut beginnings = (1..password.len()).rev().filter_map(|end| password.get(..end));
            let before = beginnings.find_map(|typed| row.trim_end().strip_suffix(typed));
            let length = before.map_or(row.len(), str::len);
            row.truncate(length);
        }
        rows
    }
}

impl ByHand {
    pub(super) fn recording_hint(&self, cx: &Context) -> Option<KeyHint> {
        // An operator's machine may show secrets.
        let can_record = cx.is_lab() && cx.accepts_commands();
        let label = if self.recording.is_some() { "stop recording" } else { "record" };
        can_record.then(|| KeyHint::new(&[Command::RecordShell], label))
    }

    pub(super) fn toggle_recording(&mut self) -> Vec<Effect> {
        if let Some(end_of_recording) = self.stop_recording() {
            return vec![end_of_recording];
        }
        self.recording = Some(Recording::default());
        Vec::new()
    }

    pub(super) fn stop_recording(&mut self) -> Option<Effect> {
        self.recording.take()?;
        let node = self.node.clone()?;
        Some(record(Event::ShellScreen(ShellScreen {
            node,
            rows: Vec::new(),
            purpose: None,
            is_full_screen: false,
            window: None,
        })))
    }

    /// The time until the shell's screen is recorded; `None` unless it has changed.
    pub(crate) fn recording_due_in(&self, cx: &Context, lab: &LabState) -> Option<Duration> {
        // The scrollback has what was on the screen before the recording began.
        if self.shell.terminal.is_scrolled() {
            return None;
        }
        let Some((last, at)) = &self.recording.as_ref()?.last else { return Some(Duration::ZERO) };
        (*last != self.capture(cx, lab)?).then(|| (*at + MIN_INTERVAL).saturating_sub(cx.now))
    }

    pub(crate) fn record_if_due(&mut self, cx: &Context, lab: &LabState) -> Option<Effect> {
        if !self.recording_due_in(cx, lab)?.is_zero() {
            return None;
        }
        let screen = self.capture(cx, lab)?;
        self.recording = Some(Recording { last: Some((screen.clone(), cx.now)) });
        Some(record(screen))
    }

    fn capture(&self, cx: &Context, lab: &LabState) -> Option<Event> {
        let exercise = lab.shell.as_ref().map(|shell| ShellPurpose::Exercise(shell.progress()));
        let purpose = self.step().map(|step| ShellPurpose::Step { step }).or(exercise);
        Some(Event::ShellScreen(ShellScreen {
            node: self.node.clone()?,
            rows: self.shell.terminal.redacted_rows(&self.shell.sudo_password),
            purpose,
            is_full_screen: self.shell.terminal.is_full_screen(),
            window: Some(cx.window),
        }))
    }

    pub(crate) fn lacks_recording(&self, cx: &Context) -> bool {
        self.is_replay() && !self.shell.has_output && cx.run.shell_purpose.is_none()
    }

    /// Shows recorded rows in a replay. If the window is too small for all of them, the top rows
    /// scroll out; an editor keeps them.
    pub(crate) fn show_recorded(&mut self, cx: &Context, lab: &LabState, rows: &[String]) {
        if cx.run.shell_is_full_screen {
            self.shell.on_output(ALTERNATE_SCREEN);
            let (height, width) = self.shell_size(cx, lab);
            self.shell.terminal.resize(height, width);
            // A replay always has a status line, whose row a live setup gives to the shell.
            let height = usize::from(height) - usize::from(self.is_setup());
            return self.shell.on_output(fit_editor(rows, height, width.into()).as_bytes());
        }

        let (height, width) = self.shell_size(cx, lab);
        self.shell.terminal = Emulator::new(height, width);
        self.shell.on_output(rows.join("\r\n").as_bytes());
    }

    /// Draws the latest recorded rows over the earlier ones in `buf`, which has this page. Returns
    /// `false` if the page has no recorded shell.
    pub(crate) fn redraw_recorded(
        &mut self,
        cx: &Context,
        lab: &LabState,
        buf: &mut Buffer,
    ) -> bool {
        let (Some(area), Some((_, rows))) = (self.shell.area.get(), &cx.run.shell_screen) else {
            return false;
        };
        self.show_recorded(cx, lab, rows);
        let theme = Theme::new(cx.appearance.color);
        terminal::draw(self.shell.terminal.screen(), false, &theme, &mut RowWriter::new(area, buf));
        true
    }
}

impl Emulator {
    /// The screen's text, without trailing blank rows, the password and the content of PEM files.
    fn redacted_rows(&self, password: &SudoPassword) -> Vec<String> {
        let rows = password.rows_without_it(self.screen());

        let mut redacted = Vec::new();
        let mut in_pem = false;
        for (index, row) in rows.iter().map(|row| row.trim_end()).enumerate() {
            let ends_pem = rows.get(index + 1).is_some_and(|next| next.starts_with("-----END"));
            let is_pem_content = (in_pem || ends_pem) && is_base64(row);
            let is_hidden = is_pem_content || row.split(' ').any(looks_like_secret);
            in_pem = is_hidden || row.starts_with("-----BEGIN");
            redacted.push(if is_hidden { NOT_RECORDED } else { row }.to_owned());
        }

        let used_rows = redacted.iter().rposition(|row| !row.is_empty()).map_or(0, |last| last + 1);
        redacted.truncate(used_rows);
        redacted
    }
}

/// Leaves out the end of the text, if it has to.
fn fit_editor(rows: &[String], height: usize, width: usize) -> String {
    let (top, footer) = rows.split_at(rows.len().saturating_sub(EDITOR_FOOTER_ROWS));
    let shown = top.iter().take(height.saturating_sub(footer.len())).chain(footer);
    shown.map(|row| text::fit(row, width)).collect::<Vec<_>>().join("\r\n")
}

fn is_base64(word: &str) -> bool {
    !word.is_empty() && word.chars().all(|c| c.is_ascii_alphanumeric() || "+/=".contains(c))
}

/// A checksum is as long as a key, but it is no secret, and has no upper-case letters.
fn looks_like_secret(word: &str) -> bool {
    word.len() >= MIN_SECRET_LENGTH && is_base64(word) && word != word.to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_echoed_sudo_password_is_left_out_from_its_first_letter() {
        let password = SudoPassword(Some("XYZ 123".to_owned().into()));
        let mut terminal = vt100::Parser::new(5, 40, 0);
        for byte in "$ ls\r\n$ XYZ 123\r\n$".bytes() {
            terminal.process(&[byte]);
            let rows = password.rows_without_it(terminal.screen());
            assert!(!rows.concat().contains('X'), "{rows:?}");
        }
        assert_eq!(password.rows_without_it(terminal.screen())[..3], ["$ ls", NOT_RECORDED, "$"]);
    }
}
