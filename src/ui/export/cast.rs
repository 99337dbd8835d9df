//! Exports a run as asciicast version 2 (docs.asciinema.org/manual/asciicast/v2). After the header,
//! each line is a JSON array: the time in seconds, `o` for output or `m` for a chapter, and the
//! data.
//!
//! As on a real terminal, only changed cells are written.

use std::{fmt::Write, io};

use ratatui::{
    backend::{Backend, CrosstermBackend},
    buffer::Buffer,
    layout::Rect,
};

use super::{
    frames::{Frame, RenderOptions, render_frames},
    palette,
};
use crate::{logic::record::Record, runtime::history::run_log_reader::Chapter};

/// Returns the run as an asciicast. `on_frame` sees each of its frames.
///
/// # Errors
/// If a frame cannot be encoded.
pub fn recording(
    events: &[Record],
    chapters: &[Chapter],
    options: &RenderOptions,
    mut on_frame: impl FnMut(&Frame<'_>),
) -> io::Result<String> {
    let mut cast = format!("{}\n", header(events, options));
    // With NO_COLOR set, crossterm would emit broken color codes. The theme controls color.
    crossterm::style::force_color_output(true);
    render_frames(events, chapters, options, |frame| {
        let text = encode_diff(frame.previous, frame.buffer)?;
        let seconds = Seconds(frame.at_ms);
        // A repeated frame makes the recording last until then.
        if !text.is_empty() || frame.chapters.is_empty() {
            let _ = writeln!(cast, "[{seconds},\"o\",{}]", serde_json::Value::from(text));
        }
        // Markers follow their frame, so a player that pauses on one shows that frame.
        for chapter in &frame.chapters {
            let title = serde_json::Value::from(chapter.title.as_str());
            let _ = writeln!(cast, "[{seconds},\"m\",{title}]");
        }
        on_frame(frame);
        Ok::<(), io::Error>(())
    })?;
    Ok(cast)
}

/// Displays milliseconds as seconds with three decimals.
pub(crate) struct Seconds(pub(crate) u64);

impl std::fmt::Display for Seconds {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}.{:03}", self.0 / 1000, self.0 % 1000)
    }
}

fn header(events: &[Record], options: &RenderOptions) -> serde_json::Value {
    let started = super::start_event(events);
    let started_at = started.and_then(|s| s.at.parse::<jiff::Timestamp>().ok());
    let mut header = serde_json::json!({
        "version": 2,
        "width": options.columns,
        "height": options.rows,
        "timestamp": started_at.map_or(0, jiff::Timestamp::as_second),
        "env": { "TERM": "xterm-256color" },
        "theme": {
            "fg": palette::FOREGROUND,
            "bg": palette::BACKGROUND,
            "palette": palette::ANSI_COLORS.join(":"),
        },
    });
    if let (Some(started), Some(header)) = (started, header.as_object_mut()) {
        header.insert("title".to_owned(), super::title(started).into());
    }
    header
}

/// Returns the terminal output that turns `previous` into `next`.
fn encode_diff(previous: Option<&Buffer>, next: &Buffer) -> io::Result<String> {
    let mut bytes = Vec::new();
    let empty;
    let previous = if let Some(previous) = previous {
        previous
    } else {
        // Hide the cursor, since a recording takes no input.
        bytes.extend_from_slice(b"\x1b[0m\x1b[?25l\x1b[2J");
        empty = Buffer::empty(Rect { x: 0, y: 0, ..next.area });
        &empty
    };
    let changed = previous.diff(next);
    if !changed.is_empty() {
        CrosstermBackend::new(&mut bytes).draw(changed.into_iter())?;
    }
    String::from_utf8(bytes).map_err(io::Error::other)
}
