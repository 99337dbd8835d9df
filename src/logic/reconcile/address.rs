//! Helpers for members whose address has changed in the cluster file.

use std::collections::BTreeMap;

use crate::{
    cluster::{Address, Cluster, Member, MemberName, PEER_PORT},
    logic::{
        plan::{Change, ChangeKind},
        script::{Script, Step, Task, task_name},
        steps::{Assignment, NodeContext, SurveyedNode, configure::env_file},
        survey::{CONNECT, Facts, observation::KnownMember},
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

/// The old and the new address of each member that has its old one back, or gets it in `change`.
pub(super) fn second_addresses(
    cluster: &Cluster,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    change: &Change,
) -> Vec<(Address, Address)> {
    let anchor =
        if change.kind == ChangeKind::BringBackAddress { change.nodes.first() } else { None };
    let members = cluster.members.iter().enumerate().filter_map(|(index, member)| {
        let facts = &surveys.get(&member.name)?.facts;
        let old = old_address(member, facts)?;
        let is_lent =
            facts.interfaces.get(&old.ip()).is_some_and(|interface| interface.is_deprecated);
        (is_lent || anchor == Some(&index)).then_some((old, member.address))
    });
    members.collect()
}

/// The tasks that let a node reach the second addresses of other members, which may be in a subnet
/// that nothing routes any more.
pub(super) fn routes<'a>(
    assignment: &'a Assignment,
    node: &'a NodeContext<'_>,
) -> impl Iterator<Item = Task> {
    let others = assignment
        .second_addresses
        .iter()
        .filter(|(old, new)| ![*old, *new].contains(&node.member.address));
    others.map(|(old, new)| {
        let functions = Script::builder()
            .var("old", old)
            .var("new", new)
            .var("lifetime", ADDRESS_LIFETIME_SECS)
            .include(include_str!("route_to_old_address.sh"));
        let probe =
            functions.clone().line(r#"is_routed || { echo "no route leads to $old"; exit 1; }"#);
        let name = task_name::with_target(task_name::ROUTE, old);
        let title = format!("Route {old} to {new} for an hour");
        Task::new(Step::Start, &name, &title, probe.build(), functions.line("add_route").build())
    })
}
