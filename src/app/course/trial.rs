//! Tests a course on practice machines of its own: a setup with its predictions, then each exercise.

mod exercise;
mod lab;
mod runs;
mod shell;
mod syntax;

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
        mpsc::{self, RecvTimeoutError, Sender},
    },
    thread,
    time::{Duration, Instant},
};

pub(crate) use self::{
    lab::{TestLab, default_options},
    syntax::check_scripts,
};
use super::CourseRequestError;
use crate::{
    app::{
        Error, Result,
        cluster_file::LoadedCluster,
        connector::{ssh_connector, status_reader},
        launch::open_certificates,
    },
    logic::{
        status::Health,
        training::{
            course::{Course, CourseError},
            exercise::Exercise,
        },
    },
    runtime::{
        engine::{connector::ssh::SshConnector, status::StatusReader},
        ssh::prompt::NoPrompter,
    },
};

/// How long a command, a fault or a repair has to show its effect.
const EFFECT_TIMEOUT: Duration = Duration::from_mins(1);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

/// A part of a test. It returns whether the machines are fit for the next exercise.
type Work = Box<dyn FnOnce(&Trial) -> Result<bool> + Send>;

/// One result.
#[derive(Debug)]
pub(crate) struct Outcome {
    /// An exercise's name, or `predictions`.
    pub subject: &'static str,
    pub verdict: Verdict,
}

#[derive(Debug)]
pub(crate) enum Verdict {
    /// What was proved, as a clause.
    Passed(String),
    /// Why the exercise cannot be tested here.
    Skipped(&'static str),
    Failed(CourseError),
}

/// A course, and the machines that it is tested on.
struct Trial {
    course: &'static Course,
    loaded: LoadedCluster,
    connector: Arc<SshConnector>,
    status: Arc<StatusReader>,
    outcomes: Sender<Outcome>,
}

/// The exercises with these names, or all of them.
pub(crate) fn select(course: &'static Course, names: &[String]) -> Result<Vec<&'static Exercise>> {
    let find = |name: &String| {
        course.exercise_in_folder(name).ok_or_else(|| {
            CourseRequestError::NoSuchExercise {
                name: name.clone(),
                known: course.exercise_names(),
            }
            .into()
        })
    };
    if names.is_empty() {
        Ok(course.exercises.iter().collect())
    } else {
        names.iter().map(find).collect()
    }
}

/// What to test.
pub(crate) struct Scope {
    pub course: &'static Course,
    pub exercises: Vec<&'static Exercise>,
    pub has_predictions: bool,
}

/// Runs the tests on `lab`, which is up. Returns early once `stop` is set.
pub(crate) fn run(
    lab: &TestLab,
    Scope { course, exercises, has_predictions }: Scope,
    stop: &AtomicBool,
    report: &mut dyn FnMut(Outcome),
) -> Result<()> {
    let mut carry_out = |work: Work| in_background(lab.cluster()?, course, work, stop, report);
    let set_up = |has_predictions| -> Work {
        Box::new(move |trial| trial.set_up_cluster(has_predictions).map(|()| true))
    };

    let mut is_intact = carry_out(set_up(has_predictions))?;
    for exercise in exercises {
        if stop.load(Ordering::SeqCst) {
            break;
        }
        if !is_intact {
            lab.replace_machines()?;
            carry_out(set_up(false))?;
        }
        is_intact = carry_out(Box::new(move |trial| Ok(trial.test_exercise(exercise))))?;
    }
    Ok(())
}

/// Runs `work` on a thread, which is abandoned once `stop` is set.
fn in_background(
    loaded: LoadedCluster,
    course: &'static Course,
    work: Work,
    stop: &AtomicBool,
    report: &mut dyn FnMut(Outcome),
) -> Result<bool> {
    let (outcomes, received) = mpsc::channel();
    let connector = Arc::new(ssh_connector(&loaded, Arc::new(NoPrompter), false));
    let status =
        status_reader(&loaded, open_certificates(&loaded)?, Some(Arc::clone(&connector) as _));
    let trial = Trial { course, loaded, connector, status: Arc::new(status), outcomes };
    let worker = thread::Builder::new().name("trial".to_owned()).spawn(move || work(&trial))?;

    while !stop.load(Ordering::SeqCst) {
        match received.recv_timeout(POLL_INTERVAL) {
            Ok(outcome) => report(outcome),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => {
                return worker
                    .join()
                    .map_err(|_| Error::other("internal error in the test; report it"))?;
            }
        }
    }
    Ok(true)
}

impl Trial {
    fn report(&self, subject: &'static str, verdict: Verdict) {
        // The send fails if the user has stopped the test.
        let _ = self.outcomes.send(Outcome { subject, verdict });
    }

    fn becomes_healthy(&self) -> bool {
        eventually(|| self.status.poll_and_diagnose().health() == Health::Healthy)
    }
}

/// Whether `condition` comes true within [`EFFECT_TIMEOUT`].
fn eventually(mut condition: impl FnMut() -> bool) -> bool {
    let deadline = Instant::now() + EFFECT_TIMEOUT;
    while !condition() {
        if Instant::now() >= deadline {
            return false;
        }
        thread::sleep(POLL_INTERVAL);
    }
    true
}
