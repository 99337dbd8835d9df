//! Finds the machines to which the member list does not lead: those that have moved, and those of
//! members that were added, but have never started.

use itertools::Itertools;

use super::{
    Node, NodeSurvey,
    discover::MAX_MEMBERS,
    members::{ListedCluster, owner},
};
use crate::{
    cluster::{Address, Member, MemberName, url::host_of},
    logic::survey::{observation::KnownMember, service::Service},
};

/// Logs in to a machine that the member list does not lead to, and surveys it. Returns the member
/// with its login, and the jump host if that was needed.
pub(super) type Examine<'a> =
    dyn FnMut(MemberName, &str) -> Option<(Member, Option<String>, NodeSurvey)> + 'a;

/// A member publishes its client URLs itself, so they follow a move that its peer URL has missed.
pub(super) fn follow_moves(nodes: &mut [Node], examine: &mut Examine<'_>) {
    for node in nodes {
        let is_new = |url: &&String| {
            Address::in_url(url)
                .is_some_and(|new| new != node.member.address && !new.ip().is_loopback())
        };
        if node.survey.is_err()
            && !node.may_be_up
            && let Some(url) = node.listed.client_urls.iter().find(is_new)
            && let Some((member, jump, survey)) = examine(node.member.name.clone(), url)
            && owner(&survey.facts).is_some_and(|(id, _)| id == node.listed.id)
        {
            (node.member, node.jump, node.survey) = (member, jump, Ok(survey));
        }

        let Ok(NodeSurvey { facts, .. }) = &node.survey else { continue };
        let has = |address: &Address| facts.addresses.contains(&address.ip());
        if !has(&node.member.address)
            && let Some(address) = facts.advertised_address().filter(has)
        {
            node.member.ssh_host =
                Some(node.member.host()).filter(|host| *host != address.to_string());
            node.member.address = address;
        }
    }
}

/// The machines that wait to join. The listed URL may be wrong, so those that the members' own
/// settings name beside the listed members are tried first.
pub(super) fn unstarted(
    cluster: &ListedCluster,
    nodes: &[Node],
    examine: &mut Examine<'_>,
) -> Vec<Node> {
    let (added, started): (Vec<_>, Vec<_>) =
        cluster.members.iter().partition(|entry| entry.name.is_empty());
    let is_started = |name: &str, url: &str| {
        started.iter().any(|entry| entry.name == name || entry.has_peer_url(url))
    };
    let first_members = nodes.iter().filter_map(service).flat_map(Service::initial_members);
    let mut urls: Vec<_> =
        first_members.filter(|(name, url)| !is_started(name, url)).map(|(_, url)| url).collect();
    urls.extend(added.iter().filter_map(|entry| entry.peer_urls.first()).map(String::as_str));

    let mut found: Vec<Node> = Vec::new();
    for url in urls.into_iter().unique().take(MAX_MEMBERS) {
        let waiting =
            added.iter().filter(|entry| found.iter().all(|node| node.listed.id != entry.id));
        let Some(entry) = waiting.max_by_key(|entry| entry.has_peer_url(url)) else { break };
        let Some(host) = host_of(url).and_then(MemberName::derive) else { continue };
        let Some((member, jump, survey)) = examine(host, url) else { continue };
        let Some(unit) = survey.facts.queries.service.found() else { continue };

        let is_member = unit.owner().is_some_and(|(id, _)| started.iter().any(|one| one.id == id));
        let means_to_join = unit.initial_members().any(|(name, url)| is_started(name, url));
        if means_to_join && !is_member {
            let is_free = |name: &MemberName| {
                nodes.iter().chain(&found).all(|other| other.member.name != *name)
            };
            let name =
                MemberName::derive(unit.name()).filter(is_free).unwrap_or(member.name.clone());
            found.push(Node {
                listed: KnownMember::clone(entry),
                member: Member { name, ..member },
                jump,
                survey: Ok(survey),
                stopped: None,
                may_be_up: false,
            });
        }
    }
    found
}

fn service(node: &Node) -> Option<&Service> {
    node.survey.as_ref().ok()?.facts.queries.service.found()
}
