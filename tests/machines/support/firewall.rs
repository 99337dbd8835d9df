//! Packet filters on a machine.

use super::lab::{Lab, wait_until};

/// nftables rules for a machine's incoming traffic. Removed when dropped.
pub(crate) struct Firewall<'a> {
    lab: &'a Lab,
    node: &'a str,
}

impl<'a> Firewall<'a> {
    pub(crate) fn new(lab: &'a Lab, node: &'a str, rules: &[&str]) -> Self {
        let firewall = Self { lab, node };
        firewall.nft("add table inet truth");
        firewall.nft("add chain inet truth in { type filter hook input priority 0; }");
        for rule in rules {
            firewall.nft(&format!("add rule inet truth in iifname host0 {rule}"));
        }
        firewall
    }

    /// Drops all IPv4 packets between the machine and `others`, an address or a subnet.
    pub(crate) fn cut(lab: &'a Lab, node: &'a str, others: &str) -> Self {
        let firewall = Self::new(lab, node, &[&format!("ip saddr {others} drop")]);
        firewall.nft("add chain inet truth out { type filter hook output priority 0; }");
        firewall.nft(&format!("add rule inet truth out oifname host0 ip daddr {others} drop"));
        firewall
    }

    fn nft(&self, command: &str) {
        self.lab.in_network_of(self.node, &["nft", command]);
    }
}

impl Drop for Firewall<'_> {
    fn drop(&mut self) {
        self.nft("delete table inet truth");
    }
}

/// Enables the node's firewalld, and waits until it takes commands.
pub(crate) fn start_firewalld(lab: &Lab, node: &str) {
    lab.run_on(node, "systemctl enable --now firewalld\n");
    await_firewalld(lab, node);
}

pub(crate) fn await_firewalld(lab: &Lab, node: &str) {
    let is_running = || lab.try_run_on(node, "firewall-cmd --state\n").status.success();
    wait_until("firewalld runs", is_running);
}
