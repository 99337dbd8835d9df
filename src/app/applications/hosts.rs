//! Where applications find the members.

use std::{collections::BTreeSet, net::SocketAddr};

use crate::{
    app::{cluster_file::LoadedCluster, lock_file},
    cluster::{Member, MemberName},
    logic::{
        side_ports::{has_metrics_on_address, metrics_port},
        survey::endpoint::{Endpoint, Port},
    },
    runtime::engine::vault::Listing,
};

/// Each member with a `host:port`.
pub(super) type Hosts = Vec<(MemberName, String)>;

pub(super) fn addresses(hosts: &Hosts) -> BTreeSet<String> {
    hosts.iter().map(|(_, host)| host.clone()).collect()
}

/// The client ports. For a member without TLS, that is the one it has after the move to TLS.
pub(super) fn for_clients(loaded: &LoadedCluster) -> Hosts {
    let listing = lock_file::listing(loaded);
    let members = loaded.cluster.members.iter();
    members.map(|member| (member.name.clone(), client_host(&listing, member))).collect()
}

fn client_host(listing: &Listing, member: &Member) -> String {
    let listed = Endpoint::listed(member, Port::Client, &listing.members);
    let Endpoint { address, name, .. } =
        if listed.has_tls { listed } else { Endpoint::standard(member, Port::Client) };
    let port = address.port();

    // A loopback URL leads to the member only on its own node.
    let can_use_name = !address.ip().is_loopback() && member.client_address.is_none();
    match (name, listing.client_listeners.get(&member.name)) {
        (Some(name), _) if can_use_name => format!("{name}:{port}"),
        (_, Some(listener)) => SocketAddr::new(*listener, port).to_string(),
        (_, None) => at_port(member, port),
    }
}

/// The ports that serve metrics without a certificate, if the cluster file has them.
pub(super) fn for_metrics(loaded: &LoadedCluster) -> Option<Hosts> {
    let port = metrics_port(&loaded.cluster.etcd)?;
    let host = |member: &Member| {
        let host = if has_metrics_on_address(&loaded.cluster.etcd) {
            SocketAddr::new(member.address.ip(), port).to_string()
        } else {
            at_port(member, port)
        };
        (member.name.clone(), host)
    };
    Some(loaded.cluster.members.iter().map(host).collect())
}

/// The first member that serves clients without TLS.
pub(super) fn plain_member(loaded: &LoadedCluster) -> Option<&MemberName> {
    let listed = lock_file::listing(loaded).members;
    let is_plain = |member: &&Member| !Endpoint::listed(member, Port::Client, &listed).has_tls;
    loaded.cluster.members.iter().find(is_plain).map(|member| &member.name)
}

fn at_port(member: &Member, port: u16) -> String {
    SocketAddr::new(member.address_for_clients().ip(), port).to_string()
}
