//! CA rotation without downtime: all members accept both CAs, then change their certificates, then
//! drop the old CA. etcd reads its CA file only at startup, so each member restarts twice.

use super::{
    change::{Change, Kind},
    differences::{Next, leader_last},
    observed::{Answer, Certificate, Listed, Node, Program, Trust},
    rules::Rule,
    situation::{Situation, voters},
};
use crate::cluster::quorum;

/// The stage of a CA rotation, which determines a node's certificate files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Authority {
    /// Accept the new CA, too, and keep the certificate as long as it is valid.
    AcceptBoth,
    /// Accept both, and use the new certificate.
    Replace,
    /// Only the CA on this computer counts.
    #[default]
    OnlyNew,
}

/// The stage that all members have to reach next.
pub(super) fn stage(situation: Situation<'_>, members: &[Listed]) -> Authority {
    let is_done = |node: &Node| {
        node.trust == Trust::New && node.runs_with_new_ca && node.certificate != Certificate::OldCa
    };
    let mut with_data = situation.nodes().filter(|(_, node)| node.data.is_some());
    let is_on_node = |answer: &Answer| {
        situation.nodes().any(|(_, node)| node.data.is_some_and(|data| data.member == answer.id))
    };
    let all_done = with_data.all(|(_, node)| is_done(node))
        && situation.observed.answers.iter().all(|answer| answer.has_new_ca || is_on_node(answer));
    if all_done || !situation.rules.has(Rule::AcceptNewCaFirst) {
        return Authority::OnlyNew;
    }
    // Members that are not in the file cannot be given the new CA, and may be needed for the quorum.
    let has_it =
        |member: &Listed| situation.answer(member.id).is_some_and(|answer| answer.has_new_ca);
    let can_have_it = |member: &&Listed| situation.data_of(member).is_some() || has_it(member);
    let lacks_it = |member: &Listed| situation.answer(member.id).is_some() && !can_have_it(&member);
    let votes = members.iter().filter(|member| !member.learner).filter(can_have_it).count();
    if members.iter().any(lacks_it) || votes < quorum(voters(members)) {
        return Authority::AcceptBoth;
    }
    let nodes = || members.iter().filter_map(|member| situation.node(situation.data_of(member)?.0));
    if !nodes().all(|node| node.runs_with_new_ca) {
        Authority::AcceptBoth
    } else if nodes().any(|node| node.certificate == Certificate::OldCa)
        || !members.iter().all(|m| can_have_it(&m))
    {
        // A member that is down may come back with a certificate from the old CA.
        Authority::Replace
    } else {
        Authority::OnlyNew
    }
}

/// New members have a certificate from the new CA.
pub(super) fn accepts_newcomers(situation: Situation<'_>, members: &[Listed]) -> bool {
    stage(situation, members) != Authority::AcceptBoth
}

/// Whether a member has to leave and join again: its certificate expired, the old CA cannot sign
/// another, and the rest cannot accept the new CA without losing the quorum.
pub(super) fn is_refused(situation: Situation<'_>, member: &Listed, members: &[Listed]) -> bool {
    if situation.is_healthy(member.id) {
        return false;
    }
    let node = situation.data_of(member).and_then(|(index, _)| situation.node(index));
    let renewed = node.is_some_and(|node| {
        matches!(node.certificate, Certificate::Current | Certificate::Differs)
    });
    renewed && !accepts_newcomers(situation, members)
}

/// A member gets a new CA file only together with its restart.
pub(super) fn new_authority(situation: Situation<'_>, members: &[Listed], next: &mut Next) {
    let stage = stage(situation, members);
    for (index, node) in
        leader_last(situation, members).filter(|(_, node)| node.program != Program::Foreign)
    {
        let kind = match stage {
            Authority::AcceptBoth if !node.runs_with_new_ca => Kind::Restart,
            Authority::Replace if node.certificate == Certificate::OldCa => Kind::RenewCertificates,
            Authority::OnlyNew if node.trust != Trust::New => Kind::Restart,
            _ => continue,
        };
        next.offer(situation, Change::on(kind, vec![index]));
    }
}
