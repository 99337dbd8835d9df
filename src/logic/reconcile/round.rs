//! Each node's part in a round of the planner.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Assessment,
    address::{self, needs_restart_at_new_address},
    restore,
};
use crate::{
    cluster::{Address, Cluster, ClusterId, Member, MemberId, MemberName},
    logic::{
        plan::{Action, CaStage, Change, ChangeKind, Round, Scope},
        script::Task,
        steps::{
            Assignment, ExistingCluster, Role, SurveyedNode,
            members::{self, Host, departure},
            private_keys,
        },
        survey::{Facts, observation::KnownMember, records::Departure},
    },
};

/// Assigns a round's work to its nodes. Returns `None` if no member can send its request.
pub fn assignments(
    cluster: &Cluster,
    assessment: &Assessment,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    round: &Round,
) -> Option<BTreeMap<MemberName, Assignment>> {
    let change = &round.change;
    let replaces_cluster = change.kind == ChangeKind::Restore
        || change.kind.moves_to_tls()
        || change.kind.starts_over();
    if assessment.existing.is_none() && !replaces_cluster && !change.kind.is_firewall() {
        return None;
    }

    let shared = shared_assignment(cluster, assessment, surveys, round);
    if is_request(round) {
        let existing = assessment.existing.as_ref()?;
        let (host, host_id) = choose_host(cluster, existing, surveys, change)?;
        let request = request_tasks(&host, host_id, existing, surveys, change)?;
        return Some([(host.member.name.clone(), Assignment { request, ..shared })].into());
    }

    let mut assignments = BTreeMap::new();
    for index in &round.nodes {
        let name = &cluster.members.get(*index)?.name;
        let mut assignment = shared.clone();
        assignment.actions.retain(|action| change.applies(*action, *index));

        // These changes record no file version, which would mark the node as set up by quorate.
        let is_set_up = surveys.get(name).is_some_and(|node| node.facts.was_set_up());
        if change.kind.starts_over() || (change.kind.is_firewall() && !is_set_up) {
            assignment.file = None;
        }
        assignments.insert(name.clone(), assignment);
    }
    Some(assignments)
}

/// The assignment with all of the round's actions, from which each node's is derived.
fn shared_assignment(
    cluster: &Cluster,
    assessment: &Assessment,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    round: &Round,
) -> Assignment {
    let change = &round.change;

    let mut old_cas = BTreeSet::new();
    let mut old_client_cas = BTreeSet::new();
    if matches!(change.ca_stage, CaStage::AcceptBoth | CaStage::Replace)
        && let Some(existing) = &assessment.existing
    {
        let members = surveys.iter().filter(|(name, _)| member_id(existing, name).is_some());
        for tls in members.filter_map(|(_, node)| node.facts.tls()) {
            old_cas.extend(tls.other_cas.iter().map(String::as_str));
            old_client_cas.extend(tls.other_client_cas.iter().map(String::as_str));
        }
    }

    Assignment {
        old_cas: old_cas.into_iter().collect(),
        old_client_cas: old_client_cas.into_iter().collect(),
        second_addresses: address::second_addresses(cluster, surveys, change),
        file: records_file(round, assessment.request.scope).then(|| assessment.file.clone()),
        replaced: assessment.replaced.clone(),
        restore: restore::record(cluster, assessment, surveys, change),
        recovers_damaged_data: restore::recovers_damaged_data(assessment, change),
        run_unix: Some(assessment.now_unix),
        ..Assignment::new(change, round.actions.to_vec())
    }
}

fn is_request(round: &Round) -> bool {
    round.actions.iter().any(|action| action.is_request())
}

/// Whether the round's nodes record the version of the cluster file.
fn records_file(round: &Round, scope: Scope) -> bool {
    let kind = round.change.kind;

    // Nothing is recorded until a move to TLS is final: a rollback would return the nodes to a
    // setup that quorate does not manage.
    let is_undecided = kind.moves_to_tls() && kind != ChangeKind::FinishTlsMove;
    if is_undecided || kind == ChangeKind::RenewInPlace || scope == Scope::Database {
        return false;
    }

    let is_last = kind.rounds().last() == Some(&round.actions) && kind != ChangeKind::BackUp;
    // A round that replaces values records the file's version at once, because a later survey no
    // longer shows the old values.
    let replaces_values = is_request(round)
        || round
            .actions
            .iter()
            .any(|action| matches!(action, Action::ReplaceData | Action::Switch));
    is_last || replaces_values
}

/// The address of an entry of the member list, if it has one besides host names.
pub(super) fn listed_address(entry: &KnownMember) -> Option<Address> {
    entry.peer_urls.iter().find_map(|url| Address::in_url(url))
}

/// The address of an entry's machine, if that machine is not in the file.
pub(super) fn former_address(cluster: &Cluster, entry: &KnownMember) -> Option<Address> {
    listed_address(entry)
        .filter(|address| cluster.members.iter().all(|member| member.address != *address))
}

/// A member that has never started has no name, but its machine may have the keys already.
fn departure_of(cluster: &Cluster, id: ClusterId, entry: &KnownMember) -> Option<Departure> {
    let name = entry.name.parse().or_else(|_| format!("member-{}", entry.id).parse()).ok()?;
    Some(Departure { cluster: id, id: entry.id, name, address: former_address(cluster, entry)? })
}

/// The ID of the member whose data the node has.
fn member_id(existing: &ExistingCluster, node: &MemberName) -> Option<MemberId> {
    match existing.role(node) {
        Role::Member(id) => Some(id),
        _ => None,
    }
}

fn find_entry(existing: &ExistingCluster, id: MemberId) -> Option<&KnownMember> {
    existing.members.iter().flatten().find(|entry| entry.id == id)
}

/// The node that a request is about.
fn subject<'a>(cluster: &'a Cluster, change: &Change) -> Option<&'a Member> {
    cluster.members.get(*change.nodes.first()?)
}

/// A serving member that could send a request.
struct Candidate<'a> {
    host: Host<'a>,
    id: MemberId,
    /// The request is about this member or its node.
    is_subject: bool,
    /// A moving member is a poor choice: its new certificate may not cover its old address.
    is_moving: bool,
}

/// The serving member that sends a change's request, and its ID.
fn choose_host<'a>(
    cluster: &'a Cluster,
    existing: &ExistingCluster,
    surveys: &'a BTreeMap<MemberName, SurveyedNode>,
    change: &Change,
) -> Option<(Host<'a>, MemberId)> {
    let subject = subject(cluster, change);
    let candidates = cluster.members.iter().filter_map(|member| {
        let SurveyedNode { facts, inputs } = surveys.get(&member.name)?;
        let id = member_id(existing, &member.name)?;
        let entry = find_entry(existing, id)?;
        if !facts.running().is_some_and(|etcd| etcd.has_quorum() && etcd.id == id) {
            return None;
        }

        let address = listening_address(facts, entry).unwrap_or(member.address);
        Some(Candidate {
            host: Host { cluster, member, facts, inputs, address },
            id,
            is_subject: subject.is_some_and(|subject| subject.name == member.name)
                || change.about == Some(id),
            is_moving: needs_restart_at_new_address(member, facts, entry),
        })
    });

    // A single member can change its own address, but not leave.
    let moves = matches!(change.kind, ChangeKind::MoveAddress | ChangeKind::FreeAddress);
    let best = candidates
        .filter(|candidate| moves || !candidate.is_subject)
        .min_by_key(|candidate| (candidate.is_subject, candidate.is_moving))?;
    Some((best.host, best.id))
}

/// A member listens at its listed address until it has its new settings.
fn listening_address(facts: &Facts, entry: &KnownMember) -> Option<Address> {
    if !facts.is_foreign()
        && let Some(address) = facts.advertised_address()
    {
        return Some(address);
    }
    entry.client_urls.iter().find_map(|url| Address::in_url(url))
}

/// The tasks that send a change's request from `host`.
fn request_tasks(
    host: &Host<'_>,
    host_id: MemberId,
    existing: &ExistingCluster,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    change: &Change,
) -> Option<Vec<Task>> {
    let subject = subject(host.cluster, change);
    let task = match change.kind {
        ChangeKind::Remove => {
            return Some(removal_tasks(host, host_id, existing, surveys, change.about?));
        }
        ChangeKind::JoinAsLearner | ChangeKind::JoinAsVoter => members::add(host, subject?),
        ChangeKind::Promote => {
            let name = &subject?.name;
            members::promote(host, member_id(existing, name)?, name.as_str())
        }
        ChangeKind::MoveAddress => {
            let Member { name, address, .. } = subject?;
            members::update_peer_url(host, change.about?, name.as_str(), &address.peer_url())
        }
        ChangeKind::FreeAddress => {
            let id = change.about?;
            members::update_peer_url(host, id, &id.to_string(), &members::placeholder_url(id))
        }
        ChangeKind::Disarm => members::disarm(host),
        ChangeKind::ClearCorruptAlarm => members::clear_corrupt_alarm(host),
        // This request names no member, so the node builds the task like any other.
        ChangeKind::Compact => return Some(Vec::new()),
        _ => return None,
    };
    Some(vec![task])
}

/// The tasks that remove the member `id`, and clear its machine if that has left the file.
fn removal_tasks(
    host: &Host<'_>,
    host_id: MemberId,
    existing: &ExistingCluster,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    id: MemberId,
) -> Vec<Task> {
    let entry = find_entry(existing, id);
    let name = match entry {
        Some(entry) if !entry.name.is_empty() => entry.name.clone(),
        _ => format!("member {id}"),
    };

    let removal = members::remove(host, host_id, id, &name);
    let Some(leaving) = entry.and_then(|entry| departure_of(host.cluster, existing.id, entry))
    else {
        return vec![removal];
    };

    let staying = surveys
        .iter()
        .filter(|(name, _)| member_id(existing, name).is_some_and(|other| other != id));
    let on_members = staying.flat_map(|(_, node)| private_keys::in_use(&node.facts)).cloned();
    departure::around(removal, host, &leaving, &on_members.collect()).into()
}
