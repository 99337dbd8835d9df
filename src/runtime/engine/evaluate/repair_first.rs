//! Puts the repair of someone else's cluster before its takeover, or its move to TLS.

use super::{Overview, local_faults};
use crate::{
    base::words::list,
    logic::{
        findings::{Diagnosis, FindingId, Key, found, values},
        plan::{ChangeKind, Scope},
        reconcile::{handover, manual_repair::UnmanagedNodes},
        script::layout::{CA, CERT, KEY, STATE_DIR},
        steps::SurveyedNode,
    },
    runtime::engine::config::RunConfig,
};

pub(super) fn finding(config: &RunConfig, overview: &Overview) -> Option<Diagnosis> {
    if let Some(finding) = old_records(config, overview) {
        return Some(finding);
    }

    let Overview { surveys, assessment, plan, known } = overview;
    let consents = &config.request.consents;
    let is_managed = surveys.values().any(|node| node.facts.is_managed());
    // A file that predicts the members' IDs, or has their token, needs no adoption.
    let is_recognized = assessment.existing.is_some()
        && !assessment.observed.unconfirmed
        && surveys.values().any(|node| node.facts.is_foreign());
    if (known.is_none() && consents.adopt.is_none() && !is_recognized) || is_managed {
        return None;
    }

    let unmanaged = UnmanagedNodes::of(surveys);
    if let Some(expiry) = unmanaged.expiry() {
        let is_about_dates = |fault: &Diagnosis| {
            fault.id() == FindingId::CertificateDates || fault.id() == FindingId::CaExpired
        };
        if local_faults(config).iter().any(is_about_dates) {
            return Some(expiry);
        }
    }

    if assessment.request.scope == Scope::Database {
        if plan.has(ChangeKind::Defragment) && surveys.values().all(has_tools_and_certificates) {
            return None;
        }
        return handover::fault(surveys)
            .or_else(|| unmanaged.defragmentation(assessment.request.compact));
    }

    // A user whose own unit no longer works can still hand the members over as they are. That does
    // not help a member which its peers dial at another URL.
    let fault = handover::fault(surveys)?;
    let has_chosen = !consents.move_aside.is_empty() || plan.has(ChangeKind::Restore);
    (!has_chosen || plan.blocker.is_some() || fault.is(Key::REPAIR_FIRST_LISTED)).then_some(fault)
}

/// Finds nodes on which a cluster without TLS was built by hand, after one of quorate's.
fn old_records(config: &RunConfig, overview: &Overview) -> Option<Diagnosis> {
    let surveys = &overview.surveys;
    let processes = surveys.values().filter_map(|node| node.facts.process.as_ref());
    let urls: Vec<_> = processes.flat_map(|etcd| etcd.urls("ETCD_LISTEN_CLIENT_URLS")).collect();
    let is_plain = !urls.is_empty() && urls.iter().all(|url| url.starts_with("http:"));

    let recorded = surveys.iter().filter(|(_, node)| node.facts.applied.is_some());
    let nodes: Vec<_> = recorded.map(|(name, _)| name.to_string()).collect();
    if !is_plain || nodes.is_empty() || !config.vault.lacks_certificates() {
        return None;
    }

    let command = format!("mv -T --backup=numbered {STATE_DIR} {STATE_DIR}.old");
    Some(found(
        Key::REPAIR_FIRST_OLD_RECORDS,
        None,
        values!(nodes = list(&nodes), command = command),
    ))
}

/// Whether the node has what quorate's scripts for the database use.
fn has_tools_and_certificates(SurveyedNode { facts, .. }: &SurveyedNode) -> bool {
    facts.installed.is_some() && [CA, CERT, KEY].iter().all(|path| facts.has_file(path))
}
