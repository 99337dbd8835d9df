//! The findings that apply now: the run's own, or newer ones from a poll or a background check.

use super::{applications, backups, folder, health::shows_failure, repair_options};
use crate::{
    cluster::MemberName,
    logic::{
        findings::{
            Detected, Diagnosis, Finding, FindingId, Findings, Fix, Key, Occasion, Screen, Source,
            Tag, decide,
        },
        status::Status,
    },
    ui::screen::{
        cluster::Live,
        frame::Context,
        run::{findings::of_run, polls},
    },
};

const FIRST_POLLS_MS: u64 = 10_000;

/// What `quorate status` would report now. It is checked along with the applications.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StatusFindings {
    pub findings: Vec<Diagnosis>,
    /// When the first of the certificates that the members serve expires.
    pub certificate_end_unix: Option<i64>,
}

/// The first current fault that the user has to repair with commands.
pub(crate) fn manual_repair(cx: &Context, live: &Live) -> Option<Diagnosis> {
    if cx.hides_cause() {
        return None;
    }
    // The first polls can start another check, during which the choice must not vanish.
    let is_new = cx
        .run
        .status
        .as_ref()
        .zip(cx.run.judged_ms)
        .is_some_and(|((ms, _), judged)| *ms < judged + FIRST_POLLS_MS);
    let all = if is_new && repair_options::is_pending(cx, live) {
        of_run(&cx.run)
    } else {
        current(cx, live)
    };
    let mut all = all.into_iter().map(|found| found.diagnosis);
    all.find(|found| !found.manual_steps().is_empty() && !is_repaired(cx, found))
}

/// Whether the user's own repair has worked. Run again, one of its steps could remove a healthy member.
fn is_repaired(cx: &Context, found: &Diagnosis) -> bool {
    found.id() == FindingId::RepairFirst && polls::recovered(cx)
}

pub(crate) fn current(cx: &Context, live: &Live) -> Vec<Finding> {
    if shows_failure(cx, live) {
        of_run(&cx.run)
    } else if repair_options::has_fault(cx) {
        let checked = repair_options::current(cx, live).map_or_default(|options| options.findings);
        let departed = departed(cx, live, &checked);
        let screen = Screen { departed: departed.as_deref(), ..Screen::default() };
        worded(cx, &decide(as_detected(&checked), Occasion::Screen(screen)), &checked)
    } else {
        warnings(cx, live)
    }
}

/// The current findings that keep an application out, now or soon.
pub(crate) fn application_problems(cx: &Context, live: &Live) -> Vec<Finding> {
    let all = current(cx, live).into_iter();
    all.filter(|found| found.diagnosis.has_tag(Tag::AffectsApplications)).collect()
}

/// Whether a change has not reached every node, and `up` finishes it.
pub(crate) fn has_unapplied_change(cx: &Context, live: &Live) -> bool {
    of_status(cx, live)
        .iter()
        .any(|found| found.has_tag(Tag::Rechecked) && found.fixes().contains(&Fix::Up))
}

/// Empty during an exercise, which changes the nodes on purpose.
fn of_status<'a>(cx: &Context, live: &'a Live) -> &'a [Diagnosis] {
    match &live.status_findings {
        Some(found) if cx.additions.disturbance.is_none() => &found.findings,
        _ => &[],
    }
}

/// What needs attention although all members are up.
fn warnings(cx: &Context, live: &Live) -> Vec<Finding> {
    let run = of_run(&cx.run);
    let polled = polls::status(cx).map(Status::findings);
    let listed = backups::listing(cx, live).map(|(listing, _)| listing.warnings.clone());
    let checked = [
        applications::are_checked(live).then_some(Source::Applications),
        polled.is_some().then_some(Source::Poll),
        live.status_findings.is_some().then_some(Source::Status),
    ];
    let departed = departed(cx, live, &run);
    let screen = Screen {
        checked: &checked.into_iter().flatten().collect::<Vec<_>>(),
        has_recovered: !cx.succeeded(),
        is_repaired: polls::recovered(cx),
        has_connected: applications::has_connected(live),
        departed: departed.as_deref(),
    };

    let detected = [
        Source::Applications.of(applications::detect(cx, live)),
        as_detected(&run),
        Source::Poll.of(polled.unwrap_or_default()),
        Source::Status.of(of_status(cx, live).to_vec()),
        Source::Backups.of(listed.unwrap_or_default()),
    ];
    let all = worded(cx, &decide(detected.concat(), Occasion::Screen(screen)), &run);
    // The page has a place of its own for this note.
    all.into_iter().filter(|found| !found.diagnosis.is(Key::OLDER_FOLDER)).collect()
}

fn as_detected(of_run: &[Finding]) -> Vec<Detected> {
    let diagnoses = of_run.iter().map(|found| found.diagnosis.clone()).enumerate();
    diagnoses.map(|(index, diagnosis)| Detected::new(Source::Run(index), diagnosis)).collect()
}

/// A run's findings keep the wording of its log.
fn worded(cx: &Context, findings: &Findings, of_run: &[Finding]) -> Vec<Finding> {
    let word = |(source, diagnosis): (Source, &Diagnosis)| match source {
        Source::Run(index) => of_run[index].clone(),
        Source::Applications => diagnosis.finding(),
        _ => diagnosis.clone().for_cluster(&cx.cluster_arg()).finding(),
    };
    findings.with_sources().map(word).collect()
}

/// If the folder is known to be older than the cluster: the nodes of `findings` that have left it.
fn departed(cx: &Context, live: &Live, findings: &[Finding]) -> Option<Vec<MemberName>> {
    let is_polled = polls::status(cx).is_some();
    if !folder::is_older(cx, live) || !is_polled && !cx.succeeded() {
        return None;
    }
    let nodes = findings.iter().filter_map(|found| found.diagnosis.node.clone());
    Some(nodes.filter(|node| is_polled && polls::member(cx, node.as_str()).is_none()).collect())
}

/// Like [`Context::certificate_expiry`], for the certificates that the members serve, and from now.
pub(crate) fn served_expiry(cx: &Context, live: &Live) -> Option<(String, i64)> {
    // The date could reveal the cause of a planned fault.
    let found = live.status_findings.as_ref().filter(|_| !cx.hides_cause())?;
    cx.expiry_at(found.certificate_end_unix?, cx.timestamp())
}
