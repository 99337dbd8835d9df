//! Uploads a local file to a node as raw bytes, on a dedicated channel.
//!
//! Embedding the file in a script would make it a third larger, and the shell would read it byte by
//! byte.
//!
//! Only root can read or replace the file, and it gets its name once it is whole. After a lost
//! connection, the upload continues where it stopped.

use std::{
    fs::File,
    io::{self, Read, Seek, SeekFrom},
    path::Path,
    time::{Duration, Instant},
};

use openssl::sha::Sha256;

use super::{
    Cancel, HostError, Stream, channel_io, script_runner,
    session::{Channel, WaitError},
};
use crate::base::sanitize;

/// A local file and its destination on a node.
#[derive(Clone, Copy, Debug)]
pub struct Upload<'a> {
    /// The local path.
    pub from: &'a Path,
    /// The file size.
    pub bytes: u64,
    /// The remote path. The folder is created if necessary, and must be writable by root only.
    pub to: &'a str,
    /// Aborts the upload at any point. The destination changes only once the file is complete.
    pub stop: &'a Cancel,
}

/// The script that receives the file. It prefixes its protocol messages with a marker.
const RECEIVE_SCRIPT: &str = include_str!("receive.sh");
const CHUNK_BYTES: usize = 256 * 1024;
/// Applies to a transfer without progress, and to the receiver's disk checks.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);
/// Extends the total timeout, which allows links as slow as 16 KiB/s.
const TIME_PER_BYTE: Duration = Duration::from_micros(61);
const CANCEL_POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The limit on buffered output from the receiver, per stream.
const MAX_OUTPUT_BYTES: usize = 64 * 1024;

/// The remote shell that receives a file.
struct Receiver<'a> {
    channel: &'a mut Channel,
    stop: &'a Cancel,
    marker: String,
    stdout: Vec<u8>,
    stderr: Vec<u8>,
    eof: bool,
}

/// Sends the file over a channel that is running `sh -s`. `sink` receives the number of bytes sent,
/// and `keep_lock` is called periodically.
pub(super) fn send(
    channel: &mut Channel,
    upload: &Upload<'_>,
    sink: &mut dyn FnMut(u64),
    keep_lock: &mut dyn FnMut() -> Result<(), HostError>,
) -> Result<(), HostError> {
    let read_error = |error: io::Error| {
        HostError::UploadFailed(format!("{} cannot be read: {error}", upload.from.display()))
    };
    let mut file = File::open(upload.from).map_err(read_error)?;
    let marker = script_runner::nonce()?;
    let script = RECEIVE_SCRIPT.replace("@MARK@", &marker);
    let mut receiver = Receiver::new(channel, upload.stop, marker);

    receiver.write(script.as_bytes())?;
    receiver.read_message(STALL_TIMEOUT)?;
    receiver.write(format!("{}\n{}\n", upload.to, upload.bytes).as_bytes())?;
    let remote_partial = receiver.read_message(STALL_TIMEOUT)?;
    let mut sent = resume_offset(&mut file, &remote_partial, upload.bytes).map_err(read_error)?;
    receiver.write(format!("{sent}\n").as_bytes())?;

    let timeout = STALL_TIMEOUT + TIME_PER_BYTE * u32::try_from(upload.bytes).unwrap_or(u32::MAX);
    let deadline = Instant::now() + timeout;
    let mut buffer = vec![0; CHUNK_BYTES];
    while sent < upload.bytes && !receiver.eof {
        let len = usize::try_from(upload.bytes - sent).unwrap_or(CHUNK_BYTES).min(CHUNK_BYTES);
        let chunk = buffer.get_mut(..len).unwrap_or_default();
        file.read_exact(chunk).map_err(read_error)?;
        receiver.write(chunk)?;
        sent += len as u64;
        sink(sent);

        if Instant::now() >= deadline {
            return Err(HostError::TimedOut { after: timeout });
        }
        keep_lock()?;
    }

    receiver.send_eof()?;
    // On a slow network, the data in flight can take seconds to arrive.
    receiver.read_message(deadline.saturating_duration_since(Instant::now())).map(drop)
}

/// Seeks to the offset at which to resume, and returns it. The remote partial file is reused only
/// if its size and SHA-256 match a prefix of `file`.
fn resume_offset(file: &mut File, remote_partial: &str, bytes: u64) -> io::Result<u64> {
    let mut fields = remote_partial.split_whitespace();
    let size = fields.next().and_then(|size| size.parse().ok()).filter(|size| *size <= bytes);
    if let (Some(size @ 1..), Some(sum)) = (size, fields.next()) {
        let mut hash = Sha256::new();
        let mut buffer = vec![0; CHUNK_BYTES];
        let mut prefix = file.take(size);
        while let n @ 1.. = prefix.read(&mut buffer)? {
            hash.update(buffer.get(..n).unwrap_or_default());
        }
        if base16ct::lower::encode_string(&hash.finish()) == sum {
            return Ok(size);
        }
        file.seek(SeekFrom::Start(0))?;
    }
    Ok(0)
}

impl<'a> Receiver<'a> {
    fn new(channel: &'a mut Channel, stop: &'a Cancel, marker: String) -> Self {
        Self { channel, stop, marker, stdout: Vec::new(), stderr: Vec::new(), eof: false }
    }

    /// Exchanges available data, or waits briefly if there is none.
    fn pump(&mut self, input: &mut &[u8], deadline: Instant) -> Result<(), HostError> {
        if self.stop.is_cancelled() {
            return Err(HostError::Cancelled);
        }
        if Instant::now() >= deadline {
            return Err(HostError::TimedOut { after: STALL_TIMEOUT });
        }

        self.eof = channel_io::pump(self.channel, input, deadline, &mut |stream, bytes| {
            let output = if stream == Stream::Out { &mut self.stdout } else { &mut self.stderr };
            if output.len() < MAX_OUTPUT_BYTES {
                output.extend_from_slice(bytes);
            }
        })?;
        Ok(())
    }

    /// Writes all of `input`, unless the receiver has exited.
    fn write(&mut self, mut input: &[u8]) -> Result<(), HostError> {
        let mut deadline = Instant::now() + STALL_TIMEOUT;
        while !input.is_empty() && !self.eof {
            let before = input.len();
            self.pump(&mut input, deadline)?;
            if input.len() < before {
                deadline = Instant::now() + STALL_TIMEOUT;
            }
        }
        Ok(())
    }

    fn send_eof(&mut self) -> Result<(), HostError> {
        let deadline = Instant::now() + STALL_TIMEOUT;
        // Any other error means that the receiver has exited, and its output has the reason.
        while let Err(WaitError::TimedOut(_)) =
            self.channel.request(CANCEL_POLL_INTERVAL, ssh2::Channel::send_eof)
        {
            self.pump(&mut &[][..], deadline)?;
        }
        Ok(())
    }

    /// Reads the next protocol message, skipping other output such as a login banner.
    fn read_message(&mut self, timeout: Duration) -> Result<String, HostError> {
        let deadline = Instant::now() + timeout;
        loop {
            while let Some(newline) = self.stdout.iter().position(|byte| *byte == b'\n') {
                let line: Vec<u8> = self.stdout.drain(..=newline).collect();
                let line = sanitize::line(line.strip_suffix(b"\n").unwrap_or_default());
                if let Some((_, message)) = line.split_once(&self.marker) {
                    return Ok(message.trim().to_owned());
                }
            }
            if self.eof {
                return Err(self.exit_error());
            }
            self.pump(&mut &[][..], deadline)?;
        }
    }

    /// The error for an early exit: the receiver's own message, or else a lost connection.
    fn exit_error(&self) -> HostError {
        let stderr = String::from_utf8_lossy(&self.stderr);
        let messages = stderr.split_once(&self.marker).map(|(_, messages)| messages.lines());
        let line = messages.and_then(|lines| lines.rev().find(|line| !line.trim().is_empty()));
        match line.map(|line| sanitize::line(line.as_bytes())) {
            Some(line) => HostError::UploadFailed(line),
            None => HostError::Lost { reason: "the file was cut off on its way".to_owned() },
        }
    }
}
