//! The findings that apply now: the run's own, or newer ones from a poll or a background check.

use super::{
    Context, applications, backups, folder,
    health::shows_failure,
    live::{self, Status, repair_options},
};
use crate::{
    cluster::MemberName,
    event::Finding,
    logic::{
        connect::client_status::ClientStatus,
        findings::{Diagnosis, FindingId, Fix, Tag, merge},
        run_view::RunView,
    },
};

/// Two rows of a panel, at 80 columns.
const MAX_REMEDY_BYTES: usize = 130;
const FIRST_POLLS_MS: u64 = 10_000;

/// What `quorate status` would report now. It is checked along with the applications.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StatusFindings {
    pub findings: Vec<Diagnosis>,
    /// When the first of the certificates that the members serve expires.
    pub certificate_end_unix: Option<i64>,
}

/// A finding with its typed source. An older log's finding cannot be worded again from that source.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DiagnosedFinding {
    pub finding: Finding,
    pub diagnosis: Diagnosis,
}

impl From<Diagnosis> for DiagnosedFinding {
    fn from(diagnosis: Diagnosis) -> Self {
        Self { finding: diagnosis.finding(), diagnosis }
    }
}

/// A run's findings: causes first, then their consequences, then warnings.
pub(crate) fn of_run(run: &RunView) -> Vec<DiagnosedFinding> {
    let mut all: Vec<_> = run.findings.iter().map(|finding| for_page(run, finding)).collect();
    all.sort_by_key(|DiagnosedFinding { diagnosis, .. }| {
        (!diagnosis.is_blocker(), diagnosis.has_tag(Tag::Consequence))
    });
    all
}

/// One of the run's findings, as a page shows it.
pub(super) fn for_page(run: &RunView, finding: &Finding) -> DiagnosedFinding {
    let mut found =
        DiagnosedFinding { finding: finding.clone(), diagnosis: run.diagnosis(finding) };
    if finding.remedy.len() > MAX_REMEDY_BYTES && !found.diagnosis.manual_steps().is_empty() {
        found.finding.remedy =
            found.diagnosis.remedy_without_steps("\"Show the commands\" has the steps.");
    }
    found
}

/// The first current fault that the user has to repair with commands.
pub(crate) fn manual_repair(cx: &Context) -> Option<Diagnosis> {
    if cx.live.hides_cause() {
        return None;
    }
    // The first polls can start another check, during which the choice must not vanish.
    let is_new = cx
        .run
        .status
        .as_ref()
        .zip(cx.run.judged_ms)
        .is_some_and(|((ms, _), judged)| *ms < judged + FIRST_POLLS_MS);
    let all = if is_new && repair_options::is_pending(cx) { of_run(&cx.run) } else { current(cx) };
    let mut all = all.into_iter().map(|found| found.diagnosis);
    all.find(|found| !found.manual_steps().is_empty() && !is_repaired(cx, found))
}

/// Whether the user's own repair has worked. Run again, one of its steps could remove a healthy member.
fn is_repaired(cx: &Context, found: &Diagnosis) -> bool {
    found.id() == FindingId::RepairFirst && live::recovered(cx)
}

pub(crate) fn current(cx: &Context) -> Vec<DiagnosedFinding> {
    if shows_failure(cx) {
        of_run(&cx.run)
    } else if repair_options::has_fault(cx) {
        let mut all =
            repair_options::current(cx).map(|options| options.findings).unwrap_or_default();
        all.retain(|found| !is_due_to_older_folder(cx, &found.diagnosis));
        all
    } else {
        warnings(cx)
    }
}

/// The current findings that keep an application out, now or soon.
pub(crate) fn application_problems(cx: &Context) -> Vec<Finding> {
    let all = current(cx).into_iter();
    all.filter(|found| found.diagnosis.has_tag(Tag::AffectsApplications))
        .map(|found| found.finding)
        .collect()
}

/// Whether a change has not reached every node, and `up` finishes it.
pub(crate) fn has_unapplied_change(cx: &Context) -> bool {
    of_status(cx)
        .iter()
        .any(|found| found.has_tag(Tag::Rechecked) && found.fixes().contains(&Fix::Up))
}

/// Empty during an exercise, which changes the nodes on purpose.
fn of_status(cx: &Context) -> &[Diagnosis] {
    match &cx.status_findings {
        Some(found) if cx.live.exercise.is_none() => &found.findings,
        _ => &[],
    }
}

/// What needs attention although all members are up.
fn warnings(cx: &Context) -> Vec<DiagnosedFinding> {
    let mut all: Vec<_> = applications::diagnoses(cx).map(DiagnosedFinding::from).collect();
    all.extend(of_run(&cx.run).into_iter().filter(|found| !is_outdated(cx, &found.diagnosis)));

    let mut others = live::status(cx).map(Status::findings).unwrap_or_default();
    let is_news = |found: &&Diagnosis| {
        !has_newer_source(cx, found) && all.iter().all(|listed| listed.diagnosis.id() != found.id())
    };
    others.extend(of_status(cx).iter().filter(is_news).cloned());
    if let Some((listing, _)) = backups::listing(cx) {
        others.extend(merge(listing.warnings.iter().cloned()));
    }

    for diagnosis in others {
        let warning = DiagnosedFinding::from(diagnosis.for_cluster(&cx.cluster_arg()));
        if all.iter().all(|listed| listed.finding.says != warning.finding.says) {
            all.push(warning);
        }
    }
    // The page shows it as a note.
    all.retain(|found| found.finding.id != FindingId::OlderFolder);
    all
}

/// Whether newer information replaces a finding of the run, given that all members are up.
fn is_outdated(cx: &Context, diagnosis: &Diagnosis) -> bool {
    let has_recovered = !cx.succeeded() || is_repaired(cx, diagnosis);
    let is_rechecked = cx.status_findings.is_some() && diagnosis.has_tag(Tag::Rechecked);
    has_recovered
        || is_rechecked
        || has_newer_source(cx, diagnosis)
        || is_due_to_older_folder(cx, diagnosis)
}

/// Whether a check has only found that the folder is out of date, or missed a member that has left.
fn is_due_to_older_folder(cx: &Context, diagnosis: &Diagnosis) -> bool {
    if !folder::is_older(cx) || live::status(cx).is_none() && !cx.succeeded() {
        return false;
    }
    let has_left =
        |node: &MemberName| live::status(cx).is_some() && live::member(cx, node.as_str()).is_none();
    diagnosis.id() == FindingId::OlderFile || diagnosis.node.as_ref().is_some_and(has_left)
}

/// Whether the polls, or the quicker check of the applications, keep this kind of finding current.
fn has_newer_source(cx: &Context, diagnosis: &Diagnosis) -> bool {
    let is_rechecked = applications::are_checked(cx) && ClientStatus::is_client_finding(diagnosis);
    let is_polled = diagnosis.id() == FindingId::DatabaseNearlyFull && live::status(cx).is_some();
    is_rechecked || is_polled
}
