//! Streams a script's binary output from a node, on a dedicated channel and in constant memory.

use std::time::Instant;

use memchr::memmem;

use super::{
    Call, HostError, ScriptOutput, Stream,
    channel_io::{self, Lines},
    frame, script_runner,
    session::Channel,
};

/// The limit on output before the script starts, such as a login banner.
const MAX_BANNER_BYTES: usize = 256 * 1024;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Received<'a> {
    /// Raw bytes from the script's standard output.
    Data(&'a [u8]),
    /// A line from its standard error.
    Message(&'a str),
}

/// Runs the script on a channel that is running `sh -s`.
pub(super) fn receive(
    channel: &mut Channel,
    call: Call<'_>,
    sink: &mut dyn FnMut(Received<'_>) -> bool,
    keep_lock: &mut dyn FnMut() -> Result<(), HostError>,
) -> Result<ScriptOutput, HostError> {
    let marker = script_runner::nonce()?;
    let begin = format!("\x1e{marker} begin\n");
    let script = wrap(call.script, &marker);

    let mut input = script.as_slice();
    // `None` once the script has begun.
    let mut banner = Some(Vec::new());
    let mut stderr = Lines::default();
    let started_at = Instant::now();
    let mut is_wanted = true;
    let mut eof = false;
    let mut deadline = started_at + call.timeout;
    while !eof {
        keep_lock()?;
        eof = channel_io::pump(channel, &mut input, deadline, &mut |stream, bytes| {
            if stream == Stream::Err {
                stderr.feed(bytes, &mut |line| {
                    is_wanted = is_wanted && sink(Received::Message(line));
                });
            } else if let Some(seen) = &mut banner {
                seen.extend_from_slice(bytes);
                if let Some(index) = memmem::find(seen, begin.as_bytes()) {
                    let data = seen.split_off(index + begin.len());
                    is_wanted = is_wanted && sink(Received::Data(&data));
                    banner = None;
                }
            } else {
                is_wanted = is_wanted && sink(Received::Data(bytes));
                deadline = Instant::now() + call.timeout;
            }
        })?;

        if !is_wanted {
            return Err(HostError::Cancelled);
        }
        if banner.as_ref().is_some_and(|seen| seen.len() > MAX_BANNER_BYTES) {
            return Err(HostError::Flooded);
        }
        if Instant::now() >= deadline {
            return Err(HostError::TimedOut { after: call.timeout });
        }
    }

    let (stderr, status) = split_status(&stderr.into_captured(), &marker)
        .ok_or(HostError::Lost { reason: "the download was cut off".to_owned() })?;
    Ok(ScriptOutput { status, stdout: String::new(), stderr, duration: started_at.elapsed() })
}

/// The data ends with the channel, so the exit status goes only to standard error.
fn wrap(script: &[u8], marker: &str) -> Vec<u8> {
    let prologue = frame::PROLOGUE.replace("MARK", marker);
    let epilogue =
        format!("\n}}\n( run ) </dev/null; printf '\\n{marker} end %s\\n' $? >&2; exit\n");
    [prologue.as_bytes(), script, epilogue.as_bytes()].concat()
}

/// Returns the script's own error output, and its exit status.
fn split_status(stderr: &str, marker: &str) -> Option<(String, i32)> {
    let (_, rest) = stderr.split_once(&format!("{marker} begin\n"))?;
    let (messages, status) = rest.rsplit_once(&format!("{marker} end "))?;
    Some((messages.trim_end().to_owned(), status.lines().next()?.parse().ok()?))
}
