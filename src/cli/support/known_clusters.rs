//! What is known of clusters of earlier runs: by their files, their certificates here, and the logs
//! of their last runs. Those that were up are asked how they are now, as any client does.

use std::{
    path::{Path, PathBuf},
    sync::{Arc, mpsc::channel},
    thread,
};

use jiff::{Timestamp, Zoned, tz::TimeZone};

use super::{
    find::{FILE, Found, find},
    launch::vault,
    machines::all_off,
};
use crate::{
    cli::args::Target,
    cluster::ClusterName,
    engine::status::{Health, StatusReader},
    event::{Ended, Intent, RunState, Step},
    history::{known, last::last_run},
    pki::{Check, Verdict, inspect_files},
    practice::Options,
    screen::pages::welcome::Known,
};

/// Tells the news of each cluster, one after the other; then how they are now, as soon as they answer.
pub(crate) fn tell(options: &Options, told: &mut dyn FnMut(Known)) {
    let mut asked = Vec::new();
    for (name, file) in all(options) {
        let run = last_run(&name);
        let was_up = run.as_ref().is_some_and(|run| !stopped(run) && !was_reset(run));
        // A run that was refused says nothing about the cluster.
        let may_be_up = run.as_ref().is_some_and(|run| stopped(run) && !run.went);
        let found = find(&Target { cluster: Some(file.to_string_lossy().into_owned()) });
        let known = news(name, run.as_ref(), &file, found.as_ref().ok(), &Zoned::now());
        told(known.clone());
        let found = found.ok().filter(|_| was_up || may_be_up);
        asked.extend(found.map(|found| (known, found, was_up)));
    }
    thread::scope(|scope| {
        let (answer, answers) = channel();
        for (known, found, was_up) in asked {
            let answer = answer.clone();
            scope.spawn(move || {
                if let Some(known) = now(known, &found, was_up) {
                    // The receiver stays until all have answered.
                    drop(answer.send(known));
                }
            });
        }
        drop(answer);
        answers.iter().for_each(told);
    });
}

/// How the cluster is at this moment, if its members can be reached from here. One that may never have been
/// set up counts only if a member answers.
fn now(known: Known, found: &Found, was_up: bool) -> Option<Known> {
    if all_off(found).is_some() {
        return None;
    }
    let vault = vault(found).ok()?;
    let status = StatusReader::new(Arc::clone(&found.cluster), vault, None).members();
    if !was_up && status.members.iter().all(|member| member.said.is_err()) {
        return None;
    }
    let all = status.members.len();
    let up = status.members.iter().filter(|member| member.is_up()).count();
    let (verdict, says) = match status.health() {
        Health::Unknown => return None,
        Health::Healthy => certificates(found, Timestamp::now())
            .unwrap_or_else(|| (Verdict::Ok, format!("{up} of {all} up"))),
        Health::Degraded => (Verdict::Look, format!("{up} of {all} up")),
        Health::NoWrites => (Verdict::Wrong, "no writes".to_owned()),
    };
    Some(Known { verdict, says, when: "now".to_owned(), ..known })
}

/// Tells their names at once, before anything about them was read.
pub(crate) fn names(options: &Options, told: &mut dyn FnMut(Known)) {
    for (name, file) in all(options) {
        told(Known {
            name,
            practice: false,
            verdict: Verdict::Ok,
            says: "reading its last run".to_owned(),
            when: String::new(),
            at: String::new(),
            file: file.display().to_string(),
            unfinished: true,
        });
    }
}

/// The clusters of earlier runs, and practice machines on which none has run yet.
fn all(options: &Options) -> Vec<(ClusterName, PathBuf)> {
    let mut all = known::all();
    let machines = options.dir.join(FILE);
    if machines.exists()
        && !all.iter().any(|(name, file)| *file == machines || name.as_str() == "practice")
    {
        all.extend("practice".parse().ok().map(|name| (name, machines)));
    }
    all
}

/// `found` is what its cluster file says, if it can be read.
fn news(
    name: ClusterName,
    run: Option<&RunState>,
    file: &Path,
    found: Option<&Found>,
    now: &Zoned,
) -> Known {
    let started = run.and_then(|run| run.started.as_ref());
    let at = started.map(|started| started.at.clone()).unwrap_or_default();
    let when = at.parse::<Timestamp>().map(|at| when(at, now)).unwrap_or_default();
    let unfinished = run.is_some_and(stopped);
    let mut known = Known {
        practice: started.is_some_and(|started| started.practice),
        verdict: Verdict::Ok,
        says: run.map_or_else(|| "not set up yet".to_owned(), went),
        when,
        at,
        file: file.display().to_string(),
        unfinished,
        name,
    };
    match found {
        None if !file.exists() => {
            (known.verdict, known.says) = (Verdict::Look, "its cluster file is missing".to_owned());
            known.unfinished = false;
        }
        None => {
            let says = "its cluster file cannot be read".to_owned();
            (known.verdict, known.says) = (Verdict::Look, says);
        }
        Some(found) => {
            known.practice |= found.practice;
            if run.is_none() && found.practice {
                (known.says, known.unfinished) = ("machines without a cluster".to_owned(), true);
            }
            if all_off(found).is_some() {
                (known.verdict, known.says) = (Verdict::Look, "switched off".to_owned());
                return known;
            }
            let changed = run.is_some_and(|run| run.went);
            if unfinished && changed || run.is_some_and(disagreed) {
                known.verdict = Verdict::Look;
            } else if let Some((verdict, says)) = certificates(found, now.timestamp()) {
                (known.verdict, known.says) = (verdict, says);
            }
        }
    }
    known
}

/// A bootstrap that has not come to its end.
fn stopped(run: &RunState) -> bool {
    let up = run.started.as_ref().is_some_and(|s| s.intent == Intent::Up);
    up && !matches!(run.ended, Some(Ended::Well | Ended::WithFindings))
}

fn was_reset(run: &RunState) -> bool {
    run.started.as_ref().is_some_and(|started| started.intent == Intent::Reset)
}

/// A look that found something else than a whole cluster.
fn disagreed(run: &RunState) -> bool {
    let looked = run.started.as_ref().is_some_and(|s| s.intent != Intent::Up);
    looked && !matches!(run.ended, Some(Ended::Well | Ended::WithFindings)) && run.ended.is_some()
}

/// How the run went, in a few words.
fn went(run: &RunState) -> String {
    let Some(started) = &run.started else { return String::new() };
    let all = run.nodes.len();
    let done = |step: Step| run.nodes.iter().filter(|node| node.is_past(step)).count();
    match (started.intent, run.ended) {
        (Intent::Reset, Some(Ended::Well)) => "reset".to_owned(),
        (_, Some(Ended::Well | Ended::WithFindings)) => format!("{all} of {all} up"),
        (Intent::Up | Intent::Reset, _) if !run.went => "checked, no changes yet".to_owned(),
        (Intent::Up | Intent::Reset, _) => {
            let step = started.steps.iter().copied().find(|step| done(*step) < all);
            step.map_or_else(
                || "stopped at the end".to_owned(),
                |step| format!("stopped in {}, {} of {all} done", step.title(), done(step)),
            )
        }
        (Intent::Check | Intent::Members, _) => "needs attention".to_owned(),
    }
}

/// The end of the certificates that are copied to the nodes, if it is near.
pub(crate) fn certificates(found: &Found, now: Timestamp) -> Option<(Verdict, String)> {
    let member = found.cluster.members.first()?;
    let rows = inspect_files(&found.cluster.tls, member, now.as_second()).ok()?;
    let dates = rows.into_iter().find(|row| row.check == Check::Dates)?;
    let says = match dates.verdict {
        Verdict::Ok => return None,
        Verdict::Look => format!("certificates expire in {}", dates.brief.replace(" d", " days")),
        Verdict::Wrong => "certificates are not valid now".to_owned(),
    };
    Some((dates.verdict, says))
}

/// `today 16:40`, `yesterday 16:40`, `21 May`, `21 May 2025`.
fn when(at: Timestamp, now: &Zoned) -> String {
    let zone: TimeZone = now.time_zone().clone();
    let at = at.to_zoned(zone);
    let (then, today) = (at.date(), now.date());
    let form = if then == today {
        "today %H:%M"
    } else if Some(then) == today.yesterday().ok() {
        "yesterday %H:%M"
    } else if then.year() == today.year() {
        "%-d %b"
    } else {
        "%-d %b %Y"
    };
    at.strftime(form).to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn days_are_named_as_people_name_them() {
        let noon: Timestamp = "2026-11-22T12:00:00Z".parse().unwrap();
        let now = noon.to_zoned(TimeZone::UTC);
        for (at, says) in [
            ("2026-11-22T09:05:00Z", "today 09:05"),
            ("2026-11-21T16:40:00Z", "yesterday 16:40"),
            ("2026-05-21T16:40:00Z", "21 May"),
            ("2025-05-21T16:40:00Z", "21 May 2025"),
        ] {
            assert_eq!(when(at.parse().unwrap(), &now), says);
        }
    }
}
