//! CA rotation without downtime: all members accept both CAs, then change their certificates, then
//! drop the old CA. etcd reads its CA file only at startup, so each member restarts twice.

use super::{
    change::{Change, ChangeKind},
    differences::{NextChange, leader_last},
    observed::{CertificateState, InstallSource, MemberEntry, MemberReport, Node, Trust},
    rules::Rule,
    situation::{Situation, voters},
};
use crate::cluster::quorum;

/// The stage of a CA rotation, which determines a node's certificate files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum CaStage {
    /// Trust both CAs, and keep the old certificate while it is valid. This also applies with one
    /// CA, while a member would refuse the names in the new certificates.
    AcceptBoth,
    /// Trust both CAs, and use the new certificate.
    Replace,
    /// Trust only the new CA.
    #[default]
    OnlyNew,
    /// The rotation has to wait for `up`, so the node keeps its certificate files.
    Keep,
}

/// The stage that all members have to reach next.
pub(super) fn stage(situation: Situation<'_>, members: &[MemberEntry]) -> CaStage {
    if situation.is_restricted() {
        return CaStage::AcceptBoth;
    }
    if is_complete(situation) || !situation.rules.has(Rule::AcceptNewCaFirst) {
        return CaStage::OnlyNew;
    }
    if !enough_can_get_new_ca(situation, members) {
        return CaStage::AcceptBoth;
    }

    let nodes = || members.iter().filter_map(|member| situation.node(situation.data_of(member)?.0));
    if !nodes().all(|node| node.runs_with_new_ca || situation.is_locked_out(node)) {
        CaStage::AcceptBoth
    } else if nodes().any(|node| node.certificate == CertificateState::OldCa)
        || !members.iter().all(|member| can_get_new_ca(situation, member))
    {
        // A member that is down may come back with a certificate from the old CA.
        CaStage::Replace
    } else {
        CaStage::OnlyNew
    }
}

/// Whether all members use and trust only the new CA.
fn is_complete(situation: Situation<'_>) -> bool {
    let is_done = |node: &Node| {
        node.trust == Trust::New
            && node.runs_with_new_ca
            && node.certificate != CertificateState::OldCa
    };
    let is_on_node = |report: &MemberReport| {
        situation.nodes().any(|(_, node)| node.data.is_some_and(|data| data.member == report.id))
    };

    let mut with_data = situation.nodes().filter(|(_, node)| node.data.is_some());
    with_data.all(|(_, node)| is_done(node))
        && situation.observed.reports.iter().all(|report| report.has_new_ca || is_on_node(report))
}

/// Whether every running member, and a quorum of the voters, can get the new CA.
fn enough_can_get_new_ca(situation: Situation<'_>, members: &[MemberEntry]) -> bool {
    let mut running = members.iter().filter(|member| situation.report(member.id).is_some());
    let votes = members
        .iter()
        .filter(|member| !member.learner && can_get_new_ca(situation, member))
        .count();
    running.all(|member| can_get_new_ca(situation, member)) && votes >= quorum(voters(members))
}

/// A member that is not in the file cannot be given the new CA, but may already have it.
fn can_get_new_ca(situation: Situation<'_>, member: &MemberEntry) -> bool {
    situation.data_of(member).is_some()
        || situation.report(member.id).is_some_and(|report| report.has_new_ca)
}

/// Whether the members accept certificates from the new CA, which joining members have.
pub(super) fn accepts_newcomers(situation: Situation<'_>, members: &[MemberEntry]) -> bool {
    stage(situation, members) != CaStage::AcceptBoth
}

/// Whether a member has to leave and join again: its certificate expired, the old CA cannot sign
/// another, and the rest cannot accept the new CA without losing the quorum.
pub(super) fn is_refused(
    situation: Situation<'_>,
    member: &MemberEntry,
    members: &[MemberEntry],
) -> bool {
    if situation.is_healthy(member.id) {
        return false;
    }

    let node = situation.data_of(member).and_then(|(index, _)| situation.node(index));
    let renewed = node.is_some_and(|node| {
        matches!(node.certificate, CertificateState::Current | CertificateState::Differs)
    });
    renewed && !accepts_newcomers(situation, members) && leader_refuses_new_ca(situation, members)
}

/// Whether the leader is known to refuse certificates from the new CA. A member needs only its
/// connection to the leader, so otherwise a member that did not answer may be serving, and merely
/// slow. If no leader is known, all healthy members must refuse them, as any could be the leader.
fn leader_refuses_new_ca(situation: Situation<'_>, members: &[MemberEntry]) -> bool {
    let leads = |member: &MemberEntry| situation.report(member.id).is_some_and(|a| a.is_leader);
    let healthy = || members.iter().filter(|member| situation.is_healthy(member.id));
    let is_known = healthy().any(leads);
    healthy().filter(|member| leads(member) || !is_known).all(|member| {
        let node = situation.data_of(member).and_then(|(index, _)| situation.node(index));
        node.is_some_and(|node| !node.runs_with_new_ca)
    })
}

/// Plans the next step of a CA rotation. A member's CA file changes only during its restart.
pub(super) fn rotate_ca(situation: Situation<'_>, members: &[MemberEntry], next: &mut NextChange) {
    let stage = stage(situation, members);
    for (index, node) in leader_last(situation, members)
        .filter(|(_, node)| node.install_source != InstallSource::Foreign)
    {
        let kind = match stage {
            CaStage::AcceptBoth if !node.runs_with_new_ca => ChangeKind::Restart,
            CaStage::Replace if node.certificate == CertificateState::OldCa => {
                ChangeKind::RenewCertificates
            }
            CaStage::OnlyNew if node.trust != Trust::New => ChangeKind::Restart,
            _ => continue,
        };
        next.offer(situation, Change::for_nodes(kind, vec![index]));
    }
}
