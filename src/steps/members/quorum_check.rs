//! Asks the members of a running cluster, right before something changes there. Shared by the restart and by
//! changes to the member list.

use crate::{
    cluster::{Address, Cluster},
    steps::{
        Facts,
        certificates::{CA, CERT, KEY, client_pair},
        install::tarball,
        task::script::fill,
    },
};

/// Whether anything listens at the URL `$1`. etcdctl would wait 5 s for a machine that is off.
const LISTENS: &str = r#"timeout 2 bash -c 'at=${0#*://}; at=${at//[][]/}; exec 3<>"/dev/tcp/${at%:*}/${at##*:}"' "$1""#;

/// The same for an address.
pub(crate) fn listens(address: Address, port: u16) -> String {
    format!("timeout 2 bash -c 'exec 3<>/dev/tcp/{address}/{port}' 2>/dev/null")
}

/// Defines, for `sh`:
///
/// - `ctl URL WORDS…` asks a member.
/// - `voters` prints those in `$members`, the output of `member list`: ID, URL, peer URLs, name. The URL is one
///   where others call it.
/// - `answers URL`: the member answers a consistent read, so it has a quorum.
#[must_use]
pub(crate) fn functions(cluster: &Cluster, facts: &Facts) -> String {
    let etcdctl = match facts.stage.as_ref().filter(|stage| stage.kind.switches()) {
        // The link to the current release changes during a switch.
        Some(_) => tarball::path(facts.release(cluster), "etcdctl"),
        None => tarball::program(cluster, facts, "etcdctl"),
    };
    let ask = |[cert, key]: [&str; 2]| {
        format!(
            "  ETCDCTL_API=3 timeout 10 {etcdctl} --cacert {CA} --cert {cert} --key {key} --endpoints \"$@\""
        )
    };
    // Where clients get a CA of their own, some members accept its certificates already, and the others still
    // those of the members' CA.
    let (client, member) = (client_pair(&facts.etcd), [CERT, KEY]);
    let more = if client == member { String::new() } else { format!(" ||\n{}", ask(member)) };
    fill(
        include_str!("quorum_check.sh"),
        &[("ETCDCTL", &ask(client)), ("FALLBACK", &more), ("LISTENS", &LISTENS)],
    )
}
