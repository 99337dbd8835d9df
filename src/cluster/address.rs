//! The IP address on which peers and clients reach a member.

use std::{fmt, net::IpAddr, str::FromStr};

use serde::{Deserialize, Serialize};

use super::{CLIENT_PORT, PEER_PORT, character, url::host_of};

/// An IP address of a member.
///
/// Host names are not allowed: etcd binds its listeners to the address, and rejects a name
/// ("expected IP in URL for binding").
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Address(IpAddr);

/// An invalid member address. The message follows the words "the address ".
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    #[error("is empty; use an IP address such as 192.0.2.32")]
    Empty,
    /// A host name.
    #[error("{0:?} is a name; etcd needs an IP address to listen on")]
    Name(String),
    /// The address and the port run together, a typo from the original lab. `address` and `port`
    /// are the likely split.
    #[error("{text:?} is not an IP address; is the ':' missing in {address}:{port}?")]
    MissingColon { text: String, address: IpAddr, port: u16 },
    /// An address with its port.
    #[error("{text:?} has a port; write only {address}, quorate adds etcd's ports")]
    HasPort { text: String, address: IpAddr },
    /// An address that no peer can connect to: unspecified, multicast, or loopback among remote
    /// members.
    #[error("{0} cannot be reached from other machines")]
    NotCallable(IpAddr),
    #[error("{0:?} is not an IP address; {fix}", fix = suggest_fix(.0))]
    Malformed(String),
}

impl Address {
    #[must_use]
    pub fn ip(self) -> IpAddr {
        self.0
    }

    /// Extracts the address from a member's URL, unless other machines cannot reach it.
    pub(crate) fn in_url(url: &str) -> Option<Self> {
        let address: Self = host_of(url)?.parse().ok()?;
        (!address.0.is_loopback()).then_some(address)
    }

    /// Returns `https://ADDRESS:2379`.
    #[must_use]
    pub fn client_url(self) -> String {
        format!("https://{}", self.client())
    }

    /// Returns `https://ADDRESS:2380`.
    #[must_use]
    pub fn peer_url(self) -> String {
        format!("https://{}", self.with_port(PEER_PORT))
    }

    /// Returns `ADDRESS:2379`, with an IPv6 address in brackets.
    #[must_use]
    pub fn client(self) -> String {
        self.with_port(CLIENT_PORT)
    }

    /// The address as the host of a URL: an IPv6 address is in brackets.
    #[must_use]
    pub fn url_host(self) -> String {
        if self.0.is_ipv6() { format!("[{self}]") } else { self.to_string() }
    }

    /// Returns `ADDRESS:PORT`, with an IPv6 address in brackets.
    #[must_use]
    pub fn with_port(self, port: u16) -> String {
        std::net::SocketAddr::new(self.0, port).to_string()
    }
}

impl FromStr for Address {
    type Err = AddressError;

    fn from_str(text: &str) -> Result<Self, AddressError> {
        if text.is_empty() {
            return Err(AddressError::Empty);
        }
        let bare = text.strip_prefix('[').and_then(|t| t.strip_suffix(']')).unwrap_or(text);
        match bare.parse::<IpAddr>() {
            Ok(ip) if ip.is_unspecified() || ip.is_multicast() => {
                Err(AddressError::NotCallable(ip))
            }
            Ok(ip) => Ok(Self(ip)),
            Err(_) => Err(classify_error(text)),
        }
    }
}

/// Finds a loopback address among remote ones. A cluster that is all on loopback is valid.
pub(crate) fn stray_loopback(addresses: impl Iterator<Item = Address>) -> Option<Address> {
    let (local, remote): (Vec<_>, Vec<_>) = addresses.partition(|a| a.0.is_loopback());
    if remote.is_empty() { None } else { local.first().copied() }
}

/// Lists the parts to remove from `text`, if an address remains without them.
fn suggest_fix(text: &str) -> String {
    let mut extras = Vec::new();
    let visible: String = text.chars().filter(char::is_ascii_graphic).collect();
    if let Some(ch) = text.chars().find(|c| !c.is_ascii_graphic()) {
        extras.push(format!("the {}", character::name(ch)));
    }

    let mut rest = visible.as_str();
    for mark in ["://", "@"] {
        if let Some((prefix, host)) = rest.split_once(mark) {
            extras.push(format!("\"{prefix}{mark}\""));
            rest = host;
        }
    }
    let (host, suffix) = split_suffix(rest);
    if !suffix.is_empty() {
        extras.push(format!("{suffix:?}"));
    }

    let mut address = host.trim_matches(['[', ']']).parse::<IpAddr>().ok();
    if address.is_none() {
        extras.push("the leading zeros".to_owned());
        address = parse_padded_ipv4(host);
    }

    match address {
        Some(address) if !extras.is_empty() => {
            format!("remove {} to get {address}", extras.join(" and "))
        }
        _ => "use one such as 192.0.2.32 or 2001:db8::32".to_owned(),
    }
}

/// Splits `text` before its port, path or trailing punctuation.
fn split_suffix(text: &str) -> (&str, &str) {
    let end = text.find('/').unwrap_or(text.trim_end_matches(['.', ',', ';']).len());
    let has_port = text[..end].parse::<std::net::SocketAddr>().is_ok();
    match text[..end].rfind(':') {
        Some(colon) if has_port => text.split_at(colon),
        _ => text.split_at(end),
    }
}

/// Parses an address such as `192.000.002.032`, which the standard library rejects.
fn parse_padded_ipv4(text: &str) -> Option<IpAddr> {
    let octets: Option<Vec<u8>> = text.split('.').map(|octet| octet.parse().ok()).collect();
    <[u8; 4]>::try_from(octets?).ok().map(IpAddr::from)
}

fn classify_error(text: &str) -> AddressError {
    let owned = text.to_owned();
    if let Ok(socket) = text.parse::<std::net::SocketAddr>() {
        return AddressError::HasPort { text: owned, address: socket.ip() };
    }
    for port in [PEER_PORT, CLIENT_PORT] {
        let head = text.strip_suffix(&port.to_string());
        if let Some(address) = head.and_then(|h| h.parse::<IpAddr>().ok()) {
            return AddressError::MissingColon { text: owned, address, port };
        }
    }

    let has_letters = text.chars().any(|c| c.is_ascii_alphabetic());
    let name_like = text.chars().all(|c| c.is_ascii_alphanumeric() || matches!(c, '-' | '.' | '_'));
    if has_letters && name_like {
        AddressError::Name(owned)
    } else {
        AddressError::Malformed(owned)
    }
}

impl TryFrom<String> for Address {
    type Error = AddressError;

    fn try_from(text: String) -> Result<Self, AddressError> {
        text.parse()
    }
}

impl From<Address> for String {
    fn from(address: Address) -> Self {
        address.to_string()
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.0.to_string())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_name_the_problem_and_the_fix() {
        let cases = [
            ("", "is empty; use an IP address such as 192.0.2.32"),
            (
                "141.22.30.352380",
                "\"141.22.30.352380\" is not an IP address; is the ':' missing in \
                 141.22.30.35:2380?",
            ),
            (
                "10.0.0.1:2380",
                "\"10.0.0.1:2380\" has a port; write only 10.0.0.1, quorate adds etcd's ports",
            ),
            ("node-1", "\"node-1\" is a name; etcd needs an IP address to listen on"),
            ("0.0.0.0", "0.0.0.0 cannot be reached from other machines"),
            (
                "10.0.0.300",
                "\"10.0.0.300\" is not an IP address; use one such as 192.0.2.32 or 2001:db8::32",
            ),
        ];
        for (text, want) in cases {
            assert_eq!(text.parse::<Address>().unwrap_err().to_string(), want, "{text:?}");
        }
    }

    #[test]
    fn an_ipv6_address_has_brackets_in_urls_only() {
        for text in ["2001:db8::32", "[2001:db8::32]"] {
            let address: Address = text.parse().unwrap();
            assert_eq!(address.to_string(), "2001:db8::32");
            assert_eq!(address.peer_url(), "https://[2001:db8::32]:2380");
        }
    }
}
