//! Multiplexes a channel's stdin, stdout and stderr, so that none blocks the others.
//!
//! The channel must be non-blocking: a blocking read of stdout hangs once the peer has filled the
//! window with stderr. Line length and captured output are bounded, whatever the peer sends.

use std::{
    io::{ErrorKind, Write},
    time::Instant,
};

use super::{HostError, ScriptOutput, Stream, session::Channel};
use crate::base::sanitize;

/// A binary dumped to stdout must not become one huge string.
const MAX_LINE_BYTES: usize = 4 * 1024;
/// Keeps a busy stream from starving the other stream or the timeout check.
const MAX_READS_PER_STREAM: usize = 16;

/// Writes as much of `input` as possible, and passes available output to `sink`. If no data moved,
/// waits briefly, until `deadline` at the latest. Returns `true` at EOF.
pub(super) fn pump(
    channel: &mut Channel,
    input: &mut &[u8],
    deadline: Instant,
    sink: &mut dyn FnMut(Stream, &[u8]),
) -> Result<bool, HostError> {
    let has_written = write_input(channel, input)?;
    let has_read = read_output(channel, sink)?;
    if has_written || has_read {
        return if channel.session.cancel.is_cancelled() {
            Err(HostError::Cancelled)
        } else {
            Ok(false)
        };
    }

    if channel.eof() {
        return Ok(true);
    }

    channel.session.wait(deadline)?;
    Ok(false)
}

/// Writes the start of `input` and advances past it. Returns whether any bytes were written.
fn write_input(channel: &mut Channel, input: &mut &[u8]) -> Result<bool, HostError> {
    if input.is_empty() {
        return Ok(false);
    }

    match channel.write(input) {
        Ok(n) => {
            *input = input.get(n..).unwrap_or_default();
            Ok(n > 0)
        }
        Err(e) if e.kind() == ErrorKind::WouldBlock => Ok(false),
        // A shell that has ended reads nothing, but its output still has to be read.
        Err(_) if channel.eof() => {
            *input = &[];
            Ok(false)
        }
        Err(error) => Err(HostError::Lost { reason: error.to_string() }),
    }
}

/// Passes the available output to `sink`. Returns whether there was any.
fn read_output(
    channel: &mut Channel,
    sink: &mut dyn FnMut(Stream, &[u8]),
) -> Result<bool, HostError> {
    let mut has_read = false;
    let mut buffer = [0; 16 * 1024];
    for (id, stream) in [(0, Stream::Out), (1, Stream::Err)] {
        for _ in 0..MAX_READS_PER_STREAM {
            match channel.read_stream(id, &mut buffer) {
                Ok(0) => break,
                Ok(n) => {
                    has_read = true;
                    sink(stream, buffer.get(..n).unwrap_or_default());
                }
                Err(e) if e.kind() == ErrorKind::WouldBlock => break,
                Err(error) => return Err(HostError::Lost { reason: error.to_string() }),
            }
        }
    }
    Ok(has_read)
}

/// Splits a chunked byte stream into sanitized lines, and captures them up to a limit.
#[derive(Debug, Default)]
pub(super) struct Lines {
    partial: Vec<u8>,
    /// Whether the current line exceeded the length limit.
    truncated: bool,
    /// The last byte was a CR, possibly the start of a CRLF.
    pending_cr: bool,
    captured: String,
}

impl Lines {
    pub(super) fn feed(&mut self, bytes: &[u8], on_line: &mut dyn FnMut(&str)) {
        for &byte in bytes {
            // A lone CR also ends a line, so that output cannot hide text by overwriting it.
            if std::mem::take(&mut self.pending_cr) && byte != b'\n' && !self.partial.is_empty() {
                self.flush(on_line);
            }
            match byte {
                b'\n' => self.flush(on_line),
                b'\r' => self.pending_cr = true,
                _ if self.partial.len() < MAX_LINE_BYTES => self.partial.push(byte),
                _ => self.truncated = true,
            }
        }
    }

    fn flush(&mut self, on_line: &mut dyn FnMut(&str)) {
        let mut text = sanitize::line(&self.partial);
        if std::mem::take(&mut self.truncated) {
            text.push_str(" [cut]");
        }
        self.partial.clear();
        on_line(&text);
        if self.captured.len() + text.len() < ScriptOutput::MAX_CAPTURED_BYTES {
            self.captured.push_str(&text);
            self.captured.push('\n');
        }
    }

    /// Flushes an unterminated last line at the end of the stream.
    pub(super) fn finish(&mut self, on_line: &mut dyn FnMut(&str)) {
        if !self.partial.is_empty() {
            let before = self.captured.len();
            self.flush(on_line);
            if self.captured.len() > before {
                self.captured.pop();
            }
        }
    }

    pub(super) fn into_captured(self) -> String {
        self.captured
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(pieces: &[&[u8]]) -> (Vec<String>, String) {
        let mut seen = Vec::new();
        let mut lines = Lines::default();
        let mut sink = |line: &str| seen.push(line.to_owned());
        for piece in pieces {
            lines.feed(piece, &mut sink);
        }
        lines.finish(&mut sink);
        let captured = lines.into_captured();
        (seen, captured)
    }

    #[test]
    fn lines_survive_being_cut_anywhere() {
        let (seen, captured) = lines(&[b"caf\xc3", b"", b"\xa9\r", b"\n\n5%\r6%\r\nlast"]);
        assert_eq!(seen, ["caf\u{e9}", "", "5%", "6%", "last"]);
        assert_eq!(captured, "caf\u{e9}\n\n5%\n6%\nlast");
    }

    #[test]
    fn line_length_and_total_output_are_bounded() {
        let (seen, _) = lines(&[&vec![b'x'; 100_000], b"\nnext\n"]);
        assert_eq!(seen.iter().map(String::len).collect::<Vec<_>>(), [MAX_LINE_BYTES + 6, 4]);
        let (seen, captured) = lines(&[b"0123456789abcde\n".repeat(20_000).as_slice()]);
        assert_eq!((seen.len(), captured.len()), (20_000, ScriptOutput::MAX_CAPTURED_BYTES));
    }
}
