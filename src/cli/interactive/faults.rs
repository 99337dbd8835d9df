//! Injects faults into practice machines and checks their repair, over separate SSH connections.

use std::{
    sync::{Arc, mpsc::Sender},
    time::Instant,
};

use crate::{
    cli::support::find::LoadedCluster,
    cluster::{Cluster, Member, MemberName},
    engine::{Connector, RunCommand, connector::ssh::SshConnector},
    event::{RunEvent, Step, TaskOutcome, TaskPlan},
    pki::expired_certificate,
    screen::live::Exercise,
    ssh::{Call, Cancel, ScriptOutput},
    steps::{Script, training::faults::InjectedFault},
    tui::FaultService,
};

struct PracticeMachines {
    cluster: Arc<Cluster>,
    connector: Arc<SshConnector>,
    /// The run whose log records the faults.
    run: Sender<RunCommand>,
}

pub(super) fn service(
    loaded: &LoadedCluster,
    connector: Arc<SshConnector>,
    run: Sender<RunCommand>,
) -> Arc<dyn FaultService> {
    Arc::new(PracticeMachines { cluster: Arc::clone(&loaded.cluster), connector, run })
}

impl PracticeMachines {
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

    fn record(&self, events: Vec<RunEvent>) {
        // The send fails if the user has left the run.
        let _ = self.run.send(RunCommand::Record(events));
    }

    fn inject_on(&self, member: &Member, exercise: &Exercise) -> Result<(), String> {
        let now = jiff::Timestamp::now().as_second();
        let expired = || expired_certificate(&self.cluster, member, now);
        let script = exercise.fault.script(&self.cluster, &member.name, expired);
        let script = script.map_err(|error| error.to_string())?;
        let (node, task) = (member.name.clone(), exercise.id().task());
        let plan = TaskPlan {
            id: task.clone(),
            title: exercise.fault.title().to_owned(),
            holds: String::new(),
            change: script.text.clone(),
            undo: None,
        };
        self.record(vec![
            RunEvent::Planned { node: node.clone(), step: Step::Drill, tasks: vec![plan] },
            RunEvent::TaskStarted { node: node.clone(), task: task.clone() },
        ]);
        let started_at = Instant::now();
        let result = self.run_scripts(member, &[script]).and_then(|outputs| {
            let failed = outputs.iter().find(|output| output.status != 0);
            failed.map_or(Ok(()), |output| {
                Err(output.stderr.lines().last().unwrap_or("the command failed").to_owned())
            })
        });
        let outcome = match result.clone() {
            Ok(()) => TaskOutcome::Changed,
            Err(error) => TaskOutcome::Failed { error, tail: Vec::new() },
        };
        let took_ms = u64::try_from(started_at.elapsed().as_millis()).unwrap_or(u64::MAX);
        self.record(vec![RunEvent::TaskEnded { node, task, outcome, took_ms }]);
        result
    }
}

impl FaultService for PracticeMachines {
    fn inject(&self, exercise: &Exercise) -> Result<(), String> {
        let mut members = exercise.nodes.iter().filter_map(|node| self.cluster.member(node));
        members.try_for_each(|member| self.inject_on(member, exercise))
    }

    fn probe(&self, fault: InjectedFault, node: &MemberName) -> Vec<bool> {
        let Some(member) = self.cluster.member(node) else { return Vec::new() };
        let outputs = self.run_scripts(member, &fault.probes(&self.cluster)).unwrap_or_default();
        outputs.iter().map(|output| output.status == 0).collect()
    }
}
