//! The read-only script that collects a node's current state.

mod answer;
pub mod attempt;
pub mod authentication;
mod data_dir;
pub mod database_blocks;
pub mod endpoint;
pub mod facts;
pub mod firewall;
pub mod firewall_survey;
pub mod gateway_user;
pub mod inspect;
pub mod interface;
pub mod journal;
pub mod listed_name;
pub mod listener;
pub mod local_etcd;
pub mod member_answer;
pub mod observation;
pub mod obstacles;
pub mod path_problem;
pub mod peer_ports;
pub mod pem_files;
pub mod process;
mod queries;
pub mod readiness;
pub mod records;
pub mod response;
pub mod restrictions;
pub mod route;
pub mod service;
pub mod settings;
pub mod starter;
pub mod tools;
pub mod trace;
pub mod wal;

pub use self::{
    answer::Answer,
    facts::{Facts, ParseFactsError},
    member_answer::MemberAnswer,
    queries::Queries,
};

use crate::{
    cluster::{Cluster, Member, file::DATA_DIR},
    logic::script::{
        Script,
        layout::{self, MIN_FREE_KIB, STATE_DIR},
        quote,
    },
};

/// How much of a PEM file is read.
const MAX_PEM_BYTES: usize = 200_000;

/// The files that a run replaces only after it has kept a copy.
const COPIED_FILES: [&str; 9] = [
    layout::CA,
    layout::CERT,
    layout::KEY,
    layout::CLIENT_CA,
    layout::CLIENT_CERT,
    layout::CLIENT_KEY,
    layout::ROOT_USER_CERT,
    layout::ROOT_USER_KEY,
    layout::PROFILE,
];

/// Defines the shell function `has_localhost`, which succeeds if the node resolves that name.
pub(crate) const HAS_LOCALHOST: &str = include_str!("survey/has_localhost.sh");
/// Defines the shell function `runs_as_root`.
pub(crate) const RUNS_AS_ROOT: &str = include_str!("survey/runs_as_root.sh");
/// Defines the shell function `connect HOST PORT`.
pub(crate) const CONNECT: &str = include_str!("survey/connect.sh");

/// Defines the shell function `tls_progress`.
pub(crate) const TLS_PROGRESS: &str = include_str!("survey/tls_progress.sh");

/// Defines the shell function `await_crash`, which needs [`PROCESS_AGE`].
const AWAIT_CRASH: &str = include_str!("survey/await_crash.sh");

/// Defines the shell function `await_restart`.
const AWAIT_RESTART: &str = include_str!("survey/await_restart.sh");

/// Defines the shell functions `age_in_ticks` and `started_at`.
pub(crate) const PROCESS_AGE: &str = include_str!("survey/process_age.sh");

/// Builds the survey script for `member`. Its output parses into [`Facts`].
pub fn script(cluster: &Cluster, member: &Member) -> Script {
    let peers: Vec<_> = cluster
        .members
        .iter()
        .filter(|other| other.name != member.name)
        .map(|other| other.address.to_string())
        .collect();
    build(
        member.name.as_str(),
        &member.address.to_string(),
        &peers,
        &cluster.data_dir.to_string_lossy(),
    )
}

/// Builds the survey script for a node without a cluster file.
pub fn script_alone() -> Script {
    build("", "", &[], DATA_DIR)
}

/// Prints the PEM blocks whose label ends in `label`. A block that is cut off ends where the next
/// one begins, because that may be a key.
pub fn read_pem(path: &str, label: &str) -> Script {
    let path = quote(path);
    Script::new(format!(
        "head -c {MAX_PEM_BYTES} {path} | sed -n '/^-----BEGIN [A-Z0-9 ]*{label}-----[[:space:]]*$/,/-----/p'\n"
    ))
}

/// `address` is the address from which the node has to reach `peers`.
fn build(name: &str, address: &str, peers: &[String], data_dir: &str) -> Script {
    Script::builder()
        .var("data", data_dir)
        .var("own_name", name)
        .var("own_address", address)
        .var("peers", peers.join(" "))
        .var("copied_files", COPIED_FILES.join(" "))
        .var("generated_files", [layout::DROP_IN, layout::WRAPPER].join(" "))
        .var("data_dir_entries", layout::DATA_DIR_ENTRIES)
        .var("min_free_kib", MIN_FREE_KIB)
        .var("state_dir", STATE_DIR)
        .var("backup_script", layout::BACKUP_SCRIPT)
        .var("fallback_backup_script", layout::FALLBACK_BACKUP_SCRIPT)
        .var("backup_after", layout::BACKUP_AFTER)
        .var("backup_ledger", layout::BACKUP_LEDGER)
        .var("key_list", settings::KEY_LIST_PREFIX)
        .var("kept_list", settings::KEPT_LIST_PREFIX)
        .var("defaults", settings::DEFAULTS_PREFIX)
        .var("unit_header", layout::UNIT_HEADER)
        .var("tools", [tools::ALWAYS, tools::FOR_RELEASES].concat().join(" "))
        .include(PROCESS_AGE)
        .include(AWAIT_CRASH)
        .include(AWAIT_RESTART)
        .include(firewall::READ_FIREWALL)
        .include(route::FUNCTION)
        .include(settings::READ_SETTINGS)
        .include(HAS_LOCALHOST)
        .include(process::FUNCTIONS)
        .include(starter::FUNCTIONS)
        .include(wal::HAS_NO_DATA)
        .include(TLS_PROGRESS)
        .include(layout::profile_is_managed())
        .include(include_str!("survey/addresses.sh"))
        .include(include_str!("survey/file_status.sh"))
        .include(include_str!("survey/restrictions.sh"))
        .include(include_str!("survey/survey.sh"))
        .build()
}

#[cfg(test)]
mod tests;
