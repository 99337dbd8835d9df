//! Keeps the names of a separate server certificate. After a takeover, a member has one certificate
//! for peers and clients.

use std::collections::BTreeSet;

use super::{Node, NodeSurvey, PEER_CA, PEER_PAIR, PairSettings, SERVER_PAIR};
use crate::{
    cluster::extra_name::ExtraName,
    pki::{Bundle, Check, Need, Verdict, describe, extra_names, pem},
};

/// The pair to import, and what the cluster file needs besides.
pub(super) struct Choice {
    pub pair: PairSettings,
    pub extra_names: Vec<ExtraName>,
    /// One sentence each.
    pub notes: Vec<String>,
}

/// Chooses the peer pair, unless it lacks names and the server pair can take its place.
/// `member_count` includes the members that were not surveyed.
pub(super) fn keep_names(surveyed: &[(&Node, &NodeSurvey)], member_count: usize) -> Choice {
    let lost = surveyed.iter().flat_map(|(_, survey)| only_in(survey, SERVER_PAIR, PEER_PAIR));
    let lost = Vec::from_iter(lost.collect::<BTreeSet<_>>());
    let mut choice = Choice { pair: PEER_PAIR, extra_names: Vec::new(), notes: Vec::new() };
    if lost.is_empty() {
        return choice;
    }

    let distinct: BTreeSet<_> = surveyed.iter().map(|(_, s)| certificate(s, SERVER_PAIR)).collect();
    let has_all = surveyed.len() == member_count || (surveyed.len() > 1 && distinct.len() == 1);
    if has_all && surveyed.iter().all(|(node, survey)| suits_peers(node, survey)) {
        choice.pair = SERVER_PAIR;
        choice.notes.push(format!(
            "The server certificates are imported, because the peer certificates lack {}.",
            lost.join(", ")
        ));
        return choice;
    }

    choice.extra_names = lost.iter().filter_map(|name| name.parse().ok()).collect();
    choice.notes = lost_name_notes(lost);
    choice
}

/// Explains what a takeover needs for the names that only the server certificates have.
fn lost_name_notes(lost: Vec<String>) -> Vec<String> {
    let (valid, invalid): (Vec<_>, Vec<_>) =
        lost.into_iter().partition(|name| name.parse::<ExtraName>().is_ok());

    let mut notes = Vec::new();
    if !valid.is_empty() {
        notes.push(format!(
            "Only the server certificates have {}, so the file keeps that in extra_names. A takeover \
             issues new certificates, and needs the CA's key as ca-key.pem beside ca.pem.",
            valid.join(", ")
        ));
    }
    if !invalid.is_empty() {
        notes.push(format!(
            "The server certificates have names that quorate cannot issue: {}. A takeover needs \
             certificates from your CA that have them.",
            invalid.join(", ")
        ));
    }
    notes
}

fn certificate(survey: &NodeSurvey, [setting, _]: PairSettings) -> &[u8] {
    survey.certificates.get(setting).map_or(&[], Vec::as_slice)
}

fn only_in(survey: &NodeSurvey, pair: PairSettings, other: PairSettings) -> Vec<String> {
    extra_names::lost(certificate(survey, pair), certificate(survey, other))
}

/// Whether the other members would accept the server certificate from a peer.
fn suits_peers(node: &Node, survey: &NodeSurvey) -> bool {
    let parse = |bytes: &[u8]| pem::certificates(bytes).unwrap_or_default();
    let mut chain = parse(certificate(survey, SERVER_PAIR)).into_iter();
    let Some(leaf) = chain.next() else { return false };
    let peer_name = parse(certificate(survey, PEER_PAIR)).first().and_then(describe::common_name);
    let mut process = survey.facts.process.iter();
    let checks_name = process.any(|etcd| etcd.setting("ETCD_PEER_CERT_ALLOWED_CN").is_some());
    if checks_name && describe::common_name(&leaf) != peer_name {
        return false;
    }
    let roots = survey.certificates.get(PEER_CA).map_or_default(|ca| parse(ca));
    let need = Need::member(node.member.name.clone(), node.member.address.ip());
    // The survey has checked the dates, so any time will do.
    let checks = Bundle::of(roots, leaf, chain.collect(), None).inspect(&need, 0);
    let mut needed = checks
        .iter()
        .filter(|row| [Check::Chain, Check::Server, Check::Client].contains(&row.check));
    needed.all(|row| row.verdict != Verdict::Wrong)
        && only_in(survey, PEER_PAIR, SERVER_PAIR).is_empty()
}
