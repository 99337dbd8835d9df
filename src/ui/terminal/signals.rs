//! Turns signals into messages while a screen is open. Otherwise, a signal restores the terminal
//! and has its default effect.

use std::{
    ffi::c_int,
    io,
    sync::{
        Arc, Mutex, OnceLock, PoisonError,
        atomic::{AtomicBool, Ordering},
        mpsc::SyncSender,
    },
    thread::{self, JoinHandle},
};

use signal_hook::{
    consts::{SIGCONT, SIGHUP, SIGINT, SIGTERM, SIGTSTP, SIGWINCH},
    flag,
    iterator::{Handle, Signals},
    low_level::emulate_default_handler,
};

use super::guard;
use crate::ui::screen::Msg;

/// Whether signals have their default effect: true while the terminal is not taken.
static USE_DEFAULT_ACTION: OnceLock<Arc<AtomicBool>> = OnceLock::new();

/// Handles signals until dropped.
pub(crate) struct SignalThread {
    /// The inbox of the current screen.
    listener: Arc<Mutex<Option<SyncSender<Msg>>>>,
    handle: Handle,
    thread: Option<JoinHandle<()>>,
}

impl SignalThread {
    pub(crate) fn start() -> io::Result<Self> {
        let use_default = default_action_flag()?;
        let mut signals = Signals::new([SIGTERM, SIGHUP, SIGINT, SIGTSTP, SIGCONT, SIGWINCH])?;
        use_default.store(false, Ordering::SeqCst);
        let handle = signals.handle();

        let listener = Arc::new(Mutex::new(None::<SyncSender<Msg>>));
        let current = Arc::clone(&listener);
        let thread = thread::Builder::new().name("signals".to_owned()).spawn(move || {
            for signal in signals.forever() {
                let Some(msg) = message_for(signal) else { continue };
                // A closed window also ends the screen, and its signal must not cut short what follows.
                let is_fatal = matches!(msg, Msg::Terminate | Msg::Interrupt) && signal != SIGHUP;
                let screen = current.lock().unwrap_or_else(PoisonError::into_inner).clone();
                let delivered = screen.is_some_and(|screen| screen.send(msg).is_ok());
                if is_fatal && !delivered {
                    guard::restore();
                    drop(emulate_default_handler(signal));
                }
            }
        })?;
        Ok(Self { listener, handle, thread: Some(thread) })
    }

    /// Routes signals to `screen` from now on.
    pub(crate) fn set_listener(&self, screen: SyncSender<Msg>) {
        *self.listener.lock().unwrap_or_else(PoisonError::into_inner) = Some(screen);
    }
}

impl Drop for SignalThread {
    fn drop(&mut self) {
        if let Some(use_default) = USE_DEFAULT_ACTION.get() {
            use_default.store(true, Ordering::SeqCst);
        }
        self.handle.close();
        if let Some(thread) = self.thread.take() {
            drop(thread.join());
        }
    }
}

/// Returns `None` for a resize if the new size cannot be read.
fn message_for(signal: c_int) -> Option<Msg> {
    Some(match signal {
        SIGTSTP => Msg::Suspend,
        SIGCONT => Msg::Redraw,
        SIGWINCH => {
            let (columns, rows) = crossterm::terminal::size().ok()?;
            Msg::Resized(columns, rows)
        }
        SIGINT => Msg::Interrupt,
        _ => Msg::Terminate,
    })
}

/// Registers conditional default actions once per process, because signal-hook never restores them
/// itself.
fn default_action_flag() -> io::Result<Arc<AtomicBool>> {
    if let Some(use_default) = USE_DEFAULT_ACTION.get() {
        return Ok(Arc::clone(use_default));
    }
    let use_default = Arc::new(AtomicBool::new(true));
    for signal in [SIGTERM, SIGHUP, SIGINT, SIGTSTP] {
        flag::register_conditional_default(signal, Arc::clone(&use_default))?;
    }
    Ok(Arc::clone(USE_DEFAULT_ACTION.get_or_init(|| use_default)))
}
