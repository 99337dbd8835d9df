//! A long-lived `sh -s` on a node that runs framed scripts in sequence.
//!
//! The scripts of a batch are pipelined, so a batch costs one round trip. After any failure, the
//! shell is discarded.

use std::time::{Duration, Instant};

use zeroize::Zeroizing;

use super::{
    Call, HostError, ScriptOutput, Stream,
    channel_io::{self, Lines},
    channel_source::ChannelSource,
    frame::{self, Delimiter, Piece, Reader},
    session::Channel,
};
use crate::base::sanitize;

/// A remote shell that reads scripts from its standard input.
pub(super) struct ScriptRunner {
    channel: Channel,
    nonce: String,
    parser: OutputParser,
}

/// Splits both output streams of the shell at the delimiters.
struct OutputParser {
    readers: [Reader; 2],
    /// Output before the first delimiter: a login banner, or output from a program that is not a
    /// shell.
    preamble: Vec<u8>,
    saw_delimiter: bool,
}

/// The timeout for one SSH request, such as opening a channel or starting a program.
pub(super) const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);
/// The limit on unexpected output kept for an error message.
const MAX_PREAMBLE_BYTES: usize = 400;
/// A script's base output limit, which grows with each second of its timeout. Package transfers and
/// apt's progress fit; only runaway output exceeds it.
const MAX_OUTPUT_BYTES: usize = 16 * 1024 * 1024;
const MAX_OUTPUT_BYTES_PER_SEC: usize = 1024 * 1024;

#[derive(Default)]
struct CallState {
    lines: [Lines; 2],
    status: [Option<i32>; 2],
    started_at: Option<Instant>,
    ended_at: Option<Instant>,
}

/// Returns an unguessable token: 128 random bits in hexadecimal.
pub(super) fn nonce() -> Result<String, HostError> {
    let mut bytes = [0; 16];
    openssl::rand::rand_bytes(&mut bytes)
        .map_err(|e| HostError::Lost { reason: format!("no random numbers here: {e}") })?;
    Ok(format!("{:032x}", u128::from_ne_bytes(bytes)))
}

impl ScriptRunner {
    /// Starts a shell as the user who logged in, whatever their login shell is.
    pub(super) fn open(channels: &mut ChannelSource) -> Result<Self, HostError> {
        Self::from_channel(channels.exec("exec sh -s")?)
    }

    /// Wraps a channel that is already running `sh -s`.
    pub(super) fn from_channel(channel: Channel) -> Result<Self, HostError> {
        let nonce = nonce()?;
        let readers = [Reader::new(&nonce, 0), Reader::new(&nonce, 0)];
        let parser = OutputParser { readers, preamble: Vec::new(), saw_delimiter: false };
        Ok(Self { channel, nonce, parser })
    }

    /// Returns the channel, with `sh -s` still running on it.
    pub(super) fn into_channel(self) -> Channel {
        self.channel
    }

    /// Runs `calls`, numbering them from `first_index` for `sink`.
    pub(super) fn run(
        &mut self,
        calls: &[Call<'_>],
        first_index: usize,
        sink: &mut dyn FnMut(usize, Stream, &str),
    ) -> Result<Vec<ScriptOutput>, HostError> {
        // The shell's frames are numbered across all runs, so that no delimiter repeats.
        let first_frame = self.parser.readers[0].index();
        let frames: Vec<Zeroizing<Vec<u8>>> = (first_frame..)
            .zip(calls)
            .map(|(number, call)| frame::wrap(call.script, &Delimiter::new(&self.nonce, number)))
            .collect();
        let mut unsent = frames.iter();
        let mut input: &[u8] = &[];

        // The shell runs one call at a time. The timeout and the output limit apply to that call.
        let mut states: Vec<CallState> = calls.iter().map(|_| CallState::default()).collect();
        let mut done = 0;
        let mut call_start = Instant::now();
        let mut output_bytes = 0;
        while let Some(call) = calls.get(done) {
            // Later frames are sent ahead, so that all calls take one round trip.
            while input.is_empty() {
                let Some(frame) = unsent.next() else { break };
                input = frame;
            }

            let mut on_output = |stream, bytes: &[u8]| {
                output_bytes += bytes.len();
                let mut on_line =
                    |call_index, line: &str| sink(first_index + call_index, stream, line);
                self.parser.distribute(stream, bytes, first_frame, &mut states, &mut on_line);
            };
            let deadline = call_start + call.timeout;
            let eof = channel_io::pump(&mut self.channel, &mut input, deadline, &mut on_output)?;

            while states.get(done).is_some_and(|state| state.ended_at.is_some()) {
                done += 1;
                call_start = Instant::now();
                output_bytes = 0;
            }

            if done < calls.len() && eof {
                if let Some(user) = self.advised_user() {
                    return Err(HostError::OtherUser { user });
                }
                let reason = self.exit_reason(states.into_iter().nth(done));
                return Err(HostError::Lost { reason });
            }
            if output_bytes > output_limit(call.timeout) {
                return Err(HostError::Flooded);
            }
            if let Some(running) = calls.get(done)
                && call_start.elapsed() >= running.timeout
            {
                return Err(HostError::TimedOut { after: running.timeout });
            }
        }
        Ok(states.into_iter().map(CallState::into_output).collect())
    }

    /// Explains why the shell exited, quoting its output if there is any.
    fn exit_reason(&self, state: Option<CallState>) -> String {
        if !self.parser.saw_delimiter {
            let first_line = self.parser.preamble.split(|&b| b == b'\n').next().unwrap_or_default();
            let output = sanitize::line(first_line);
            return format!("no shell answers there; it says {output:?} and closes the connection");
        }

        let last_line = state.map(|state| state.lines).and_then(|[_, mut stderr]| {
            stderr.finish(&mut |_| {});
            stderr.into_captured().lines().last().map(|line| format!(": {line}"))
        });
        format!("the shell there stopped halfway{}", last_line.unwrap_or_default())
    }

    /// The user that cloud-init's forced command names (its `ssh_util.py`, `DISABLE_USER_OPTS`).
    fn advised_user(&self) -> Option<String> {
        let output = String::from_utf8_lossy(&self.parser.preamble);
        let (user, _) = output.split_once("Please login as the user \"")?.1.split_once('"')?;
        (!self.parser.saw_delimiter).then(|| sanitize::line(user.as_bytes()))
    }
}

impl OutputParser {
    /// Adds output to the calls that have printed it, and passes each complete line to `on_line`,
    /// with its call's index. `calls` begins with the frame number `first_frame`.
    fn distribute(
        &mut self,
        stream: Stream,
        bytes: &[u8],
        first_frame: u64,
        calls: &mut [CallState],
        on_line: &mut dyn FnMut(usize, &str),
    ) {
        let stream_index = usize::from(stream == Stream::Err);
        self.feed(stream_index, bytes, &mut |frame_number, piece| {
            if let Ok(call_index) = usize::try_from(frame_number - first_frame)
                && let Some(call) = calls.get_mut(call_index)
            {
                call.record(stream_index, piece, &mut |line| on_line(call_index, line));
            }
        });
    }

    /// Passes each piece to `sink`, with the index of its script.
    fn feed(&mut self, stream_index: usize, bytes: &[u8], sink: &mut dyn FnMut(u64, Piece<'_>)) {
        if !self.saw_delimiter && self.preamble.len() < MAX_PREAMBLE_BYTES {
            self.preamble.extend(bytes.iter().take(MAX_PREAMBLE_BYTES));
        }

        let Some(reader) = self.readers.get_mut(stream_index) else { return };
        reader.feed(bytes, &mut |index, piece| {
            self.saw_delimiter = true;
            sink(index, piece);
        });
    }
}

fn output_limit(timeout: Duration) -> usize {
    let seconds = usize::try_from(timeout.as_secs()).unwrap_or(usize::MAX);
    MAX_OUTPUT_BYTES.saturating_add(MAX_OUTPUT_BYTES_PER_SEC.saturating_mul(seconds))
}

impl CallState {
    fn record(&mut self, stream_index: usize, piece: Piece<'_>, on_line: &mut dyn FnMut(&str)) {
        match piece {
            Piece::Begin => {
                self.started_at.get_or_insert_with(Instant::now);
            }
            Piece::Bytes(bytes) => {
                if let Some(lines) = self.lines.get_mut(stream_index) {
                    lines.feed(bytes, on_line);
                }
            }
            Piece::End(status) => {
                if let Some(lines) = self.lines.get_mut(stream_index) {
                    lines.finish(on_line);
                }
                if let Some(slot) = self.status.get_mut(stream_index) {
                    *slot = Some(status);
                }
                if self.status.iter().all(Option::is_some) {
                    self.ended_at = Some(Instant::now());
                }
            }
        }
    }

    fn into_output(self) -> ScriptOutput {
        let [stdout, stderr] = self.lines.map(Lines::into_captured);
        let took =
            self.started_at.zip(self.ended_at).map(|(started_at, ended_at)| ended_at - started_at);
        let status = self.status.into_iter().flatten().next().unwrap_or(-1);
        ScriptOutput { status, stdout, stderr, duration: took.unwrap_or_default() }
    }
}
