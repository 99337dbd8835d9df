//! Root's usual umask, for as long as machines are being made.
//!
//! sudo passes on the user's umask. With 077, the user could not enter the machines' folder, and on a
//! machine, only root could enter `/`.

use std::sync::{Mutex, PoisonError};

use rustix::{fs::Mode, process::umask};

/// The umasks to restore. All threads share one umask, so the last guard restores the user's.
static REPLACED: Mutex<Vec<Mode>> = Mutex::new(Vec::new());

/// Keeps the umask at 022 until it is dropped.
pub(super) struct UmaskGuard(());

impl UmaskGuard {
    pub(super) fn new() -> Self {
        let mut replaced = REPLACED.lock().unwrap_or_else(PoisonError::into_inner);
        replaced.push(umask(Mode::from_raw_mode(0o022)));
        Self(())
    }
}

impl Drop for UmaskGuard {
    fn drop(&mut self) {
        let mut replaced = REPLACED.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(previous) = replaced.pop() {
            umask(previous);
        }
    }
}
