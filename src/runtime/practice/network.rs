//! The machines' network: a dedicated bridge without routing, NAT or firewall rules.

pub(super) mod holder;

use std::net::Ipv4Addr;

use super::{command, error::Error, lab_dir::LabDir};
use crate::base::platform;

pub(super) fn bridge_name(lab_dir: &LabDir) -> String {
    format!("qrt-{}", lab_dir.tag())
}

/// Creates the bridge if needed, and gives it the first address of the subnet. Without root, the
/// bridge is in a network namespace, which the calling thread enters for good.
pub(super) fn up(lab_dir: &LabDir, subnet: Ipv4Addr) -> Result<(), Error> {
    if lab_dir.is_rootless() {
        holder::enter(lab_dir)?;
    }
    let bridge = &bridge_name(lab_dir);
    if let Some(interface) = conflicting_interface(subnet, bridge) {
        return Err(Error::SubnetTaken { subnet, interface });
    }
    if !exists(bridge) {
        ip(&["link", "add", bridge, "type", "bridge"])?;
    }
    let address = format!("{}/24", host(subnet, 1));
    ip(&["address", "replace", &address, "dev", bridge])?;
    ip(&["link", "set", bridge, "up"])?;
    // On this bridge only, retry ARP ten times a second instead of once, to reach a booting machine
    // sooner (arp(7), retrans_time_ms).
    let retransmit_path = format!("/proc/sys/net/ipv4/neigh/{bridge}/retrans_time_ms");
    let _ = std::fs::write(retransmit_path, "100");
    Ok(())
}

/// Removes the bridge, its address and its route.
pub(super) fn down(lab_dir: &LabDir) -> Result<(), Error> {
    if lab_dir.is_rootless() { holder::stop(lab_dir) } else { remove_link(&bridge_name(lab_dir)) }
}

/// Removes an interface if it exists.
pub(super) fn remove_link(name: &str) -> Result<(), Error> {
    if !exists(name) {
        return Ok(());
    }
    // This races with the kernel, which removes the link of a machine that has exited.
    ip(&["link", "delete", name]).or_else(|e| if exists(name) { Err(e) } else { Ok(()) })
}

pub(super) fn exists(link: &str) -> bool {
    platform::containers().is_ok_and(|linux| linux.has_interface(link))
}

fn ip(args: &[&str]) -> Result<(), Error> {
    command::run("ip", args).map(drop)
}

/// Returns the address of host `number` in the subnet.
pub(super) fn host(subnet: Ipv4Addr, number: u8) -> Ipv4Addr {
    let [a, b, c, _] = subnet.octets();
    Ipv4Addr::new(a, b, c, number)
}

/// Returns an interface other than `bridge` with a route that overlaps the subnet.
pub(super) fn conflicting_interface(subnet: Ipv4Addr, bridge: &str) -> Option<String> {
    let routes = command::run("ip", &["-4", "-o", "route", "show", "table", "all"]).ok()?;
    find_conflict(&routes, subnet, bridge)
}

fn find_conflict(routes: &str, subnet: Ipv4Addr, bridge: &str) -> Option<String> {
    let end = host(subnet, 255).to_bits();
    routes.lines().find_map(|line| {
        let fields: Vec<_> = line.split_whitespace().collect();
        let kinds = ["local", "broadcast", "unicast", "blackhole", "unreachable", "prohibit"];
        let target = fields.iter().find(|w| !kinds.contains(w))?;
        let (net, length) = target.split_once('/').unwrap_or((target, "32"));
        let first = net.parse::<Ipv4Addr>().ok()?.to_bits();
        let length: u32 = length.parse().ok()?;
        // Default routes do not conflict, and neither do the two halves that VPNs install.
        if length < 8 {
            return None;
        }
        let last = first | u32::MAX.checked_shr(length).unwrap_or(0);
        let device = fields.iter().skip_while(|w| **w != "dev").nth(1).copied();
        let device = device.unwrap_or("a route without an interface");
        let disjoint = last < subnet.to_bits() || first > end;
        (!disjoint && device != bridge).then(|| device.to_owned())
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_overlapping_route_is_a_conflict() {
        let routes = "\
default via 192.0.2.1 dev eth0 \n\
0.0.0.0/1 dev tun0 \n\
198.18.0.0/16 dev clash proto kernel scope link src 198.18.0.1 \n\
198.19.30.7 dev wg0 scope link \n\
10.9.8.0/24 dev qrt-1 proto kernel scope link src 10.9.8.1 \n\
broadcast 10.9.7.255 dev eth1 table local proto kernel scope link \n";
        let cases = [
            ("198.18.30.0", Some("clash")),
            ("198.19.30.0", Some("wg0")),
            ("198.19.31.0", None),
            ("10.9.8.0", None),
            ("10.9.7.0", Some("eth1")),
        ];
        for (subnet, want) in cases {
            let subnet = subnet.parse().unwrap();
            assert_eq!(find_conflict(routes, subnet, "qrt-1").as_deref(), want, "{subnet}");
        }
    }
}
