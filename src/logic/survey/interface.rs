//! A machine's addresses, with the network devices that have them.

use std::net::IpAddr;

/// How one address is configured.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Interface {
    pub device: String,
    pub prefix_len: u8,
    /// The kernel does not choose a deprecated address as the source of new connections. quorate
    /// marks a member's old address that way.
    pub is_deprecated: bool,
    /// IPv6's privacy extensions replace such an address daily, and at each boot.
    pub is_temporary: bool,
}

impl Interface {
    /// Parses `DEVICE ADDRESS/LENGTH FLAG…`.
    pub fn parse(fields: &[&str]) -> Option<(IpAddr, Self)> {
        let [device, address, flags @ ..] = fields else { return None };
        // The address of a point-to-point link has no length.
        let (address, length) = address.split_once('/').unwrap_or((address, ""));
        let address: IpAddr = address.parse().ok()?;
        let prefix_len = length.parse().unwrap_or(if address.is_ipv6() { 128 } else { 32 });
        let is_deprecated = flags.contains(&"deprecated");
        let is_temporary = flags.contains(&"temporary");
        Some((
            address,
            Self { device: (*device).to_owned(), prefix_len, is_deprecated, is_temporary },
        ))
    }
}
