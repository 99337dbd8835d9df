//! The restart of a member that serves: only while the cluster has a quorum without it.

use std::time::Duration;

use crate::{
    cluster::Address,
    steps::{
        Facts, NodeContext,
        configure::data_dir,
        members::quorum_check,
        task::script::{fill, quote},
    },
};

/// How long the other members may take to answer before it, and all of them after it, in seconds.
const PATIENCE: u64 = 30;
/// That twice, and what systemd gives etcd to start.
pub const LIMIT: Duration = Duration::from_secs(2 * PATIENCE + 120);

/// How long an etcd that stops may take, in seconds.
const STOPS: u64 = 20;
/// The same if its address is gone: it waits for answers that never come.
const STOPS_CUT_OFF: u64 = 3;

/// Comes after `systemctl restart --no-block etcd`, and waits until the old process, `$MainPID`, has ended.
///
/// systemd would kill it only after 90 s.
pub(crate) fn old_one_ends(facts: &Facts) -> String {
    let limit = if facts.is_stranded() { STOPS_CUT_OFF } else { STOPS };
    format!(
        "\
# An etcd that has lost its address may wait for answers to it. What it has acknowledged is on its disk.
[ \"$MainPID\" = 0 ] || timeout {limit} tail -s 0.1 --pid=\"$MainPID\" -f /dev/null || kill -KILL \"$MainPID\"
"
    )
}

/// The client URLs of all members, as one quoted word.
pub(crate) fn endpoints(node: &NodeContext<'_>) -> String {
    let file = node.cluster.members.iter().map(|member| member.address.client_url());
    // Those that will move are still at their old addresses.
    let known = node.facts.existing.iter().flat_map(|existing| existing.members.iter().flatten());
    let known = known.flat_map(|member| member.client_urls.iter().cloned());
    let mut urls: Vec<_> = file.collect();
    // Before a takeover, their certificates may be valid only for their names.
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
            ("FUNCTIONS", &quorum_check::functions(node.cluster, node.facts)),
            ("URLS", &endpoints(node)),
            ("TIMEOUT", &PATIENCE),
        ],
    )
}

/// For a start that finds its member serving after all, as an exported script may. Restarts it, and exits: with 0 once all members are
/// healthy again, with 1 and the reason if it must not be restarted. Needs `$ActiveState` and
/// `$MainPID`.
///
/// Whom to ask is what the members say, not the plan. Each answers a read that needs a quorum.
#[must_use]
pub fn if_serving(node: &NodeContext<'_>) -> String {
    fill(
        include_str!("restart_guard/restart.sh"),
        &[
            ("FUNCTIONS", &quorum_check(node)),
            ("HAS_LOG", &data_dir::has_log(node.cluster)),
            ("TIMEOUT", &PATIENCE),
            ("URLS", &endpoints(node)),
            // A member that has moved is listed with one of them first.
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
                &old_one_ends(node.facts)
                    .lines()
                    .map(|line| format!("  {line}\n"))
                    .collect::<String>(),
            ),
        ],
    )
}
