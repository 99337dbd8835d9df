//! The route on which a node sends its traffic to another member.

use std::net::IpAddr;

/// Defines the shell function `route OWN_ADDRESS PEER`, whose line [`Route::parse`] reads, and
/// `is_blocked_here PEER PORT`.
pub const FUNCTION: &str = include_str!("route.sh");

/// Whether a firewall's REJECT can cause this error of connect(2), in lower case. Each `reject-with`
/// has its own; "connection refused" also means a closed port, and does not count.
pub fn may_be_rejection(error: &str) -> bool {
    ["no route to host", "network is unreachable", "protocol not available", "permission denied"]
        .contains(&error)
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Route {
    /// The interface that has the member's address.
    own_device: String,
    /// The output of `ip route get`.
    pub line: String,
}

impl Route {
    /// Parses `PEER DEVICE OUTPUT`.
    pub fn parse(text: &str) -> Option<(IpAddr, Self)> {
        let mut fields = text.splitn(3, ' ');
        let peer = fields.next()?.parse().ok()?;
        let own_device = fields.next()?.to_owned();
        Some((peer, Self { own_device, line: fields.next()?.trim().to_owned() }))
    }

    fn field(&self, name: &str) -> Option<&str> {
        self.line.split(' ').skip_while(|word| *word != name).nth(1)
    }

    /// The address from which new connections leave.
    pub fn source(&self) -> Option<&str> {
        self.field("src")
    }

    /// Why the route may keep a connection from opening, worded to follow the node's name in a
    /// sentence.
    pub fn describe_misrouting(&self, peer: &str) -> Option<String> {
        let own_device = &self.own_device;
        let Some(device) = self.field("dev") else {
            return Some(format!("has no route to {peer}"));
        };
        // Routed networks put the address on the loopback interface.
        if device == own_device || own_device == "lo" {
            return None;
        }
        Some(format!("sends traffic for {peer} to {device}, but its address is on {own_device}"))
    }

    /// Why a peer may reject an open connection: etcd checks its source against the certificate.
    pub fn other_source(&self, address: IpAddr, peer: &str) -> Option<String> {
        let source = self.source().filter(|source| source.parse() != Ok(address))?;
        Some(format!("sends traffic for {peer} from {source}, not from {address}"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_route_another_interface_and_another_source_are_unusual() {
        for (line, expected) in [
            ("10.0.0.2 dev eth0 src 10.0.0.1 uid 0", None),
            ("10.0.0.2 via 10.0.0.254 dev eth0 src 10.0.0.1 uid 0", None),
            ("RTNETLINK answers: No route to host", Some("has no route to n2")),
            (
                "10.0.0.2 dev docker0 src 10.0.0.1",
                Some("sends traffic for n2 to docker0, but its address is on eth0"),
            ),
            (
                "10.0.0.2 dev eth0 src 10.0.0.9",
                Some("sends traffic for n2 from 10.0.0.9, not from 10.0.0.1"),
            ),
        ] {
            let (_, route) = Route::parse(&format!("10.0.0.2 eth0 {line}")).unwrap();
            let anomaly =
                route.describe_misrouting("n2").or(route.other_source([10, 0, 0, 1].into(), "n2"));
            assert_eq!(anomaly.as_deref(), expected);
        }
    }
}
