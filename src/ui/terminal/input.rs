//! The thread that reads keys and notices when the terminal is closed.

use std::{
    io::{self, PipeReader, PipeWriter},
    iter,
    os::fd::AsFd,
    panic::{self, AssertUnwindSafe},
    sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel},
    thread,
    time::Duration,
};

use crossterm::event::{self, Event};

use crate::{
    base::platform::{self, Wakeup},
    ui::screen::Msg,
};

/// How long to wait for the input thread. It exits immediately, unless crossterm is spinning on a
/// closed terminal (crossterm #793), in which case the program is exiting anyway.
const JOIN_TIMEOUT: Duration = Duration::from_millis(100);

/// With a zero timeout, crossterm 0.29 would not poll at all. It is built with `use-dev-tty`,
/// because its default backend delays the rest of a long paste until the next key.
const MIN_POLL_TIMEOUT: Duration = Duration::from_millis(1);
/// crossterm checks its timeout before its buffer, so a poll that is preempted can miss buffered keys.
/// They would then wait for the next key.
const POLL_ATTEMPTS: usize = 3;

/// Reads the terminal until dropped.
pub(crate) struct Input {
    stop: Option<PipeWriter>,
    exit_rx: Receiver<()>,
}

impl Input {
    pub(crate) fn start(messages: SyncSender<Msg>) -> io::Result<Self> {
        let (stop_rx, stop) = io::pipe()?;
        let (exit_tx, exit_rx) = sync_channel(0);
        thread::Builder::new().name("input".to_owned()).spawn(move || {
            let _exit_tx: SyncSender<()> = exit_tx;
            // Without this thread, no key could close the screen.
            let result = panic::catch_unwind(AssertUnwindSafe(|| forward(&messages, &stop_rx)));
            if let Err(error) = result.unwrap_or_else(|_| Err(io::Error::other("a panic"))) {
                tracing::error!("failed to read keys: {error}");
                drop(messages.send(Msg::Terminate));
            }
        })?;
        Ok(Self { stop: Some(stop), exit_rx })
    }
}

impl Drop for Input {
    fn drop(&mut self) {
        drop(self.stop.take());
        if self.exit_rx.recv_timeout(JOIN_TIMEOUT) == Err(RecvTimeoutError::Timeout) {
            tracing::warn!("the input thread did not end");
        }
    }
}

/// Sends input until the terminal hangs up or the screen is closed.
///
/// Does not wait in crossterm, which spins forever once the terminal is gone.
/// Resizes arrive as a signal, so there are no needless wake-ups.
fn forward(messages: &SyncSender<Msg>, stop_rx: &PipeReader) -> io::Result<()> {
    loop {
        match platform::CURRENT.wait_for_input(io::stdin().as_fd(), stop_rx.as_fd())? {
            Wakeup::Input => {}
            Wakeup::Stop => return Ok(()),
            Wakeup::HangUp => {
                // The send fails only if the program is already exiting.
                drop(messages.send(Msg::Terminate));
                return Ok(());
            }
        }
        while has_event(|| event::poll(MIN_POLL_TIMEOUT))? {
            if let Some(msg) = translate(event::read()?)
                && messages.send(msg).is_err()
            {
                return Ok(());
            }
        }
    }
}

fn has_event(poll: impl FnMut() -> io::Result<bool>) -> io::Result<bool> {
    let mut results = iter::repeat_with(poll).take(POLL_ATTEMPTS);
    results.find(|result| !matches!(result, Ok(false))).unwrap_or(Ok(false))
}

fn translate(event: Event) -> Option<Msg> {
    match event {
        Event::Key(key) => Some(Msg::Key(key)),
        Event::Paste(text) => Some(Msg::Paste(text)),
        Event::Resize(columns, rows) => Some(Msg::Resized(columns, rows)),
        // A position of zero has wrapped around.
        Event::Mouse(event) => {
            (event.column.max(event.row) < u16::MAX).then_some(Msg::Mouse(event))
        }
        Event::FocusGained | Event::FocusLost => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_poll_that_was_preempted_strands_no_key() {
        let mut results = [false, true].into_iter();
        assert!(has_event(|| Ok(results.next().unwrap())).unwrap());
        assert!(!has_event(|| Ok(false)).unwrap());
        assert!(has_event(|| Err(io::ErrorKind::BrokenPipe.into())).is_err());
    }
}
