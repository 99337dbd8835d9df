//! A drop-in for the package's unit: etcd comes back after a power cut, even if the machine gets its
//! address late.
//!
//! Without its address etcd exits with 1, as with any wrong setting, and Debian's unit does not try
//! again (`Restart=on-abnormal`). So the start waits for the address. If that takes longer than
//! systemd's limit, it counts as abnormal, and is tried again.

use crate::{
    cluster::{Cluster, Digest, Member},
    event::Step,
    steps::{
        NodeContext, Script, Task,
        certificates::{same_content, written},
        task::{OUTDATED, move_aside, script::here_doc},
    },
};

const DIR: &str = "/etc/systemd/system/etcd.service.d";
/// Early in the order, so that a person's own drop-ins have the last word.
pub const PATH: &str = "/etc/systemd/system/etcd.service.d/10-quorate.conf";
/// The task that writes it.
pub const TASK: &str = "after-boot";

/// `$$` is systemd's way to write a `$` for the shell (systemd.service(5), "Command lines").
fn content(cluster: &Cluster, member: &Member) -> String {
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

/// Writes it. Without it, a cluster works too: `check` does not ask for it.
///
/// It comes before the packages: their install has systemd read its units anyway.
#[must_use]
pub fn task(node: &NodeContext<'_>) -> Task {
    let content = content(node.cluster, node.member);
    let same = same_content(PATH, &Digest::of(content.as_bytes()));
    let change = written(PATH, "root:root", "0644", node.facts, |new| {
        format!("install -d -m 0755 {DIR}\ncat >{new} {}\n", here_doc(&content))
    });
    Task::new(
        Step::Install,
        TASK,
        "Let etcd come back after a power cut",
        Script::new(format!("(\n{same}) || exit {OUTDATED}\n")),
        Script::new(change),
    )
    .undone_by(removed(node.cluster, node.member))
}

/// Takes it away; one that somebody has changed gets a dated name.
pub(crate) fn removed(cluster: &Cluster, member: &Member) -> String {
    let same = same_content(PATH, &Digest::of(content(cluster, member).as_bytes()));
    format!(
        "if (\n{same}) >/dev/null; then rm {PATH}; fi\n\
         {changed}\
         [ ! -d {DIR} ] || rmdir --ignore-fail-on-non-empty {DIR}\n\
         systemctl daemon-reload\n",
        changed = move_aside::take_away(PATH),
    )
}

/// The same for `reset`.
#[must_use]
pub fn reset(cluster: &Cluster, member: &Member) -> Task {
    let holds = format!("[ ! -e {PATH} ] || {{ echo '{PATH} is there'; exit 1; }}\n");
    Task::new(
        Step::Reset,
        TASK,
        "Remove quorate's addition to the unit",
        Script::new(holds),
        Script::new(removed(cluster, member)),
    )
}
