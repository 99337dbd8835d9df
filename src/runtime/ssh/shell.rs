//! An interactive login shell on a node, with its own PTY.
//!
//! This module relays raw bytes, and leaves terminal emulation to the caller.
//! `handle` runs the shell's thread.

pub mod handle;

use std::{
    io::{ErrorKind, Read, Write},
    os::fd::BorrowedFd,
    time::{Duration, Instant},
};

use rustix::event::PollFlags;
use zeroize::Zeroizing;

pub use self::handle::{ShellEnd, ShellEvent, ShellHandle, ShellInput, spawn};
use super::{
    HostError,
    script_runner::{self, REQUEST_TIMEOUT},
    session::Channel,
    ssh_host::SshHost,
};
use crate::cluster::Secret;

/// The terminal type to request; every Debian release has it (ncurses-base).
const TERM: &str = "xterm-256color";
/// How long after startup to expect sudo's password prompt. Keystrokes are buffered until then.
const SUDO_PROMPT_TIMEOUT: Duration = Duration::from_secs(5);

/// The size of a terminal, in cells.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Size {
    pub cols: u16,
    pub rows: u16,
}

/// Whose shell to open.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShellAccount {
    /// Through sudo, unless root logs in.
    Root,
    LoginUser,
}

/// The result of a non-blocking read from a shell.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadOutcome {
    /// The number of bytes read.
    Bytes(usize),
    /// No data is available yet.
    Pending,
    /// All output has been read.
    Eof,
}

/// How the shell process exited.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Exit {
    Status(i32),
    /// Killed by a signal, such as `HUP`.
    Signal(String),
}

/// An open shell, used by one thread. Dropping it closes the channel and hangs up its programs.
pub struct Shell {
    channel: Channel,
    sudo_password: Option<Secret>,
    unsent: Vec<u8>,
    sudo: Option<SudoPromptFilter>,
}

impl SshHost {
    /// Opens a login shell, in place of the shells for scripts.
    ///
    /// # Errors
    /// If the server refuses the PTY or the shell.
    pub fn open_shell(mut self, account: ShellAccount, size: Size) -> Result<Shell, HostError> {
        self.close_runners();
        let needs_sudo = account == ShellAccount::Root && self.connection_info.user != "root";
        let sudo = if needs_sudo { Some(SudoPromptFilter::new()?) } else { None };

        let mut channel = self.channels.command_channel()?;
        channel.session.keep_for_shell();
        // As in ssh, a server may refuse the variable. The user's own locale may not exist there.
        drop(channel.request(REQUEST_TIMEOUT, |channel| channel.setenv("LANG", "C.UTF-8")));
        let cells = Some((u32::from(size.cols), u32::from(size.rows), 0, 0));
        channel.request(REQUEST_TIMEOUT, |channel| channel.request_pty(TERM, None, cells))?;
        match &sudo {
            None => channel.request(REQUEST_TIMEOUT, ssh2::Channel::shell)?,
            Some(sudo) => {
                channel.request(REQUEST_TIMEOUT, |channel| channel.exec(&sudo.command()))?;
            }
        }
        Ok(Shell { channel, sudo_password: self.sudo_password, unsent: Vec::new(), sudo })
    }
}

impl Shell {
    /// The password that sudo has accepted at the login, if it needs one.
    pub fn sudo_password(&self) -> Option<&Secret> {
        self.sudo_password.as_ref()
    }

    /// Sends pending input and reads available output, without blocking.
    ///
    /// # Errors
    /// If the connection is gone.
    pub fn read(&mut self, buffer: &mut [u8]) -> Result<ReadOutcome, HostError> {
        self.send()?;
        match self.channel.read(buffer) {
            Ok(0) => Ok(ReadOutcome::Eof),
            Ok(n) => self.strip_sudo_prompt(buffer, n),
            Err(e) if e.kind() == ErrorKind::WouldBlock => Ok(ReadOutcome::Pending),
            Err(error) => Err(HostError::Lost { reason: error.to_string() }),
        }
    }

    /// Whether the connection has an outage. The shell continues after it.
    pub fn is_silent(&self) -> bool {
        self.channel.session.is_silent()
    }

    /// Queues input, usually keystrokes.
    pub fn write(&mut self, bytes: &[u8]) {
        self.unsent.extend_from_slice(bytes);
    }

    /// The number of queued input bytes.
    pub fn unsent(&self) -> usize {
        self.unsent.len()
    }

    /// Resizes the remote PTY.
    ///
    /// # Errors
    /// If the connection is gone.
    pub fn resize(&mut self, size: Size) -> Result<(), HostError> {
        Ok(self.channel.request(REQUEST_TIMEOUT, |channel| {
            channel.request_pty_size(size.cols.into(), size.rows.into(), None, None)
        })?)
    }

    /// Waits briefly for data from the shell or on `extra_fd`, until `deadline` at the latest.
    ///
    /// # Errors
    /// If the wait was canceled, or the connection is gone.
    pub fn wait(
        &self,
        deadline: Instant,
        extra_fd: Option<BorrowedFd<'_>>,
    ) -> Result<(), HostError> {
        Ok(self.channel.session.wait_with_fd(deadline, extra_fd.map(|fd| (fd, PollFlags::IN)))?)
    }

    /// Returns the exit status or signal. Call this after reading [`ReadOutcome::Eof`].
    ///
    /// # Errors
    /// If the connection was lost before the status arrived.
    pub fn exit(&mut self) -> Result<Exit, HostError> {
        Ok(self.channel.request(REQUEST_TIMEOUT, |channel| {
            channel.wait_close()?;
            match channel.exit_signal().ok().and_then(|signal| signal.exit_signal) {
                Some(signal) => Ok(Exit::Signal(crate::base::sanitize::line(signal.as_bytes()))),
                None => channel.exit_status().map(Exit::Status),
            }
        })?)
    }

    fn send(&mut self) -> Result<(), HostError> {
        if self.sudo.as_ref().is_some_and(SudoPromptFilter::is_done) {
            self.sudo = None;
        }
        // sudo discards input typed before its prompt, or reads it as the password.
        if self.sudo.is_some() && self.sudo_password.is_some() {
            return Ok(());
        }

        while !self.unsent.is_empty() {
            match self.channel.write(&self.unsent) {
                Ok(n) => drop(self.unsent.drain(..n)),
                Err(e) if e.kind() == ErrorKind::WouldBlock => return Ok(()),
                // A shell that has exited accepts no input, but its output still has to be read.
                Err(_) if self.channel.eof() => self.unsent.clear(),
                Err(error) => return Err(HostError::Lost { reason: error.to_string() }),
            }
        }
        Ok(())
    }

    /// If the output contains sudo's prompt, answers it and removes it from `buffer`.
    fn strip_sudo_prompt(&mut self, buffer: &mut [u8], n: usize) -> Result<ReadOutcome, HostError> {
        let Some(sudo) = &mut self.sudo else { return Ok(ReadOutcome::Bytes(n)) };
        let (shown, prompted) = sudo.feed(buffer.get(..n).unwrap_or_default());
        // `shown` is at most the new bytes plus a partial prompt withheld earlier.
        let len = shown.len().min(buffer.len());
        for (into, from) in buffer.iter_mut().zip(&shown) {
            *into = *from;
        }
        if prompted {
            self.send_password()?;
        }
        Ok(if len == 0 { ReadOutcome::Pending } else { ReadOutcome::Bytes(len) })
    }

    /// Sends the sudo password from the login. It bypasses the input queue, so that no copy
    /// remains.
    fn send_password(&mut self) -> Result<(), HostError> {
        let Some(password) = &self.sudo_password else {
            let reason = "sudo now needs a password, but did not before".to_owned();
            return Err(HostError::NoRoot(reason));
        };
        let mut line = Zeroizing::new(Vec::with_capacity(password.reveal().len() + 1));
        line.extend_from_slice(password.reveal());
        line.push(b'\n');

        let mut rest = line.as_slice();
        let deadline = Instant::now() + REQUEST_TIMEOUT;
        while !rest.is_empty() {
            match self.channel.write(rest) {
                Ok(n) => rest = rest.get(n..).unwrap_or_default(),
                Err(e) if e.kind() == ErrorKind::WouldBlock && Instant::now() < deadline => {
                    self.channel.session.wait(deadline)?;
                }
                Err(error) => return Err(HostError::Lost { reason: error.to_string() }),
            }
        }
        Ok(())
    }
}

/// Watches PTY output for sudo's prompt. The password is already known from the login.
struct SudoPromptFilter {
    prompt: String,
    started_at: Instant,
    /// Withheld output that may be the start of the prompt.
    pending: Vec<u8>,
    answered: bool,
    /// Whether output followed the password: the shell has started, or sudo has refused.
    past_prompt: bool,
}

impl SudoPromptFilter {
    fn new() -> Result<Self, HostError> {
        Ok(Self::with_prompt(format!("[[password-{}]]", script_runner::nonce()?)))
    }

    fn with_prompt(prompt: String) -> Self {
        let started_at = Instant::now();
        let pending = Vec::new();
        Self { prompt, started_at, pending, answered: false, past_prompt: false }
    }

    fn command(&self) -> String {
        format!("exec sudo -p '{}' -i", self.prompt)
    }

    /// Returns the bytes to display, and whether the prompt was found.
    fn feed(&mut self, bytes: &[u8]) -> (Vec<u8>, bool) {
        if self.answered {
            // Ignore the newline that immediately follows the password.
            self.past_prompt |= bytes.iter().any(|byte| !b"\r\n".contains(byte));
            return (bytes.to_vec(), false);
        }

        self.pending.extend_from_slice(bytes);
        let prompt = self.prompt.as_bytes();
        if let Some(start) = self.pending.windows(prompt.len()).position(|window| window == prompt)
        {
            self.pending.drain(start..start + prompt.len());
            self.answered = true;
            return (std::mem::take(&mut self.pending), true);
        }

        let longest = self.pending.len().min(prompt.len());
        let ends_with_prefix =
            |n: &usize| prompt.get(..*n).is_some_and(|part| self.pending.ends_with(part));
        let prefix_len = (1..=longest).rev().find(ends_with_prefix).unwrap_or(0);
        let prefix = self.pending.split_off(self.pending.len() - prefix_len);
        (std::mem::replace(&mut self.pending, prefix), false)
    }

    /// Whether to stop waiting for a sudo prompt.
    fn is_done(&self) -> bool {
        self.past_prompt
            || (self.pending.is_empty() && self.started_at.elapsed() > SUDO_PROMPT_TIMEOUT)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_split_sudo_prompt_is_detected_and_hidden() {
        let lecture = "a lecture\r\n";
        for cut in 0..13 {
            let (first, second) = "[[password-1]]".split_at(cut);
            let mut sudo = SudoPromptFilter::with_prompt("[[password-1]]".to_owned());
            let pieces = [format!("{lecture}{first}"), second.to_owned()];
            let filtered = pieces.map(|piece| sudo.feed(piece.as_bytes()));
            assert_eq!(filtered, [(lecture.into(), false), (vec![], true)], "{cut}");
            assert!(!sudo.is_done());
            sudo.feed(b"\r\n");
            assert!(!sudo.is_done(), "sudo still empties its input");
            sudo.feed(b"root# ");
            assert!(sudo.is_done());
        }
        let mut sudo = SudoPromptFilter::with_prompt("[[p]]".to_owned());
        assert_eq!(sudo.feed(b"root# ["), (b"root# ".to_vec(), false));
        assert_eq!(sudo.feed(b"[x"), (b"[[x".to_vec(), false));
    }
}
