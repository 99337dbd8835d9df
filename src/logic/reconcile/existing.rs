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
    logic::{
        plan::{Change, ChangeKind, Plan},
        run_view::table::predicted,
        steps::{
            ExistingCluster, Role, SurveyedNode,
            configure::{env_file, kept},
        },
        survey::{
            Facts, MemberAnswer, facts::Data, observation::KnownMember, records::RestoreRecord,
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
        let id = existing_cluster_id(cluster, surveys, known)?;
        let members = serving_member(surveys, id)
            .map(|etcd| etcd.members.clone())
            .or_else(|| members_awaiting_join(surveys, id));

        let mut roles = BTreeMap::new();
        let mut kept = BTreeMap::new();
        for member in &cluster.members {
            let mut id_in_data = None;
            if let Some(node) = surveys.get(&member.name)
                && let Some((member_id, cluster_id)) = node.facts.owner()
                && cluster_id == id
            {
                id_in_data = Some(member_id);
                kept.extend(kept::for_new_members(member, &node.facts));
            }
            roles
                .insert(member.name.clone(), role(member, id_in_data, members.as_deref(), surveys));
        }
        Some(Self { id, members, roles, kept })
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
            apply_to_member_list(&mut members, cluster, change);
        }

        // Members get their names from the file.
        for (name, role) in &self.roles {
            if let Some(entry) = members.iter_mut().find(|entry| Role::Member(entry.id) == *role) {
                entry.name = name.to_string();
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
        let has_node = |id: MemberId| self.roles.values().any(|role| role.entry() == Some(id));
        self.members.iter().flatten().filter(move |member| !has_node(member.id))
    }
}

/// Chooses the file's cluster among those whose data the nodes have.
fn existing_cluster_id(
    cluster: &Cluster,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    known: Option<ClusterId>,
) -> Option<ClusterId> {
    let mut members_by_cluster: BTreeMap<ClusterId, Vec<MemberId>> = BTreeMap::new();
    for (member, cluster) in surveys.values().filter_map(|node| node.facts.owner()) {
        members_by_cluster.entry(cluster).or_default().push(member);
    }

    // A cluster that was restored from a snapshot has another ID than before.
    let restored = RestoreRecord::latest(cluster, surveys, known)
        .filter(|record| record.is_current(cluster, surveys));
    if let Some(id) = restored.map(|record| record.cluster).or(known)
        && members_by_cluster.contains_key(&id)
    {
        return Some(id);
    }

    let calculated = Identity::predict(cluster).cluster;
    let serves = |id| serving_member(surveys, id).is_some();
    members_by_cluster
        .iter()
        .filter(|(id, members)| **id == calculated || is_majority(members, cluster))
        .max_by_key(|(id, members)| (serves(**id), **id == calculated, members.len()))
        .map(|(id, _)| *id)
}

/// When Debian's package starts etcd, it creates a one-member cluster with the same IDs on every
/// machine. Requiring distinct member IDs keeps those from counting as a majority.
fn is_majority(ids: &[MemberId], cluster: &Cluster) -> bool {
    let are_distinct = ids.iter().collect::<BTreeSet<_>>().len() == ids.len();
    ids.len() > cluster.members.len() / 2 && are_distinct
}

fn apply_to_member_list(members: &mut Vec<KnownMember>, cluster: &Cluster, change: &Change) {
    let id = change.about.unwrap_or(MemberId::NONE);
    let nodes = change.nodes.iter().filter_map(|index| cluster.members.get(*index));
    let nodes: Vec<_> = nodes.map(|member| (member.name.clone(), member.address, id)).collect();
    let new_entries = predicted(&nodes);

    match change.kind {
        ChangeKind::Remove => members.retain(|entry| Some(entry.id) != change.about),
        ChangeKind::MoveAddress | ChangeKind::FinishJoin => {
            for new in new_entries {
                members.retain(|entry| entry.id != new.id && entry.peer_urls != new.peer_urls);
                members.push(new);
            }
        }
        ChangeKind::JoinAsLearner | ChangeKind::JoinAsVoter => members.extend(new_entries),
        _ => {}
    }
}

/// All members that responded, those on surveyed nodes first.
pub(super) fn responding_members(
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> impl Iterator<Item = &MemberAnswer> {
    let local = surveys.values().filter_map(|node| node.facts.running());
    local.chain(surveys.values().flat_map(|node| node.facts.queries.remote_members.items()))
}

/// Finds a member of the given cluster that answered a consistent read.
pub(super) fn serving_member(
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    id: ClusterId,
) -> Option<&MemberAnswer> {
    responding_members(surveys).find(|etcd| etcd.cluster == id && etcd.has_quorum())
}

/// The member list of that cluster, if its quorum depends on a member that was added and has never
/// run.
fn members_awaiting_join(
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    id: ClusterId,
) -> Option<Vec<KnownMember>> {
    let nodes = surveys.values().map(|node| &node.facts);
    nodes
        .filter(|facts| facts.owner().is_some_and(|(_, cluster)| cluster == id))
        .filter_map(Facts::local_member_list)
        .find(|members| needs_unstarted_voter(members, surveys, id))
        .cloned()
}

/// Whether the quorum of `members` depends on a voter that has never run.
fn needs_unstarted_voter(
    members: &[KnownMember],
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    cluster: ClusterId,
) -> bool {
    let voters = members.iter().filter(|member| !member.learner);
    let needed = quorum(voters.clone().count());
    let (new, started): (Vec<_>, Vec<_>) = voters.partition(|member| member.name.is_empty());
    let up = started.iter().filter(|member| is_running(surveys, member.id, cluster)).count();

    let too_few_started = (1..needed).contains(&started.len());
    let too_few_up = (1..needed).contains(&up);
    too_few_started || (too_few_up && up + new.len() >= needed)
}

fn is_running(
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    member: MemberId,
    cluster: ClusterId,
) -> bool {
    let lists_members = surveys.values().any(|node| {
        node.facts.owner() == Some((member, cluster)) && node.facts.local_member_list().is_some()
    });
    lists_members || responding_members(surveys).any(|etcd| etcd.id == member)
}

fn role(
    member: &Member,
    id_in_data: Option<MemberId>,
    members: Option<&[KnownMember]>,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> Role {
    let Some(members) = members else { return id_in_data.map_or(Role::NonMember, Role::Member) };
    let url = member.address.peer_url();
    let Some(node) = surveys.get(&member.name) else {
        // The node is unreachable, so only its address can identify the member.
        let listed = members.iter().find(|entry| entry.peer_urls.contains(&url));
        return listed.map_or(Role::NonMember, |entry| Role::Member(entry.id));
    };
    if let Some(id) = id_in_data.filter(|id| members.iter().any(|member| member.id == *id)) {
        return Role::Member(id);
    }

    // An entry belongs to the node that has its ID, whatever its address is.
    let taken = |id: MemberId| {
        surveys.values().filter_map(|node| node.facts.owner()).any(|(member, _)| member == id)
    };
    let is_here = |entry: &KnownMember| {
        entry.peer_urls.contains(&url) || is_named_in_settings(entry, member, &node.facts)
    };
    let here = members.iter().find(|entry| is_here(entry) && !taken(entry.id));
    match (here, id_in_data) {
        (Some(entry), _) if entry.name.is_empty() => Role::Joining(entry.id),
        (Some(entry), _) => Role::Lost(entry.id),
        (None, Some(id)) => Role::Removed(id),
        (None, None) => Role::NonMember,
    }
}

/// An entry with a host name has no address to compare, but the node's settings still name its
/// member.
fn is_named_in_settings(entry: &KnownMember, member: &Member, facts: &Facts) -> bool {
    entry.name == member.name.as_str()
        && entry.peer_urls.iter().all(|url| Address::in_url(url).is_none())
        && env_file::has_joined(member, facts)
}
