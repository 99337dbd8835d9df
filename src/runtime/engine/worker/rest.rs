//! Decides when a checklist is worth running: a node on which nothing happens costs only its fingerprint.

use std::time::{Duration, Instant};

use crate::logic::{script::Task, training::manual};

/// The checks continue for this long after a change, because the journal lags behind.
const SETTLE_TIME: Duration = Duration::from_secs(3);
/// No fingerprint shows everything, such as a change on another member.
const MAX_PAUSE: Duration = Duration::from_secs(30);

#[derive(Debug, Default)]
pub(super) struct Rest(Option<LastCheck>);

#[derive(Debug)]
struct LastCheck {
    tasks: Vec<Task>,
    fingerprint: String,
    changed_at: Instant,
    checked_at: Instant,
}

impl Rest {
    /// Whether the probes have to run now. Without a fingerprint, they always do.
    pub(super) fn needs_check(
        &mut self,
        tasks: &[Task],
        fingerprint: Option<String>,
        now: Instant,
    ) -> bool {
        // The checklist of a member that waits for a quorum shows the time, and follows its journal.
        let Some(fingerprint) = fingerprint.filter(|output| !manual::is_starting(output)) else {
            self.0 = None;
            return true;
        };

        match &mut self.0 {
            Some(last) if last.fingerprint == fingerprint && last.tasks == tasks => {
                let is_due =
                    now < last.changed_at + SETTLE_TIME || now >= last.checked_at + MAX_PAUSE;
                if is_due {
                    last.checked_at = now;
                }
                is_due
            }
            last => {
                *last = Some(LastCheck {
                    tasks: tasks.to_vec(),
                    fingerprint,
                    changed_at: now,
                    checked_at: now,
                });
                true
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::script::{Script, Step};

    /// The seconds at which a poll every two seconds runs the probes.
    fn checks(mut poll: impl FnMut(u64) -> (&'static str, Option<&'static str>)) -> Vec<u64> {
        let (mut rest, start) = (Rest::default(), Instant::now());
        let needs_check = |second: &u64| {
            let (name, fingerprint) = poll(*second);
            let task = Task::new(Step::Start, name, "A", Script::new(":\n"), Script::new(":\n"));
            rest.needs_check(
                &[task],
                fingerprint.map(str::to_owned),
                start + Duration::from_secs(*second),
            )
        };
        (0..40).step_by(2).filter(needs_check).collect()
    }

    #[test]
    fn a_node_at_rest_is_checked_twice_a_minute() {
        assert_eq!(checks(|_| ("a", Some("same"))), [0, 2, 32]);
    }

    #[test]
    fn a_change_a_new_checklist_or_a_request_is_checked_at_once() {
        let changed = checks(|second| ("a", Some(if second < 10 { "old" } else { "new" })));
        assert_eq!(changed, [0, 2, 10, 12]);
        let replaced = checks(|second| (if second < 10 { "a" } else { "b" }, Some("same")));
        assert_eq!(replaced, [0, 2, 10, 12]);
        let requested = checks(|second| ("a", (second != 10).then_some("same")));
        assert_eq!(requested, [0, 2, 10, 12, 14]);
    }

    #[test]
    fn a_member_that_waits_for_a_quorum_is_always_checked() {
        assert_eq!(checks(|_| ("a", Some("MainPID=7\nActiveState=activating\n"))).len(), 20);
    }
}
