//! What a run itself finds wrong: the name, words and remedy of each finding. What it means for the
//! cluster is in the catalogue, with the other findings.

use crate::{
    cluster::MemberName,
    engine::connector::ConnectFailure,
    event::Finding,
    pki::{Check, Requirement, Verdict},
    ssh::connect::ConnectError,
    steps::node_lock::{Holder, NodeLock},
};

/// What to do about certificate files that cannot be read.
const INSPECT: &str = "Run `quorate certs inspect` to see what each file is.";
/// What to do about an etcd that does not do as it should.
const JOURNAL: &str = "Run `journalctl -u etcd` on the node.";

/// Packages that another node wanted to lend did not come.
pub(crate) fn not_donated(node: &MemberName, from: &MemberName, wrong: &str) -> Finding {
    Finding::stop(
        "packages-not-lent",
        Some(node),
        format!("{node} could not get the packages from {from}: {wrong}."),
        "quorate copies only packages that match apt's checksums.",
        format!("Check apt on {from}, or let {node} reach its package mirror."),
    )
}

/// Nobody is let in to the node.
pub(crate) fn no_entry(node: &MemberName, error: &ConnectError) -> ConnectFailure {
    let mut no = no_login(node, error);
    if matches!(error, ConnectError::HostKeyChanged { .. }) {
        no.finding.remedy = format!(
            "Find out why it changed before you do anything else. If {node} has a new machine, use \
             `quorate replace {node}`."
        );
    }
    no
}

fn no_login(node: &MemberName, error: &ConnectError) -> ConnectFailure {
    let again = error.may_pass();
    let id = match error {
        ConnectError::HostKeyUnknown { .. } => "host-key-unknown",
        ConnectError::HostKeyChanged { .. } => "host-key-changed",
        ConnectError::HostKeyRevoked { .. } => "host-key-revoked",
        ConnectError::KnownHosts { .. } => "known-hosts",
        ConnectError::LoginRefused { .. } | ConnectError::Key { .. } => "login-refused",
        ConnectError::Sudo(_) if !again => "no-root",
        ConnectError::Jump { error, .. } => return no_login(node, error),
        _ => "no-way-in",
    };
    let remedy = match id {
        "host-key-unknown" => {
            "Compare the fingerprint with the one on the machine's console (ssh-keygen -lf \
             /etc/ssh/ssh_host_ed25519_key.pub). Then log in once with ssh, or use \
             --accept-new-host-keys."
        }
        "host-key-changed" => "Find out why it changed before you do anything else.",
        "no-root" => "Allow this user to use sudo, or log in as root.",
        "login-refused" => "Set the right user and key under [ssh] in the cluster file.",
        _ if matches!(error, ConnectError::Busy { .. }) => {
            "Wait a few minutes: after failed logins, sshd refuses this computer for a while \
             (PerSourcePenalties). If it is always busy, raise MaxStartups in its sshd_config."
        }
        _ => "Check with `ssh` whether you can log in at all.",
    };
    let reason = error.to_string();
    let says = format!("{node} cannot be used: {}.", reason.trim_end_matches('?'));
    let finding = Finding::stop(id, Some(node), says, "Nothing was changed there.", remedy);
    ConnectFailure { reason, again, finding }
}

/// The node is a practice machine that is off.
pub(crate) fn switched_off(node: &MemberName, start: &str) -> ConnectFailure {
    let reason = "the machine is switched off".to_owned();
    let finding = Finding::stop(
        "no-way-in",
        Some(node),
        format!("{node} cannot be used: it is a practice machine, and it is switched off."),
        "Practice machines are off after a restart of this computer, or after `quorate practice stop`.",
        format!("Start them: {start}"),
    );
    ConnectFailure { reason, again: false, finding }
}

/// The node gave no survey; why is a clause.
pub(crate) fn no_survey(node: &MemberName, reason: &str) -> Finding {
    Finding::stop(
        "no-way-in",
        Some(node),
        format!("{node} cannot be checked: {reason}."),
        "Nothing was changed there.",
        "Check with `ssh` whether you can log in at all.",
    )
}

/// Another run has the node, since that time of day.
pub(crate) fn at_work(node: &MemberName, holder: &Holder, since: &str) -> Finding {
    let NodeLock { user, host, cluster, .. } = &holder.by;
    let says = if holder.ends {
        format!(
            "{node} is still busy with a run that {user} began on {host} and that was interrupted."
        )
    } else {
        format!(
            "{user} has been at work on {node} since {since}, from {host}, for the cluster {cluster}."
        )
    };
    Finding::stop(
        "node-in-use",
        None,
        says,
        "Only one run at a time may change a node.",
        format!("Wait for that run to end, or have {user} stop it. Then run this again."),
    )
}

/// The node cannot be taken for one run alone; why is what it said.
pub(crate) fn no_lock(node: &MemberName, said: &str) -> Finding {
    Finding::stop(
        "node-in-use",
        None,
        format!("{node} cannot be locked for this run: {said}."),
        "Only one run at a time may change a node; a file in /run says which.",
        "Make sure that /run can be written there, and that `flock` is installed (util-linux).",
    )
}

/// A proof cannot be made with the member's files; why is a clause.
pub(crate) fn unusable(node: &MemberName, reason: &str) -> Finding {
    Finding::stop(
        "certificate-unusable",
        Some(node),
        format!("The certificate of {node} cannot be used: {reason}."),
        "The files on this computer are not what [tls] in the cluster file says.",
        INSPECT,
    )
}

/// What is not right with the member's certificate, if anything is; what it says is a clause.
pub(crate) fn certificate(node: &MemberName, row: Requirement) -> Option<Finding> {
    let id = match row.check {
        Check::Chain => "certificate-chain",
        Check::Key => "certificate-key",
        Check::Dates => "certificate-dates",
        Check::Address | Check::Loopback => "certificate-names",
        Check::Server | Check::Client => "certificate-usage",
        Check::Strength => "certificate-weak",
    };
    let finding = of_certificate(id, node, row.says, &row.remedy.unwrap_or_default());
    match row.verdict {
        Verdict::Ok => None,
        Verdict::Look => Some(finding.look()),
        Verdict::Wrong => Some(finding),
    }
}

/// The member's files cannot be read; why is a clause.
pub(crate) fn unreadable(node: &MemberName, reason: String) -> Finding {
    of_certificate("certificate-unusable", node, reason, INSPECT)
}

fn of_certificate(id: &str, node: &MemberName, says: String, remedy: &str) -> Finding {
    let cause = "Members use it to prove who they are, in both directions.";
    Finding::stop(id, Some(node), says, cause, remedy)
}

/// The member does not answer its clients; why is a clause. `unit` is what systemd says of its etcd,
/// `log` its last lines.
pub(crate) fn no_answer(node: &MemberName, fault: &str, unit: &str, log: &[&str]) -> Finding {
    let (cause, remedy) = match unit {
        "active" => ("Its etcd is running.", JOURNAL),
        "activating" => ("Its etcd is starting. It is ready once a quorum is up.", JOURNAL),
        "failed" => ("Its etcd has failed.", "Run `journalctl -u etcd` on the node to see why."),
        "inactive" => ("Its etcd is stopped.", "Run `quorate up` to start it again."),
        _ => ("", JOURNAL),
    };
    let says = format!("{node} does not answer its clients: {fault}.");
    let evidence = log.iter().map(|line| (*line).to_owned()).collect();
    Finding { evidence, ..Finding::stop("no-answer", Some(node), says, cause, remedy) }
}

/// The member does not answer its clients, because its certificate has expired; perhaps the one on this
/// computer has, too.
pub(crate) fn expired(node: &MemberName, here: bool) -> Finding {
    let first = if here { "Run `quorate certs renew`, then" } else { "Run" };
    Finding::stop(
        "no-answer",
        Some(node),
        format!("{node}'s certificate has expired."),
        "Open connections stay up, but no client can open a new one.",
        format!("{first} `quorate up`. etcd uses the new certificate without a restart."),
    )
}

/// The member's etcd no longer runs after the proof, or began to run during it: what its node said.
pub(crate) fn restarted(node: &MemberName, unit: &str) -> Finding {
    let evidence = unit.lines().map(str::to_owned).collect();
    let finding = Finding::stop(
        "restarted",
        Some(node),
        format!("etcd on {node} restarted or stopped during the check."),
        "etcd may report that it is ready and stop a moment later.",
        JOURNAL,
    );
    Finding { evidence, ..finding }
}
