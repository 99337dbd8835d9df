//! Tells when a script waits for the database lock, or for one of apt's.
//!
//! The scripts that take the database lock wait silently. They are part of saved plans and of the backup
//! timer, so their text is fixed, and a read-only script before them reports the wait.

use std::time::Duration;

use super::install::apt::{DPKG_LOCK_MESSAGE, LOCK_MESSAGE};
use crate::logic::script::Script;

const BUSY: &str = "the database lock is busy";
const RELEASED: &str = "the database lock is free again";
/// After this, the script that needs the lock does the waiting. That script may first stop an etcd that
/// keeps the lock's holder from finishing.
const TIMEOUT_SECS: u64 = 30;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LockWait {
    /// With a lower-case clause for the user.
    Began(&'static str),
    Ended,
}

/// The script to run just before `script`, if that takes the database lock.
pub fn before(script: &Script) -> Option<Script> {
    // The task that installs the timer only writes its script, where the call is indented.
    let takes_lock = |line: &str| {
        line == "lock_database" || line.starts_with("flock /run/quorate-database.lock")
    };
    script.text.lines().any(takes_lock).then(|| {
        Script::builder()
            .var("busy", BUSY)
            .var("released", RELEASED)
            .var("seconds", TIMEOUT_SECS)
            .include(include_str!("lock_wait.sh"))
            .build()
            .with_timeout(Duration::from_secs(2 * TIMEOUT_SECS))
    })
}

/// Reads a line of output from the script of [`before`], or from apt.
pub fn parse(line: &str) -> Option<LockWait> {
    match line {
        BUSY => Some(LockWait::Began("waiting for another backup or defragmentation")),
        RELEASED => Some(LockWait::Ended),
        _ if line.contains(LOCK_MESSAGE) || line.contains(DPKG_LOCK_MESSAGE) => {
            Some(LockWait::Began("waiting for another program to release apt's lock"))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_script_that_takes_the_database_lock_is_preceded_by_a_wait() {
        for (text, takes_lock) in [
            (include_str!("defragment.sh"), true),
            (include_str!("recover/back_up.sh"), true),
            (include_str!("backup/stage_restore.sh"), true),
            (include_str!("backup/scratch_file.sh"), true),
            (include_str!("backup/shell.sh"), false),
            (include_str!("backup/scheduled.sh"), false),
        ] {
            assert_eq!(before(&Script::new(text)).is_some(), takes_lock, "{text}");
        }
    }

    #[test]
    fn apt_is_waiting_only_if_it_names_a_lock() {
        let waiting = "Waiting for cache lock: Could not get lock /var/lib/dpkg/lock-frontend. \
                       It is held by process 812 (unattended-upgr)...";
        assert!(matches!(parse(waiting), Some(LockWait::Began(_))));
        assert_eq!(parse("Reading package lists..."), None);
    }
}
