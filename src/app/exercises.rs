//! Runs the scripts of exercises on practice machines, over separate SSH connections.

use std::{
    sync::{Arc, Mutex, mpsc::Sender},
    time::Instant,
};

use super::{Error, Result, backups, cluster_file::LoadedCluster};
use crate::{
    cluster::{Member, MemberName},
    event::{RunEvent, Step, TaskOutcome, TaskPlan},
    logic::{
        record::{Entry, exercise::ExerciseAction},
        script::Script,
        training::exercise::{Exercise, Repair},
    },
    pki::{BadAuthority, expired_certificate},
    runtime::{
        backup,
        engine::{Node, NodeError, RunCommand, connector::ssh::SshConnector},
        history::exercises::ExerciseRecord,
    },
};

/// An exercise, and the student's progress in it.
#[derive(Clone, Copy)]
pub(crate) struct Attempt<'a> {
    pub exercise: &'a Exercise,
    pub record: &'a ExerciseRecord,
}

#[derive(Debug, thiserror::Error)]
pub(crate) enum ExerciseError {
    #[error("the backup failed: {0}")]
    Backup(Error),
    #[error(transparent)]
    Certificate(BadAuthority),
    #[error("{}", .0.failure)]
    Node(NodeError),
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

    fn change(&self, member: &Member, script: &Script) -> Result<(), ExerciseError> {
        let output = Node::connect(&*self.connector, member).and_then(|mut node| node.run(script));
        output.map(drop).map_err(ExerciseError::Node)
    }

    fn members<'a>(&'a self, attempt: Attempt<'a>) -> impl Iterator<Item = &'a Member> {
        attempt.record.nodes.iter().filter_map(|node| self.loaded.cluster.member(node))
    }

    fn record(&self, entries: Vec<Entry>) {
        // The send fails if the user has left the run.
        let _ = self.run.send(RunCommand::Record(entries));
    }

    fn back_up(&self) -> Result<()> {
        let nodes = backups::nodes(&self.loaded, Arc::clone(&self.connector))?;
        backup::take(&nodes, &backup::default_dir(&self.loaded.file), &mut |_, _| ())?;
        Ok(())
    }

    pub(crate) fn set_up(&self, attempt: Attempt<'_>) -> Result<(), ExerciseError> {
        let _turn = self.turn.lock();
        if attempt.exercise.repair() == Some(Repair::Restore) {
            self.back_up().map_err(ExerciseError::Backup)?;
        }
        self.members(attempt).try_for_each(|member| self.set_up_on(member, attempt))
    }

    /// Runs the setup script, and records it in the run's log.
    fn set_up_on(&self, member: &Member, attempt: Attempt<'_>) -> Result<(), ExerciseError> {
        let (cluster, id) = (&self.loaded.cluster, &attempt.record.id);
        let expired = || expired_certificate(cluster, member, jiff::Timestamp::now().as_second());
        let script = attempt.exercise.setup_script(cluster, member, expired);
        let script = script.map_err(ExerciseError::Certificate)?;
        let (node, task) = (member.name.clone(), id.task());
        let plan = TaskPlan {
            id: task.clone(),
            title: attempt.exercise.title.clone(),
            holds: String::new(),
            change: script.text.clone(),
            undo: None,
        };
        let action = ExerciseAction::SettingUp { title: plan.title.clone() };
        let planned =
            RunEvent::Planned { node: node.clone(), step: Step::Drill, tasks: vec![plan] };
        let started = RunEvent::TaskStarted { node: node.clone(), task: task.clone() };
        self.record(vec![id.entry(&node, action, planned), started.into()]);
        let started_at = Instant::now();
        let result = self.change(member, &script);
        let (outcome, action) = match &result {
            Ok(()) => (TaskOutcome::Changed, ExerciseAction::SetUp),
            Err(error) => (
                TaskOutcome::Failed { error: error.to_string(), tail: Vec::new() },
                ExerciseAction::SetupFailed,
            ),
        };
        let took_ms = u64::try_from(started_at.elapsed().as_millis()).unwrap_or(u64::MAX);
        let ended = RunEvent::TaskEnded { node, task, outcome, took_ms };
        self.record(vec![id.entry(&member.name, action, ended)]);
        result
    }

    /// The number of steps before the first whose check fails; `None` if `node` cannot be reached.
    pub(crate) fn check(&self, attempt: Attempt<'_>, node: &MemberName) -> Option<usize> {
        let _turn = self.turn.lock();
        let (cluster, exercise) = (&self.loaded.cluster, attempt.exercise);
        let member = cluster.member(node)?;
        let mut node = Node::connect(&*self.connector, member).ok()?;
        for (index, script) in exercise.checks(cluster, member, attempt.record.steps_passed) {
            if node.output(&script).ok()?.status != 0 {
                return Some(index);
            }
        }
        Some(exercise.steps.len())
    }

    pub(crate) fn clean_up(&self, attempt: Attempt<'_>) -> Result<(), ExerciseError> {
        let _turn = self.turn.lock();
        self.members(attempt).try_for_each(|member| {
            let script = attempt.exercise.cleanup_script(&self.loaded.cluster, member);
            script.map_or(Ok(()), |script| self.change(member, &script))
        })
    }
}
