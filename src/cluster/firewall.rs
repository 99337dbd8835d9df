//! `[firewall]`: who may connect besides the members.

use std::{collections::BTreeSet, fmt, net::IpAddr, str::FromStr};

use ipnet::IpNet;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FirewallPolicy {
    /// These may connect to the client port.
    pub clients: BTreeSet<Network>,
    /// These may connect to the metrics port only.
    pub metrics: BTreeSet<Network>,
}

/// One address or a subnet, spelled as firewalld and ufw list it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Network(IpNet);

/// The message continues a sentence such as `the client "10.0.0" `.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NetworkError {
    #[error("is not an IP address or a subnet; use one such as \"10.0.5.7\" or \"10.0.5.0/24\"")]
    Invalid,
    #[error("is ambiguous; use \"{}\" for the machine, or \"{}\" for its subnet", .0.addr(), .0.trunc())]
    HostBits(IpNet),
}

impl Network {
    #[must_use]
    pub fn contains(self, address: IpAddr) -> bool {
        self.0.contains(&address)
    }

    pub(crate) fn first_address(self) -> IpAddr {
        self.0.network()
    }

    /// Whether any address is in both.
    #[must_use]
    pub fn overlaps(self, other: Self) -> bool {
        self.covers(other) || other.covers(self)
    }

    /// Whether every address of `other` is in this network.
    #[must_use]
    pub fn covers(self, other: Self) -> bool {
        self.0.contains(&other.0)
    }

    /// The addresses that are in both.
    #[must_use]
    pub fn shared_with(self, other: Self) -> Option<Self> {
        self.overlaps(other).then(|| if self.covers(other) { other } else { self })
    }

    #[must_use]
    pub fn is_ipv6(self) -> bool {
        self.0.addr().is_ipv6()
    }

    /// Parses a firewall's source, in which "10.0.5.7/24" means the whole subnet.
    #[must_use]
    pub fn around(text: &str) -> Option<Self> {
        match text.parse() {
            Err(NetworkError::HostBits(net)) => Some(Self(net.trunc())),
            parsed => parsed.ok(),
        }
    }
}

impl From<IpAddr> for Network {
    fn from(address: IpAddr) -> Self {
        Self(address.into())
    }
}

impl FromStr for Network {
    type Err = NetworkError;

    fn from_str(text: &str) -> Result<Self, NetworkError> {
        // Unlike `IpNet`, `IpAddr` refuses leading zeros, which other programs read as octal.
        let (address, _) = text.split_once('/').unwrap_or((text, ""));
        let address: IpAddr = address.parse().map_err(|_| NetworkError::Invalid)?;
        if !text.contains('/') {
            return Ok(address.into());
        }
        let net: IpNet = text.parse().map_err(|_| NetworkError::Invalid)?;
        if net == net.trunc() { Ok(Self(net)) } else { Err(NetworkError::HostBits(net)) }
    }
}

impl fmt::Display for Network {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let is_host = self.0.prefix_len() == self.0.max_prefix_len();
        if is_host { self.0.addr().fmt(f) } else { self.0.fmt(f) }
    }
}
