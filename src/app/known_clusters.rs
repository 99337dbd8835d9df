//! Summarizes clusters for the Welcome page, from their cluster files, local certificates and last
//! run logs. Known clusters that were up are also queried for their live status.

use std::{
    path::{Path, PathBuf},
    sync::{Arc, mpsc::channel},
    thread,
};

use jiff::{Timestamp, ZonedDateTime};

use super::{
    certificates::{expiry_warning, served},
    cluster_file::{self, CLUSTER_FILE, LoadedCluster, find_file},
    cluster_list::{self, Folder, ListedCluster},
    connector::status_reader,
    course, disposable, keys,
    launch::open_certificates,
    lock_file,
    machines::options_if_all_off,
};
use crate::{
    base::{input_file::real_path, units::relative_time},
    cluster::ClusterName,
    logic::{
        machine_kind::MachineKind,
        record::{Intent, RunOutcome},
        run_view::RunView,
        script::Step,
        status::{Health, MemberStatus, NoAnswerKind},
        training::exercise::Exercise,
    },
    pki::Verdict,
    runtime::{
        history::{
            cluster_lock,
            last::{last_run, latest_runs, open_exercise},
        },
        practice::{Options, is_practice_dir},
    },
};

const UNREADABLE: &str = "its cluster file cannot be read";

/// A row of the Welcome page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ClusterSummary {
    pub name: ClusterName,
    pub machines: MachineKind,
    /// The severity of the cluster's problems; `None` if its state is unknown.
    pub verdict: Option<Verdict>,
    /// A short description of the cluster's state.
    pub summary: String,
    /// When the state was observed, formatted for display.
    pub time_label: String,
    pub file: PathBuf,
    pub folder: Folder,
    /// Names the cluster in a command.
    pub argument: String,
    /// The setup is not finished, or was reset; opening the cluster continues it.
    pub unfinished: bool,
    /// All of its practice machines are off.
    pub is_switched_off: bool,
}

impl ClusterSummary {
    /// What is known without the cluster's log, which is slow to read.
    fn placeholder(listed: &ListedCluster) -> Self {
        let (verdict, summary) = match listed.folder {
            Folder::Known => (None, "reading its last run"),
            Folder::New if cluster_file::read(&listed.file).is_err() => {
                (Some(Verdict::Warning), UNREADABLE)
            }
            Folder::New => (None, "not checked from this folder yet"),
            Folder::Deleted => (Some(Verdict::Warning), "its cluster file is missing"),
        };
        let is_practice = listed.file.parent().is_some_and(is_practice_dir);
        Self {
            name: listed.name.clone(),
            machines: if is_practice { MachineKind::Practice } else { MachineKind::Live },
            verdict,
            summary: summary.to_owned(),
            time_label: String::new(),
            file: listed.file.clone(),
            folder: listed.folder,
            argument: listed.argument(),
            unfinished: listed.folder == Folder::New && !has_lock(&listed.file),
            is_switched_off: false,
        }
    }

    fn with_verdict(self, verdict: Verdict, summary: impl Into<String>) -> Self {
        Self { verdict: Some(verdict), summary: summary.into(), ..self }
    }
}

/// A cluster whose members are worth asking.
struct LiveQuery {
    recorded: ClusterSummary,
    loaded: LoadedCluster,
    was_up: bool,
}

/// Emits each known cluster's last recorded status, then its live status as the responses arrive.
pub(crate) fn emit_statuses(options: &Options, emit: &mut dyn FnMut(ClusterSummary)) {
    let mut queries = Vec::new();
    for listed in list_clusters(options) {
        let (recorded, query) = read_records(&listed);
        emit(recorded);
        queries.extend(query);
    }
    emit_live_statuses(queries, emit);
}

/// The last recorded status of a cluster that the user opens.
pub(crate) fn recorded(options: &Options, loaded: &LoadedCluster) -> ClusterSummary {
    let listed = list_clusters(options).into_iter().find(|listed| listed.file == loaded.file);
    let unlisted = || ListedCluster::new(loaded.cluster.name.clone(), loaded.file.clone());
    read_records(&listed.unwrap_or_else(unlisted)).0
}

fn read_records(listed: &ListedCluster) -> (ClusterSummary, Option<LiveQuery>) {
    // Logs are kept by name, so those of a new folder's name are about another folder.
    if listed.folder != Folder::Known {
        return (ClusterSummary::placeholder(listed), None);
    }

    let mut runs = latest_runs(&listed.name);
    let run = if has_lock(&listed.file) { skip_abandoned_changes(runs) } else { runs.next() };
    let was_up = match &run {
        Some(run) => !is_unfinished(run) && !was_reset(run),
        None => has_lock(&listed.file),
    };
    // A run that was refused says nothing about the cluster.
    let may_be_up = run.as_ref().is_some_and(|run| is_unfinished(run) && !run.is_confirmed());

    let loaded = find_file(&listed.file).ok();
    let recorded = recorded_status(listed, run.as_ref(), loaded.as_ref(), &ZonedDateTime::now());
    // Any member that answers is the student's own.
    if !recorded.is_switched_off && loaded.as_ref().is_some_and(is_in_exam) {
        let in_exam = recorded.with_verdict(Verdict::Warning, "exam in progress");
        return (ClusterSummary { unfinished: false, ..in_exam }, None);
    }

    let loaded = loaded.filter(|_| was_up || may_be_up);
    (recorded.clone(), loaded.map(|loaded| LiveQuery { recorded, loaded, was_up }))
}

/// The newest of `runs`, apart from plans for a finished cluster that the user has never started.
fn skip_abandoned_changes(mut runs: impl Iterator<Item = RunView>) -> Option<RunView> {
    let is_abandoned = |run: &RunView| {
        is_unfinished(run)
            && !run.may_have_changed_nodes()
            && run.ended != Some(RunOutcome::Refused)
    };
    let last = runs.next()?;
    if !is_abandoned(&last) {
        return Some(last);
    }
    let earlier = runs.find(|run| !is_abandoned(run));
    earlier.filter(|run| !is_unfinished(run) && !was_reset(run)).or(Some(last))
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
                    drop(sender.send(ClusterSummary {
                        time_label,
                        ..recorded.with_verdict(verdict, summary)
                    }));
                }
            });
        }
        drop(sender);
        receiver.iter().for_each(emit);
    });
}

fn is_in_exam(loaded: &LoadedCluster) -> bool {
    let exercise = || course::of(loaded).ok()?.exercise(&open_exercise(&loaded.cluster.name)?);
    (loaded.practice || loaded.cluster.disposable) && exercise().is_some_and(Exercise::is_exam)
}

/// Queries a cluster's health. Returns `None` if it cannot be determined from this computer, or if
/// no member responds and the cluster may never have been set up.
fn live_verdict(loaded: &LoadedCluster, was_up: bool) -> Option<(Verdict, String)> {
    if options_if_all_off(loaded).is_some() {
        return None;
    }
    if !keys::can_connect(loaded, &keys::missing(loaded)) {
        return Some((Verdict::Warning, "this computer lacks a key".to_owned()));
    }

    let vault = open_certificates(loaded).ok()?;
    let reader = status_reader(loaded, Arc::clone(&vault), None);
    let status = reader.poll();
    if !was_up && status.members.iter().all(|member| member.response.is_err()) {
        return None;
    }

    let served =
        served::read(reader.served_chains(), &vault, &status, lock_file::is_managed(loaded));
    let total = status.established().count();
    let up = status.members.iter().filter(|member| member.is_up()).count();
    Some(match status.health() {
        Health::Unknown => return None,
        Health::Degraded if status.members.iter().any(MemberStatus::is_unknown) => return None,
        // Nothing here logs in, so a firewall looks like a machine that is off.
        Health::Degraded if status.members.iter().any(|m| m.fails_with(NoAnswerKind::TimedOut)) => {
            (Verdict::Warning, format!("{up} of {total} answer"))
        }
        Health::Healthy if served.awaits_installation() => {
            (Verdict::Warning, "renewal is not installed".to_owned())
        }
        Health::Healthy => expiry_warning(loaded, Timestamp::now())
            .unwrap_or_else(|| (Verdict::Ok, format!("{up} of {total} up"))),
        Health::Degraded => (Verdict::Warning, format!("{up} of {total} up")),
        Health::NoWrites => (Verdict::Wrong, "no writes".to_owned()),
    })
}

/// A placeholder for each cluster, in the order of the Welcome page.
pub(crate) fn placeholders(options: &Options) -> Vec<ClusterSummary> {
    list_clusters(options).iter().map(ClusterSummary::placeholder).collect()
}

/// Adds practice machines that have had no run yet to the user's clusters. Deleted ones come last.
fn list_clusters(options: &Options) -> Vec<ListedCluster> {
    let mut clusters = cluster_list::all();
    // `practice delete` removes the file on purpose. It may run as root, with another state folder.
    let was_practice = |name: &ClusterName| {
        last_run(name)
            .is_some_and(|run| run.started.as_ref().is_some_and(|started| started.practice))
    };
    clusters.retain(|cluster| cluster.folder != Folder::Deleted || !was_practice(&cluster.name));

    let file = real_path(&options.dir.join(CLUSTER_FILE));
    let is_listed = |cluster: &ListedCluster| {
        cluster.folder == Folder::Known
            && (cluster.file == file || cluster.name.as_str() == "practice")
    };
    if file.exists()
        && !clusters.iter().any(is_listed)
        && let Ok(name) = "practice".parse()
    {
        clusters.retain(|cluster| cluster.file != file);
        clusters.push(ListedCluster { name, file, folder: Folder::Known });
    }

    clusters.sort_by_key(|cluster| cluster.folder == Folder::Deleted);
    clusters
}

/// Summarizes a cluster from local files. `loaded` is `None` if its cluster file is unreadable.
fn recorded_status(
    listed: &ListedCluster,
    run: Option<&RunView>,
    loaded: Option<&LoadedCluster>,
    now: &ZonedDateTime,
) -> ClusterSummary {
    let mut cluster = summarize_run(listed, run, now);
    let Some(loaded) = loaded else { return cluster.with_verdict(Verdict::Warning, UNREADABLE) };

    cluster.machines = disposable::machine_kind(loaded);
    if run.is_none() && loaded.practice {
        "machines without a cluster".clone_into(&mut cluster.summary);
        cluster.unfinished = true;
    }
    if options_if_all_off(loaded).is_some() {
        cluster.is_switched_off = true;
        return cluster.with_verdict(Verdict::Warning, "switched off");
    }

    let is_half_changed = run.is_some_and(|run| is_unfinished(run) && run.may_have_changed_nodes());
    if is_half_changed || run.is_some_and(failed_check) {
        ClusterSummary { verdict: Some(Verdict::Warning), ..cluster }
    } else if let Some((verdict, message)) = expiry_warning(loaded, now.timestamp()) {
        cluster.with_verdict(verdict, message)
    } else {
        cluster
    }
}

/// Summarizes a cluster from its last run alone.
fn summarize_run(
    listed: &ListedCluster,
    run: Option<&RunView>,
    now: &ZonedDateTime,
) -> ClusterSummary {
    let started = run.and_then(|run| run.started.as_ref());
    let time_label = started
        .and_then(|started| started.at.parse::<Timestamp>().ok())
        .map_or_default(|timestamp| relative_time(timestamp, now));

    let summary = match run {
        Some(run) => describe_outcome(run),
        // Without a run, only an import can have written the lock.
        None if has_lock(&listed.file) => "imported".to_owned(),
        None => "not set up yet".to_owned(),
    };

    ClusterSummary {
        machines: run.map_or(MachineKind::Live, RunView::machines),
        verdict: Some(Verdict::Ok),
        summary,
        time_label,
        unfinished: run.is_some_and(|run| is_unfinished(run) || run.has_reset_cluster()),
        ..ClusterSummary::placeholder(listed)
    }
}

fn has_lock(file: &Path) -> bool {
    cluster_lock::lock_path(file).exists()
}

/// Whether the run was an `up` that did not finish.
fn is_unfinished(run: &RunView) -> bool {
    let up = run.started.as_ref().is_some_and(|s| s.intent == Intent::Up);
    up && !matches!(run.ended, Some(RunOutcome::Succeeded | RunOutcome::WithWarnings))
}

fn was_reset(run: &RunView) -> bool {
    run.started.as_ref().is_some_and(|started| started.intent == Intent::Reset)
}

/// Whether a run other than `up` ended unsuccessfully, and the cluster has not recovered since.
fn failed_check(run: &RunView) -> bool {
    let not_up = run.started.as_ref().is_some_and(|s| s.intent != Intent::Up);
    not_up && !run.succeeded() && run.ended.is_some() && !run.has_recovered()
}

/// Describes the run's outcome in a few words.
fn describe_outcome(run: &RunView) -> String {
    let Some(started) = &run.started else { return String::new() };
    let total = run.nodes.len();
    let done = |step: Step| run.nodes.iter().filter(|node| node.is_past(step)).count();
    match (started.intent, run.ended) {
        (Intent::Reset, Some(RunOutcome::Succeeded)) => "reset".to_owned(),
        (_, Some(RunOutcome::Succeeded | RunOutcome::WithWarnings)) => {
            format!("{total} of {total} up")
        }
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::run_view::RunPhase;

    fn run(intent: Intent, is_confirmed: bool, ended: Option<RunOutcome>) -> RunView {
        let log = include_str!("../../tests/fixtures/screens/healthy.ndjson");
        let mut run = RunView::default();
        for line in log.lines() {
            run.apply(&serde_json::from_str(line).unwrap());
        }
        run.started.as_mut().unwrap().intent = intent;
        run.phase = if is_confirmed { RunPhase::Confirmed } else { RunPhase::Review };
        run.ended = ended;
        run
    }

    #[test]
    fn after_a_reset_the_cluster_opens_as_a_new_setup() {
        let listed = ListedCluster::new("lab".parse().unwrap(), "/gone/cluster.toml".into());
        let now = Timestamp::UNIX_EPOCH.to_zoned_datetime(jiff::tz::TimeZone::UTC);
        let opens_setup = |run: RunView| summarize_run(&listed, Some(&run), &now).unfinished;

        assert!(opens_setup(run(Intent::Reset, true, Some(RunOutcome::Succeeded))));
        assert!(!opens_setup(run(Intent::Reset, false, Some(RunOutcome::Stopped))));
    }

    #[test]
    fn an_abandoned_plan_is_continued_only_if_the_cluster_is_unfinished() {
        let abandoned = || run(Intent::Up, false, None);
        let interrupted = || run(Intent::Up, true, None);
        let finished = |intent| run(intent, true, Some(RunOutcome::Succeeded));
        for (runs, is_continued) in [
            (vec![abandoned(), finished(Intent::Check)], false),
            (vec![abandoned(), abandoned(), finished(Intent::Up)], false),
            (vec![abandoned()], true),
            (vec![abandoned(), finished(Intent::Reset)], true),
            (vec![abandoned(), interrupted(), finished(Intent::Up)], true),
            (vec![interrupted(), finished(Intent::Up)], true),
        ] {
            let newest = skip_abandoned_changes(runs.into_iter()).unwrap();
            assert_eq!(is_unfinished(&newest), is_continued);
        }
    }
}
