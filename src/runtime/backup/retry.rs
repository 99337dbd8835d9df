//! Starts a download again after a lost connection, as often and as soon as a run reconnects.

use std::thread;

use super::{Progress, Update, error::BackupError};
use crate::runtime::engine::backoff::Backoff;

/// Reports each outage with one notice, and its end with another.
pub(super) fn with_retries<T>(
    progress: Progress<'_>,
    mut attempt: impl FnMut(Progress<'_>) -> Result<T, BackupError>,
) -> Result<T, BackupError> {
    let mut backoff = Backoff::default();
    let mut is_cut_off = false;
    loop {
        let result = attempt(&mut |update| {
            if std::mem::take(&mut is_cut_off) {
                progress(Update::Notice("Connected again; the download starts over.".to_owned()));
            }
            progress(update);
        });
        let Err(error @ BackupError::Node(failed)) = &result else { return result };

        // As in a run, nodes that have never answered are not worth the wait.
        let may_pass =
            error.is_connection_lost() || (error.is_unreachable() && backoff.is_retrying());
        if !may_pass || !backoff.record_loss() {
            return result;
        }
        if !std::mem::replace(&mut is_cut_off, true) {
            progress(Update::Notice(format!("Lost the connection to {}; retrying.", failed.node)));
        }
        thread::sleep(backoff.delay());
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::runtime::{
        engine::node::{Failure, NodeError},
        ssh::HostError,
    };

    /// Fails with each of `failures`, and then succeeds. Returns the outcome and the notices.
    fn play(failures: Vec<Failure>) -> (bool, Vec<String>) {
        let mut failures = failures.into_iter();
        let mut notices = Vec::new();
        let mut collect = |update| {
            if let Update::Notice(text) = update {
                notices.push(text);
            }
        };
        let result = with_retries(&mut collect, |progress| {
            let Some(failure) = failures.next() else {
                progress(Update::Transferred { bytes: 1, total: 1 });
                return Ok(());
            };
            Err(NodeError { node: "n1".parse().unwrap(), failure }.into())
        });
        (result.is_ok(), notices)
    }

    #[test]
    fn only_a_lost_connection_is_retried_and_an_outage_takes_two_notices() {
        let lost = || Failure::Host(HostError::Lost { reason: "reset".to_owned() });
        let silent = || Failure::Unreachable("no answer".to_owned());
        let (is_saved, notices) = play(vec![lost(), silent()]);
        assert!(is_saved);
        assert_eq!(
            notices,
            ["Lost the connection to n1; retrying.", "Connected again; the download starts over."]
        );

        assert_eq!(play(vec![silent()]), (false, vec![]));
        assert_eq!(play(vec![Failure::Script("no space".to_owned())]), (false, vec![]));
        assert!(!play(vec![lost(), Failure::Login("wrong key".to_owned())]).0);
    }
}
