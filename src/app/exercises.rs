//! Runs the scripts of exercises on a lab's machines, over separate SSH connections.

mod exam;

use std::{
    sync::{Arc, Mutex, mpsc::Sender},
    time::Instant,
};

use super::{Error, Result, backups, cluster_file::LoadedCluster, disposable};
use crate::{
    base::sanitize,
    cluster::{Member, MemberName},
    logic::{
        record::{Event, TaskOutcome, exercise::ExerciseAction},
        script::{Script, Step, TaskPlan},
        training::exercise::{Exercise, Progress, Repair},
    },
    pki::{BadAuthority, expired_certificate},
    runtime::{
        backup,
        engine::{Node, NodeError, RunCommand, connector::ssh::SshConnector},
        history::exercises::ExerciseRecord,
    },
};

/// Three rows of a small window.
const MAX_FINDING_CHARS: usize = 220;

/// An exercise, and the student's progress in it.
#[derive(Clone, Copy)]
pub(crate) struct Attempt<'a> {
    pub exercise: &'a Exercise,
    pub record: &'a ExerciseRecord,
}

impl Attempt<'_> {
    /// An exam also stops the members that it is not done on. They are not among its nodes.
    fn event(self, member: &Member, action: ExerciseAction) -> Option<Event> {
        let is_among_nodes = self.record.nodes.contains(&member.name);
        is_among_nodes.then(|| self.record.id.event(&member.name, action))
    }
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum ExerciseError {
    #[error("the backup failed: {0}")]
    Backup(Error),
    #[error(transparent)]
    Certificate(BadAuthority),
    #[error("{}", .0.failure)]
    Node(NodeError),
    #[error("{0}")]
    ExamNode(NodeError),
    #[error("the exam needs {0} machines")]
    TooFewMachines(usize),
    #[error("this exercise needs disposable = true in the cluster file")]
    NotDisposable,
    #[error("internal error; please report it")]
    Panic,
}

pub(crate) struct PracticeMachines {
    loaded: LoadedCluster,
    connector: Arc<SshConnector>,
    /// The run whose log records the exercises.
    run: Sender<RunCommand>,
    /// Keeps the cleanup of one exercise from undoing the setup of the next.
    turn: Mutex<()>,
}

impl PracticeMachines {
    pub(crate) fn new(
        loaded: &LoadedCluster,
        connector: Arc<SshConnector>,
        run: Sender<RunCommand>,
    ) -> Self {
        Self { loaded: loaded.clone(), connector, run, turn: Mutex::default() }
    }

    /// Refuses an exercise that breaks things, unless the user has allowed that on these machines.
    fn ensure_allowed(&self, attempt: Attempt<'_>) -> Result<(), ExerciseError> {
        if attempt.exercise.harmless || disposable::machine_kind(&self.loaded).may_break() {
            Ok(())
        } else {
            Err(ExerciseError::NotDisposable)
        }
    }

    fn change(&self, member: &Member, script: &Script) -> Result<(), ExerciseError> {
        let output = Node::connect(&*self.connector, member).and_then(|mut node| node.run(script));
        output.map(drop).map_err(ExerciseError::Node)
    }

    fn members<'a>(&'a self, attempt: Attempt<'a>) -> impl Iterator<Item = &'a Member> {
        attempt.record.nodes.iter().filter_map(|node| self.loaded.cluster.member(node))
    }

    fn record(&self, events: Vec<Event>) {
        // The send fails if the user has left the run.
        let _ = self.run.send(RunCommand::Record(events));
    }

    fn back_up(&self) -> Result<()> {
        let nodes = backups::nodes(&self.loaded, Arc::clone(&self.connector))?;
        backup::take(&nodes, &backup::default_dir(&self.loaded.file), &mut drop)?;
        Ok(())
    }

    pub(crate) fn set_up(&self, attempt: Attempt<'_>) -> Result<(), ExerciseError> {
        self.ensure_allowed(attempt)?;
        let _turn = self.turn.lock();
        if let Some(exam) = &attempt.exercise.exam {
            return self.set_up_exam(exam, attempt);
        }
        if attempt.exercise.repair() == Some(Repair::Restore) {
            self.back_up().map_err(ExerciseError::Backup)?;
        }
        self.members(attempt).try_for_each(|member| self.set_up_on(member, attempt))
    }

    fn set_up_on(&self, member: &Member, attempt: Attempt<'_>) -> Result<(), ExerciseError> {
        let script = self.announce_setup(member, attempt)?;
        let started_at = Instant::now();
        let result = self.change(member, &script);
        self.record_setup(member, attempt, result.as_ref().err(), started_at);
        result
    }

    /// Builds the setup script, and records it in the run's log.
    fn announce_setup(
        &self,
        member: &Member,
        attempt: Attempt<'_>,
    ) -> Result<Script, ExerciseError> {
        let cluster = &self.loaded.cluster;
        let expired = || expired_certificate(cluster, member, jiff::Timestamp::now().as_second());
        let script = attempt.exercise.setup_script(cluster, member, expired);
        let script = script.map_err(ExerciseError::Certificate)?;

        let node = member.name.clone();
        let task = attempt.record.id.task();
        let plan = TaskPlan {
            id: task.clone(),
            title: attempt.exercise.title.clone(),
            probe: String::new(),
            change: script.text.clone(),
            undo: None,
        };
        let action = ExerciseAction::SettingUp { title: plan.title.clone() };
        let planned = Event::planned(node.clone(), Step::Drill, vec![plan]);
        let started = Event::TaskStarted { node, task };
        self.record([planned, started].into_iter().chain(attempt.event(member, action)).collect());
        Ok(script)
    }

    fn record_setup(
        &self,
        member: &Member,
        attempt: Attempt<'_>,
        error: Option<&ExerciseError>,
        started_at: Instant,
    ) {
        let (outcome, action) = match error {
            None => (TaskOutcome::Changed, ExerciseAction::SetUp),
            Some(error) => (
                TaskOutcome::Failed { error: error.to_string(), tail: Vec::new() },
                ExerciseAction::SetupFailed,
            ),
        };

        let took_ms = u64::try_from(started_at.elapsed().as_millis()).unwrap_or(u64::MAX);
        let node = member.name.clone();
        let task = attempt.record.id.task();
        let ended = Event::TaskEnded { node, task, outcome, took_ms };
        self.record([ended].into_iter().chain(attempt.event(member, action)).collect());
    }

    /// Checks the steps in order; `None` if `node` cannot be reached. An exam is checked with
    /// [`Self::grade`].
    pub(crate) fn check(&self, attempt: Attempt<'_>, node: &MemberName) -> Option<Progress> {
        self.ensure_allowed(attempt).ok()?;
        let _turn = self.turn.lock();
        let cluster = &self.loaded.cluster;
        let exercise = attempt.exercise;
        let member = cluster.member(node)?;
        let mut node = Node::connect(&*self.connector, member).ok()?;
        for (index, script) in exercise.checks(cluster, member, attempt.record.steps_passed) {
            if let Some(failure) = run_check(&mut node, index, &script).ok()? {
                return Some(failure);
            }
        }
        Some(Progress { passed: exercise.steps.len(), finding: None })
    }

    pub(crate) fn clean_up(&self, attempt: Attempt<'_>) -> Result<(), ExerciseError> {
        self.ensure_allowed(attempt)?;
        let _turn = self.turn.lock();
        if attempt.exercise.is_exam() {
            return self.bring_lab_back(attempt);
        }
        self.members(attempt).try_for_each(|member| {
            let script = attempt.exercise.cleanup_script(&self.loaded.cluster, member);
            script.map_or(Ok(()), |script| self.change(member, &script))
        })
    }
}

/// Runs the check of the step with this index. `None` if it passes.
fn run_check(node: &mut Node, index: usize, check: &Script) -> Result<Option<Progress>, NodeError> {
    let output = node.output(check)?;
    let reason = output.last_line().map(|line| sanitize::truncated_line(line, MAX_FINDING_CHARS));
    let finding = reason.map(|reason| (node.name().clone(), reason));
    Ok((output.status != 0).then_some(Progress { passed: index, finding }))
}
