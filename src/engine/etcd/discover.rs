//! Identifies the etcd that runs on a node. Tries the cluster's certificates first, then `etcdctl`
//! with the node's own.

use super::{client::query_member, error::RequestError};
use crate::{
    cluster::{EtcdVersion, Member},
    engine::{exec::run_one, vault::Vault},
    ssh::{Host, HostError, https::TlsFault},
    survey::{Facts, facts::RunningEtcd, inspect::PEER_CA, local_etcd},
};

/// Returns the running etcd's state, or `None` if it is down or does not respond.
///
/// # Errors
/// If the connection to the node is gone.
pub(crate) fn running_etcd(
    host: &mut dyn Host,
    member: &Member,
    facts: &Facts,
    vault: Option<&Vault>,
) -> Result<Option<RunningEtcd>, HostError> {
    // etcd serves no clients until it first reaches a quorum.
    let Some(process) = facts.process.as_ref().filter(|_| facts.may_be_ready()) else {
        return Ok(None);
    };
    let version = facts.installed.unwrap_or(EtcdVersion::new(3, 5, 0));
    let mut result = vault.map(|vault| query_member(host, member, version, vault));
    if let (Some(vault), Some(Err(error))) = (vault, &result)
        && is_ca_mismatch(error)
        && let Some((old_ca, files)) =
            facts.inspection.pem.get(PEER_CA.0).zip(vault.files_for(&member.name))
    {
        vault.old_ca.record(old_ca, &files.ca);
        result = Some(query_member(host, member, version, vault));
    }
    let tls_error = match result {
        Some(Ok(running)) => return Ok(Some(running)),
        Some(Err(RequestError::Node(error @ (HostError::Lost { .. } | HostError::Cancelled)))) => {
            return Err(error);
        }
        Some(Err(error)) if is_ca_mismatch(&error) => Some(error.to_string()),
        _ => None,
    };
    let output = run_one(host, &local_etcd::query_local(facts, process))?;
    Ok(local_etcd::parse(&output, local_etcd::LOCAL_LABEL)
        .map(|running| RunningEtcd { tls_error, ..running }))
}

/// Whether the two sides trust different CAs. Renewing a certificate fixes the other TLS faults.
fn is_ca_mismatch(error: &RequestError) -> bool {
    use TlsFault::{Expired, NotYetValid, OtherAddress};
    let RequestError::Certificate { fault, .. } = error else { return false };
    !matches!(fault, Expired | NotYetValid | OtherAddress)
}
