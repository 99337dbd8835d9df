//! Restarts a running member only if the cluster has a quorum without it.

use std::time::Duration;

use crate::{
    cluster::Address,
    script::{fill, quote},
    steps::{NodeContext, configure::data_dir, members::quorum_check},
    survey::Facts,
};

/// How long to wait for healthy members, both before and after the restart.
const HEALTH_TIMEOUT_SECS: u64 = 30;
/// Covers both health checks and systemd's start timeout.
pub const TIMEOUT: Duration = Duration::from_secs(2 * HEALTH_TIMEOUT_SECS + 120);

/// How long etcd may take to stop before it is killed.
const STOP_TIMEOUT_SECS: u64 = 20;
/// Shorter, because an etcd that has lost its address waits for responses that never arrive.
const STRANDED_STOP_TIMEOUT_SECS: u64 = 3;

/// Waits for the old process, `$MainPID`, to exit after `systemctl restart --no-block etcd`.
///
/// Kills the process after a timeout, because systemd would wait 90 s.
pub(crate) fn await_old_process(facts: &Facts) -> String {
    kill_after(if facts.is_stranded() { STRANDED_STOP_TIMEOUT_SECS } else { STOP_TIMEOUT_SECS })
}

/// Like [`await_old_process`], while all members stop. A leader would spend seconds looking for a successor.
pub(crate) fn await_old_process_without_peers() -> String {
    kill_after(STRANDED_STOP_TIMEOUT_SECS)
}

fn kill_after(timeout: impl std::fmt::Display) -> String {
    format!(
        "\
# An etcd that has lost its address may wait for answers to it. What it has acknowledged is on its disk.
[ \"$MainPID\" = 0 ] || timeout {timeout} tail -s 0.1 --pid=\"$MainPID\" -f /dev/null || kill -KILL \"$MainPID\"
"
    )
}

/// The client URLs of all members, as one quoted word.
pub(crate) fn endpoints(node: &NodeContext<'_>) -> String {
    let configured = node.cluster.members.iter().map(|member| member.address.client_url());
    // Members that are about to move are still at their old addresses.
    let known = node.inputs.existing.iter().flat_map(|existing| existing.members.iter().flatten());
    let known = known.flat_map(|member| member.client_urls.iter().cloned());
    let mut urls: Vec<_> = configured.collect();
    // Before a takeover, certificates may be valid only for the members' host names.
    for url in known.filter(|url| Address::in_url(url).is_some() || node.facts.is_foreign()) {
        if !urls.contains(&url) {
            urls.push(url);
        }
    }
    quote(&urls.join(",")).into_owned()
}

/// Defines the shell functions `silent` and `settled`, and those of [`quorum_check::functions`].
pub(crate) fn quorum_check(node: &NodeContext<'_>) -> String {
    fill(
        include_str!("restart_guard/functions.sh"),
        &[
            ("FUNCTIONS", &quorum_check::functions(node.cluster, node.facts, node.inputs)),
            ("URLS", &endpoints(node)),
            ("TIMEOUT", &HEALTH_TIMEOUT_SECS),
        ],
    )
}

/// Handles a start that finds its member already serving, as an exported script may. Restarts the
/// member and exits with 0 once the cluster is healthy again, or with 1 and the reason if a restart
/// is unsafe. Needs `$ActiveState` and `$MainPID`.
///
/// The members to check come from the live member list. Each must serve a linearizable read.
#[must_use]
pub fn restart_if_serving(node: &NodeContext<'_>) -> String {
    fill(
        include_str!("restart_guard/restart.sh"),
        &[
            ("FUNCTIONS", &quorum_check(node)),
            ("HAS_LOG", &data_dir::has_wal(node.cluster)),
            ("TIMEOUT", &HEALTH_TIMEOUT_SECS),
            ("URLS", &endpoints(node)),
            // During an address change, the member list may have only one of the new URLs.
            (
                "OWN_URLS",
                &quote(&format!(
                    "{} {}",
                    node.member.address.client_url(),
                    node.member.address.peer_url()
                )),
            ),
            (
                "AWAIT_OLD_PROCESS",
                &await_old_process(node.facts)
                    .lines()
                    .map(|line| format!("  {line}\n"))
                    .collect::<String>(),
            ),
        ],
    )
}
