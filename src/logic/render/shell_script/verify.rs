//! The exported script's final checks, which query every member with etcdctl.

use crate::{
    cluster::{Cluster, Identity, Member},
    logic::script::{Script, quote},
};

const CHECK_MEMBER: &str = include_str!("verify.sh");

/// Prints the member table at the end of the script.
pub(super) const PRINT_MEMBER_TABLE: &str =
    "( . /etc/profile.d/etcdctl.sh; etcdctl member list -w table ) </dev/null\n";

/// Returns each check's name and its probe. All run on one node, with the `etcdctl` from
/// `/etc/profile.d/etcdctl.sh`. Endpoints are passed by variable, because flags conflict with
/// variables since etcd 3.4.
pub(super) fn checks(cluster: &Cluster) -> Vec<(&'static str, String)> {
    let identity = Identity::predict(cluster);
    let mut ids: Vec<_> = identity.members.values().map(|id| id.0.to_string()).collect();
    ids.sort_unstable();
    let function = Script::builder()
        .var("cluster_id", identity.cluster.0)
        .var("sorted_ids", ids.join(" "))
        .include(CHECK_MEMBER);
    let calls: String = cluster
        .members
        .iter()
        .filter_map(|m| Some((m, identity.members.get(&m.name)?)))
        .map(|(m, id)| format!("asked {} {} {} || exit 1\n", m.name, url(m), id.0))
        .collect();
    let mut checks = vec![("verify.agrees", function.include(calls).into())];

    if let (Some(first), Some(last)) = (cluster.members.first(), cluster.members.last()) {
        let script = Script::builder()
            .var("writer", first.address.client_url())
            .var("reader", last.address.client_url())
            .include(include_str!("verify_write.sh"));
        checks.push(("verify.healthy", script.into()));
    }
    checks
}

fn url(member: &Member) -> String {
    quote(&member.address.client_url()).into_owned()
}
