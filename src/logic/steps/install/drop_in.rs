//! A drop-in for the package's unit: etcd comes back after a power cut, even if the machine gets
//! its address late.
//!
//! Without its address, etcd exits with 1, and Debian's unit does not retry
//! (`Restart=on-abnormal`). So the drop-in waits for the address. A start timeout counts as
//! abnormal, and systemd retries.

use crate::{
    cluster::{Cluster, Digest, Member},
    logic::{
        script::{Script, ScriptBuilder, Step, Task, layout::DROP_IN, task::OUTDATED, task_name},
        steps::{
            NodeContext,
            files::{REMOVE_GENERATED, probe_content, write_atomically, write_text},
        },
    },
};

pub(crate) const DIR: &str = "/etc/systemd/system/etcd.service.d";

/// `$$` is systemd's way to write a `$` for the shell (systemd.service(5), "Command lines").
pub(crate) fn content(cluster: &Cluster, member: &Member) -> String {
    format!(
        "\
# Lets etcd come back after a power cut, even if this machine gets its address late.
[Unit]
After=network-online.target
RequiresMountsFor={data}

[Service]
# If the address takes longer than systemd waits, systemd tries again.
ExecStartPre=/bin/sh -c 'command -v ip >/dev/null || exit 0; \
case $$ETCD_LISTEN_PEER_URLS in \"{url}\") \
until ip -o address show to {ip} -tentative | grep -q .; do sleep 0.2; done ;; esac'
Restart=on-abnormal
",
        data = cluster.data_dir.display(),
        url = member.address.peer_url(),
        ip = member.address,
    )
}

/// Writes the drop-in. A cluster works without it, so `check` does not require it.
///
/// Runs before the packages are installed, because their installation reloads systemd anyway.
pub fn task(node: &NodeContext<'_>) -> Task {
    let content = content(node.cluster, node.member);
    let digest = Digest::of(content.as_bytes());
    let check_content = probe_content(DROP_IN, &digest);
    let create = |temp: &str| {
        Script::builder()
            .line(format!("install -d -m 0755 {DIR}"))
            .include(write_text(&content, temp, "0644"))
    };
    let change = write_atomically(DROP_IN, node.facts, create);
    Task::new(
        Step::Install,
        task_name::AFTER_BOOT,
        "Let etcd come back after a power cut",
        Script::builder().subshell(check_content, format!("|| exit {OUTDATED}")).build(),
        change.build(),
    )
    .with_caption("systemctl edit etcd")
    .passed_in_survey(node.facts.has_generated(DROP_IN, &digest))
    .with_undo(remove_script(node.cluster, node.member))
}

/// Defines `remove_drop_in`, which deletes the drop-in, or moves it aside if it was edited.
pub(super) fn remove_function(cluster: &Cluster, member: &Member) -> ScriptBuilder {
    Script::builder()
        .var("drop_in", DROP_IN)
        .var("drop_in_sha256", Digest::of(content(cluster, member).as_bytes()))
        .include(REMOVE_GENERATED)
        .include(include_str!("remove_drop_in.sh"))
}

fn remove_script(cluster: &Cluster, member: &Member) -> ScriptBuilder {
    remove_function(cluster, member).line("remove_drop_in")
}

/// Removes the drop-in, for `reset`.
pub fn reset(cluster: &Cluster, member: &Member) -> Task {
    let probe = format!("[ ! -e {DROP_IN} ] || {{ echo '{DROP_IN} is there'; exit 1; }}\n");
    Task::new(
        Step::Reset,
        task_name::AFTER_BOOT,
        "Remove quorate's addition to the unit",
        Script::new(probe),
        Script::new(remove_script(cluster, member)),
    )
}
