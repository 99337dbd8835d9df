//! Where applications find the members.

use std::net::SocketAddr;

use crate::{
    app::{cluster_file::LoadedCluster, lock_file},
    cluster::{Member, MemberName},
    logic::{
        side_ports::metrics_port,
        survey::endpoint::{Endpoint, Port},
    },
    runtime::engine::vault::Listing,
};

/// Each member with a `host:port`.
pub(super) type Hosts = Vec<(MemberName, String)>;

/// The client ports. For a member without TLS, that is the one it has after the move to TLS.
pub(super) fn for_clients(loaded: &LoadedCluster) -> Hosts {
    let Listing { members: listed, client_listeners, .. } = lock_file::listing(loaded);
    let host = |member: &Member| {
        let endpoint = Some(Endpoint::listed(member, Port::Client, &listed)).filter(|e| e.has_tls);
        let Endpoint { address, name, .. } =
            endpoint.unwrap_or_else(|| Endpoint::standard(member, Port::Client));
        // A loopback URL leads to the member only on its own node.
        let is_named =
            !address.ip().is_loopback() && !loaded.client_addresses.contains_key(&member.name);
        let host = match (name.filter(|_| is_named), client_listeners.get(&member.name)) {
            (Some(name), _) => format!("{name}:{}", address.port()),
            (None, Some(listener)) => SocketAddr::new(*listener, address.port()).to_string(),
            (None, None) => at_port(loaded, member, address.port()),
        };
        (member.name.clone(), host)
    };
    loaded.cluster.members.iter().map(host).collect()
}

/// The ports that serve metrics without a certificate, if the cluster file has them.
pub(super) fn for_metrics(loaded: &LoadedCluster) -> Option<Hosts> {
    let port = metrics_port(&loaded.etcd)?;
    let host = |member: &Member| (member.name.clone(), at_port(loaded, member, port));
    Some(loaded.cluster.members.iter().map(host).collect())
}

/// The first member that serves clients without TLS.
pub(super) fn plain_member(loaded: &LoadedCluster) -> Option<&MemberName> {
    let listed = lock_file::listing(loaded).members;
    let is_plain = |member: &&Member| !Endpoint::listed(member, Port::Client, &listed).has_tls;
    loaded.cluster.members.iter().find(is_plain).map(|member| &member.name)
}

fn at_port(loaded: &LoadedCluster, member: &Member, port: u16) -> String {
    SocketAddr::new(loaded.client_address(member).ip(), port).to_string()
}
