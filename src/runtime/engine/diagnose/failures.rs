//! Maps the engine's errors to findings in the catalog.

use crate::{
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, Key, found, values},
        script::quote,
        steps::node_lock::{Holder, NodeLock},
    },
    runtime::{
        engine::connector::ConnectFailure,
        ssh::{
            HostError, connect::ConnectError, etcd_login::LoginError,
            host_keys::fingerprint_command,
        },
    },
};

/// Copying packages from the node `source` failed.
pub(crate) fn peer_copy_failed(node: &MemberName, source: &MemberName, reason: &str) -> Diagnosis {
    found(Key::PACKAGES_NOT_LENT, Some(node), values!(source = source, reason = reason))
}

/// Connecting or logging in to the node failed.
pub(crate) fn connect_failed(node: &MemberName, error: &ConnectError) -> ConnectFailure {
    let reason = error.to_string();
    let finding = login_finding(node, error, &reason, false);
    ConnectFailure { reason, retryable: error.is_transient(), finding }
}

fn login_finding(
    node: &MemberName,
    error: &ConnectError,
    reason: &str,
    is_jump_host: bool,
) -> Diagnosis {
    let key = match error {
        ConnectError::HostKeyUnknown { key_type, .. } => {
            let values = values!(reason = reason, command = fingerprint_command(key_type));
            return found(Key::HOST_KEY_UNKNOWN, Some(node), values);
        }
        ConnectError::OwnHostKeyOutdated { host, location, .. } => {
            let file = location.file.to_string_lossy();
            let values = values!(reason = reason, host = quote(host), file = quote(&file));
            return found(Key::HOST_KEY_CHANGED_BY_TEAM, Some(node), values);
        }
        ConnectError::HostKeyChanged { .. } | ConnectError::SharedHostKeyChanged { .. }
            if is_jump_host =>
        {
            Key::HOST_KEY_CHANGED_JUMP_HOST
        }
        ConnectError::SharedHostKeyChanged { .. } => Key::HOST_KEY_CHANGED_IN_FOLDER,
        ConnectError::HostKeyChanged { .. } => Key::HOST_KEY_CHANGED,
        ConnectError::HostKeyRevoked { .. } => Key::HOST_KEY_REVOKED,
        ConnectError::KnownHosts { .. } => Key::KNOWN_HOSTS,
        ConnectError::LoginRefused { .. } | ConnectError::Key { .. } => Key::LOGIN_REFUSED,
        ConnectError::RefusedByThisComputer { .. } => Key::LOGIN_REFUSED_THIS_COMPUTER,
        ConnectError::Sudo(_) if !error.is_transient() => Key::NO_ROOT,
        ConnectError::Jump { error, .. } => return login_finding(node, error, reason, true),
        ConnectError::WithBanner { error, .. } => {
            return login_finding(node, error, reason, is_jump_host);
        }
        ConnectError::NeedsUser { .. } | ConnectError::CannotAsk { .. } => {
            Key::LOGIN_REFUSED_UNATTENDED
        }
        ConnectError::Unsupported { .. } => Key::LOGIN_REFUSED_UNSUPPORTED,
        ConnectError::NoShell(HostError::OtherUser { user }) => {
            return found(
                Key::LOGIN_REFUSED_OTHER_USER,
                Some(node),
                values!(reason = reason, user = user),
            );
        }
        ConnectError::Waiting { .. } => Key::LOGIN_REFUSED_WAITING,
        ConnectError::Config(_) => Key::NO_WAY_IN_CONFIG,
        ConnectError::Proxy { .. } => Key::NO_WAY_IN_PROXY,
        ConnectError::NoCommonAlgorithm { .. } => Key::NO_WAY_IN_ALGORITHMS,
        ConnectError::Busy { .. } => Key::NO_WAY_IN_BUSY,
        _ => Key::NO_WAY_IN,
    };
    found(key, Some(node), values!(reason = reason))
}

/// The node is a practice machine that is not running.
pub(crate) fn switched_off(node: &MemberName, start_command: &str) -> ConnectFailure {
    let reason = "the machine is switched off".to_owned();
    let finding = found(Key::NO_WAY_IN_SWITCHED_OFF, Some(node), values!(command = start_command));
    ConnectFailure { reason, retryable: false, finding }
}

/// The machines are no longer those that the user has confirmed as disposable.
pub(crate) fn not_disposable(node: &MemberName) -> ConnectFailure {
    let reason = "the machines are not those that you confirmed as disposable".to_owned();
    let finding = found(Key::NOT_DISPOSABLE, Some(node), values!());
    ConnectFailure { reason, retryable: false, finding }
}

/// The survey script failed, or its output could not be parsed.
pub(crate) fn survey_failed(node: &MemberName, reason: &str) -> Diagnosis {
    found(Key::NO_WAY_IN_SURVEY, Some(node), values!(reason = reason))
}

/// etcd on the node cannot be queried without a login.
pub(crate) fn etcd_login(node: &MemberName, error: LoginError) -> Diagnosis {
    let key = match error {
        LoginError::Missing => Key::ETCD_LOGIN,
        LoginError::Rejected => Key::ETCD_LOGIN_REJECTED,
        LoginError::TooFewRights => Key::ETCD_LOGIN_RIGHTS,
    };
    found(key, Some(node), values!())
}

/// Another run holds the node's lock. `since` is a formatted time of day.
pub(crate) fn node_locked(node: &MemberName, holder: &Holder, since: &str) -> Diagnosis {
    let NodeLock { user, host, cluster, .. } = &holder.owner;
    let key = if holder.disconnected { Key::NODE_IN_USE_INTERRUPTED } else { Key::NODE_IN_USE };
    found(key, None, values!(node = node, user = user, host = host, since = since, name = cluster))
}

/// The script that locks the node failed and printed `output`.
pub(crate) fn lock_failed(node: &MemberName, output: &str) -> Diagnosis {
    found(Key::NODE_IN_USE_LOCK_FAILED, None, values!(node = node, reason = output))
}

/// Verification cannot connect with the member's certificate files.
pub(crate) fn unusable_certificate(node: &MemberName, reason: &str) -> Diagnosis {
    found(Key::CERTIFICATE_UNUSABLE_VERIFY, Some(node), values!(reason = reason))
}

/// etcd stopped or restarted during verification. `unit` is systemd's status output.
pub(crate) fn restarted(node: &MemberName, unit: &str) -> Diagnosis {
    let evidence = unit.lines().map(str::to_owned).collect();
    found(Key::RESTARTED, Some(node), values!()).with_evidence(evidence)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::runtime::ssh::ssh_config::ConfigError;

    #[test]
    fn a_faulty_ssh_configuration_is_not_blamed_on_the_node() {
        let remedy =
            |error| connect_failed(&"n1".parse().unwrap(), &error).finding.finding().remedy;
        let of_config = remedy(ConnectError::Config(ConfigError::Pipe("config".into())));
        assert!(
            of_config.contains("on this computer") && !of_config.contains("sshd"),
            "{of_config}"
        );
    }
}
