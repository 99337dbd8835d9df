//! The rules that keep a run from repeating or contradicting what it has reported.

use super::Detected;
use crate::logic::findings::{Fix, Key, Severity, Tag};

/// A step has only run into the unusable certificate that Preflight has reported.
pub(super) fn is_local_fault_again(own: &Detected, of_step: &Detected) -> bool {
    own.is_from_run() && own.has_tag(Tag::Local) && of_step.is(Key::CERTIFICATE_UNUSABLE_VERIFY)
}

/// Whether the run's `own` finding says the same as one of `status`, or knows better.
pub(super) fn supersedes(own: &Detected, of_status: &Detected) -> bool {
    let is_same_node = own.node == of_status.node;
    if own.id() == of_status.id() {
        return is_same_node || own.node.is_none() || of_status.node.is_none();
    }
    if own.is(Key::REPAIR_FIRST) {
        return of_status.original_severity == Severity::Blocker;
    }

    let refuses_up = own.is(Key::OLDER_FILE) || own.is(Key::KEY_NOT_HERE);
    let knows_why_not_a_member =
        is_same_node && of_status.is(Key::NOT_A_MEMBER) && !own.is(Key::NO_WAY_IN);
    (refuses_up && of_status.fixes().contains(&Fix::Up)) || knows_why_not_a_member
}
