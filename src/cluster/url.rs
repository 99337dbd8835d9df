//! The parts of a URL in etcd's settings and member list.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};

/// A client, peer or metrics URL.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Url<'a> {
    pub(crate) has_tls: bool,
    /// Without the brackets of an IPv6 address.
    pub(crate) host: &'a str,
    pub(crate) port: u16,
}

impl<'a> Url<'a> {
    /// Parses an HTTP or HTTPS URL with a port. Returns `None` for anything else, such as a Unix
    /// socket.
    pub(crate) fn parse(text: &'a str) -> Option<Self> {
        let (scheme, rest) =
            text.split_once("://").filter(|(scheme, _)| scheme.starts_with("http"))?;
        let (host, port) = rest.trim_end_matches('/').rsplit_once(':')?;
        let has_tls = scheme == "https";
        let host = host.trim_matches(['[', ']']);
        Some(Self { has_tls, host, port: port.parse().ok()? })
    }

    pub(crate) fn ip(self) -> Option<IpAddr> {
        if self.host == "localhost" {
            Some(Ipv4Addr::LOCALHOST.into())
        } else {
            self.host.parse().ok()
        }
    }

    pub(crate) fn is_loopback(self) -> bool {
        self.ip().is_some_and(|ip| ip.is_loopback())
    }

    /// Whether a listener with this URL accepts connections to `address`.
    pub(crate) fn listens_on(self, address: SocketAddr) -> bool {
        let covers = |ip: IpAddr| ip == address.ip() || ip.is_unspecified();
        self.port == address.port() && self.ip().is_some_and(covers)
    }
}

/// The host of any `SCHEME://HOST:PORT`, even of one that [`Url::parse`] rejects for its scheme or
/// port. A setting that was written by hand still names its machine.
pub(crate) fn host_of(url: &str) -> Option<&str> {
    let (_, rest) = url.split_once("://")?;
    let (host, _) = rest.rsplit_once(':')?;
    Some(host.trim_matches(['[', ']']))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_with_a_wrong_scheme_or_port_still_has_a_host() {
        for url in ["HTTPS://n1:2380", "unixs://n1:2380", "https://n1:238000", "https://n1:2380 "] {
            assert_eq!((Url::parse(url), host_of(url)), (None, Some("n1")), "{url}");
        }
        assert_eq!(host_of("https://[fd00::1]:2380"), Some("fd00::1"));
        assert_eq!(host_of("https://n1"), None);
    }
}
