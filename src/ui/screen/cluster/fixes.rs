//! The fixes that the screen offers for the current findings.

mod label;
mod start;

pub(crate) use self::{
    label::enter_label,
    start::{after_new_certificates, on_files_written, start, writes_files},
};
use super::{
    Live,
    live::{findings, folder, health::shows_failure, repair_options},
};
use crate::{
    logic::{
        findings::{Diagnosis, FindingId, Fix, FixKind, Key, Tag},
        record::Intent,
        status::Status,
        steps::OperationKind,
    },
    pki::inspect::SOON,
    ui::screen::{
        frame::Context,
        run::{polls, problems::has_running_member},
    },
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FixOffer {
    pub fix: Fix,
    urgency: Urgency,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Urgency {
    /// Another fix would be refused before this one, or do harm.
    Prerequisite,
    Fault,
    Warning,
    /// The user has to do or decide something first.
    Conditional,
}

impl FixOffer {
    /// Whether the fix helps as things are, so that a menu may select it.
    pub fn is_advised(&self) -> bool {
        self.urgency != Urgency::Conditional
    }
}

/// One offer of each kind, the best first.
pub fn offers(cx: &Context, live: &Live) -> Vec<FixOffer> {
    if !cx.capabilities.rerun {
        return Vec::new();
    }

    let mut all = for_state(cx, live);
    for found in findings::current(cx, live) {
        all.extend(for_finding(cx, live, &found.diagnosis));
    }
    all.retain(|offer| is_possible(cx, live, &offer.fix));
    all.sort_by_key(|offer| (offer.urgency, offer.fix.kind()));

    let is_superseded = |offer: &FixOffer| all.iter().any(|rival| supersedes(rival, offer));
    let mut offers: Vec<FixOffer> = Vec::new();
    for offer in all.iter().filter(|offer| !is_superseded(offer)) {
        match offers.iter_mut().find(|earlier| earlier.fix.kind() == offer.fix.kind()) {
            Some(same_kind) => add_nodes(same_kind, offer),
            None => offers.push(offer.clone()),
        }
    }
    offers
}

pub fn find(cx: &Context, live: &Live, kind: FixKind) -> Option<FixOffer> {
    offers(cx, live).into_iter().find(|offer| offer.fix.kind() == kind)
}

/// Whether a takeover or the move to TLS has to precede all other operations.
pub(crate) fn is_unmanaged(cx: &Context) -> bool {
    let ids =
        [FindingId::NoTls, FindingId::Takeover, FindingId::CannotTakeOver, FindingId::RepairFirst];
    cx.run.findings.iter().any(|finding| ids.iter().any(|id| finding.id == *id))
}

/// Whether the page is about a change that was refused or has failed, which *Try again* repeats.
fn shows_failed_change(cx: &Context, live: &Live) -> bool {
    shows_failure(cx, live) && !cx.run.has_intent(Intent::Check)
}

/// The fixes that follow from the planner, a poll, an exercise or the certificates' dates.
fn for_state(cx: &Context, live: &Live) -> Vec<FixOffer> {
    let mut offers = Vec::new();
    let mut add = |fix, urgency| offers.push(FixOffer { fix, urgency });
    let has_fault = shows_failure(cx, live) || repair_options::has_fault(cx);

    if repair_options::can_repair(cx, live)
        || (!has_fault && findings::has_unapplied_change(cx, live))
    {
        add(Fix::Up, if has_fault { Urgency::Fault } else { Urgency::Warning });
    }
    if repair_options::planned_fault_needs_restore(cx) {
        add(Fix::Restore, Urgency::Fault);
    }
    if polls::status(cx).is_some_and(Status::is_full) {
        add(Fix::Compact, Urgency::Fault);
    }

    let is_due = cx.certificate_expiry().is_some_and(|(_, days_left)| days_left < i64::from(SOON));
    if cx.certificates_expired() {
        add(Fix::Renew, Urgency::Fault);
    } else if is_due && !has_fault {
        add(Fix::Renew, Urgency::Warning);
    }

    if cx.run.diagnoses().iter().any(|found| found.fixes().contains(&Fix::EnableTls)) {
        add(Fix::EnableTls, Urgency::Prerequisite);
    }
    offers
}

fn for_finding(cx: &Context, live: &Live, found: &Diagnosis) -> Vec<FixOffer> {
    let is_note = found.has_tag(Tag::Cost) || found.is_note();
    if is_note || (shows_failed_change(cx, live) && !found.is_blocker()) {
        return Vec::new();
    }

    let mut offers = Vec::new();
    for fix in found.fixes() {
        offers.push(FixOffer { fix: fix.clone(), urgency: urgency(cx, found, fix) });
    }
    for fix in found.conditional_fixes() {
        offers.push(FixOffer { fix, urgency: Urgency::Conditional });
    }

    // For a mere warning, the *Make changes* menu already offers to apply the file.
    if !found.is_blocker() && !shows_failure(cx, live) {
        offers.retain(|offer| offer.fix != Fix::Up);
    }
    offers
}

fn urgency(cx: &Context, found: &Diagnosis, fix: &Fix) -> Urgency {
    match fix {
        // Only all findings together show whether `up` helps.
        // Only the user knows whether machines are off for good.
        Fix::Up | Fix::RecoverWithout { .. } | Fix::RestoreWithout { .. } => Urgency::Conditional,
        // The CA may be a company's.
        Fix::NewCa if !cx.capabilities.renew => Urgency::Conditional,
        // A restore needs the takeover, but the user has to save the members' data before both.
        Fix::TakeOver { .. } if needs_restore(cx) => Urgency::Conditional,
        Fix::Connect if found.is(Key::APPLICATION_LOCKED_OUT_LATER) => Urgency::Prerequisite,
        _ if found.is_blocker() => Urgency::Fault,
        _ => Urgency::Warning,
    }
}

/// Whether the members' data differs in a way that no majority can repair.
fn needs_restore(cx: &Context) -> bool {
    let keys = [Key::DATA_DIFFERS_NO_TWO, Key::DATA_DIFFERS_NO_MAJORITY, Key::DATA_DIFFERS_NEWER];
    cx.run.diagnoses().iter().any(|found| keys.into_iter().any(|key| found.is(key)))
}

/// Leaves out what this screen cannot do, and what *Try again* does already.
fn is_possible(cx: &Context, live: &Live, fix: &Fix) -> bool {
    let can = cx.capabilities;
    let has_failed = |kind| shows_failed_change(cx, live) && cx.run.operation_kind() == kind;

    let is_unmanaged = is_unmanaged(cx);
    let needs_repair =
        findings::current(cx, live).iter().any(|found| found.diagnosis.is(Key::REPAIR_FIRST));

    match fix {
        // After an outage, the older folder may be the only one left.
        Fix::AcceptOlderFile if shows_failure(cx, live) => true,
        _ if folder::is_older(cx, live) && fix.needs_current_folder() => false,
        Fix::Up
        | Fix::Compact
        | Fix::Restart
        | Fix::Replace { .. }
        | Fix::Recover
        | Fix::Remove { .. }
            if is_unmanaged =>
        {
            false
        }
        Fix::Up | Fix::EnableTls | Fix::TakeOver { .. } if needs_repair => false,
        Fix::EnableTls if is_unmanaged && repair_options::has_fault(cx) => false,
        Fix::Up => !has_failed(OperationKind::Apply) || repair_options::can_repair(cx, live),
        Fix::EnableTls => !has_failed(OperationKind::EnableTls),
        Fix::Recover => !has_failed(OperationKind::Recover),
        Fix::AcceptHostKeys => !shows_failure(cx, live),
        Fix::Replace { node } => {
            let has_cluster = !shows_failure(cx, live) || has_running_member(cx);
            let is_same_node = cx.inputs.request.operation.replaced() == Some(node);
            has_cluster && !(is_same_node && has_failed(OperationKind::Replace))
        }
        Fix::Renew => can.renew,
        Fix::RequestCertificates => can.save && !can.renew,
        Fix::NewCa | Fix::RootUser | Fix::CopyRootUser | Fix::IssueCertificates | Fix::Connect => {
            can.save
        }
        Fix::Restore | Fix::Backup => can.backups,
        Fix::MoveAside { nodes } => !nodes.is_empty(),
        Fix::Compact
        | Fix::TakeOver { .. }
        | Fix::StartOver { .. }
        | Fix::Keep(_)
        | Fix::RestoreWithout { .. }
        | Fix::RecoverWithout { .. }
        | Fix::Restart
        | Fix::Remove { .. }
        | Fix::Adopt { .. }
        | Fix::AcceptOlderFile
        | Fix::Reset => true,
    }
}

/// Whether `offer` includes `other`, which would be refused or useless by itself.
fn supersedes(offer: &FixOffer, other: &FixOffer) -> bool {
    match (offer.fix.kind(), other.fix.kind()) {
        (FixKind::EnableTls | FixKind::TakeOver, FixKind::Up)
        | (FixKind::NewCa, FixKind::Renew) => offer.is_advised(),
        (FixKind::CopyRootUser, FixKind::Up) => true,
        (FixKind::Renew | FixKind::RootUser, FixKind::Up) => offer.urgency == Urgency::Fault,
        _ => false,
    }
}

/// Makes one consent cover the nodes of several findings. Advised and conditional offers are never
/// merged.
fn add_nodes(offer: &mut FixOffer, other: &FixOffer) {
    if offer.is_advised() == other.is_advised()
        && let Fix::MoveAside { nodes } | Fix::TakeOver { nodes } = &mut offer.fix
        && let Fix::MoveAside { nodes: more } | Fix::TakeOver { nodes: more } = &other.fix
    {
        nodes.extend(more.iter().cloned());
        nodes.sort();
        nodes.dedup();
    }
}
