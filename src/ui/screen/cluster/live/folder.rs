//! The cluster's folder while its page is open: it can change, become invalid, or be out of date.

use std::time::Duration;

use crate::{
    logic::{
        findings::{Diagnosis, FindingId, Key, found, values},
        record::Intent,
    },
    ui::screen::{
        cluster::{ClusterJob, Effect, Live},
        frame::{Context, Exit, JobError, PageId},
        run::polls,
    },
};

/// Shorter than the pause between two polls, whose ticks drive the watch.
const WATCH_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Clone, Debug, Default)]
pub struct State {
    watched_at: Option<Duration>,
    /// Why the changed files cannot be used.
    error: Option<JobError>,
}

pub(crate) fn tick(cx: &Context, live: &mut Live) -> Option<Effect> {
    let is_due = live.folder.watched_at.is_none_or(|last| cx.now >= last + WATCH_INTERVAL);
    if !is_due || !may_check_again(cx) {
        return None;
    }
    live.folder.watched_at = Some(cx.now);
    Some(Effect::Job(ClusterJob::WatchFolder))
}

pub(crate) fn on_watched(
    cx: &Context,
    live: &mut Live,
    has_changed: Result<bool, JobError>,
) -> Vec<Effect> {
    if has_changed == Ok(true) && may_check_again(cx) {
        return vec![Effect::Exit(Exit::AutomaticCheck)];
    }
    live.folder.error = has_changed.err();
    Vec::new()
}

/// Whether a new check would take nothing from the user, such as a dialog or the reason for a failure.
pub(super) fn may_check_again(cx: &Context) -> bool {
    let has_result = cx.succeeded() || (cx.run.has_intent(Intent::Check) && cx.run.ended.is_some());
    let is_on_top = cx.page == PageId::Cluster && cx.overlay.is_none() && cx.dialog_count == 0;
    cx.capabilities.folder
        && has_result
        && is_on_top
        && !cx.is_replay()
        && cx.additions.disturbance.is_none()
}

/// Whether another copy of the folder has changed the cluster, so that this one can only watch it.
/// A change that was refused for this reason has a page of its own.
pub(crate) fn is_older(cx: &Context, live: &Live) -> bool {
    let is_found_by_check = cx.run.has_intent(Intent::Check)
        && cx.run.findings.iter().any(|finding| finding.id == FindingId::OlderFile);
    let is_refused = !cx.succeeded() && !cx.run.has_intent(Intent::Check);
    is_found_by_check
        || (!is_refused
            && note_of_status(live).is_some_and(|note| !note.is(Key::OLDER_FOLDER_RENEWED)))
}

/// The member that is down, if the fault is only on machines that a newer folder has added.
pub(crate) fn down_outside_file(cx: &Context, live: &Live) -> Option<String> {
    let is_in_file = |name: &str| cx.run.nodes.iter().any(|node| node.plan.name.as_str() == name);
    let down = polls::down_members(cx);
    let is_outside = is_older(cx, live) && !down.iter().any(|member| is_in_file(&member.name));
    down.first().filter(|_| is_outside).map(|member| member.name.clone())
}

fn note_of_status(live: &Live) -> Option<&Diagnosis> {
    let findings = &live.status_findings.as_ref()?.findings;
    findings.iter().find(|finding| finding.id() == FindingId::OlderFolder)
}

/// What the Cluster page says about the folder. Nothing is wrong with the cluster because of it.
pub(crate) fn note(cx: &Context, live: &Live) -> Option<String> {
    if let Some(error) = &live.folder.error {
        let error = error.to_string();
        let reason = error.lines().next().unwrap_or_default().trim_end_matches('.');
        return Some(format!(
            "This page keeps the last valid files, because the new ones cannot be used: {reason}."
        ));
    }

    let what = "another copy has been applied";
    let of_check =
        || is_older(cx, live).then(|| found(Key::OLDER_FOLDER, None, values!(what = what)));
    Some(note_of_status(live).cloned().or_else(of_check)?.with_remedy())
}
