//! The existing cluster, if there is one, and which member each node is.
//!
//! IDs calculated from the file are valid only while the membership has never changed. Otherwise,
//! the cluster's member list decides, and nodes are matched by the member ID in their data.

use std::{
    collections::{BTreeMap, BTreeSet},
    path::Path,
};

use crate::{
    cluster::{Address, Cluster, ClusterId, Identity, Member, MemberId, MemberName, quorum},
    event::{observation::KnownMember, table::predicted},
    logic::{
        plan::{ChangeKind, Plan},
        steps::{
            ExistingCluster, Role, SurveyedNode,
            configure::{env_file, kept},
        },
        survey::{
            Facts,
            facts::{Data, RunningEtcd},
            records::RestoreRecord,
        },
    },
};

impl ExistingCluster {
    /// Finds the cluster that the nodes belong to; `None` if there is none, or only a foreign one.
    /// The `known` ID wins even if few of the nodes have it.
    pub fn detect(
        cluster: &Cluster,
        surveys: &BTreeMap<MemberName, SurveyedNode>,
        known: Option<ClusterId>,
    ) -> Option<Self> {
        let mut members_by_cluster: BTreeMap<ClusterId, Vec<MemberId>> = BTreeMap::new();
        for (member, cluster) in surveys.values().filter_map(|node| node.facts.owner()) {
            members_by_cluster.entry(cluster).or_default().push(member);
        }
        // When Debian's package starts etcd, it creates a one-member cluster with the same IDs on
        // every machine. Requiring distinct member IDs keeps those from counting as a majority.
        let are_distinct =
            |ids: &Vec<MemberId>| ids.iter().collect::<BTreeSet<_>>().len() == ids.len();
        let is_majority =
            |ids: &Vec<MemberId>| ids.len() > cluster.members.len() / 2 && are_distinct(ids);
        // A cluster that was restored from a snapshot has another ID than before.
        let restored = RestoreRecord::latest(cluster, surveys, known);
        let restored = restored.filter(|record| record.is_current(cluster, surveys));
        let known = restored
            .map(|record| record.cluster)
            .or(known)
            .filter(|id| members_by_cluster.contains_key(id));
        let calculated = Identity::predict(cluster).cluster;
        let serves = |id| serving_member(surveys, id).is_some();
        let id = members_by_cluster
            .iter()
            .filter(|(id, ids)| match known {
                Some(known) => **id == known,
                None => **id == calculated || is_majority(ids),
            })
            .max_by_key(|(id, ids)| (serves(**id), **id == calculated, ids.len()))
            .map(|(id, _)| *id)?;
        let members = serving_member(surveys, id)
            .map(|etcd| etcd.members.clone())
            .or_else(|| members_awaiting_join(surveys, id));
        let role = |m: &Member| {
            let owner = surveys
                .get(&m.name)
                .and_then(|node| node.facts.owner())
                .filter(|(_, of)| *of == id);
            (m.name.clone(), role(m, owner.map(|(member, _)| member), members.as_deref(), surveys))
        };
        let roles = cluster.members.iter().map(role).collect();
        let kept = cluster.members.iter().filter_map(|member| {
            let facts = &surveys.get(&member.name)?.facts;
            facts.owner().filter(|(_, of)| *of == id).map(|_| kept::for_new_members(member, facts))
        });
        Some(Self { id, members, roles, kept: kept.flatten().collect() })
    }

    /// The member list after all changes. New members have no ID yet: it is [`MemberId::NONE`].
    pub fn members_after(&self, cluster: &Cluster, plan: &Plan) -> Option<Vec<KnownMember>> {
        if plan.has(ChangeKind::Restore) || plan.has(ChangeKind::FinishTlsMove) {
            let new = cluster.members.iter().map(|m| (m.name.clone(), m.address, MemberId::NONE));
            return Some(predicted(&new.collect::<Vec<_>>()));
        }
        let mut members =
            self.members.clone().or_else(|| self.members_after_recovery(cluster, plan))?;
        for change in &plan.changes {
            let id = change.about.unwrap_or(MemberId::NONE);
            let of_file = change.nodes.iter().filter_map(|index| cluster.members.get(*index));
            let of_file: Vec<_> = of_file.map(|m| (m.name.clone(), m.address, id)).collect();
            let of_file = predicted(&of_file);
            match change.kind {
                ChangeKind::Remove => members.retain(|known| Some(known.id) != change.about),
                ChangeKind::MoveAddress | ChangeKind::FinishJoin => {
                    for new in of_file {
                        members
                            .retain(|known| known.id != new.id && known.peer_urls != new.peer_urls);
                        members.push(new);
                    }
                }
                ChangeKind::JoinAsLearner | ChangeKind::JoinAsVoter => members.extend(of_file),
                _ => {}
            }
        }
        // Members get their names from the file.
        for (name, role) in &self.roles {
            let entry = members.iter_mut().find(|known| Role::Member(known.id) == *role);
            if let Some(known) = entry {
                known.name = name.to_string();
            }
        }
        Some(members)
    }

    fn members_after_recovery(&self, cluster: &Cluster, plan: &Plan) -> Option<Vec<KnownMember>> {
        let member = cluster.members.get(plan.survivor()?)?;
        let id = self.role(&member.name).entry()?;
        Some(predicted(&[(member.name.clone(), member.address, id)]))
    }

    /// Where a node has its data, if that is not the directory in the cluster file.
    pub fn other_data_dir<'a>(&self, facts: &'a Facts) -> Option<&'a Path> {
        let elsewhere = facts.elsewhere.as_ref()?;
        let is_ours = matches!(elsewhere.data, Data::Member(_, cluster) if cluster == self.id);
        is_ours.then_some(&elsewhere.dir)
    }

    /// The members that are not in the cluster file.
    pub fn extra_members(&self) -> impl Iterator<Item = &KnownMember> {
        let known = |id: MemberId| self.roles.values().any(|role| role.entry() == Some(id));
        self.members.iter().flatten().filter(move |member| !known(member.id))
    }
}

/// All members that responded, those on surveyed nodes first.
pub(super) fn responding_members(
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> impl Iterator<Item = &RunningEtcd> {
    let local = surveys.values().filter_map(|node| node.facts.running.as_ref());
    local.chain(surveys.values().flat_map(|node| &node.facts.remote_members))
}

/// Finds a member of the given cluster that answered a consistent read.
pub(super) fn serving_member(
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    id: ClusterId,
) -> Option<&RunningEtcd> {
    responding_members(surveys).find(|etcd| etcd.cluster == id && etcd.quorum)
}

/// The members that a node's etcd lists, with or without a quorum.
pub(super) fn local_member_list(facts: &Facts) -> Option<&Vec<KnownMember>> {
    let listed = facts.running.as_ref().map(|etcd| &etcd.members).filter(|list| !list.is_empty());
    listed.or(facts.peer_members.as_ref())
}

/// The member list of that cluster, if its quorum depends on a member that was added and has never
/// run.
fn members_awaiting_join(
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    id: ClusterId,
) -> Option<Vec<KnownMember>> {
    let nodes = || {
        surveys
            .values()
            .map(|node| &node.facts)
            .filter(|f| f.owner().is_some_and(|(_, cluster)| cluster == id))
    };
    let runs = |member: &&KnownMember| {
        nodes().any(|facts| {
            facts.owner() == Some((member.id, id)) && local_member_list(facts).is_some()
        }) || responding_members(surveys).any(|etcd| etcd.id == member.id)
    };
    let waits = |members: &&Vec<KnownMember>| {
        let voters = members.iter().filter(|member| !member.learner);
        let needed = quorum(voters.clone().count());
        let (new, started): (Vec<_>, Vec<_>) = voters.partition(|member| member.name.is_empty());
        let up = started.iter().copied().filter(runs).count();
        (1..needed).contains(&started.len())
            || (1..needed).contains(&up) && up + new.len() >= needed
    };
    nodes().filter_map(local_member_list).find(waits).cloned()
}

fn role(
    member: &Member,
    id_in_data: Option<MemberId>,
    members: Option<&[KnownMember]>,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> Role {
    let Some(members) = members else { return id_in_data.map_or(Role::NonMember, Role::Member) };
    let url = member.address.peer_url();
    if !surveys.contains_key(&member.name) {
        // The node is unreachable, so only its address can identify the member.
        let listed = members.iter().find(|entry| entry.peer_urls.contains(&url));
        return listed.map_or(Role::NonMember, |entry| Role::Member(entry.id));
    }
    if let Some(id) = id_in_data.filter(|id| members.iter().any(|member| member.id == *id)) {
        return Role::Member(id);
    }
    // An entry belongs to the node that has its ID, whatever its address is.
    let taken = |id: MemberId| {
        surveys.values().filter_map(|node| node.facts.owner()).any(|(member, _)| member == id)
    };
    // An entry with a host name has no address to compare, but the node's settings still name its
    // member.
    let facts = surveys.get(&member.name).map(|node| &node.facts);
    let was_here = |entry: &KnownMember| {
        entry.name == member.name.as_str()
            && entry.peer_urls.iter().all(|url| Address::in_url(url).is_none())
            && facts.is_some_and(|facts| env_file::has_joined(member, facts))
    };
    let is_here = |entry: &KnownMember| entry.peer_urls.contains(&url) || was_here(entry);
    let here = members.iter().find(|entry| is_here(entry) && !taken(entry.id));
    match (here, id_in_data) {
        (Some(entry), _) if entry.name.is_empty() => Role::Joining(entry.id),
        (Some(entry), _) => Role::Lost(entry.id),
        (None, Some(id)) => Role::Removed(id),
        (None, None) => Role::NonMember,
    }
}
