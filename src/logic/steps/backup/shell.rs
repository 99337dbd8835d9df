//! Shell functions for the scripts that work with a member's database.

use std::time::Duration;

use super::compare::COMPARE;
use crate::{
    cluster::Cluster,
    logic::{
        script::{
            LOGGED_IN, Script,
            layout::{self, CA, MIN_FREE_KIB, client_pair},
            quote,
        },
        steps::{NodeContext, files::DURABLE},
        survey::{Facts, inspect, local_etcd, process::Process},
    },
};

/// Defines the shell functions `checksum_in`, `matches_checksum` and `is_intact`.
pub(super) const VERIFY: &str = include_str!("verify.sh");

/// Defines the shell function `lock_database`, which needs `fail`.
pub(crate) const DATABASE_LOCK: &str = include_str!("database_lock.sh");

/// Defines a fallback for `cmp`, which minimal images lack. Only `copy_database` needs it, so the
/// backup timer's script leaves it out.
const CMP: &str = include_str!("cmp.sh");

/// A timeout that allows reading the database several times, at the 3 MB/s of an overloaded
/// machine.
pub(crate) fn timeout(db_bytes: Option<u64>) -> Duration {
    db_bytes.map_or(Duration::from_hours(4), |bytes| Duration::from_secs(900 + 2 * (bytes >> 20)))
}

/// The functions for a member with quorate's files. `fail` prints `failure` before its reason.
pub(crate) fn for_member(node: &NodeContext<'_>, failure: &str) -> String {
    let ctl = own_ctl(node, &member_etcdctl(node));
    let data = layout::quoted_data_dir(node.cluster);
    let tools = layout::program_path(node.release(), "");
    [LOGGED_IN, CMP].concat() + &functions(&data, &tools, &ctl, failure)
}

/// Defines `compare_data` in a script with [`for_member`].
pub(super) fn compare_for_member(node: &NodeContext<'_>) -> String {
    compare_with(&member_etcdctl(node))
}

fn member_etcdctl(node: &NodeContext<'_>) -> String {
    let etcdctl = layout::program_path(node.release(), "etcdctl");
    let pair = client_pair(&node.inputs.etcd, node.facts.has_root_user());
    format!("logged_in {etcdctl} {}", tls_flags(pair))
}

/// The functions for the timer, which has no password for etcd.
pub(super) fn for_timer(node: &NodeContext<'_>) -> String {
    let etcdctl = format!("tool etcdctl {}", tls_flags(node.client_pair()));
    let data = layout::quoted_data_dir(node.cluster);
    // Search the directories of both the release and the package, so that an upgrade does not
    // change the script.
    functions(&data, "/opt/etcd/current:/usr/bin", &own_ctl(node, &etcdctl), "")
        + &compare_with(&etcdctl)
}

fn tls_flags([cert, key]: [&str; 2]) -> String {
    format!("--cacert {CA} --cert {cert} --key {key}")
}

fn own_ctl(node: &NodeContext<'_>, etcdctl: &str) -> String {
    format!("{etcdctl} --endpoints '{}'", node.member.address.client_url())
}

fn compare_with(etcdctl: &str) -> String {
    format!("other_ctl() {{ {etcdctl} --endpoints \"$@\"; }}\n{COMPARE}")
}

/// The functions for any etcd, with the paths and certificates of its running process.
pub(crate) fn for_process(cluster: &Cluster, facts: &Facts, failure: &str) -> String {
    let data = facts.data_dir(cluster).to_string_lossy();
    let installed = || layout::program_path(facts.upstream, "");
    let tools = facts.process.as_ref().map_or_else(installed, Process::program_dir);
    local_etcd::process_ctl(facts)
        .include(CMP)
        .include(functions(&quote(&data), &tools, "process_ctl", failure))
        .into()
}

/// The timer's script on the nodes contains these lines. Any change makes `up` rewrite it.
fn functions(data: &str, tools: &str, ctl: &str, failure: &str) -> String {
    let tools = quote(tools.trim_end_matches('/'));
    Script::builder()
        .line(format!("data={data} tools={tools} reserve_kib={MIN_FREE_KIB}"))
        .line(format!(r#"own_ctl() {{ {ctl} "$@"; }}"#))
        .line(format!(r#"fail() {{ echo "{failure}$*" >&2; exit 1; }}"#))
        .include(DURABLE)
        .include(inspect::REVISION)
        .include(VERIFY)
        .include(DATABASE_LOCK)
        .include(include_str!("shell.sh"))
        .into()
}
