//! The read-only script that collects a node's current state.

pub mod facts;
pub mod inspect;
pub mod local_etcd;
pub mod process;
pub(crate) mod shortcuts;
pub mod wal;

use super::{
    Script,
    configure::{data_dir, env_file, etcdctl_profile},
    diagnose::route,
    install::tarball,
    preflight::MIN_FREE_KIB,
    reconcile::STATE_DIR,
    task::script::{fill, quote},
};
use crate::cluster::{Cluster, Member, file::DATA_DIR};

const TEMPLATE: &str = include_str!("survey.sh");

/// Builds the survey script for `member`. Its output parses into [`super::Facts`].
#[must_use]
pub fn survey(cluster: &Cluster, member: &Member) -> Script {
    let peers: Vec<_> = cluster
        .members
        .iter()
        .filter(|other| other.name != member.name)
        .map(|other| other.address.to_string())
        .collect();
    script(&member.address.to_string(), &peers, &cluster.data_dir.to_string_lossy())
}

/// Builds the survey script for a node without a cluster file.
#[must_use]
pub fn survey_alone() -> Script {
    script("", &[], DATA_DIR)
}

/// Prints the PEM blocks whose label ends in `label`. The path is resolved as the process `pid` sees
/// it, which differs in a container.
#[must_use]
pub fn read_pem(pid: u32, path: &str, label: &str) -> Script {
    let base = if path.starts_with('/') { "root" } else { "cwd/" };
    Script::new(format!(
        "head -c 200000 {} | sed -n '/^-----BEGIN .*{label}-/,/^-----END /p'\n",
        quote(&format!("/proc/{pid}/{base}{path}"))
    ))
}

/// `own` is the address from which the node has to reach `peers`.
fn script(own: &str, peers: &[String], data_dir: &str) -> Script {
    let dir = quote(data_dir).into_owned();
    let text = fill(
        TEMPLATE,
        &[
            ("PEERS", &peers.join(" ")),
            ("OWN", &own),
            ("ROUTE", &route::FUNCTION.trim_end()),
            ("NOBODYS", &wal::no_data_condition(&dir)),
            ("DATA", &dir),
            ("KNOWN", &data_dir::ALLOWED_ENTRIES),
            ("EFFECTIVE", &format!("{} {}", env_file::READ_COMMAND, env_file::PATH)),
            ("READ", &env_file::READ_COMMAND),
            ("MIN_FREE_KIB", &MIN_FREE_KIB),
            ("STATE", &STATE_DIR),
            ("MARK", &env_file::KEY_LIST_PREFIX),
            ("UNIT", &tarball::UNIT_HEADER),
            ("OURS", &etcdctl_profile::profile_is_managed()),
        ],
    );
    Script::new(text)
}
