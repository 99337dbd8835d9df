//! Recognizes the failures that quorate's scripts report with a line that has a known prefix.

use crate::{
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, Key, found, journal::message, values},
        steps::{
            backup::{compare, restore, save},
            defragment,
            install::apt,
        },
    },
};

/// Maps the prefix of a failed script's last line to its finding.
fn failure_prefixes<V>() -> [(&'static str, Key<V>); 11] {
    [
        (apt::MISSING_PREFIX, Key::NO_CANDIDATE),
        (save::FAILURE, Key::BACKUP_FAILED),
        (compare::FAILURE, Key::BACKUP_FAILED_DATA_DIFFERS),
        (restore::FAILURE, Key::NOT_RESTORED),
        (defragment::FAILURE, Key::NOT_DEFRAGMENTED),
        ("not moved to TLS: ", Key::TLS_MOVE_FAILED),
        ("rehearsal failed: ", Key::REHEARSAL_FAILED),
        ("not restarted: ", Key::NOT_RESTARTED),
        ("rolled back: ", Key::ROLLED_BACK),
        ("rolled back, but down: ", Key::ROLLED_BACK_BUT_DOWN),
        ("not rolled back: ", Key::NOT_ROLLED_BACK),
    ]
}

/// The failure that a script has announced in `lines`, with etcd's own reason.
pub fn announced_failure(node: &MemberName, lines: &[String]) -> Option<Diagnosis> {
    if let Some(path) = lines.iter().find_map(|line| line.strip_prefix(apt::PINNED_PREFIX)) {
        return Some(found(Key::NO_CANDIDATE_PINNED, Some(node), values!(path = path)));
    }

    let prefixes = failure_prefixes();
    let (key, reason) = lines.iter().find_map(|line| {
        prefixes.iter().find_map(|(prefix, key)| Some((*key, line.strip_prefix(prefix)?)))
    })?;
    Some(found(key, Some(node), values!()).with_evidence(vec![message(reason)]))
}
