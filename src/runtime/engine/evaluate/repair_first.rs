//! Puts the repair of someone else's cluster before its takeover, or its move to TLS.

use super::{Overview, local_faults};
use crate::{
    logic::{
        findings::{Diagnosis, FindingId},
        plan::{ChangeKind, Scope},
        reconcile::manual_repair::Unmanaged,
        script::layout::{CA, CERT, KEY},
        steps::SurveyedNode,
    },
    runtime::engine::config::RunConfig,
};

pub(super) fn finding(config: &RunConfig, overview: &Overview) -> Option<Diagnosis> {
    let Overview { surveys, assessment, plan, known } = overview;
    let consents = &config.request.consents;
    let is_managed = |node: &SurveyedNode| node.facts.was_set_up() && !node.facts.is_foreign();
    if (known.is_none() && consents.adopt.is_none()) || surveys.values().any(is_managed) {
        return None;
    }

    let unmanaged = Unmanaged::of(surveys);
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
        return unmanaged
            .repair()
            .or_else(|| unmanaged.defragmentation(assessment.request.compact));
    }

    // A user whose own unit no longer works can still hand the members over as they are.
    let has_chosen = !consents.move_aside.is_empty() || plan.has(ChangeKind::Restore);
    if has_chosen && plan.blocker.is_none() { None } else { unmanaged.repair() }
}

/// Whether the node has what quorate's scripts for the database use.
fn has_tools_and_certificates(SurveyedNode { facts, .. }: &SurveyedNode) -> bool {
    facts.installed.is_some() && [CA, CERT, KEY].iter().all(|path| facts.has_file(path))
}
