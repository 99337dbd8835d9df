//! The exported script's preflight checks. Unlike the engine, the script cannot adapt to a machine
//! that has changed since the export, so it stops.

use crate::{
    cluster::Member,
    script::layout,
    steps::{
        NodeContext,
        configure::{data_dir, env_file},
        preflight::expected_digests,
        start,
    },
    survey::settings,
};

/// Returns each check's name and its probe, which prints the reason if it fails.
#[must_use]
pub(super) fn checks(node: &NodeContext<'_>) -> Vec<(&'static str, String)> {
    let apt = "[ -x /usr/bin/apt-get ] && [ -d /run/systemd/system ] || \
               { echo 'this is not Debian or Ubuntu with systemd'; exit 1; }\n";
    vec![
        ("preflight.system", apt.to_owned()),
        ("preflight.address", check_address(node.member)),
        ("preflight.files", check_files(node)),
        ("preflight.data", check_data(node)),
        ("preflight.restart", check_no_restart(node)),
    ]
}

fn check_address(member: &Member) -> String {
    let ip = member.address;
    format!(
        "command -v ip >/dev/null || exit 0\n\
         ip -o addr show to {ip} | grep -q . || {{ echo 'this machine does not have the address {ip}'; exit 1; }}\n"
    )
}

/// Fails if a file would be replaced that the user has not agreed to move aside.
fn check_files(node: &NodeContext<'_>) -> String {
    let probes: String = expected_digests(node)
        .iter()
        .filter(|(path, _)| !(node.inputs.may_move_aside && node.facts.has_file(path)))
        .map(|(path, digest)| {
            let is_managed = if *path == layout::PROFILE { layout::profile_is_managed() } else { "false".to_owned() };
            format!(
                "if [ -e {path} ] && ! {is_managed}; then\n\
                 \x20 sum=$(sha256sum <{path})\n\
                 \x20 [ \"${{sum%% *}}\" = {digest} ] || {{ echo '{path} already exists, with other content'; exit 1; }}\n\
                 fi\n"
            )
        })
        .collect();
    if node.inputs.may_move_aside && node.facts.has_settings() {
        return probes + ":\n";
    }
    let (path, read) = (layout::ENV_FILE, settings::READ_COMMAND);
    let compared = env_file::compare_command(node, "is:        ", &[]);
    let is_unconfigured = env_file::probe_unconfigured(node.facts, node.inputs);
    format!("{probes}( {is_unconfigured}) >/dev/null && exit 0\n{read} {path} | {compared}")
}

/// The script works on all nodes at once, so it must not restart members that serve.
fn check_no_restart(node: &NodeContext<'_>) -> String {
    let started = start::tasks(node).into_iter().find(|task| task.id.name == "started");
    let probe = started.map(|task| task.probe.text).unwrap_or_default();
    format!(
        "{has_log} && systemctl is-active -q etcd || exit 0\n\
         ( {probe}) && exit 0\n\
         echo 'etcd would have to restart; quorate up restarts one member at a time'\n\
         exit 1\n",
        has_log = data_dir::has_wal(node.cluster),
    )
}

fn check_data(node: &NodeContext<'_>) -> String {
    if node.inputs.may_move_aside && node.foreign_data().is_some() {
        return ": its data is known, and will be moved aside\n".to_owned();
    }
    data_dir::probe_no_foreign_data(node.cluster, node.cluster_id(), None)
}
