//! Where a member takes requests. A cluster that quorate did not set up may have host names, other
//! ports, or no TLS.

use std::net::{IpAddr, SocketAddr};

use crate::{
    cluster::{Address, CLIENT_PORT, Member, PEER_PORT, url::Url},
    logic::survey::{listed_name::entry_called, observation::KnownMember},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Port {
    Client,
    Peer,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Endpoint {
    pub has_tls: bool,
    /// As the member's own node dials it: a loopback address works only from there.
    pub address: SocketAddr,
    /// The name in the certificate, if the URL has one instead of an address.
    pub name: Option<String>,
}

impl Endpoint {
    /// The endpoint of a member that quorate has set up.
    pub fn standard(member: &Member, port: Port) -> Self {
        let number = if port == Port::Client { CLIENT_PORT } else { PEER_PORT };
        Self { has_tls: true, address: SocketAddr::new(member.address.ip(), number), name: None }
    }

    /// The endpoint that the member list names. The address is the cluster file's.
    pub fn listed(member: &Member, port: Port, list: &[KnownMember]) -> Self {
        let standard = Self::standard(member, port);
        let Some(entry) = entry_of(member, list) else { return standard };
        let urls = if port == Port::Client { &entry.client_urls } else { &entry.peer_urls };
        let urls = urls.iter().filter_map(|url| Url::parse(url));
        let Some(url) = urls.min_by_key(|url| (url.is_loopback(), !url.has_tls)) else {
            // A `cluster.lock` from an older version has only the peer URLs.
            let has_tls = !entry.peer_urls.iter().any(|url| url.starts_with("http:"));
            return Self { has_tls, ..standard };
        };

        let ip = url.ip().filter(IpAddr::is_loopback).unwrap_or(member.address.ip());
        // A member has a name below `.invalid` while it swaps its address with another one.
        let is_name = url.host.parse::<IpAddr>().is_err() && !url.host.ends_with(".invalid");
        let name = is_name.then(|| url.host.to_owned());
        Self { has_tls: url.has_tls, address: SocketAddr::new(ip, url.port), name }
    }

    /// Moves the endpoint to the address at which an imported member listens, if it has another one.
    #[must_use]
    pub fn at_listener(mut self, listener: Option<&IpAddr>) -> Self {
        if let Some(ip) = listener
            && !self.address.ip().is_loopback()
        {
            self.address.set_ip(*ip);
        }
        self
    }
}

/// Finds the member's entry in etcd's member list, by address or else by name.
fn entry_of<'a>(member: &Member, list: &'a [KnownMember]) -> Option<&'a KnownMember> {
    let has_address = |entry: &&KnownMember| {
        entry.peer_urls.iter().any(|url| Address::in_url(url) == Some(member.address))
    };
    list.iter().find(has_address).or_else(|| entry_called(&member.name, list))
}

/// Whether the `listed` members are known to use TLS on no port.
pub fn is_all_plain(listed: &[KnownMember]) -> bool {
    let mut urls =
        listed.iter().flat_map(|member| member.client_urls.iter().chain(&member.peer_urls));
    !listed.is_empty() && urls.all(|url| url.starts_with("http:"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cluster::{MemberId, file::tests::lab};

    #[test]
    fn an_endpoint_has_the_listed_scheme_port_and_name_at_the_members_address() {
        let member = &lab().members[0];
        let ip = member.address;
        for (peer, clients, expected) in [
            ("https://a.test:2380", "", format!("true {ip}:2379 None")),
            ("http://a.test:2380", "", format!("false {ip}:2379 None")),
            ("http://a.test:2380", "http://0.0.0.0:4001", format!("false {ip}:4001 None")),
            ("http://a.test:2380", "https://b.test:1", format!("true {ip}:1 Some(\"b.test\")")),
            ("https://a.test:2380", "http://[::1]:2379", "false [::1]:2379 None".to_owned()),
            (
                "https://a:2380",
                "http://127.0.0.1:1 https://192.0.2.9:2",
                format!("true {ip}:2 None"),
            ),
        ] {
            let entry = KnownMember {
                id: MemberId(1),
                name: format!("{}.test", member.name).to_uppercase(),
                peer_urls: vec![peer.to_owned()],
                client_urls: clients.split_whitespace().map(str::to_owned).collect(),
                learner: false,
            };
            let Endpoint { has_tls, address, name } =
                Endpoint::listed(member, Port::Client, &[entry]);
            assert_eq!(format!("{has_tls} {address} {name:?}"), expected);
        }
    }
}
