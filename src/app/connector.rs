//! How this computer reaches a cluster's nodes and members.

use std::{path::PathBuf, sync::Arc};

use super::{
    cluster_file::LoadedCluster,
    disposable,
    machines::{lab_dir, restart_command, switched_off},
};
use crate::{
    cluster::Login,
    runtime::{
        engine::{Connector, Vault, connector::ssh::SshConnector, status::StatusReader},
        history::{cluster_lock::lock_path, paths::state_dir},
        practice,
        ssh::{
            host_keys::{FALLBACK_FILE, shared},
            network::Network,
            prompt::Prompter,
        },
    },
};

/// Returns the network that the cluster's nodes are in.
pub(crate) fn network(loaded: &LoadedCluster) -> Network {
    lab_dir(loaded).and_then(practice::network_socket).map_or(Network::Host, Network::Namespace)
}

/// Creates the connector for one command, or one visit to the screen.
pub(crate) fn new_connector(prompter: Arc<dyn Prompter>, accept_new: bool) -> SshConnector {
    let history = state_dir().ok().map(|dir| dir.join("logins"));
    SshConnector::new(Login::default(), prompter, accept_new).with_history(history)
}

/// Creates an SSH connector whose errors identify practice machines that are switched off.
pub(crate) fn ssh_connector(
    loaded: &LoadedCluster,
    prompter: Arc<dyn Prompter>,
    accept_new: bool,
) -> SshConnector {
    for_cluster(&new_connector(prompter, accept_new), loaded)
}

/// A connector for the cluster that shares the passwords and keys of `connector`.
pub(crate) fn for_cluster(connector: &SshConnector, loaded: &LoadedCluster) -> SshConnector {
    connector
        .with_login(loaded.cluster.login.clone())
        .with_fallback_known_hosts(loaded.file.with_file_name(FALLBACK_FILE))
        .with_shared_known_hosts(shared_known_hosts(loaded))
        .for_practice(loaded.practice)
        .with_jump(loaded.cluster.jump.clone())
        .with_guard(disposable::guard(loaded))
        .with_network(network(loaded))
        .with_powered_off(switched_off(loaded), restart_command(loaded))
}

/// The team's host keys belong to the cluster in `cluster.lock`. A folder without a lock may be a
/// copy for another cluster, whose machines have the same addresses in another network.
fn shared_known_hosts(loaded: &LoadedCluster) -> Option<PathBuf> {
    (!loaded.practice && lock_path(&loaded.file).exists()).then(|| shared::path(&loaded.file))
}

/// A reader that asks the members directly, and through `ssh` where that fails.
pub(crate) fn status_reader(
    loaded: &LoadedCluster,
    vault: Arc<Vault>,
    ssh: Option<Arc<dyn Connector>>,
) -> StatusReader {
    StatusReader::new(Arc::clone(&loaded.cluster), vault, network(loaded), ssh)
}
