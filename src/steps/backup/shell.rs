//! Shell functions for the scripts that work with a member's database.

use std::time::Duration;

use crate::{
    cluster::{Cluster, Etcd, backup::DEFAULT_DIR},
    script::{
        Script,
        layout::{self, CA, MIN_FREE_KIB, client_pair},
        quote,
    },
    steps::NodeContext,
    survey::{Facts, inspect, local_etcd},
};

/// Defines the shell functions `checksum_in`, `matches_checksum` and `is_intact`.
pub(super) const VERIFY: &str = include_str!("verify.sh");

/// Enough to pass over a database several times, at the 3 MB/s of an overloaded machine.
pub(in crate::steps) fn timeout(db_bytes: Option<u64>) -> Duration {
    db_bytes.map_or(Duration::from_hours(4), |bytes| Duration::from_secs(900 + 2 * (bytes >> 20)))
}

pub(in crate::steps) fn backup_dir(etcd: &Etcd) -> &str {
    etcd.backup.as_ref().map_or(DEFAULT_DIR, |policy| &policy.dir)
}

/// The functions for a member with quorate's files. `fail` prints `failure` before its reason.
pub(in crate::steps) fn for_member(node: &NodeContext<'_>, failure: &str) -> String {
    with_tools_in(node, &layout::program_path(node.release(), ""), failure)
}

pub(in crate::steps) fn with_tools_in(
    node: &NodeContext<'_>,
    tools: &str,
    failure: &str,
) -> String {
    let [cert, key] = client_pair(&node.inputs.etcd);
    let url = node.member.address.client_url();
    let flags = format!("--endpoints '{url}' --cacert {CA} --cert {cert} --key {key}");
    functions(&layout::quoted_data_dir(node.cluster), tools, &flags, failure)
}

/// The functions for any etcd, with the paths and certificates of its running process.
pub(in crate::steps) fn for_process(cluster: &Cluster, facts: &Facts, failure: &str) -> String {
    let data = facts.data_dir(cluster).to_string_lossy();
    let process = facts.process.as_ref();
    let installed = layout::program_path(facts.upstream, "");
    let tools = process.and_then(|process| process.executable.rsplit_once('/'));
    let flags = process.map(|process| local_etcd::connection_flags(facts, process));
    functions(
        &quote(&data),
        tools.map_or(&installed, |(dir, _)| dir),
        &flags.unwrap_or_default(),
        failure,
    )
}

/// The timer's script on the nodes contains these lines. Any change makes `up` rewrite it.
fn functions(data: &str, tools: &str, flags: &str, failure: &str) -> String {
    let tools = quote(tools.trim_end_matches('/'));
    Script::builder()
        .line(format!("data={data} tools={tools} reserve_kib={MIN_FREE_KIB}"))
        .line(format!(r#"own_ctl() {{ tool etcdctl {flags} "$@"; }}"#))
        .line(format!(r#"fail() {{ echo "{failure}$*" >&2; exit 1; }}"#))
        .include(inspect::REVISION)
        .include(VERIFY)
        .include(include_str!("shell.sh"))
        .into()
}
