//! The read-only script that collects a node's current state.

pub mod facts;
pub mod inspect;
pub mod local_etcd;
pub mod process;
pub mod wal;

use super::{
    Script,
    configure::{data_dir, env_file, etcdctl_profile},
    install::tarball,
    preflight::DISK_LEAST,
    reconcile::STATE_DIR,
    task::script::quote,
};
use crate::cluster::{Cluster, Member};

const TEXT: &str = include_str!("survey.sh");

/// Builds the survey script for `member`. Its output parses into [`super::Facts`].
#[must_use]
pub fn survey(cluster: &Cluster, member: &Member) -> Script {
    let peers: Vec<_> = cluster
        .members
        .iter()
        .filter(|other| other.name != member.name)
        .map(|other| other.address.to_string())
        .collect();
    let text = TEXT
        .replace("@PEERS@", &peers.join(" "))
        .replace("@NOBODYS@", &wal::nobodys(&quote(&cluster.data_dir.to_string_lossy())))
        .replace("@DATA@", &quote(&cluster.data_dir.to_string_lossy()))
        .replace("@KNOWN@", data_dir::KNOWN)
        .replace("@EFFECTIVE@", &format!("{} {}", env_file::READ, env_file::PATH))
        .replace("@READ@", env_file::READ)
        .replace("@LEAST@", &DISK_LEAST.to_string())
        .replace("@STATE@", STATE_DIR)
        .replace("@MARK@", env_file::MARK)
        .replace("@UNIT@", tarball::BEGINS)
        .replace("@OURS@", &etcdctl_profile::is_ours());
    Script::new(text)
}
