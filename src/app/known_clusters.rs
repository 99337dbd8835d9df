//! Summarizes previously used clusters for the Welcome page, from their cluster files, local
//! certificates and last run logs. Clusters that were up are also queried for their live status.

use std::{
    path::{Path, PathBuf},
    sync::mpsc::channel,
    thread,
};

use jiff::{Timestamp, Zoned};

use super::{
    certificates::expiry_warning,
    cluster_file::{CLUSTER_FILE, LoadedCluster, find_file},
    connector::status_reader,
    course, keys,
    launch::open_vault,
    machines::options_if_all_off,
};
use crate::{
    base::units::relative_time,
    cluster::ClusterName,
    event::{Ended, Intent, RunState, Step},
    logic::{
        run_view::RunView,
        status::{Health, MemberStatus, NoAnswerKind},
        training::exercise::Exercise,
    },
    pki::Verdict,
    runtime::{
        history::{
            cluster_lock, known,
            last::{last_run, open_exercise},
        },
        practice::{Options, is_practice_dir},
    },
};

/// A cluster known from an earlier run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterSummary {
    pub name: ClusterName,
    /// Runs on practice machines.
    pub practice: bool,
    /// The severity of the cluster's problems.
    pub verdict: Verdict,
    /// A short description of the cluster's state.
    pub summary: String,
    /// When the state was observed, formatted for display.
    pub time_label: String,
    /// When the state was observed, in RFC 3339 for sorting.
    pub timestamp: String,
    /// Path of the cluster file.
    pub file: String,
    /// The setup is not finished; opening the cluster continues it.
    pub unfinished: bool,
    /// All of its practice machines are off.
    pub is_switched_off: bool,
}

impl ClusterSummary {
    fn with_verdict(self, verdict: Verdict, summary: impl Into<String>) -> Self {
        Self { verdict, summary: summary.into(), ..self }
    }
}

/// A cluster whose members are worth asking.
struct LiveQuery {
    recorded: ClusterSummary,
    loaded: LoadedCluster,
    was_up: bool,
}

/// Emits each cluster's last recorded status, then its live status as the responses arrive.
pub(crate) fn emit_statuses(options: &Options, emit: &mut dyn FnMut(ClusterSummary)) {
    let mut queries = Vec::new();
    for (name, file) in list_clusters(options) {
        let run = last_run(&name);
        let was_up = match &run {
            Some(run) => !is_unfinished(run) && !was_reset(run),
            None => is_imported(&file),
        };
        // A run that was refused says nothing about the cluster.
        let may_be_up = run.as_ref().is_some_and(|run| is_unfinished(run) && !run.went);

        let loaded = find_file(&file).ok();
        let recorded = recorded_status(name, run.as_ref(), &file, loaded.as_ref(), &Zoned::now());
        // Any member that answers is the student's own.
        if !recorded.is_switched_off && loaded.as_ref().is_some_and(is_in_exam) {
            let in_exam = recorded.with_verdict(Verdict::Look, "exam in progress");
            emit(ClusterSummary { unfinished: false, ..in_exam });
            continue;
        }

        emit(recorded.clone());
        if let Some(loaded) = loaded
            && (was_up || may_be_up)
        {
            queries.push(LiveQuery { recorded, loaded, was_up });
        }
    }
    emit_live_statuses(queries, emit);
}

/// Queries all clusters at once.
fn emit_live_statuses(queries: Vec<LiveQuery>, emit: &mut dyn FnMut(ClusterSummary)) {
    thread::scope(|scope| {
        let (sender, receiver) = channel();
        for LiveQuery { recorded, loaded, was_up } in queries {
            let sender = sender.clone();
            scope.spawn(move || {
                if let Some((verdict, summary)) = live_verdict(&loaded, was_up) {
                    let time_label = "now".to_owned();
                    // The receiver outlives all senders, so this cannot fail.
                    drop(sender.send(ClusterSummary { verdict, summary, time_label, ..recorded }));
                }
            });
        }
        drop(sender);
        receiver.iter().for_each(emit);
    });
}

fn is_in_exam(loaded: &LoadedCluster) -> bool {
    let exercise = || course::of(loaded).ok()?.exercise(&open_exercise(&loaded.cluster.name)?);
    (loaded.practice || loaded.disposable) && exercise().is_some_and(Exercise::is_exam)
}

/// Queries a cluster's health. Returns `None` if it cannot be determined from this computer, or if
/// no member responds and the cluster may never have been set up.
fn live_verdict(loaded: &LoadedCluster, was_up: bool) -> Option<(Verdict, String)> {
    if options_if_all_off(loaded).is_some() {
        return None;
    }
    if !keys::can_connect(loaded, &keys::missing(loaded)) {
        return Some((Verdict::Look, "this computer lacks a key".to_owned()));
    }

    let vault = open_vault(loaded).ok()?;
    let status = status_reader(loaded, vault, None).poll();
    if !was_up && status.members.iter().all(|member| member.response.is_err()) {
        return None;
    }

    let total = status.members.len();
    let up = status.members.iter().filter(|member| member.is_up()).count();
    Some(match status.health() {
        Health::Unknown => return None,
        Health::Degraded if status.members.iter().any(MemberStatus::is_unknown) => return None,
        // Nothing here logs in, so a firewall looks like a machine that is off.
        Health::Degraded if status.members.iter().any(|m| m.fails_with(NoAnswerKind::TimedOut)) => {
            (Verdict::Look, format!("{up} of {total} answer"))
        }
        Health::Healthy => expiry_warning(loaded, Timestamp::now())
            .unwrap_or_else(|| (Verdict::Ok, format!("{up} of {total} up"))),
        Health::Degraded => (Verdict::Look, format!("{up} of {total} up")),
        Health::NoWrites => (Verdict::Wrong, "no writes".to_owned()),
    })
}

/// Emits a placeholder for each cluster, without reading its log or cluster file.
pub(crate) fn emit_placeholders(options: &Options, emit: &mut dyn FnMut(ClusterSummary)) {
    for (name, file) in list_clusters(options) {
        emit(ClusterSummary {
            name,
            practice: file.parent().is_some_and(is_practice_dir),
            verdict: Verdict::Ok,
            summary: "reading its last run".to_owned(),
            time_label: String::new(),
            timestamp: String::new(),
            file: file.display().to_string(),
            unfinished: true,
            is_switched_off: false,
        });
    }
}

/// Lists previously used clusters, plus practice machines that have had no run yet.
fn list_clusters(options: &Options) -> Vec<(ClusterName, PathBuf)> {
    let mut clusters = known::all();
    // `practice delete` removes the file on purpose. It may run as root, with another state folder.
    let was_practice = |name: &ClusterName| {
        last_run(name)
            .is_some_and(|run| run.started.as_ref().is_some_and(|started| started.practice))
    };
    clusters.retain(|(name, file)| file.exists() || !was_practice(name));

    let practice_file = options.dir.join(CLUSTER_FILE);
    if practice_file.exists()
        && !clusters
            .iter()
            .any(|(name, file)| *file == practice_file || name.as_str() == "practice")
    {
        clusters.extend("practice".parse().ok().map(|name| (name, practice_file)));
    }
    clusters
}

/// Summarizes a cluster from local files. `loaded` is `None` if its cluster file is unreadable.
fn recorded_status(
    name: ClusterName,
    run: Option<&RunView>,
    file: &Path,
    loaded: Option<&LoadedCluster>,
    now: &Zoned,
) -> ClusterSummary {
    let mut cluster = summarize_run(name, run, file, now);
    let Some(loaded) = loaded else {
        if file.exists() {
            return cluster.with_verdict(Verdict::Look, "its cluster file cannot be read");
        }
        cluster.unfinished = false;
        return cluster.with_verdict(Verdict::Look, "its cluster file is missing");
    };

    cluster.practice |= loaded.practice;
    if run.is_none() && loaded.practice {
        "machines without a cluster".clone_into(&mut cluster.summary);
        cluster.unfinished = true;
    }
    if options_if_all_off(loaded).is_some() {
        cluster.is_switched_off = true;
        return cluster.with_verdict(Verdict::Look, "switched off");
    }

    let is_half_changed = run.is_some_and(|run| is_unfinished(run) && run.may_have_changed_nodes());
    if is_half_changed || run.is_some_and(failed_check) {
        ClusterSummary { verdict: Verdict::Look, ..cluster }
    } else if let Some((verdict, message)) = expiry_warning(loaded, now.timestamp()) {
        cluster.with_verdict(verdict, message)
    } else {
        cluster
    }
}

/// Summarizes a cluster from its last run alone.
fn summarize_run(
    name: ClusterName,
    run: Option<&RunView>,
    file: &Path,
    now: &Zoned,
) -> ClusterSummary {
    let started = run.and_then(|run| run.started.as_ref());
    let timestamp = started.map(|started| started.at.clone()).unwrap_or_default();
    let time_label = timestamp
        .parse::<Timestamp>()
        .map(|timestamp| relative_time(timestamp, now))
        .unwrap_or_default();

    let summary = match run {
        Some(run) => describe_outcome(run),
        None if is_imported(file) => "imported".to_owned(),
        None => "not set up yet".to_owned(),
    };

    ClusterSummary {
        name,
        practice: started.is_some_and(|started| started.practice),
        verdict: Verdict::Ok,
        summary,
        time_label,
        timestamp,
        file: file.display().to_string(),
        unfinished: run.is_some_and(|run| is_unfinished(run)),
        is_switched_off: false,
    }
}

/// Without a run, only an import can have written the lock.
fn is_imported(file: &Path) -> bool {
    cluster_lock::lock_path(file).exists()
}

/// Whether the run was an `up` that did not finish.
fn is_unfinished(run: &RunState) -> bool {
    let up = run.started.as_ref().is_some_and(|s| s.intent == Intent::Up);
    up && !matches!(run.ended, Some(Ended::Well | Ended::WithFindings))
}

fn was_reset(run: &RunState) -> bool {
    run.started.as_ref().is_some_and(|started| started.intent == Intent::Reset)
}

/// Whether a run other than `up` ended unsuccessfully, and the cluster has not recovered since.
fn failed_check(run: &RunView) -> bool {
    let not_up = run.started.as_ref().is_some_and(|s| s.intent != Intent::Up);
    not_up
        && !matches!(run.ended, Some(Ended::Well | Ended::WithFindings))
        && run.ended.is_some()
        && !run.has_recovered()
}

/// Describes the run's outcome in a few words.
fn describe_outcome(run: &RunView) -> String {
    let Some(started) = &run.started else { return String::new() };
    let total = run.nodes.len();
    let done = |step: Step| run.nodes.iter().filter(|node| node.is_past(step)).count();
    match (started.intent, run.ended) {
        (Intent::Reset, Some(Ended::Well)) => "reset".to_owned(),
        (_, Some(Ended::Well | Ended::WithFindings)) => format!("{total} of {total} up"),
        (Intent::Up | Intent::Reset, _) if !run.may_have_changed_nodes() => {
            "checked, no changes yet".to_owned()
        }
        (Intent::Up | Intent::Reset, _) => {
            let step = started.steps.iter().copied().find(|step| done(*step) < total);
            step.map_or_else(
                || "stopped at the end".to_owned(),
                |step| format!("stopped in {}, {} of {total} done", step.title(), done(step)),
            )
        }
        (Intent::Check, _) if run.has_recovered() => format!("{total} of {total} up"),
        (Intent::Check | Intent::Members, _) => "needs attention".to_owned(),
    }
}
