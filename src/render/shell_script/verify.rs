//! The exported script's final checks, which query every member with etcdctl.

use crate::{
    cluster::{Cluster, Identity, Member},
    script::{fill, quote},
    steps::verify::KEY,
};

const CHECK_MEMBER: &str = include_str!("verify.sh");

/// Prints the member table at the end of the script.
pub(super) const PRINT_MEMBER_TABLE: &str =
    "( . /etc/profile.d/etcdctl.sh; etcdctl member list -w table ) </dev/null\n";

/// Returns each check's name and its probe. All run on one node, with the `etcdctl` from
/// `/etc/profile.d/etcdctl.sh`. Endpoints are passed by variable, because flags conflict with
/// variables since etcd 3.4.
#[must_use]
pub(super) fn checks(cluster: &Cluster) -> Vec<(&'static str, String)> {
    let identity = Identity::predict(cluster);
    let mut ids: Vec<_> = identity.members.values().map(|id| id.0.to_string()).collect();
    ids.sort_unstable();
    let function = fill(
        CHECK_MEMBER,
        &[("CLUSTER_ID", &identity.cluster.0), ("SORTED_IDS", &ids.join(" ")), ("KEY", &KEY)],
    );
    let calls: String = cluster
        .members
        .iter()
        .filter_map(|m| Some((m, identity.members.get(&m.name)?)))
        .map(|(m, id)| format!("asked {} {} {} || exit 1\n", m.name, url(m), id.0))
        .collect();
    let mut checks = vec![("verify.agrees", function + &calls)];
    if let (Some(first), Some(last)) = (cluster.members.first(), cluster.members.last()) {
        let (first, last) = (url(first), url(last));
        let script = format!(
            ". /etc/profile.d/etcdctl.sh\n\
             value=$(date +%s)-$$\n\
             ETCDCTL_ENDPOINTS={first} etcdctl put {KEY} \"$value\" || exit 1\n\
             read=$(ETCDCTL_ENDPOINTS={last} etcdctl get {KEY} --print-value-only) || exit 1\n\
             [ \"$read\" = \"$value\" ] || {{ echo \"wrote $value, read $read\"; exit 1; }}\n"
        );
        checks.push(("verify.healthy", script));
    }
    checks
}

fn url(member: &Member) -> String {
    quote(&member.address.client_url()).into_owned()
}
