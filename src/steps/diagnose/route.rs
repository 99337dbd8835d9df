//! The route on which a node sends its traffic to another member.

use std::net::IpAddr;

/// Defines the shell function `route OWN_ADDRESS PEER`, whose line [`Route::parse`] reads.
pub const FUNCTION: &str = include_str!("route.sh");

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Route {
    /// The interface that has the member's address.
    own_device: String,
    /// The output of `ip route get`.
    pub line: String,
}

impl Route {
    /// Parses `PEER DEVICE OUTPUT`.
    #[must_use]
    pub fn parse(text: &str) -> Option<(IpAddr, Self)> {
        let mut fields = text.splitn(3, ' ');
        let (peer, own_device) = (fields.next()?.parse().ok()?, fields.next()?.to_owned());
        Some((peer, Self { own_device, line: fields.next()?.trim().to_owned() }))
    }

    /// Describes what is unusual about the route, as a predicate for the node's name.
    #[must_use]
    pub fn anomaly(&self, own: IpAddr, peer: &str) -> Option<String> {
        let field = |name| self.line.split(' ').skip_while(|word| *word != name).nth(1);
        match (field("dev"), field("src")) {
            (None, _) => Some(format!("has no route to {peer}")),
            (Some(device), _) if device != self.own_device => Some(format!(
                "sends traffic for {peer} to {device}, but its address is on {}",
                self.own_device
            )),
            (_, Some(source)) if source.parse() != Ok(own) => {
                Some(format!("sends traffic for {peer} from {source}, not from {own}"))
            }
            _ => None,
        }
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
            assert_eq!(route.anomaly([10, 0, 0, 1].into(), "n2").as_deref(), expected);
        }
    }
}
