//! A further name for the members' certificates.

use std::{fmt, net::IpAddr, str::FromStr};

/// The limits of a DNS name and of each of its labels, in characters (RFC 1035, 2.3.4).
const MAX_NAME_LEN: usize = 253;
const MAX_LABEL_LEN: usize = 63;

/// A name or address by which clients reach the members, such as a load balancer's.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ExtraName {
    /// In lower case. The first label can be `*`.
    Dns(String),
    Ip(IpAddr),
}

impl FromStr for ExtraName {
    /// The problem and its fix, as a clause.
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        if let Ok(ip) = text.parse() {
            return Ok(Self::Ip(ip));
        }
        let name = text.strip_suffix('.').unwrap_or(text).to_ascii_lowercase();
        let is_label = |label: &str| {
            (1..=MAX_LABEL_LEN).contains(&label.len())
                && label.chars().all(|c| c.is_ascii_alphanumeric() || c == '-')
                && label.trim_matches('-') == label
        };
        let mut labels = name.strip_prefix("*.").unwrap_or(&name).split('.');
        if name.contains([':', '/']) {
            Err("has a port, a scheme or a path; give only the host name or the IP address")
        } else if name.len() > MAX_NAME_LEN || !labels.clone().all(is_label) {
            Err("is not a host name; use letters, digits, '-' and '.', as in \"etcd.example.org\"")
        } else if labels.next_back().is_some_and(|last| last.chars().all(|c| c.is_ascii_digit())) {
            Err("is not an IP address; use one such as \"192.0.2.10\"")
        } else {
            Ok(Self::Dns(name))
        }
    }
}

impl fmt::Display for ExtraName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Dns(name) => name.fmt(f),
            Self::Ip(ip) => ip.fmt(f),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_what_a_certificate_can_name_is_accepted() {
        for (text, expected) in [
            ("Etcd.Example.org.", Ok("etcd.example.org")),
            ("*.etcd.test", Ok("*.etcd.test")),
            ("2001:DB8::1", Ok("2001:db8::1")),
            ("etcd.test:2379", Err("has a port")),
            ("https://etcd.test", Err("has a port")),
            ("192.0.2.300", Err("is not an IP address")),
            ("a.test,b.test", Err("is not a host name")),
            ("a.*.test", Err("is not a host name")),
            ("-a.test", Err("is not a host name")),
            ("", Err("is not a host name")),
        ] {
            match (text.parse::<ExtraName>(), expected) {
                (Ok(name), Ok(expected)) => assert_eq!(name.to_string(), expected),
                (Err(why), Err(expected)) => assert!(why.starts_with(expected), "{text}: {why}"),
                (found, _) => panic!("{text}: {found:?}"),
            }
        }
    }
}
