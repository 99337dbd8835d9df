//! The members of a cluster that answers no consistent read, from its settings and its data.

use super::Node;
use crate::{
    cluster::{ClusterId, EtcdVersion, MemberId},
    logic::survey::{Facts, MemberAnswer, observation::KnownMember, service::Service},
};

/// The cluster according to the first machine.
pub struct ListedCluster {
    pub cluster: ClusterId,
    /// The first machine's member.
    pub id: MemberId,
    pub version: Option<EtcdVersion>,
    pub members: Vec<KnownMember>,
    pub has_quorum: bool,
    /// The Raft index at which a quorum has confirmed the members.
    pub index: Option<u64>,
}

impl From<&MemberAnswer> for ListedCluster {
    fn from(answer: &MemberAnswer) -> Self {
        Self {
            cluster: answer.cluster,
            id: answer.id,
            version: Some(answer.version),
            members: answer.members.clone(),
            has_quorum: answer.has_quorum(),
            index: answer.raft_index.filter(|_| answer.has_quorum()),
        }
    }
}

/// What the node's etcd reports. If it lists no members, those that it was first started with count,
/// whose IDs are unknown until [`identify`].
pub(super) fn first_list(facts: &Facts) -> Option<ListedCluster> {
    if let Some(running) = facts.running().filter(|running| !running.members.is_empty()) {
        return Some(running.into());
    }

    let process = facts.process.as_ref()?;
    let (id, cluster) = owner(facts)?;
    let own_name = process.setting("ETCD_NAME").unwrap_or("default");
    let mut members: Vec<KnownMember> = Vec::new();
    for (name, url) in
        process.urls("ETCD_INITIAL_CLUSTER").filter_map(|entry| entry.split_once('='))
    {
        match members.iter_mut().find(|member| member.name == name) {
            Some(member) => member.peer_urls.push(url.to_owned()),
            None => members.push(KnownMember {
                id: if name == own_name { id } else { MemberId::NONE },
                name: name.to_owned(),
                peer_urls: vec![url.to_owned()],
                client_urls: Vec::new(),
                learner: false,
            }),
        }
    }

    // A member may name only itself, whatever the size of its cluster, or have been renamed since.
    // Then its database tells.
    if members.len() < 2 || members.iter().all(|member| member.id != id) {
        members = facts.queries.service.found()?.stored_members.clone()?;
    }
    let version = facts.running_version();
    let is_listed = members.iter().any(|member| member.id == id);
    is_listed.then_some(ListedCluster {
        cluster,
        id,
        version,
        members,
        has_quorum: false,
        index: None,
    })
}

/// Without a cluster file, the survey finds data only in the default directory.
pub(super) fn owner(facts: &Facts) -> Option<(MemberId, ClusterId)> {
    facts.queries.service.found().and_then(Service::owner).or(facts.owner())
}

/// Whether a node's etcd can be the listed member.
pub(super) fn matches(listed: &KnownMember, cluster: ClusterId, facts: &Facts) -> bool {
    owner(facts).is_none_or(|(id, of)| of == cluster && [id, MemberId::NONE].contains(&listed.id))
}

/// Completes a list from [`first_list`]. Returns `None` if a member's ID stays unknown.
pub(super) fn identify(running: &mut ListedCluster, nodes: &mut [Node]) -> Option<()> {
    let is_incomplete =
        |entry: &KnownMember| entry.client_urls.is_empty() && !entry.name.is_empty();
    for node in nodes.iter_mut().filter(|node| is_incomplete(&node.listed)) {
        let facts = &node.survey.as_ref().ok()?.facts;
        let advertised = facts.process.iter().flat_map(|p| p.urls("ETCD_ADVERTISE_CLIENT_URLS"));
        node.listed.client_urls = advertised.map(str::to_owned).collect();
        node.listed.id = owner(facts)?.0;
        let entry =
            running.members.iter_mut().find(|entry| entry.peer_urls == node.listed.peer_urls)?;
        entry.clone_from(&node.listed);
    }
    Some(())
}
