//! Asks again before a poll reports a broken link or different revisions. A restart or a burst of
//! writes can make a single answer look like either.

use std::{sync::PoisonError, thread, time::Duration};

use super::StatusReader;
use crate::{cluster::Member, logic::status::Status};

/// etcd redials a peer every 100 ms, so this is ample for a member that has just started.
const RECONNECT_WAIT: Duration = Duration::from_secs(1);

impl StatusReader {
    /// Sends no request unless `status` has a sign of a fault. `asked` includes all of its members.
    pub(super) fn confirm(&self, asked: &[Member], status: &mut Status) {
        let is_up = |member: &&Member| {
            status.members.iter().any(|polled| polled.address == member.address && polled.is_up())
        };
        let up: Vec<_> = asked.iter().filter(is_up).cloned().collect();
        let ask_again = |status: &Status| Status { members: self.query_each(&up, &status.members) };

        let confirmed = || self.cut_links.lock().unwrap_or_else(PoisonError::into_inner);
        let is_known = status.cut_links().is_subset(&confirmed());
        if !is_known {
            thread::sleep(RECONNECT_WAIT);
            status.confirm_links(&ask_again(status));
        }
        *confirmed() = status.cut_links();

        if status.revisions_seem_to_differ() {
            status.confirm_revisions(&ask_again(status), &ask_again(status));
        }
    }
}
