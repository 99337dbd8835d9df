//! Serving members whose data differs from a quorum's. The planner treats that data as damaged.

use std::collections::BTreeMap;

use crate::{
    cluster::{Cluster, MemberId, MemberName},
    logic::{
        findings::{Diagnosis, Key, found, values},
        steps::{
            SurveyedNode,
            verify::{data::Comparison, stall::Position},
        },
        survey::MemberAnswer,
    },
};

/// Compares the hashes of the existing cluster's members.
pub(super) fn compare(surveys: &BTreeMap<MemberName, SurveyedNode>) -> Comparison<'_> {
    let existing = surveys.values().find_map(|node| node.inputs.existing.as_deref());
    let hashes = surveys.iter().filter_map(|(name, node)| {
        let (_, cluster) = node.facts.owner()?;
        (cluster == existing?.id).then_some((name, *node.facts.queries.data_hash.found()?))
    });
    let members = existing.and_then(|existing| existing.members.as_ref());
    let positions = surveys
        .iter()
        .filter_map(|(name, node)| Some((name, Position::of(node.facts.running()?)?)));
    Comparison::new(hashes, members.map_or(surveys.len(), Vec::len)).with_positions(positions)
}

pub(super) fn position(etcd: &MemberAnswer) -> Option<Position> {
    Some(Position { index: etcd.raft_index?, revision: etcd.revision? })
}

/// The members whose data hash differs from the one that a quorum shares.
pub fn outvoted(surveys: &BTreeMap<MemberName, SurveyedNode>) -> Vec<&MemberName> {
    compare(surveys).outvoted()
}

/// The members with the hash that a quorum shares, and with the highest revision among those.
pub(super) fn agreeing(surveys: &BTreeMap<MemberName, SurveyedNode>) -> Vec<MemberId> {
    let names = compare(surveys).majority();
    let members = || names.iter().filter_map(|name| surveys.get(*name)?.facts.running());
    let revision = members().filter_map(|etcd| etcd.revision).max();
    let newest = members().filter(|etcd| revision.is_some() && etcd.revision == revision);
    newest.map(|etcd| etcd.id).collect()
}

/// The finding for a member that etcd's corruption check keeps down, while the running members
/// differ too. Its data must not be replaced, because the fresh copy could come from the corrupt one.
pub(super) fn corrupt_peer(
    cluster: &Cluster,
    surveys: &BTreeMap<MemberName, SurveyedNode>,
) -> Option<Diagnosis> {
    let mut inspections = surveys.iter().map(|(name, node)| (name, &node.facts.queries.inspection));
    let (node, inspection) = inspections.find(|(_, seen)| seen.has_failed_corruption_check())?;
    let comparison = compare(surveys);
    let differs = comparison.finding()?;

    let is_named = |address| inspection.differing_peers.contains(address);
    let peers = cluster.members.iter().filter(|member| is_named(&member.address));
    match peers.map(|member| &member.name).collect::<Vec<_>>()[..] {
        [peer] if comparison.includes(peer) && !comparison.majority().contains(&peer) => {
            Some(found(Key::CORRUPT_PEER, Some(node), values!(peer = peer)))
        }
        _ => comparison.majority().is_empty().then_some(differs),
    }
}
