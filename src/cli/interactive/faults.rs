//! Injects faults into practice machines and checks their repair, over separate SSH connections.

use std::{
    sync::{Arc, mpsc::Sender},
    time::Instant,
};

use crate::{
    backup,
    cli::support::{backups, find::LoadedCluster},
    cluster::{Member, MemberName},
    engine::{Connector, RunCommand, connector::ssh::SshConnector},
    event::{RunEvent, Step, TaskOutcome, TaskPlan},
    pki::expired_certificate,
    record::{Entry, exercise::ExerciseAction},
    screen::live::Exercise,
    script::Script,
    ssh::{Call, Cancel, ScriptOutput},
    training::faults::InjectedFault,
};

pub(super) struct PracticeMachines {
    loaded: LoadedCluster,
    connector: Arc<SshConnector>,
    /// The run whose log records the faults.
    run: Sender<RunCommand>,
}

impl PracticeMachines {
    pub(super) fn new(
        loaded: &LoadedCluster,
        connector: Arc<SshConnector>,
        run: Sender<RunCommand>,
    ) -> Self {
        Self { loaded: loaded.clone(), connector, run }
    }

    fn run_scripts(
        &self,
        member: &Member,
        scripts: &[Script],
    ) -> Result<Vec<ScriptOutput>, String> {
        let connection = self.connector.connect(member, &Cancel::default());
        let mut host = connection.map_err(|failure| failure.reason)?.host;
        let mut run = |script: &Script| {
            let call =
                Call { script: script.text.as_bytes(), as_root: true, timeout: script.timeout() };
            host.run(&[call], &mut |_, _, _| {}).map_err(|error| error.to_string())
        };
        Ok(scripts
            .iter()
            .map(&mut run)
            .collect::<Result<Vec<_>, _>>()?
            .into_iter()
            .flatten()
            .collect())
    }

    fn record(&self, entries: Vec<Entry>) {
        // The send fails if the user has left the run.
        let _ = self.run.send(RunCommand::Record(entries));
    }

    fn back_up(&self) -> color_eyre::Result<()> {
        let nodes = backups::nodes(&self.loaded, Arc::clone(&self.connector))?;
        backup::take(&nodes, &backup::default_dir(&self.loaded.file), &mut |_, _| ())?;
        Ok(())
    }

    fn inject_on(&self, member: &Member, exercise: &Exercise) -> Result<(), String> {
        let now = jiff::Timestamp::now().as_second();
        let expired = || expired_certificate(&self.loaded.cluster, member, now);
        let script = exercise.fault.script(&self.loaded.cluster, &member.name, expired);
        let script = script.map_err(|error| error.to_string())?;
        let (node, task) = (member.name.clone(), exercise.id().task());
        let plan = TaskPlan {
            id: task.clone(),
            title: exercise.fault.title().to_owned(),
            holds: String::new(),
            change: script.text.clone(),
            undo: None,
        };
        let action = ExerciseAction::Injecting { title: plan.title.clone() };
        let planned =
            RunEvent::Planned { node: node.clone(), step: Step::Drill, tasks: vec![plan] };
        let started = RunEvent::TaskStarted { node: node.clone(), task: task.clone() };
        self.record(vec![exercise.id().entry(&node, action, planned), started.into()]);
        let started_at = Instant::now();
        let result = self.run_scripts(member, &[script]).and_then(|outputs| {
            let failed = outputs.iter().find(|output| output.status != 0);
            failed.map_or(Ok(()), |output| {
                Err(output.stderr.lines().last().unwrap_or("the command failed").to_owned())
            })
        });
        let (outcome, action) = match result.clone() {
            Ok(()) => (TaskOutcome::Changed, ExerciseAction::Injected),
            Err(error) => {
                (TaskOutcome::Failed { error, tail: Vec::new() }, ExerciseAction::InjectionFailed)
            }
        };
        let took_ms = u64::try_from(started_at.elapsed().as_millis()).unwrap_or(u64::MAX);
        let ended = RunEvent::TaskEnded { node, task, outcome, took_ms };
        self.record(vec![exercise.id().entry(&member.name, action, ended)]);
        result
    }

    /// Injects the exercise's fault, and records it in the run's log. The error is a lower-case
    /// clause.
    pub(super) fn inject(&self, exercise: &Exercise) -> Result<(), String> {
        if exercise.fault.needs_backup() {
            self.back_up().map_err(|error| format!("the backup failed: {error}"))?;
        }
        let mut members = exercise.nodes.iter().filter_map(|node| self.loaded.cluster.member(node));
        members.try_for_each(|member| self.inject_on(member, exercise))
    }

    /// Runs the fault's checks on `node`. Returns nothing if the node cannot be reached.
    pub(super) fn probe(&self, fault: InjectedFault, node: &MemberName) -> Vec<bool> {
        let Some(member) = self.loaded.cluster.member(node) else { return Vec::new() };
        let outputs =
            self.run_scripts(member, &fault.probes(&self.loaded.cluster)).unwrap_or_default();
        outputs.iter().map(|output| output.status == 0).collect()
    }
}
