//! Each node's part in a round of the planner.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Assessment,
    address::{self, needs_restart_at_new_address},
    restore,
};
use crate::{
    cluster::{Address, Cluster, Login, Member, MemberName},
    event::observation::KnownMember,
    logic::{
        plan::{Action, CaStage, Change, ChangeKind, Round, Scope},
        script::Task,
        steps::{
            Assignment, Role, SurveyedNode,
            members::{self, Host},
        },
    },
};

/// Assigns a round's work to its nodes. Returns `None` if no member can send its request.
pub fn assignments(
    cluster: &Cluster,
    assessment: &Assessment,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    round: &Round,
) -> Option<BTreeMap<MemberName, Assignment>> {
    let existing = assessment.existing.as_ref();
    let change = &round.change;
    let replaces_cluster = change.kind == ChangeKind::Restore
        || change.kind.moves_to_tls()
        || change.kind.starts_over();
    if existing.is_none() && !replaces_cluster && !change.kind.is_firewall() {
        return None;
    }
    let members = surveys
        .iter()
        .filter(|(name, _)| existing.is_some_and(|e| matches!(e.role(name), Role::Member(_))));
    let tls = members.filter_map(|(_, node)| node.facts.tls.as_ref());
    let tls = tls.filter(|_| matches!(change.ca_stage, CaStage::AcceptBoth | CaStage::Replace));
    let old_cas: BTreeSet<_> =
        tls.clone().flat_map(|tls| &tls.other_cas).map(String::as_str).collect();
    let old_client_cas: BTreeSet<_> =
        tls.flat_map(|tls| &tls.other_client_cas).map(String::as_str).collect();
    let is_last =
        change.kind.rounds().last() == Some(&round.actions) && change.kind != ChangeKind::BackUp;
    let is_request = round.actions.iter().any(|action| action.is_request());
    // A round that replaces values records the file's version at once, because a later survey no
    // longer shows the old values.
    let replaces = is_request
        || round
            .actions
            .iter()
            .any(|action| matches!(action, Action::ReplaceData | Action::Switch));
    // Nothing is recorded until a move to TLS is final: a rollback would return the nodes to a
    // setup that quorate does not manage.
    let is_undecided = change.kind.moves_to_tls() && change.kind != ChangeKind::FinishTlsMove;
    let records_file =
        (is_last || replaces) && !is_undecided && assessment.request.scope != Scope::Database;
    let assignment = |actions| Assignment {
        old_cas: old_cas.iter().copied().collect(),
        old_client_cas: old_client_cas.iter().copied().collect(),
        second_addresses: address::second_addresses(cluster, surveys, change),
        file: records_file.then(|| assessment.file.clone()),
        replaced: assessment.replaced.clone(),
        restore: restore::record(cluster, assessment, surveys, change),
        recovers_damaged_data: restore::recovers_damaged_data(assessment, change),
        run_unix: Some(assessment.now_unix),
        ..Assignment::new(change, actions)
    };
    if is_request {
        let (host, tasks) = request(cluster, assessment, surveys, change)?;
        return Some(
            [(host, Assignment { request: tasks, ..assignment(round.actions.to_vec()) })].into(),
        );
    }
    let part = |index: &usize| {
        let actions =
            round.actions.iter().copied().filter(|action| change.applies(*action, *index));
        let name = &cluster.members.get(*index)?.name;
        let mut node_assignment = assignment(actions.collect());
        // These changes record no file version, which would mark the node as set up by quorate.
        let is_set_up = surveys.get(name).is_some_and(|node| node.facts.was_set_up());
        if change.kind.starts_over() || change.kind.is_firewall() && !is_set_up {
            node_assignment.file = None;
        }
        Some((name.clone(), node_assignment))
    };
    round.nodes.iter().map(part).collect()
}

/// The member that an entry of the member list describes, if it has ever run and its machine is not
/// in the file.
pub(super) fn former_member(cluster: &Cluster, entry: &KnownMember) -> Option<Member> {
    let address = entry.peer_urls.iter().find_map(|url| Address::in_url(url))?;
    let name = entry.name.parse().ok()?;
    let is_outside = cluster.members.iter().all(|member| member.address != address);
    is_outside.then(|| Member { name, address, login: Login::default(), ssh_host: None })
}

/// The tasks that send a change's request, and the node where they run.
fn request(
    cluster: &Cluster,
    assessment: &Assessment,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
    change: &Change,
) -> Option<(MemberName, Vec<Task>)> {
    let existing = assessment.existing.as_ref()?;
    let listed = |id| existing.members.iter().flatten().find(|known| known.id == id);
    let id_of = |name: &MemberName| match existing.role(name) {
        Role::Member(id) => Some(id),
        _ => None,
    };
    let subject = change.nodes.first().and_then(|index| cluster.members.get(*index));
    let is_subject = |name: &MemberName| {
        subject.is_some_and(|subject| subject.name == *name)
            || change.about.is_some_and(|id| id_of(name) == Some(id))
    };
    let hosts = cluster.members.iter().filter_map(|member| {
        let (SurveyedNode { facts, inputs }, id) =
            (surveys.get(&member.name)?, id_of(&member.name)?);
        let serves = facts.running.as_ref().is_some_and(|etcd| etcd.quorum && etcd.id == id);
        // A member listens at its listed address until it has its new settings.
        let listed = listed(id)?;
        let address = facts.advertised_address().filter(|_| !facts.is_foreign());
        let address = address.or(listed.client_urls.iter().find_map(|url| Address::in_url(url)));
        let address = address.unwrap_or(member.address);
        // A moving member is the last choice: its new certificate may not cover its old address.
        let last = needs_restart_at_new_address(member, facts, listed);
        serves.then_some((Host { cluster, member, facts, inputs, address }, id, last))
    });
    // A single member can change its own address, but not leave.
    let moves = matches!(change.kind, ChangeKind::MoveAddress | ChangeKind::FreeAddress);
    let hosts = hosts.filter(|(host, ..)| moves || !is_subject(&host.member.name));
    let (host, host_id, _) =
        hosts.min_by_key(|(host, _, last)| (is_subject(&host.member.name), *last))?;
    let task = match change.kind {
        ChangeKind::Remove => {
            let id = change.about?;
            let name = listed(id).map(|known| known.name.clone()).filter(|name| !name.is_empty());
            let name = name.unwrap_or_else(|| format!("member {id}"));
            let former = listed(id).and_then(|entry| former_member(cluster, entry));
            let disable = former.map(|former| members::disable(former, id, existing.id));
            let tasks = [members::remove(&host, host_id, id, &name)].into_iter().chain(disable);
            return Some((host.member.name.clone(), tasks.collect()));
        }
        ChangeKind::JoinAsLearner | ChangeKind::JoinAsVoter => members::add(&host, subject?),
        ChangeKind::Promote => {
            members::promote(&host, id_of(&subject?.name)?, subject?.name.as_str())
        }
        ChangeKind::MoveAddress => members::update_peer_url(
            &host,
            change.about?,
            subject?.name.as_str(),
            &subject?.address.peer_url(),
        ),
        ChangeKind::FreeAddress => {
            let id = change.about?;
            members::update_peer_url(&host, id, &id.to_string(), &members::placeholder_url(id))
        }
        ChangeKind::Disarm => members::disarm(&host),
        ChangeKind::ClearCorruptAlarm => members::clear_corrupt_alarm(&host),
        // This request names no member, so the node builds the task like any other.
        ChangeKind::Compact => return Some((host.member.name.clone(), Vec::new())),
        _ => return None,
    };
    Some((host.member.name.clone(), vec![task]))
}
