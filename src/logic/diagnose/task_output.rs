//! Recognizes the failures that quorate's scripts report with a line that has a known prefix.

use crate::{
    cluster::{ClusterName, MemberName},
    logic::{
        findings::{Diagnosis, found, journal::message},
        steps::{
            backup::{restore, save},
            defragment,
        },
    },
};

/// Maps the prefix of a failed script's last line to a finding ID.
const FAILURE_PREFIXES: [(&str, &str); 9] = [
    (save::FAILURE, "backup-failed"),
    (restore::FAILURE, "not-restored"),
    (defragment::FAILURE, "not-defragmented"),
    ("not moved to TLS: ", "tls-move-failed"),
    ("rehearsal failed: ", "rehearsal-failed"),
    ("not restarted: ", "not-restarted"),
    ("rolled back: ", "rolled-back"),
    ("rolled back, but down: ", "rolled-back-but-down"),
    ("not rolled back: ", "not-rolled-back"),
];

/// The failure that a script has announced in `lines`, with etcd's own reason.
pub fn announced_failure(
    cluster: &ClusterName,
    node: &MemberName,
    lines: &[String],
) -> Option<Diagnosis> {
    let (id, reason) = lines.iter().find_map(|line| {
        FAILURE_PREFIXES.iter().find_map(|(prefix, id)| Some((*id, line.strip_prefix(prefix)?)))
    })?;
    Some(Diagnosis {
        evidence: vec![message(reason)],
        ..found(id, Some(node), &[("name", cluster)])
    })
}
