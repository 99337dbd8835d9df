//! Streams a script's binary output from a node, on a dedicated channel and in constant memory.

use std::time::Instant;

use memchr::memmem;
use ssh2::Channel;

use super::{
    Call, HostError, ScriptOutput, Stream,
    channel_io::{self, Lines},
    frame, script_runner,
    session::SshSession,
};

/// The limit on output before the script starts, such as a login banner.
const MAX_BANNER_BYTES: usize = 256 * 1024;

/// Runs the script on a channel that is running `sh -s`.
pub(super) fn receive(
    session: &SshSession,
    channel: &mut Channel,
    call: Call<'_>,
    sink: &mut dyn FnMut(&[u8]) -> bool,
) -> Result<ScriptOutput, HostError> {
    let marker = script_runner::nonce()?;
    let (begin, end) = (format!("\x1e{marker} begin\n"), format!("{marker} end "));
    // The data ends with the channel, so the exit status goes only to standard error.
    let epilogue = format!("\n}}\n( run ) </dev/null; printf '\\n{end}%s\\n' $? >&2; exit\n");
    let script =
        [frame::PROLOGUE.replace("MARK", &marker).as_bytes(), call.script, epilogue.as_bytes()]
            .concat();
    let mut input = script.as_slice();
    let mut banner = Some(Vec::new());
    let mut stderr = Lines::default();
    let started_at = Instant::now();
    let mut is_wanted = true;
    let mut eof = false;
    let mut deadline = started_at + call.timeout;
    while !eof {
        eof =
            channel_io::pump(session, channel, &mut input, deadline, &mut |stream, bytes| match (
                stream,
                &mut banner,
            ) {
                (Stream::Err, _) => stderr.feed(bytes, &mut |_| ()),
                (Stream::Out, None) => {
                    is_wanted = is_wanted && sink(bytes);
                    deadline = Instant::now() + call.timeout;
                }
                (Stream::Out, Some(seen)) => {
                    seen.extend_from_slice(bytes);
                    if let Some(index) = memmem::find(seen, begin.as_bytes()) {
                        is_wanted = sink(&seen.split_off(index + begin.len()));
                        banner = None;
                    }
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
    let stderr = stderr.into_captured();
    let result = stderr.split_once(&format!("{marker} begin\n")).and_then(|(_, rest)| {
        let (messages, status) = rest.rsplit_once(&end)?;
        Some((messages.trim_end().to_owned(), status.lines().next()?.parse().ok()?))
    });
    let (stderr, status) =
        result.ok_or(HostError::Lost { reason: "the download was cut off".to_owned() })?;
    Ok(ScriptOutput { status, stdout: String::new(), stderr, duration: started_at.elapsed() })
}
