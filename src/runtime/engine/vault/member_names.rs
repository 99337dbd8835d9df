//! Reads from the members' certificates what the cluster's defaults depend on.

use std::collections::{BTreeMap, BTreeSet};

use itertools::Itertools;

use crate::{
    cluster::{
        Cluster, MemberName,
        defaults::{CertifiedNames, MemberCertificates},
    },
    logic::steps::NodeFiles,
    pki::{issue::is_own_ca, pem, trust},
    runtime::engine::observe::restriction::host_names,
};

pub(super) fn read(
    cluster: &Cluster,
    files: &BTreeMap<MemberName, NodeFiles>,
) -> MemberCertificates {
    // Members usually share their certificate, and OpenSSL 3 takes a millisecond to parse one.
    let parse = |text: &str| pem::certificates(text.as_bytes()).unwrap_or_default();
    let distinct = files.values().map(|files| files.cert.as_str()).unique();
    let chains: BTreeMap<_, _> = distinct.map(|text| (text, parse(text))).collect();
    let cas = files.values().next().map_or_default(|files| parse(&files.ca));

    let members = cluster.members.iter().filter_map(|member| {
        let leaf = chains.get(files.get(&member.name)?.cert.as_str())?.first()?;
        let all: BTreeSet<_> = host_names(leaf).iter().map(|name| name.to_lowercase()).collect();
        let name = member.name.as_str().to_lowercase();
        let own = if all.contains(&name) { name } else { member.address.to_string() };
        Some(CertifiedNames { all, own })
    });

    // Whoever gives the clients another CA than someone else's does not trust all that it signs.
    let is_distrusted = cluster.etcd.client_ca.is_some() && !cas.iter().all(is_own_ca);
    let has_intermediate = || chains.values().any(|chain| trust::has_intermediate(chain, &cas));
    MemberCertificates {
        is_ca_shared: is_distrusted || has_intermediate(),
        members: members.collect(),
    }
}
