//! Keeps a CA that also signs for others from opening the cluster to all of them.

use super::Overview;
use crate::{
    cluster::{
        defaults::{CLIENT_CA_FILE, PEER_CN_FLAG, PEER_NAME_FLAG},
        etcd::Baseline,
        releases::Feature,
    },
    logic::{
        findings::{Diagnosis, Key, found, values},
        plan::ChangeKind,
        script::quote,
        steps::defaults::oldest_version,
    },
    runtime::engine::{config::RunConfig, vault::Vault},
};

pub(super) fn finding(config: &RunConfig, overview: &Overview) -> Option<Diagnosis> {
    let Overview { assessment, plan, .. } = overview;
    let vault = &config.vault;
    let is_new = assessment.existing.is_none() && config.known_cluster().is_none();
    if is_new || plan.has(ChangeKind::SetUp) {
        return undecided(vault).or_else(|| open_peer_port(vault, overview));
    }

    if vault.etcd().names_client_ca() {
        None
    } else if assessment.defaults.settings.has_client_ca {
        // Such as after a script has written the file again, in a folder without its lock.
        Some(found(Key::CLIENT_CA_UNDECIDED_LOST, None, values!(ca = ca_name(vault))))
    } else if !config.is_mutating() && undecided(vault).is_some() {
        // Another CA would lock the running cluster's applications out, so the user has to plan that.
        Some(found(Key::WHOLE_CA_ADMITTED, None, values!(ca = ca_name(vault))))
    } else {
        None
    }
}

/// Refuses a new cluster whose file does not say whether all of a shared CA may connect.
pub fn undecided(vault: &Vault) -> Option<Diagnosis> {
    let etcd = vault.etcd();
    if !vault.has_shared_ca() || etcd.names_client_ca() || etcd.baseline == Baseline::Handout {
        return None;
    }
    let folder = vault.cluster().tls.ca.parent()?.to_string_lossy();
    let values = values!(ca = ca_name(vault), file = CLIENT_CA_FILE, folder = quote(&folder));
    Some(found(Key::CLIENT_CA_UNDECIDED, None, values))
}

fn ca_name(vault: &Vault) -> String {
    let name = vault.cluster().tls.ca.file_name().unwrap_or_default();
    name.to_string_lossy().into_owned()
}

/// The clients' own CA is of no use while the peer port takes the shared one.
fn open_peer_port(vault: &Vault, overview: &Overview) -> Option<Diagnosis> {
    let etcd = vault.etcd();
    let is_decided =
        [PEER_NAME_FLAG, PEER_CN_FLAG].iter().any(|flag| etcd.settings.contains_key(*flag));
    if !overview.assessment.defaults.settings.has_client_ca || is_decided {
        return None;
    }

    let version = oldest_version(etcd, &overview.surveys)?;
    // An even older etcd has the finding about the clients' CA.
    (version.has(Feature::SeparateClientCa) && version.lacks(Feature::PeerNameLists))
        .then(|| found(Key::CLIENT_CA_UNSUPPORTED_PEERS, None, values!(version = version)))
}
