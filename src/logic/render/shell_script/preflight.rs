//! The exported script's preflight checks. Unlike the engine, the script cannot adapt to a machine
//! that has changed since the export, so it stops.

use crate::logic::{
    script::{Script, ScriptBuilder, layout},
    steps::{
        NodeContext,
        configure::{data_dir, env_file},
        preflight::expected_digests,
        start,
    },
    survey::tools,
};

/// Returns each check's name and its probe, which prints the reason if it fails.
pub(super) fn checks(node: &NodeContext<'_>) -> Vec<(&'static str, String)> {
    vec![
        ("preflight.system", check_system(node)),
        ("preflight.address", check_addresses(node)),
        ("preflight.files", check_files(node)),
        ("preflight.data", check_data(node)),
        ("preflight.restart", check_no_restart(node)),
    ]
}

/// Checks that the node has the tools that the script uses. That includes apt-get if the script was
/// exported for a machine with apt.
fn check_system(node: &NodeContext<'_>) -> String {
    let mut tools = tools::ALWAYS.to_vec();
    if node.release().is_some() {
        tools.extend(tools::FOR_RELEASES);
    }
    if !node.facts.obstacles.lacks_apt {
        tools.push("apt-get");
    }
    Script::builder().args(tools).include(include_str!("check_system.sh")).into()
}

fn check_addresses(node: &NodeContext<'_>) -> String {
    let check = |script: ScriptBuilder, address| {
        script.var("address", address).include(include_str!("check_address.sh"))
    };
    let addresses = [node.member.address].into_iter().chain(node.member.client_address);
    addresses.fold(Script::builder(), check).into()
}

/// Fails if a file would be replaced that the user has not agreed to move aside.
fn check_files(node: &NodeContext<'_>) -> String {
    let mut checks = Script::builder()
        .include(include_str!("require_same.sh"))
        .include(layout::profile_is_managed());
    for (path, digest) in expected_digests(node) {
        if !(node.inputs.may_move_aside && node.facts.has_file(path)) {
            let unless = if path == layout::PROFILE { "profile_is_managed || " } else { "" };
            checks = checks.line(format!("{unless}require_same {path} {digest}"));
        }
    }

    if node.inputs.may_move_aside && node.facts.has_settings() {
        return checks.into();
    }
    checks
        .subshell(env_file::probe_unconfigured(node.facts, node.inputs), ">/dev/null && exit 0")
        .include(env_file::probe_planned(node))
        .into()
}

/// The script works on all nodes at once, so it must not restart members that serve.
fn check_no_restart(node: &NodeContext<'_>) -> String {
    let has_wal = data_dir::has_wal(node.cluster);
    Script::builder()
        .line(format!("{has_wal} && systemctl is-active -q etcd || exit 0"))
        .subshell(start::probe_started(node), "&& exit 0")
        .line("echo 'etcd would have to restart; quorate up restarts one member at a time'; exit 1")
        .into()
}

fn check_data(node: &NodeContext<'_>) -> String {
    if node.inputs.may_move_aside && node.foreign_data().is_some() {
        return ": its data is known, and will be moved aside\n".to_owned();
    }
    data_dir::probe_no_foreign_data(node.cluster, node.cluster_id(), None)
}
