//! A cancellation token that is set once, is visible to all threads, and wakes those that sleep.

use std::{
    sync::{
        Arc, Condvar, Mutex, PoisonError,
        mpsc::{self, RecvTimeoutError},
    },
    thread,
    time::{Duration, Instant},
};

const CANCEL_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Cancels the work of all threads that share it.
#[derive(Clone, Debug, Default)]
pub struct Cancel(Arc<(Mutex<bool>, Condvar)>);

impl Cancel {
    /// Requests cancellation, and wakes all sleeping threads.
    pub fn cancel(&self) {
        *self.0.0.lock().unwrap_or_else(PoisonError::into_inner) = true;
        self.0.1.notify_all();
    }

    pub fn is_cancelled(&self) -> bool {
        *self.0.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Runs uninterruptible work, such as a DNS lookup, on its own thread. On cancellation or
    /// timeout, returns `None` and leaves the thread detached.
    pub(crate) fn run_detached<T: Send + 'static>(
        &self,
        name: &str,
        timeout: Duration,
        work: impl FnOnce() -> T + Send + 'static,
    ) -> Option<T> {
        let (sender, receiver) = mpsc::sync_channel(1);
        // The send fails if the caller has stopped waiting.
        let work = move || drop(sender.send(work()));
        thread::Builder::new().name(name.to_owned()).spawn(work).ok()?;
        let deadline = Instant::now() + timeout;
        while !self.is_cancelled() {
            match receiver.recv_timeout(
                CANCEL_POLL_INTERVAL.min(deadline.saturating_duration_since(Instant::now())),
            ) {
                Ok(result) => return Some(result),
                Err(RecvTimeoutError::Timeout) if Instant::now() < deadline => {}
                Err(_) => return None,
            }
        }
        None
    }

    /// Sleeps for `duration` or until cancellation. Returns `true` if canceled.
    pub fn sleep(&self, duration: Duration) -> bool {
        let guard = self.0.0.lock().unwrap_or_else(PoisonError::into_inner);
        let waited = self.0.1.wait_timeout_while(guard, duration, |cancelled| !*cancelled);
        *waited.unwrap_or_else(PoisonError::into_inner).0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn uninterruptible_work_is_detached() {
        let cancel = Cancel::default();
        let (_never, hangs) = mpsc::channel::<()>();
        let (started_tx, started_rx) = mpsc::channel();
        let stop = cancel.clone();
        thread::spawn(move || {
            started_rx.recv().unwrap();
            stop.cancel();
        });
        let result = cancel.run_detached("hangs", Duration::from_hours(1), move || {
            started_tx.send(()).unwrap();
            hangs.recv()
        });
        assert!(result.is_none());
        let cancel = Cancel::default();
        assert_eq!(cancel.run_detached("quick", Duration::from_hours(1), || 7), Some(7));
        let (_never, hangs) = mpsc::channel::<()>();
        assert!(cancel.run_detached("hangs", Duration::ZERO, move || hangs.recv()).is_none());
    }
}
