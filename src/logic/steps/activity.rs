//! What a script reports while it waits for a lock or downloads a release.

use std::fmt;

use super::install::apt::{DPKG_LOCK_MESSAGE, LOCK_MESSAGE};
use crate::base::units;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Activity {
    AwaitsDatabaseLock,
    HasDatabaseLock,
    AwaitsAptLock,
    Downloads { bytes: u64 },
    RetriesDownload,
}

impl Activity {
    /// Reads a line from `database_lock.sh`, from `download.sh`, or from apt.
    pub fn parse(line: &str) -> Option<Self> {
        match line {
            "database lock: busy" => Some(Self::AwaitsDatabaseLock),
            "database lock: taken" => Some(Self::HasDatabaseLock),
            "download: retrying" => Some(Self::RetriesDownload),
            _ if line.contains(LOCK_MESSAGE) || line.contains(DPKG_LOCK_MESSAGE) => {
                Some(Self::AwaitsAptLock)
            }
            _ => {
                let bytes = line.strip_prefix("download: ")?.strip_suffix(" bytes")?;
                Some(Self::Downloads { bytes: bytes.parse().ok()? })
            }
        }
    }

    /// apt's own line names the lock's holder, so it also belongs in the task's output.
    pub fn is_from_apt(self) -> bool {
        self == Self::AwaitsAptLock
    }
}

/// A lower-case clause for the user.
impl fmt::Display for Activity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::AwaitsDatabaseLock => {
                f.write_str("waiting for another backup or defragmentation")
            }
            Self::HasDatabaseLock => f.write_str("waiting for the lock"),
            Self::AwaitsAptLock => f.write_str("waiting for another program to release apt's lock"),
            Self::Downloads { bytes } => write!(f, "downloading etcd: {}", units::bytes(*bytes)),
            Self::RetriesDownload => f.write_str("the download has failed; trying again"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::{script::node_shell, steps::backup::shell::DATABASE_LOCK};

    #[test]
    fn a_script_reports_the_database_lock_only_if_it_has_to_wait() {
        let dir = tempfile::tempdir().unwrap();
        let function = DATABASE_LOCK.replace("/run/", "");
        let reports = |commands: &str| {
            let script = function.clone() + commands;
            let output = node_shell().args(["-c", &script]).current_dir(&dir).output().unwrap();
            let lines = String::from_utf8(output.stdout).unwrap();
            lines.lines().map(Activity::parse).collect::<Vec<_>>()
        };

        assert_eq!(reports("lock_database 2>&1"), []);
        // The holder releases the lock once the other script has reported the wait.
        let contended = r#"lock_database
            lock_database 2>&1 | { read -r line; echo "$line"; flock -u 8; cat; }"#;
        assert_eq!(
            reports(contended),
            [Some(Activity::AwaitsDatabaseLock), Some(Activity::HasDatabaseLock)]
        );
    }

    #[test]
    fn apt_is_waiting_only_if_it_names_a_lock() {
        let waiting = "Waiting for cache lock: Could not get lock /var/lib/dpkg/lock-frontend. \
                       It is held by process 812 (unattended-upgr)...";
        assert_eq!(Activity::parse(waiting), Some(Activity::AwaitsAptLock));
        assert_eq!(Activity::parse("Reading package lists..."), None);
    }
}
