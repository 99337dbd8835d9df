//! Finds a `client_address` on a network from which the firewalls admit no client.

use std::net::IpAddr;

use crate::{
    cluster::{Cluster, firewall::Network},
    logic::findings::{Diagnosis, Key, found, values},
};

/// Addresses that share this many leading bits count as neighbors. The real prefix is known only on
/// the nodes.
const NEIGHBOR_BITS_V4: u32 = 16;
const NEIGHBOR_BITS_V6: u32 = 48;
/// Addresses that share this many count as being in one subnet.
const SUBNET_BITS_V4: u32 = 24;
const SUBNET_BITS_V6: u32 = 64;

/// A machine on both networks connects to each from its address there. So a rule for its address
/// on the peer network no longer admits it. Clients elsewhere come through a router, and keep their
/// addresses.
pub fn finding(cluster: &Cluster) -> Option<Diagnosis> {
    let clients = &cluster.firewall.as_ref()?.clients;
    if clients.is_empty() {
        return None;
    }

    let mut members = cluster.members.iter();
    let address = members.find_map(|member| {
        let client_address = member.client_address?;
        let is_left_behind = |client: &Network| {
            is_only_on_peer_network(*client, member.address.ip(), client_address.ip())
        };
        clients.iter().all(is_left_behind).then_some(client_address)
    })?;
    Some(found(Key::CLIENT_NETWORK_CLOSED, None, values!(address = address)))
}

fn is_only_on_peer_network(
    client: Network,
    member_address: IpAddr,
    client_address: IpAddr,
) -> bool {
    let shared = shared_bits(client.first_address(), member_address);
    let needed = if member_address.is_ipv6() { NEIGHBOR_BITS_V6 } else { NEIGHBOR_BITS_V4 };
    let is_neighbor = shared >= needed || client.contains(member_address);

    let subnet_bits = if client_address.is_ipv6() { SUBNET_BITS_V6 } else { SUBNET_BITS_V4 };
    is_neighbor
        && !client.contains(client_address)
        && shared_bits(client.first_address(), client_address) < shared.min(subnet_bits)
}

fn shared_bits(one: IpAddr, other: IpAddr) -> u32 {
    match (one, other) {
        (IpAddr::V4(one), IpAddr::V4(other)) => (one.to_bits() ^ other.to_bits()).leading_zeros(),
        (IpAddr::V6(one), IpAddr::V6(other)) => (one.to_bits() ^ other.to_bits()).leading_zeros(),
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_clients_on_the_peer_network_are_left_behind() {
        for (clients, is_closed) in [
            ("'10.0.0.9'", true),
            ("'10.0.0.0/24'", true),
            ("'10.0.0.9', '10.0.7.9'", false),
            ("'10.0.0.0/16'", false),
            ("'192.0.2.9'", false),
            ("", false),
        ] {
            let text = format!(
                "version = 1\nname = 'a'\ntoken = 't'\ntls = {{ ca = 'ca', cert = 'cert', key = 'key' }}\n\
                 firewall = {{ clients = [{clients}] }}\n\
                 members = [{{ name = 'n1', address = '10.0.0.1', client_address = '10.0.7.1' }}]\n"
            );
            let cluster = Cluster::parse(&text, "/lab".as_ref(), None).unwrap();
            assert_eq!(finding(&cluster).is_some(), is_closed, "{clients}");
        }
    }
}
