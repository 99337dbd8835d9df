//! Maps the engine's errors to findings in the catalog.

use crate::{
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, found},
        steps::node_lock::{Holder, NodeLock},
    },
    runtime::{
        engine::connector::ConnectFailure,
        ssh::{connect::ConnectError, etcd_login::LoginError},
    },
};

/// Copying packages from the node `source` failed.
pub(crate) fn peer_copy_failed(node: &MemberName, source: &MemberName, reason: &str) -> Diagnosis {
    found("packages-not-lent", Some(node), &[("source", source), ("reason", &reason)])
}

/// Connecting or logging in to the node failed.
pub(crate) fn connect_failed(node: &MemberName, error: &ConnectError) -> ConnectFailure {
    let reason = error.to_string();
    let finding =
        found(login_key(error, false), Some(node), &[("reason", &reason.trim_end_matches('?'))]);
    ConnectFailure { reason, retryable: error.is_transient(), finding }
}

fn login_key(error: &ConnectError, is_jump_host: bool) -> &'static str {
    match error {
        ConnectError::HostKeyUnknown { .. } => "host-key-unknown",
        ConnectError::HostKeyChanged { .. } if is_jump_host => "host-key-changed/jump-host",
        ConnectError::HostKeyChanged { .. } => "host-key-changed",
        ConnectError::HostKeyRevoked { .. } => "host-key-revoked",
        ConnectError::KnownHosts { .. } => "known-hosts",
        ConnectError::LoginRefused { .. } | ConnectError::Key { .. } => "login-refused",
        ConnectError::Sudo(_) if !error.is_transient() => "no-root",
        ConnectError::Jump { error, .. } => login_key(error, true),
        ConnectError::Busy { .. } => "no-way-in/busy",
        _ => "no-way-in",
    }
}

/// The node is a practice machine that is not running.
pub(crate) fn switched_off(node: &MemberName, start_command: &str) -> ConnectFailure {
    let reason = "the machine is switched off".to_owned();
    let finding = found("no-way-in/switched-off", Some(node), &[("command", &start_command)]);
    ConnectFailure { reason, retryable: false, finding }
}

/// The machines are no longer those that the user has confirmed as disposable.
pub(crate) fn not_disposable(node: &MemberName) -> ConnectFailure {
    let reason = "the machines are not those that you confirmed as disposable".to_owned();
    let finding = found("not-disposable", Some(node), &[]);
    ConnectFailure { reason, retryable: false, finding }
}

/// The survey script failed, or its output could not be parsed.
pub(crate) fn survey_failed(node: &MemberName, reason: &str) -> Diagnosis {
    found("no-way-in/survey", Some(node), &[("reason", &reason)])
}

/// etcd on the node cannot be queried without a login.
pub(crate) fn etcd_login(node: &MemberName, error: LoginError) -> Diagnosis {
    let key = match error {
        LoginError::Missing => "etcd-login",
        LoginError::Rejected => "etcd-login/rejected",
        LoginError::TooFewRights => "etcd-login/rights",
    };
    found(key, Some(node), &[])
}

/// Another run holds the node's lock. `since` is a formatted time of day.
pub(crate) fn node_locked(node: &MemberName, holder: &Holder, since: &str) -> Diagnosis {
    let NodeLock { user, host, cluster, .. } = &holder.owner;
    let key = if holder.disconnected { "node-in-use/interrupted" } else { "node-in-use" };
    found(
        key,
        None,
        &[("node", node), ("user", user), ("host", host), ("since", &since), ("name", cluster)],
    )
}

/// The script that locks the node failed and printed `output`.
pub(crate) fn lock_failed(node: &MemberName, output: &str) -> Diagnosis {
    found("node-in-use/lock-failed", None, &[("node", node), ("reason", &output)])
}

/// Verification cannot connect with the member's certificate files.
pub(crate) fn unusable_certificate(node: &MemberName, reason: &str) -> Diagnosis {
    found("certificate-unusable/verify", Some(node), &[("reason", &reason)])
}

/// etcd stopped or restarted during verification. `unit` is systemd's status output.
pub(crate) fn restarted(node: &MemberName, unit: &str) -> Diagnosis {
    let evidence = unit.lines().map(str::to_owned).collect();
    Diagnosis { evidence, ..found("restarted", Some(node), &[]) }
}
