//! The terminal as a resource: set up once, and restored however the program ends.

use std::{
    io::{self, Write, stdout},
    panic,
    sync::{
        Once,
        atomic::{AtomicBool, Ordering},
    },
    thread::{self, ThreadId},
};

use crossterm::{
    cursor,
    event::{DisableBracketedPaste, EnableBracketedPaste},
    execute,
    style::Print,
    terminal::{
        Clear, ClearType, EnterAlternateScreen, LeaveAlternateScreen, disable_raw_mode,
        enable_raw_mode,
    },
};
use rustix::{
    process::{Signal, getpid, kill_process},
    termios::{LocalModes, QueueSelector, tcflush, tcgetattr},
};

static TAKEN: AtomicBool = AtomicBool::new(false);
static REPORTS_MOUSE: AtomicBool = AtomicBool::new(false);

/// xterm's modes for buttons, drags and SGR coordinates. crossterm's own command would also report
/// every movement, and so wake an idle screen.
const MOUSE_ON: &str = "\x1b[?1000h\x1b[?1002h\x1b[?1006h";
const MOUSE_OFF: &str = "\x1b[?1006l\x1b[?1002l\x1b[?1000l";

/// Holds the terminal in raw mode on the alternate screen until dropped.
#[derive(Debug)]
pub struct Guard(());

impl Guard {
    /// Takes over the terminal.
    ///
    /// # Errors
    /// If there is no terminal, or it cannot be set up. A partial setup is undone.
    pub fn take() -> io::Result<Self> {
        // Created first, so that a partial setup is undone as well.
        let guard = Self(());
        take()?;
        Ok(guard)
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        restore();
    }
}

fn take() -> io::Result<()> {
    TAKEN.store(true, Ordering::SeqCst);
    enable_raw_mode()?;
    // By default, GNU screen has no alternate screen.
    execute!(
        stdout(),
        EnterAlternateScreen,
        Clear(ClearType::All),
        EnableBracketedPaste,
        cursor::Hide
    )
}

/// Restores the terminal. Safe to call from anywhere, and more than once; errors are ignored, since
/// there is no screen to show them on.
pub(crate) fn restore() {
    if TAKEN.swap(false, Ordering::SeqCst) {
        report_mouse(false);
        let _ = execute!(stdout(), Clear(ClearType::All), cursor::MoveTo(0, 0));
        let _ = execute!(stdout(), DisableBracketedPaste, LeaveAlternateScreen, cursor::Show);
        // Keys that were typed for quorate, such as a password, must not reach the user's shell.
        let _ = tcflush(rustix::stdio::stdin(), QueueSelector::IFlush);
        let _ = disable_raw_mode();
    }
}

/// Turns the terminal's mouse reports on or off. A write error shows with the next frame.
pub(crate) fn report_mouse(is_wanted: bool) {
    let is_on = is_wanted && TAKEN.load(Ordering::SeqCst);
    if REPORTS_MOUSE.swap(is_on, Ordering::SeqCst) != is_on {
        let _ = execute!(stdout(), Print(if is_on { MOUSE_ON } else { MOUSE_OFF }));
    }
}

/// Suspends the program as Ctrl-Z does, and takes over the terminal again when it resumes.
pub(crate) fn suspend() -> io::Result<()> {
    restore();
    // quorate handles SIGTSTP itself. SIGSTOP stops all threads, and execution resumes here.
    kill_process(getpid(), Signal::STOP)?;
    take()
}

/// Sets the terminal up again if the shell reset it after an external SIGSTOP.
pub(crate) fn reacquire_if_lost() -> io::Result<()> {
    let modes = tcgetattr(rustix::stdio::stdin())?;
    if modes.local_modes.contains(LocalModes::ICANON) {
        restore();
        take()?;
    }
    Ok(())
}

/// Installs a hook that restores the terminal before reporting a panic on the calling (UI) thread.
///
/// A panic on a worker thread must not do that: the screen is in use, and the engine turns the
/// panic into an event. Call this after installing other panic hooks; only the first call counts.
pub fn install_panic_hook() {
    static INSTALLED: Once = Once::new();
    INSTALLED.call_once(|| {
        let ui_thread: ThreadId = thread::current().id();
        let previous_hook = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if thread::current().id() == ui_thread {
                restore();
            }
            if TAKEN.load(Ordering::SeqCst) {
                tracing::error!("a worker panicked: {info}");
            } else {
                previous_hook(info);
            }
        }));
    });
}

/// Leaves colors to the theme: with `NO_COLOR` set, crossterm 0.29 writes `ESC[;m` for a color,
/// which turns off bold and reverse, too.
pub(crate) fn force_color_output() {
    crossterm::style::force_color_output(true);
}

/// Combines the many small writes of a frame into one synchronized update, so that no terminal
/// shows half a frame (DEC private mode 2026).
pub(crate) struct FrameWriter<W> {
    out: W,
    frame: Vec<u8>,
}

const BEGIN_SYNC: &[u8] = b"\x1b[?2026h";
const END_SYNC: &[u8] = b"\x1b[?2026l";

impl<W: Write> FrameWriter<W> {
    pub(crate) fn new(out: W) -> Self {
        Self { out, frame: Vec::with_capacity(16 * 1024) }
    }
}

impl<W: Write> Write for FrameWriter<W> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.frame.is_empty() {
            self.frame.extend_from_slice(BEGIN_SYNC);
        }
        self.frame.extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        if self.frame.is_empty() {
            return Ok(());
        }
        self.frame.extend_from_slice(END_SYNC);
        let written = self.out.write_all(&self.frame).and_then(|()| self.out.flush());
        // Clear the buffer even after an error, so that a partial frame is never sent twice.
        self.frame.clear();
        written
    }
}
