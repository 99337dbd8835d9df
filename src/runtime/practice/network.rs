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
    let args =
        ["-c", include_str!("network/conflict.sh"), "conflict.sh", &subnet.to_string(), bridge];
    command::run("sh", &args).ok()?.lines().next().map(str::to_owned)
}
