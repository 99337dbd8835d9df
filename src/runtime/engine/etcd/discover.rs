//! Identifies the etcd that runs on a node. Tries the cluster's certificates first, then `etcdctl`
//! with the node's own.

use super::{
    client::query_member,
    error::{RequestError, denial},
};
use crate::{
    cluster::{Member, releases},
    logic::{
        plan::Access,
        survey::{
            Answer, Facts, MemberAnswer,
            inspect::PEER_CA,
            local_etcd::{self, LOCAL_LABEL},
            process::Process,
        },
    },
    runtime::{
        engine::{exec::run_one, vault::Vault},
        ssh::{Host, HostError, etcd_login::Denial},
    },
};

/// `etcdctl` ran on the node, but printed no status.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
pub(crate) struct EtcdctlError {
    /// The error as `etcdctl` printed it.
    pub(crate) message: String,
}

/// Asks the node's etcd for its status.
///
/// # Errors
/// If the connection to the node is gone, or etcd needs a login that quorate does not have.
pub(crate) fn running_etcd(
    host: &mut dyn Host,
    member: &Member,
    facts: &Facts,
    vault: Option<&Vault>,
) -> Result<Answer<MemberAnswer>, HostError> {
    // etcd serves no clients until it first reaches a quorum.
    let process = match &facts.process {
        Some(process) if facts.may_be_ready() => process,
        Some(_) => return Ok(Answer::Unknown),
        None => return Ok(Answer::Absent),
    };

    let result = vault.map(|vault| query_with_either_ca(host, member, facts, vault));
    let tls_error = match result {
        Some(Ok(running)) if !needs_password(&running, process) => {
            return Ok(Answer::Found(running));
        }
        Some(Err(RequestError::Node(error @ (HostError::Lost { .. } | HostError::Cancelled)))) => {
            return Err(error);
        }
        Some(Err(error)) if error.is_ca_mismatch() => Some(error.to_string()),
        _ => None,
    };

    let running = query_on_node(host, facts, process)?.ok();
    let (node, has_other_ca) = (member.name.clone(), tls_error.is_some());
    let running = running.map(|running| MemberAnswer { node, has_other_ca, tls_error, ..running });
    Ok(Answer::or_unknown(running))
}

/// Queries the member. If it has another CA than this computer, trusts that one too, and tries again.
fn query_with_either_ca(
    host: &mut dyn Host,
    member: &Member,
    facts: &Facts,
    vault: &Vault,
) -> Result<MemberAnswer, RequestError> {
    let version = facts.installed.unwrap_or(releases::ASSUMED);
    let result = query_member(host, member, version, vault);

    if result.as_ref().is_err_and(RequestError::is_ca_mismatch)
        && let Some(old_ca) = facts.queries.inspection.pem.get(PEER_CA.0)
        && let Some(files) = vault.files_for(&member.name)
    {
        vault.old_ca.record(old_ca, &files.ca);
        return query_member(host, member, version, vault);
    }
    result
}

/// Runs `etcdctl` with the process's own URL and certificates.
pub(crate) fn query_on_node(
    host: &mut dyn Host,
    facts: &Facts,
    process: &Process,
) -> Result<Result<MemberAnswer, EtcdctlError>, HostError> {
    loop {
        let output = run_one(host, &local_etcd::query_local(facts))?;
        let mut running = local_etcd::parse(&output, LOCAL_LABEL);
        let error = local_etcd::error(&output);

        let denial = match &running {
            Some(running) if needs_password(running, process) => Some(Denial::Blocking),
            Some(running) if running.is_denied() && !running.members.is_empty() => {
                Some(Denial::Minor)
            }
            _ => denial(error),
        };
        if let Some(denial) = denial {
            match (host.next_etcd_login(denial), denial) {
                (Ok(()), _) => continue,
                (Err(error), Denial::Blocking | Denial::WrongPassword) => return Err(error.into()),
                (Err(_), Denial::Minor) => {}
            }
        }

        if let Some(running) = &mut running
            && running.access == Access::Open
            && host.has_etcd_login()
        {
            running.access = Access::Password;
        }
        return Ok(running.ok_or_else(|| EtcdctlError { message: error.to_owned() }));
    }
}

/// Without `client-cert-auth`, etcd takes no user from a certificate, and denies even a health check.
fn needs_password(running: &MemberAnswer, process: &Process) -> bool {
    running.is_denied() && !process.is_on("ETCD_CLIENT_CERT_AUTH")
}
