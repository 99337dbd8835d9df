//! A lock that may be held during a prompt, so the wait for it can be canceled.

use std::{
    collections::BTreeMap,
    sync::{Condvar, Mutex, PoisonError},
    thread::{self, ThreadId},
    time::Duration,
};

use super::Cancel;

const CANCEL_POLL_INTERVAL: Duration = Duration::from_millis(50);

/// One lock for each name.
#[derive(Default)]
pub(super) struct Turns {
    holders: Mutex<BTreeMap<String, ThreadId>>,
    released: Condvar,
}

/// Ends when dropped.
pub(super) struct Turn<'a> {
    turns: &'a Turns,
    name: String,
}

impl Turns {
    /// `None` on cancellation, or if this thread would wait for itself.
    pub(super) fn take(&self, name: &str, cancel: &Cancel) -> Option<Turn<'_>> {
        let this_thread = thread::current().id();
        let mut holders = self.holders.lock().unwrap_or_else(PoisonError::into_inner);
        while let Some(holder) = holders.get(name) {
            if *holder == this_thread || cancel.is_cancelled() {
                return None;
            }
            let waited = self.released.wait_timeout(holders, CANCEL_POLL_INTERVAL);
            holders = waited.unwrap_or_else(PoisonError::into_inner).0;
        }
        holders.insert(name.to_owned(), this_thread);
        Some(Turn { turns: self, name: name.to_owned() })
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        self.turns.holders.lock().unwrap_or_else(PoisonError::into_inner).remove(&self.name);
        self.turns.released.notify_all();
    }
}
