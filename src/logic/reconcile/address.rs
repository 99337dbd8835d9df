//! Helpers for members whose address has changed in the cluster file.

use crate::{
    cluster::{Address, Cluster, Member, PEER_PORT},
    event::{Step, observation::KnownMember},
    logic::{
        script::{Script, Task, task_name},
        steps::configure::env_file,
        survey::{CONNECT, Facts},
    },
};

/// The second address's lifetime in seconds. The kernel removes it then, even if quorate was
/// killed.
const ADDRESS_LIFETIME_SECS: u32 = 3600;

/// The address at which peers still dial a member that has moved.
pub fn old_address(member: &Member, facts: &Facts) -> Option<Address> {
    facts
        .advertised_address()
        .or_else(|| env_file::address(facts))
        .filter(|old| *old != member.address)
}

/// Whether the member list has a member's new address, while its etcd still listens on the old one.
pub fn needs_restart_at_new_address(member: &Member, facts: &Facts, listed: &KnownMember) -> bool {
    let is_listed = listed.peer_urls.contains(&member.address.peer_url());
    is_listed && facts.process.is_some() && old_address(member, facts).is_some()
}

/// A task that gives a node its old address back.
pub fn second_address(cluster: &Cluster, old: Address) -> Task {
    let probe = format!(
        "ip -o addr show | grep -qF ' {old}/' || {{ echo '{old} is not an address of this node'; exit 1; }}\n"
    );
    let change = Script::builder()
        .var("old", old)
        .var("bits", if old.ip().is_ipv6() { 128 } else { 32 })
        .var("peer_port", PEER_PORT)
        .var("lifetime", ADDRESS_LIFETIME_SECS)
        .args(cluster.members.iter().map(|member| member.address))
        .include(CONNECT)
        .include(include_str!("second_address.sh"));
    Task::new(
        Step::Configure,
        task_name::SECOND_ADDRESS,
        &format!("Add its old address {old} for an hour"),
        Script::new(probe),
        change.build(),
    )
}
