//! The connected applications, as the Cluster page shows them.

use std::time::Duration;

use super::findings::StatusFindings;
use crate::{
    logic::{
        connect::{Client, client_status::ClientStatus},
        findings::Diagnosis,
    },
    ui::screen::{
        cluster::{ClusterJob, Effect, Live},
        frame::{Context, PageId},
        run::polls,
    },
};

/// How often the applications are checked again: `quorate connect` in another terminal can change
/// their files at any time.
const CHECK_INTERVAL: Duration = Duration::from_secs(30);

#[derive(Clone, Debug, Default)]
pub struct State {
    /// `None` until the first check has ended, and if `cluster.clients` cannot be read.
    statuses: Option<Vec<ClientStatus>>,
    checked_at: Option<Duration>,
    /// An application has got new files since the last check of the status.
    has_connected: bool,
}

/// Starts a check whenever the Cluster page opens, and then from time to time.
pub(crate) fn tick(cx: &Context, live: &mut Live) -> Vec<Effect> {
    let can_check = cx.capabilities.save && cx.capabilities.refresh && !cx.is_replay();
    if !can_check || cx.page != PageId::Cluster {
        live.applications.checked_at = None;
        return Vec::new();
    }
    if live.applications.checked_at.is_some_and(|last| cx.now < last + CHECK_INTERVAL) {
        return Vec::new();
    }

    live.applications.checked_at = Some(cx.now);
    let mut effects = vec![Effect::Job(ClusterJob::CheckApplications)];
    if polls::is_visible(cx) && !polls::is_cut_off(cx) {
        effects.push(Effect::Job(ClusterJob::CheckStatus));
    }
    effects
}

pub(crate) fn on_checked(live: &mut Live, statuses: Option<Vec<ClientStatus>>) {
    live.applications.statuses = statuses;
}

/// A check that has reached no member must not replace what is known.
pub(crate) fn on_status_checked(live: &mut Live, mut found: StatusFindings) {
    let known_end = live.status_findings.as_ref().and_then(|known| known.certificate_end_unix);
    found.certificate_end_unix = found.certificate_end_unix.or(known_end);
    live.status_findings = Some(found);
    live.applications.has_connected = false;
}

/// The findings from before a change in the cluster's health are outdated.
pub(crate) fn on_health_changed(live: &mut Live) {
    live.applications.checked_at = None;
    live.status_findings = None;
}

/// The last check is outdated for a client that has received new files since.
pub(crate) fn on_connected(live: &mut Live, client: &Client) {
    if let Some(statuses) = &mut live.applications.statuses {
        statuses.retain(|status| status.client != *client);
    }
    live.applications.has_connected = true;
}

pub(crate) fn has_connected(live: &Live) -> bool {
    live.applications.has_connected
}

pub(crate) fn statuses(live: &Live) -> &[ClientStatus] {
    live.applications.statuses.as_deref().unwrap_or_default()
}

/// Whether the members use the CAs that the cluster file names. A poll connects with those CAs, so
/// an answer proves it, unless it took the node's own files. Before the first poll, a successful run does.
pub(crate) fn has_file_cas(cx: &Context) -> bool {
    match &cx.run.status {
        Some(_) if polls::is_cut_off(cx) => cx.succeeded(),
        Some((_, status)) => {
            let answers = status.members.iter().filter(|member| member.response.is_ok());
            answers.count() > status.with_other_ca().len()
        }
        None => cx.succeeded(),
    }
}

/// The current problem of each application.
pub(crate) fn detect(cx: &Context, live: &Live) -> impl Iterator<Item = Diagnosis> {
    statuses(live).iter().filter_map(|status| status.finding(has_file_cas(cx)))
}

/// Whether [`detect`] is newer than the run's findings about applications.
pub(crate) fn are_checked(live: &Live) -> bool {
    live.applications.statuses.is_some()
}
