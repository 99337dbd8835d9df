//! The certificate with which the nodes administer etcd while its authentication is on.
//!
//! No certificate that etcd itself presents can do that job: the JSON gateway lends the user of its
//! own certificate to every client that sends no `Accept` header.

use std::path::PathBuf;

use super::client::pair_beside_ca;
use crate::cluster::Cluster;

/// The common name. With authentication on, etcd keeps this user, and its role root, from being removed.
pub(crate) const NAME: &str = "root";

/// The name of the files, without their endings. `root.pem` is what many companies call their CA.
pub(crate) const FILE: &str = "root-user";

/// Where the certificate and its key are on this computer. The nodes get them if the certificate exists.
pub(crate) fn pair(cluster: &Cluster) -> [PathBuf; 2] {
    pair_beside_ca(cluster, FILE)
}
