//! The thread that owns a shell. It receives keystrokes and resizes, and emits output and the exit
//! status.
//!
//! The event callback can block to apply backpressure: reading stops, the remote programs wait, and
//! memory use stays flat. A keystroke wakes the thread immediately.

use std::{
    fmt::Display,
    io::{self, Read, Write},
    ops::ControlFlow,
    os::{fd::AsFd, unix::net::UnixStream},
    sync::mpsc::{self, Receiver, Sender, TryRecvError},
    thread::{self, JoinHandle},
    time::{Duration, Instant},
};

use super::{Exit, ReadOutcome, Shell, Size};
use crate::runtime::ssh::{Cancel, HostError};

const MAX_EVENT_BYTES: usize = 16 * 1024;
/// The thread stops accepting input while this many bytes are queued.
const MAX_UNSENT_BYTES: usize = 64 * 1024;
const IDLE_WAIT: Duration = Duration::from_mins(1);

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ShellEvent {
    /// The shell is ready for input.
    Opened,
    /// Raw, untrusted output, meant for a terminal emulator.
    Output(Vec<u8>),
    /// An outage has begun (`true`), or ended. Keys that are typed meanwhile arrive after it.
    Silent(bool),
    /// The last event.
    Ended(ShellEnd),
}

/// How a shell ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ShellEnd {
    /// The shell process exited.
    Exit(Exit),
    /// quorate closed the shell.
    Closed,
    /// The shell failed to open, or lost its connection. The reason is a clause.
    Lost(String),
}

/// A command for a shell's thread.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ShellInput {
    /// Bytes, as a terminal sends them for keys and pastes.
    Keys(Vec<u8>),
    /// The answer to sudo's prompt, which the shell knows from the login.
    SudoPassword,
    Resize(Size),
    Close,
}

/// A handle to a shell's thread. Dropping it closes the shell.
pub struct ShellHandle {
    inputs: Sender<ShellInput>,
    wake_tx: UnixStream,
    cancel: Cancel,
    thread: Option<JoinHandle<()>>,
}

impl ShellHandle {
    /// Sends input to the shell. Does nothing after [`ShellEvent::Ended`].
    pub fn send(&self, input: ShellInput) {
        if input == ShellInput::Close {
            self.cancel.cancel();
        }
        let _ = self.inputs.send(input);
        // If the socket is full, a wake-up is already pending.
        let _ = (&self.wake_tx).write(&[0]);
    }

    /// Closes the shell and joins its thread. Do not call this from the event consumer: the thread
    /// may be blocked on it.
    pub fn join(mut self) {
        self.send(ShellInput::Close);
        if let Some(thread) = self.thread.take() {
            // The panic hook has already reported any panic.
            let _ = thread.join();
        }
    }
}

impl Drop for ShellHandle {
    fn drop(&mut self) {
        self.send(ShellInput::Close);
    }
}

/// Starts a shell's thread. `open` logs in and opens the shell. `emit` receives the events, can
/// block indefinitely, and returns `false` once the consumer is gone.
///
/// # Errors
/// If the thread or its wake-up socket cannot be created.
pub fn spawn<E: Display + 'static>(
    name: &str,
    open: impl FnOnce(&Cancel) -> Result<Shell, E> + Send + 'static,
    mut emit: impl FnMut(ShellEvent) -> bool + Send + 'static,
) -> io::Result<ShellHandle> {
    let (inputs, input_rx) = mpsc::channel();
    let (wake_tx, wake_rx) = UnixStream::pair()?;
    wake_tx.set_nonblocking(true)?;
    wake_rx.set_nonblocking(true)?;

    let cancel = Cancel::default();
    let stop = cancel.clone();
    let thread = thread::Builder::new().name(format!("shell-{name}")).spawn(move || {
        let end = match open(&stop) {
            Ok(shell) if emit(ShellEvent::Opened) => run(shell, &input_rx, &wake_rx, &mut emit),
            Ok(_) => ShellEnd::Closed,
            Err(_) if stop.is_cancelled() => ShellEnd::Closed,
            Err(error) => ShellEnd::Lost(error.to_string()),
        };
        // The consumer may already be gone.
        let _ = emit(ShellEvent::Ended(end));
    })?;
    Ok(ShellHandle { inputs, wake_tx, cancel, thread: Some(thread) })
}

fn run(
    mut shell: Shell,
    inputs: &Receiver<ShellInput>,
    wake_rx: &UnixStream,
    emit: &mut impl FnMut(ShellEvent) -> bool,
) -> ShellEnd {
    match relay(&mut shell, inputs, wake_rx, emit) {
        Ok(end) => end,
        Err(HostError::Cancelled) => ShellEnd::Closed,
        Err(error) => ShellEnd::Lost(error.to_string()),
    }
}

fn relay(
    shell: &mut Shell,
    inputs: &Receiver<ShellInput>,
    mut wake_rx: &UnixStream,
    emit: &mut impl FnMut(ShellEvent) -> bool,
) -> Result<ShellEnd, HostError> {
    let mut buffer = vec![0; MAX_EVENT_BYTES];
    let mut was_silent = false;
    loop {
        let is_silent = shell.is_silent();
        if is_silent != was_silent && !emit(ShellEvent::Silent(is_silent)) {
            return Ok(ShellEnd::Closed);
        }
        was_silent = is_silent;

        // Drain wake-ups before reading the inputs, so that a later input wakes the thread again.
        while wake_rx.read(&mut buffer).is_ok_and(|n| n > 0) {}
        if forward_inputs(shell, inputs)?.is_break() {
            return Ok(ShellEnd::Closed);
        }

        match shell.read(&mut buffer)? {
            ReadOutcome::Bytes(n) => {
                let bytes = buffer.get(..n).unwrap_or_default().to_vec();
                if !emit(ShellEvent::Output(bytes)) {
                    return Ok(ShellEnd::Closed);
                }
            }
            ReadOutcome::Pending => {
                shell.wait(Instant::now() + IDLE_WAIT, Some(wake_rx.as_fd()))?;
            }
            ReadOutcome::Eof => return shell.exit().map(ShellEnd::Exit),
        }
    }
}

/// Passes the waiting inputs to the shell, as far as its queue has room. Breaks if it has to close.
fn forward_inputs(
    shell: &mut Shell,
    inputs: &Receiver<ShellInput>,
) -> Result<ControlFlow<()>, HostError> {
    while shell.unsent() < MAX_UNSENT_BYTES {
        match inputs.try_recv() {
            Ok(ShellInput::Keys(keys)) => shell.write(&keys),
            Ok(ShellInput::SudoPassword) => shell.send_password()?,
            Ok(ShellInput::Resize(size)) => shell.resize(size)?,
            Ok(ShellInput::Close) | Err(TryRecvError::Disconnected) => {
                return Ok(ControlFlow::Break(()));
            }
            Err(TryRecvError::Empty) => break,
        }
    }
    Ok(ControlFlow::Continue(()))
}
