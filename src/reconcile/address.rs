//! Helpers for members whose address has changed in the cluster file.

use crate::{
    cluster::{Address, Cluster, Member, PEER_PORT},
    event::{Step, observation::KnownMember},
    script::{Script, Task},
    steps::configure::env_file,
    survey::Facts,
};

/// The second address's lifetime in seconds. The kernel removes it then, even if quorate was
/// killed.
const ADDRESS_LIFETIME_SECS: u32 = 3600;

/// The address at which peers still dial a member that has moved.
#[must_use]
pub fn old_address(member: &Member, facts: &Facts) -> Option<Address> {
    facts
        .advertised_address()
        .or_else(|| env_file::address(facts))
        .filter(|old| *old != member.address)
}

/// Whether the member list has a member's new address, while its etcd still listens on the old one.
#[must_use]
pub fn needs_restart_at_new_address(member: &Member, facts: &Facts, listed: &KnownMember) -> bool {
    let is_listed = listed.peer_urls.contains(&member.address.peer_url());
    is_listed && facts.process.is_some() && old_address(member, facts).is_some()
}

/// A task that gives a node its old address back.
#[must_use]
pub fn second_address(cluster: &Cluster, old: Address) -> Task {
    let peers: Vec<_> = cluster.members.iter().map(|m| m.address.to_string()).collect();
    let probe = format!(
        "ip -o addr show | grep -qF ' {old}/' || {{ echo '{old} is not an address of this node'; exit 1; }}\n"
    );
    let bits = if old.ip().is_ipv6() { 128 } else { 32 };
    let change = format!(
        "# Whoever has the address says so, even behind a firewall.\n\
         ip neigh flush to {old} >/dev/null 2>&1\n\
         said=$(timeout 2 bash -c 'exec 3<>/dev/tcp/{old}/{PEER_PORT} && echo open' 2>&1)\n\
         case \"$said $(ip neigh show to {old})\" in\n\
         \x20 *open* | *refused* | *lladdr*) echo 'another machine has {old} now'; exit 1 ;;\n\
         esac\n\
         for peer in {peers}; do\n\
         \x20 dev=$(ip -o route get \"$peer\" | sed -n 's/.* dev \\([^ ]*\\).*/\\1/p')\n\
         \x20 [ \"$dev\" = lo ] || break\n\
         done\n\
         ip addr add {old}/{bits} dev \"$dev\" valid_lft {ADDRESS_LIFETIME_SECS} preferred_lft 0\n",
        peers = peers.join(" "),
    );
    Task::new(
        Step::Configure,
        "second-address",
        &format!("Add its old address {old} for an hour"),
        Script::new(probe),
        Script::new(change),
    )
}
