//! What a run itself finds wrong: the name, words and remedy of each finding. What it means for the
//! cluster is in the catalogue, with the other findings.

use crate::{
    cluster::MemberName,
    engine::connector::ConnectFailure,
    event::Finding,
    findings::found,
    pki::{Check, Requirement, Verdict},
    ssh::connect::ConnectError,
    steps::node_lock::{Holder, NodeLock},
};

/// Copying packages from the node `source` failed.
pub(crate) fn not_donated(node: &MemberName, source: &MemberName, reason: &str) -> Finding {
    found("packages-not-lent", Some(node), &[("source", source), ("reason", &reason)])
}

/// Connecting or logging in to the node failed.
pub(crate) fn no_entry(node: &MemberName, error: &ConnectError) -> ConnectFailure {
    hop_failure(node, error, false)
}

fn hop_failure(node: &MemberName, error: &ConnectError, is_jump_host: bool) -> ConnectFailure {
    let again = error.may_pass();
    let key = match error {
        ConnectError::HostKeyUnknown { .. } => "host-key-unknown",
        ConnectError::HostKeyChanged { .. } if is_jump_host => "host-key-changed/jump-host",
        ConnectError::HostKeyChanged { .. } => "host-key-changed",
        ConnectError::HostKeyRevoked { .. } => "host-key-revoked",
        ConnectError::KnownHosts { .. } => "known-hosts",
        ConnectError::LoginRefused { .. } | ConnectError::Key { .. } => "login-refused",
        ConnectError::Sudo(_) if !again => "no-root",
        ConnectError::Jump { error, .. } => return hop_failure(node, error, true),
        ConnectError::Busy { .. } => "no-way-in/busy",
        _ => "no-way-in",
    };
    let reason = error.to_string();
    let finding = found(key, Some(node), &[("reason", &reason.trim_end_matches('?'))]);
    ConnectFailure { reason, again, finding }
}

/// The node is a practice machine that is not running.
pub(crate) fn switched_off(node: &MemberName, start_command: &str) -> ConnectFailure {
    let reason = "the machine is switched off".to_owned();
    let finding = found("no-way-in/switched-off", Some(node), &[("command", &start_command)]);
    ConnectFailure { reason, again: false, finding }
}

/// The survey script failed, or its output could not be parsed.
pub(crate) fn no_survey(node: &MemberName, reason: &str) -> Finding {
    found("no-way-in/survey", Some(node), &[("reason", &reason)])
}

/// Another run holds the node's lock. `since` is a formatted time of day.
pub(crate) fn at_work(node: &MemberName, holder: &Holder, since: &str) -> Finding {
    let NodeLock { user, host, cluster, .. } = &holder.by;
    let key = if holder.ends { "node-in-use/interrupted" } else { "node-in-use" };
    found(
        key,
        None,
        &[("node", node), ("user", user), ("host", host), ("since", &since), ("name", cluster)],
    )
}

/// The script that locks the node failed and printed `output`.
pub(crate) fn no_lock(node: &MemberName, output: &str) -> Finding {
    found("node-in-use/lock-failed", None, &[("node", node), ("reason", &output)])
}

/// Verification cannot connect with the member's certificate files.
pub(crate) fn unusable(node: &MemberName, reason: &str) -> Finding {
    found("certificate-unusable/verify", Some(node), &[("reason", &reason)])
}

/// Converts a failed certificate check to a finding, keeping the wording of `certs inspect`.
pub(crate) fn certificate(node: &MemberName, row: Requirement) -> Option<Finding> {
    let id = match row.check {
        Check::Chain => "certificate-chain",
        Check::Key => "certificate-key",
        Check::Dates => "certificate-dates",
        Check::Address | Check::Loopback => "certificate-names",
        Check::Server | Check::Client => "certificate-usage",
        Check::Strength => "certificate-weak",
    };
    let remedy = row.remedy.unwrap_or_default();
    let finding = Finding { remedy, ..certificate_finding(id, node, row.says) };
    match row.verdict {
        Verdict::Ok => None,
        Verdict::Look => Some(finding.look()),
        Verdict::Wrong => Some(finding),
    }
}

/// The member's files cannot be read; why is a clause.
pub(crate) fn unreadable(node: &MemberName, reason: String) -> Finding {
    certificate_finding("certificate-unusable", node, reason)
}

/// `clause` is not a full headline yet: the caller adds the affected members.
fn certificate_finding(id: &str, node: &MemberName, clause: String) -> Finding {
    let cause = "Members use it to prove who they are, in both directions.".to_owned();
    Finding { says: clause, cause, ..found(id, Some(node), &[]) }
}

/// The member does not answer its clients; why is a clause. `unit` is what systemd says of its etcd,
/// `log` its last lines.
pub(crate) fn no_answer(node: &MemberName, fault: &str, unit: &str, log: &[&str]) -> Finding {
    let key = match unit {
        "active" => "no-answer/active",
        "activating" => "no-answer/activating",
        "failed" => "no-answer/failed",
        "inactive" => "no-answer/inactive",
        _ => "no-answer",
    };
    let evidence = log.iter().map(|line| (*line).to_owned()).collect();
    Finding { evidence, ..found(key, Some(node), &[("reason", &fault)]) }
}

/// The member does not answer its clients, because its certificate has expired; perhaps the one on this
/// computer has, too.
pub(crate) fn expired(node: &MemberName, here: bool) -> Finding {
    let key = if here { "no-answer/expired/renew" } else { "no-answer/expired" };
    found(key, Some(node), &[])
}

/// The member's etcd no longer runs after the proof, or began to run during it: what its node said.
pub(crate) fn restarted(node: &MemberName, unit: &str) -> Finding {
    let evidence = unit.lines().map(str::to_owned).collect();
    Finding { evidence, ..found("restarted", Some(node), &[]) }
}
