//! Restarts a running member only if the cluster has a quorum without it.

use std::time::Duration;

use crate::{
    cluster::Address,
    logic::{
        script::{Script, ScriptBuilder},
        steps::{NodeContext, members::quorum_check},
        survey::Facts,
    },
};

/// How long to wait for healthy members, both before and after the restart.
const HEALTH_TIMEOUT_SECS: u64 = 30;
/// Covers both health checks and systemd's start timeout.
pub const TIMEOUT: Duration = Duration::from_secs(2 * HEALTH_TIMEOUT_SECS + 120);

/// How long etcd may take to stop before it is killed.
const STOP_TIMEOUT_SECS: u64 = 20;
/// The stop timeout for an etcd that has lost its address or its peers. It would wait for responses
/// that never arrive.
const SHORT_STOP_TIMEOUT_SECS: u64 = 3;

/// Defines `await_exit`, which waits for `$MainPID` to exit after systemd was told to stop it.
///
/// Kills the process after a timeout, because systemd would wait 90 s.
pub(crate) fn await_exit(facts: &Facts) -> ScriptBuilder {
    kill_after(if facts.is_stranded() { SHORT_STOP_TIMEOUT_SECS } else { STOP_TIMEOUT_SECS })
}

/// Like [`await_exit`], with a short timeout, for when all members stop at once. The leader would
/// spend seconds trying to transfer its leadership.
pub(crate) fn await_exit_without_peers() -> ScriptBuilder {
    kill_after(SHORT_STOP_TIMEOUT_SECS)
}

fn kill_after(seconds: u64) -> ScriptBuilder {
    Script::builder()
        .var("stop_timeout", seconds)
        .include(include_str!("restart_guard/await_exit.sh"))
}

/// The client URLs of all members, separated by commas.
fn endpoints(node: &NodeContext<'_>) -> String {
    let configured = node.cluster.members.iter().map(|member| member.address.client_url());
    // Members that are about to move are still at their old addresses.
    let known = node.inputs.existing.iter().flat_map(|existing| existing.members.iter().flatten());
    let known = known.flat_map(|member| {
        // A listed client URL may be on a network that this node cannot reach, so also try the
        // client port at the member's peer address.
        let address = member.peer_urls.iter().find_map(|url| Address::in_url(url));
        let mut urls = member.client_urls.clone();
        if !node.facts.is_foreign() && !member.name.is_empty() {
            urls.extend(address.map(Address::client_url));
        }
        urls
    });

    let mut urls: Vec<_> = configured.collect();
    // Before a takeover, certificates may be valid only for the members' host names.
    for url in known.filter(|url| Address::in_url(url).is_some() || node.facts.is_foreign()) {
        if !urls.contains(&url) {
            urls.push(url);
        }
    }
    urls.join(",")
}

/// Defines the quorum guard `require_quorum_without`, `settled`, and the functions of
/// [`quorum_check::functions`]. Sets `$endpoints` and `$health_timeout`.
pub(crate) fn functions(node: &NodeContext<'_>) -> ScriptBuilder {
    Script::builder()
        .line("# A member that serves is stopped only while the others have a quorum without it.")
        .var("endpoints", endpoints(node))
        .var("health_timeout", HEALTH_TIMEOUT_SECS)
        .include(quorum_check::functions(node.cluster, node.facts, node.inputs))
        .include(include_str!("restart_guard/functions.sh"))
}

/// Handles a start that finds its member already serving, as an exported script may. Restarts the
/// member and exits with 0 once the cluster is healthy again, or with 1 and the reason if a restart
/// is unsafe. Needs `$data`, `$ActiveState`, `$MainPID` and `await_exit`.
///
/// The members to check come from the live member list. Each must serve a linearizable read.
pub(super) fn restart_if_serving(node: &NodeContext<'_>) -> ScriptBuilder {
    let address = node.member.address;
    functions(node)
        // During an address change, the member list may have only one of the new URLs.
        .var("own_urls", format!("{} {}", address.client_url(), address.peer_url()))
        .include(include_str!("restart_guard/restart.sh"))
}

#[cfg(test)]
mod tests {
    use crate::logic::script::node_shell;

    #[test]
    fn promise_12_the_guard_passes_only_if_the_others_have_a_quorum() {
        // Up to two members, writes pause anyway, so all others have to answer.
        for (all, spare) in [(1, 0), (2, 0), (3, 0), (4, 0), (5, 1), (6, 1), (7, 2)] {
            for down in 0..all {
                let script = format!(
                    "voters() {{ for n in $(seq {all}); do echo $n $n peer$n m$n; done; }}\n\
                     ctl() {{ :; }}; url_of() {{ echo $1; }}\n\
                     answers() {{ [ $1 -gt {down} ] && [ $1 != {all} ]; }}\n\
                     endpoints=all health_timeout=30 end=0\n\
                     {}require_quorum_without peer{all} 'not restarted'; echo stopped",
                    include_str!("restart_guard/functions.sh")
                );
                let output = node_shell().args(["-uc", &script]).output().unwrap();
                let expected =
                    if down <= spare { "stopped" } else { "not restarted: no answer from m" };
                assert!(
                    output.stdout.starts_with(expected.as_bytes()),
                    "{down} of {all}: {output:?}"
                );
                assert_eq!(output.status.success(), down <= spare);
            }
        }
    }
}
