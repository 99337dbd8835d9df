//! Standard output and standard error, whose reader may leave early, as `head` does.
//!
//! The command then finishes without output. This way, a closed pipe never interrupts a change, and
//! the exit code is still the command's result.

use std::io::{self, Write};

use crate::ui::plain::held_output::Stream;

pub(crate) fn stdout() -> impl Write {
    IgnoreBrokenPipe(Stream::Stdout)
}

pub(crate) fn stderr() -> impl Write {
    IgnoreBrokenPipe(Stream::Stderr)
}

struct IgnoreBrokenPipe<W>(W);

impl<W: Write> Write for IgnoreBrokenPipe<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        or_if_closed(self.0.write(bytes), bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        or_if_closed(self.0.flush(), ())
    }
}

fn or_if_closed<T>(result: io::Result<T>, value: T) -> io::Result<T> {
    match result {
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(value),
        result => result,
    }
}
