//! Coordinates a failure drill: stops and restarts members, or splits the network, while test
//! clients read and write.

mod split;

use std::{
    collections::{BTreeMap, BTreeSet},
    time::{Duration, Instant},
};

use self::split::Split;
use super::Coordinator;
use crate::{
    cluster::{MemberName, releases},
    logic::{
        record::{
            Event, Intent, RunOutcome, TaskOutcome,
            drill::{DrillEvent, split::SplitEvent},
        },
        script::{Step, Task},
        training::drill::{self, StopPermission, may_stop},
        verification,
    },
    runtime::engine::{
        command::DrillStep,
        config::RunConfig,
        drill::{Clients, Experiment},
        job::{Job, JobResult},
    },
};

/// The clients run for this many pulses (100 ms each) before the first stop, or the split.
const WARMUP_PULSES: u64 = 10;
/// How long a restarted member may take to catch up.
const CATCH_UP_TIMEOUT: Duration = Duration::from_mins(1);
/// How often to retry starting a member, or healing a node, after a failure or a lost connection.
const MAX_RETRIES: u32 = 10;

/// The state of a running drill.
pub(super) struct Drill {
    clients: Clients,
    /// A drill that splits the network stops no member.
    split: Option<Split>,
    /// The member to stop once the clients have warmed up.
    pending_stop: Option<MemberName>,
    pulses: u64,
    in_flight: BTreeMap<MemberName, InFlight>,
    stopped: BTreeSet<MemberName>,
    /// When the nodes' timers were last renewed.
    renewed_at: Instant,
    /// Members to restart as soon as their stop completes.
    pending_restart: BTreeSet<MemberName>,
    /// Restarted or reconnected members that have not caught up yet.
    lagging: BTreeSet<MemberName>,
    /// The member restarted last. The writes are read back through it.
    last_restarted: MemberName,
    /// The deadline for members to catch up, set once the drill is asked to end.
    end_deadline: Option<Instant>,
    verifying: bool,
}

/// The job that a node is running for the drill.
#[derive(Clone, Copy, PartialEq, Eq)]
enum InFlight {
    Stop,
    Start { retries: u32 },
}

impl Drill {
    /// The number of members that are stopped, or about to be.
    fn down_count(&self) -> usize {
        let stopping = self.in_flight.keys().filter(|node| !self.stopped.contains(node)).count();
        self.stopped.len() + stopping + usize::from(self.pending_stop.is_some())
    }

    /// The stopped members that are not being restarted.
    fn idle_stopped(&self) -> Vec<MemberName> {
        self.stopped.iter().filter(|node| !self.in_flight.contains_key(node)).cloned().collect()
    }

    fn can_stop(&self, node: &MemberName) -> bool {
        self.end_deadline.is_none()
            && self.split.is_none()
            && !self.stopped.contains(node)
            && !self.in_flight.contains_key(node)
    }
}

impl Coordinator {
    /// Handles a drill command from the user.
    pub(super) fn drill(&mut self, step: DrillStep) {
        match step {
            DrillStep::Stop { node, typed } => {
                if let Err(reason) = self.stop_member(&node, typed.as_deref()) {
                    self.emit_drill_event(DrillEvent::Refused { reason });
                }
            }
            DrillStep::Split(leader) => {
                if let Err(reason) = self.begin_split(&leader) {
                    self.emit_drill_event(DrillEvent::Refused { reason });
                }
            }
            DrillStep::AllowBreaking => {
                self.config.policy.allows_breaking_drill = self.config.policy.machines.is_lab();
            }
            DrillStep::Heal => self.heal(false),
            DrillStep::RestartAll => self.restart_stopped(),
            DrillStep::End => self.end_drill(),
        }
    }

    fn emit_drill_event(&mut self, event: DrillEvent) {
        self.emit(Event::Drill { what: event });
    }

    fn stop_member(&mut self, node: &MemberName, typed: Option<&str>) -> Result<(), String> {
        self.check_may_stop(node, typed)?;
        if self.drill.is_none() {
            self.begin_drill(&Experiment::Stop(node.clone()), |_, _| {
                vec![drill::stop(), drill::start()]
            })?;
        }

        if self.is_warmed_up() {
            self.send_stop(node);
        } else if let Some(drill) = &mut self.drill {
            drill.pending_stop = Some(node.clone());
        }
        Ok(())
    }

    /// Whether the clients write, and the monitor knows the leader. If it found the old leader only
    /// after the stop, that would look like an election.
    fn is_warmed_up(&self) -> bool {
        self.drill.as_ref().is_some_and(|drill| drill.pulses >= WARMUP_PULSES)
            && self.state.drill.as_ref().is_some_and(|seen| seen.leads.is_some())
    }

    fn check_may_drill(&self) -> Result<(), String> {
        let RunConfig { intent, policy, .. } = self.config;
        let allows_drill =
            intent == Intent::Up || (intent == Intent::Check && policy.allows_drill_after_check);
        let is_healthy =
            matches!(self.verdict, Some(RunOutcome::Succeeded | RunOutcome::WithWarnings));
        if !allows_drill || !is_healthy {
            return Err("A drill needs a healthy cluster.".to_owned());
        }
        Ok(())
    }

    /// The error tells the user why the member must keep running.
    fn check_may_stop(&self, node: &MemberName, typed: Option<&str>) -> Result<(), String> {
        self.check_may_drill()?;
        let policy = self.config.policy;
        let can_stop = self.drill.as_ref().is_none_or(|drill| drill.can_stop(node));
        if !can_stop || self.config.cluster.member(node).is_none() {
            return Err(format!("{node} is not running."));
        }

        let total = self.config.cluster.members.len();
        let down = self.drill.as_ref().map_or(0, Drill::down_count);
        match may_stop(total, down, policy.machines) {
            StopPermission::Safe => Ok(()),
            StopPermission::NeedsConfirmation if !policy.allows_breaking_drill => {
                Err("Only disposable machines may lose their quorum.".to_owned())
            }
            StopPermission::NeedsConfirmation if typed == Some(node.as_str()) => Ok(()),
            StopPermission::NeedsConfirmation => {
                Err(format!("This would leave no quorum. Type {node} to stop it anyway."))
            }
            StopPermission::Forbidden => {
                Err("Not on live machines: stopping one more would leave no quorum.".to_owned())
            }
        }
    }

    /// Starts the clients. `tasks` returns what the drill can run on a node.
    fn begin_drill(
        &mut self,
        experiment: &Experiment,
        tasks: impl Fn(&Self, &MemberName) -> Vec<Task>,
    ) -> Result<(), String> {
        verification::may_drill(&self.state).map_err(|error| error.to_string())?;
        let member = self.state.nodes.iter().find_map(|node| node.member.as_ref());
        let version = member.map_or(releases::ASSUMED, |member| member.version);
        let (Some(connector), Some(inbox)) = (self.connector.clone(), self.inbox.clone()) else {
            return Err("The run has ended.".to_owned());
        };

        for member in self.config.cluster.members.clone() {
            let tasks = tasks(self, &member.name).iter().map(Task::plan).collect();
            self.emit(Event::planned(member.name, Step::Drill, tasks));
        }

        let (clients, began) = Clients::start(&self.config, version, experiment, connector, inbox)
            .map_err(|error| format!("Cannot start the clients: {error}."))?;
        self.emit_drill_event(began);
        self.drill = Some(Drill {
            clients,
            split: None,
            pending_stop: None,
            pulses: 0,
            in_flight: BTreeMap::new(),
            stopped: BTreeSet::new(),
            renewed_at: Instant::now(),
            pending_restart: BTreeSet::new(),
            lagging: BTreeSet::new(),
            last_restarted: experiment.subject().clone(),
            end_deadline: None,
            verifying: false,
        });
        Ok(())
    }

    fn send_stop(&mut self, node: &MemberName) {
        let leadership = self.state.drill.as_ref().and_then(|d| d.leads.as_ref());
        let led = leadership.is_some_and(|(leader, ..)| leader == node);
        self.emit_drill_event(DrillEvent::Stopping { node: node.clone(), led });
        if let Some(drill) = &mut self.drill {
            drill.in_flight.insert(node.clone(), InFlight::Stop);
        }
        self.send_drill(node, Job::Apply(Box::new(drill::stop())));
    }

    /// Restarts all stopped members at once, since a quorum may need them all. Members that are
    /// still stopping are restarted afterward.
    fn restart_stopped(&mut self) {
        let Some(drill) = &mut self.drill else { return };
        let stopping = drill.in_flight.iter().filter(|(_, job)| **job == InFlight::Stop);
        drill.pending_restart.extend(stopping.map(|(node, _)| node.clone()));

        for node in drill.idle_stopped() {
            self.start_member(&node, 0);
        }
    }

    fn start_member(&mut self, node: &MemberName, retries: u32) {
        let Some(drill) = &mut self.drill else { return };
        drill.in_flight.insert(node.clone(), InFlight::Start { retries });
        drill.lagging.insert(node.clone());
        drill.pending_restart.remove(node);

        if retries == 0 {
            self.emit_drill_event(DrillEvent::Starting { node: node.clone() });
            self.send_drill(node, Job::Apply(Box::new(drill::start())));
        } else {
            self.send_drill(node, reconnect());
        }
    }

    /// Asks for the healing of a split. `by_node` tells that a node cannot keep it up.
    fn heal(&mut self, by_node: bool) {
        if let Some(split) = self.split_mut() {
            split.heal(by_node);
        }
        self.advance_drill();
    }

    /// A student may take any time to read a result. Outside a lab, a member that is down is a
    /// risk, so its timer runs out.
    fn renew_timers(&mut self) {
        let Some(drill) = &mut self.drill else { return };
        if !self.config.policy.machines.is_lab()
            || drill.renewed_at.elapsed() < drill::RENEWAL_INTERVAL
        {
            return;
        }
        drill.renewed_at = Instant::now();
        let (nodes, timer) = match &drill.split {
            Some(split) => (split.nodes_to_renew(), drill::split::TIMER),
            None => (drill.idle_stopped(), drill::TIMER),
        };
        for node in nodes {
            self.send_drill(&node, Job::RenewDrillTimer(timer));
        }
    }

    fn send_drill(&self, node: &MemberName, job: Job) {
        if let Some((worker, _)) = self.workers.get(node) {
            // Sending fails only if the worker died. The node's timer still undoes the fault.
            let _ = worker.send(job);
        }
    }

    /// Handles a job's result. Returns `false` if the job was not part of the drill.
    pub(super) fn handle_drill_result(&mut self, node: &MemberName, result: &JobResult) -> bool {
        if let JobResult::DrillTimerRenewed { is_set } = result {
            // Half a split would show nothing true. A stopped member's return is seen by the monitor.
            if !is_set {
                self.heal(true);
            }
            return true;
        }
        if self.handle_split_result(node, result) {
            self.advance_drill();
            return true;
        }
        let Some(job) = self.drill.as_ref().and_then(|drill| drill.in_flight.get(node).copied())
        else {
            return false;
        };
        let is_start = job != InFlight::Stop;

        match result {
            JobResult::Unlocked => return false,
            JobResult::LockConflict(conflict) if !is_start => {
                if let Some(drill) = &mut self.drill {
                    drill.in_flight.remove(node);
                }
                self.emit_drill_event(DrillEvent::Failed { error: conflict.finding().headline });
            }
            JobResult::Surveyed(_) => {
                self.send_drill(node, Job::Apply(Box::new(drill::start())));
                return true;
            }
            JobResult::Applied(TaskOutcome::Changed | TaskOutcome::Unchanged) if is_start => {
                self.mark_restarted(node, false);
            }
            JobResult::Applied(TaskOutcome::Changed | TaskOutcome::Unchanged) => {
                self.mark_stopped(node);
            }
            JobResult::Applied(TaskOutcome::Failed { error, .. }) => {
                let action = if is_start { "started" } else { "stopped" };
                let message = format!("{node} could not be {action}: {error}.");
                self.emit_drill_event(DrillEvent::Failed { error: message });
                self.restart_after_failure(node, job);
            }
            _ => {
                let message = format!("{node} cannot be reached; its timer restarts it.");
                self.emit_drill_event(DrillEvent::Failed { error: message });
                self.restart_after_failure(node, job);
            }
        }

        self.advance_drill();
        true
    }

    /// Restarts the member after a failed stop or start. Once the retries run out, the node's timer
    /// has to restart it.
    fn restart_after_failure(&mut self, node: &MemberName, job: InFlight) {
        let retries = match job {
            InFlight::Stop => 0,
            InFlight::Start { retries } => retries,
        };
        if retries >= MAX_RETRIES {
            if let Some(drill) = &mut self.drill {
                drill.in_flight.remove(node);
                drill.stopped.remove(node);
            }
            return;
        }

        if let Some(drill) = &mut self.drill {
            drill.stopped.insert(node.clone());
        }
        self.start_member(node, retries + 1);
    }

    fn mark_stopped(&mut self, node: &MemberName) {
        let Some(drill) = &mut self.drill else { return };
        drill.in_flight.remove(node);
        drill.stopped.insert(node.clone());
        drill.last_restarted = node.clone();
        let should_restart = drill.pending_restart.contains(node);

        self.emit_drill_event(DrillEvent::Stopped { node: node.clone() });
        if should_restart {
            self.start_member(node, 0);
        }
    }

    fn mark_restarted(&mut self, node: &MemberName, by_timer: bool) {
        if let Some(drill) = &mut self.drill {
            drill.in_flight.remove(node);
            drill.stopped.remove(node);
            drill.last_restarted = node.clone();
        }
        self.emit_drill_event(DrillEvent::Back { node: node.clone(), by_timer });
    }

    /// Handles an event from the drill's clients.
    pub(super) fn handle_drill_event(&mut self, event: &DrillEvent) {
        let is_warmed_up = self.is_warmed_up();
        let Some(drill) = &mut self.drill else { return };
        match event {
            DrillEvent::Pulse(pulse) => {
                drill.pulses += u64::from(pulse.written > 0 || drill.pulses > 0);
                if is_warmed_up
                    && drill.end_deadline.is_none()
                    && let Some(node) = drill.pending_stop.take()
                {
                    self.send_stop(&node);
                }
                self.renew_timers();
            }
            DrillEvent::Member { node, up: true, .. } => {
                let restarted_by_timer =
                    drill.stopped.contains(node) && !drill.in_flight.contains_key(node);
                if restarted_by_timer {
                    drill.lagging.insert(node.clone());
                    let node = node.clone();
                    self.mark_restarted(&node, true);
                }
            }
            DrillEvent::CaughtUp { node, .. } => drop(drill.lagging.remove(node)),
            DrillEvent::Checked { .. } => return self.finish_drill(),
            DrillEvent::Failed { .. } if drill.verifying => return self.finish_drill(),
            DrillEvent::Split(SplitEvent::Examined(_)) | DrillEvent::Failed { .. } => {
                if let Some(split) = &mut drill.split {
                    split.end_examination();
                }
            }
            _ => {}
        }

        self.advance_drill();
    }

    /// Begins ending the drill by restarting all stopped members, or healing the network.
    pub(super) fn end_drill(&mut self) {
        let Some(drill) = &mut self.drill else { return };
        drill.pending_stop = None;
        drill.end_deadline.get_or_insert(Instant::now() + CATCH_UP_TIMEOUT);
        self.restart_stopped();
        self.heal(false);
    }

    fn advance_drill(&mut self) {
        self.advance_split();
        let Some(drill) = &mut self.drill else { return };
        let Some(deadline) = drill.end_deadline else { return };
        let all_back = drill.in_flight.is_empty()
            && drill.stopped.is_empty()
            && drill.split.as_ref().is_none_or(Split::is_over);
        let caught_up = drill.lagging.is_empty() || Instant::now() > deadline;

        if drill.verifying && Instant::now() > deadline + CATCH_UP_TIMEOUT {
            let error = "The writes could not be checked: no member can be reached.".to_owned();
            self.emit_drill_event(DrillEvent::Failed { error });
            return self.finish_drill();
        }

        if all_back && drill.pulses == 0 {
            // No write succeeded, so there is nothing to read back.
            self.finish_drill();
        } else if all_back && caught_up && !drill.verifying {
            drill.verifying = true;
            drill.clients.finish(drill.last_restarted.clone());
        }
    }

    fn finish_drill(&mut self) {
        if let Some(drill) = self.drill.take() {
            drill.clients.shut_down();
            self.emit_drill_event(DrillEvent::Ended);
        }
    }
}

/// A job that logs in again, after a pause.
fn reconnect() -> Job {
    Job::Survey { delay: Duration::from_secs(2), unreachable: Vec::new(), hash_revision: None }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, mpsc};

    use super::*;
    use crate::{
        cluster::Member,
        logic::{
            findings::{Key, found, values},
            machine_kind::MachineKind,
            record::{Event, Record, drill::Pulse},
        },
        runtime::{
            engine::{
                connector::{ConnectFailure, Connection, Connector},
                message::Message,
                policy::Policy,
                tests::fake_host,
            },
            ssh::Cancel,
        },
    };

    /// Fails every connection attempt.
    struct FailingConnector;

    impl Connector for FailingConnector {
        fn connect(&self, _: &Member, _: &Cancel) -> Result<Connection, Box<ConnectFailure>> {
            let reason = "nobody answers".to_owned();
            let finding = found(Key::NO_WAY_IN, None, values!(reason = reason));
            Err(Box::new(ConnectFailure { reason, retryable: true, finding }))
        }
    }

    /// Returns a coordinator with a healthy cluster, and the receivers for its events and messages.
    fn with_running_cluster() -> (Coordinator, mpsc::Receiver<Record>, mpsc::Receiver<Message>) {
        let dir = tempfile::tempdir().unwrap();
        let (events, emitted) = mpsc::channel();
        let mut coordinator = Coordinator::new(fake_host::config(dir.path()), events);
        let (reports, reported) = mpsc::sync_channel(64);
        coordinator.verdict = Some(RunOutcome::Succeeded);
        coordinator.connector = Some(Arc::new(FailingConnector));
        coordinator.inbox = Some(reports);
        (coordinator, emitted, reported)
    }

    fn warm_up(coordinator: &mut Coordinator) {
        coordinator.drill.iter_mut().for_each(|drill| drill.pulses = WARMUP_PULSES);
        let node = "icc-etcd-1".parse().unwrap();
        coordinator.emit_drill_event(DrillEvent::Leads { node, term: 2, followers: Vec::new() });
    }

    #[test]
    fn the_first_stop_waits_until_the_leader_is_known() {
        let (mut coordinator, emitted, _reported) = with_running_cluster();
        let pulse = DrillEvent::Pulse(Pulse { written: 1, ..Pulse::default() });
        let has_stopped_leader = || {
            let mut events = emitted.try_iter().map(|record| record.event);
            events.find_map(|event| match event {
                Event::Drill { what: DrillEvent::Stopping { led, .. } } => Some(led),
                _ => None,
            })
        };

        coordinator.drill(DrillStep::Stop { node: "icc-etcd-1".parse().unwrap(), typed: None });
        (0..2 * WARMUP_PULSES).for_each(|_| coordinator.handle_drill_event(&pulse));
        assert_eq!(has_stopped_leader(), None);
        warm_up(&mut coordinator);
        coordinator.handle_drill_event(&pulse);
        assert_eq!(has_stopped_leader(), Some(true));
        coordinator.finish_drill();
    }

    #[test]
    fn a_split_logs_in_again_before_its_cut_and_ends_if_it_is_called_off() {
        let (mut coordinator, emitted, _reported) = with_running_cluster();
        coordinator.config.policy = Policy::new(MachineKind::Practice);
        let nodes: Vec<_> =
            coordinator.config.cluster.members.iter().map(|m| m.name.clone()).collect();
        let finish_jobs = |coordinator: &mut Coordinator| {
            for node in &nodes {
                coordinator.handle_drill_result(node, &JobResult::Applied(TaskOutcome::Changed));
            }
        };

        coordinator.drill(DrillStep::Split(nodes[0].clone()));
        let lost = JobResult::Disconnected { reason: "reset".to_owned(), will_retry: true };
        coordinator.handle_drill_result(&nodes[0], &lost);
        finish_jobs(&mut coordinator);
        assert!(coordinator.drill.is_some());

        coordinator.drill(DrillStep::Heal);
        finish_jobs(&mut coordinator);
        assert!(coordinator.drill.is_none());
        let is_wrong = |record: Record| {
            use DrillEvent::{Failed, Split};
            matches!(
                record.event,
                Event::Drill { what: Failed { .. } | Split(SplitEvent::Cutting) }
            )
        };
        assert!(!emitted.try_iter().any(is_wrong));
    }

    #[test]
    fn members_that_are_still_stopping_are_restarted_too() {
        let (mut coordinator, emitted, _reported) = with_running_cluster();
        let nodes = ["icc-etcd-1", "icc-etcd-2"].map(|name| name.parse::<MemberName>().unwrap());
        let result = JobResult::Applied(TaskOutcome::Changed);

        for node in &nodes {
            coordinator.drill(DrillStep::Stop { node: node.clone(), typed: None });
            warm_up(&mut coordinator);
        }
        coordinator
            .handle_drill_event(&DrillEvent::Pulse(Pulse { written: 1, ..Pulse::default() }));
        coordinator.handle_drill_result(&nodes[0], &result);
        let starting = || -> Vec<_> {
            let started = |record: Record| match record.event {
                Event::Drill { what: DrillEvent::Starting { node } } => Some(node),
                _ => None,
            };
            emitted.try_iter().filter_map(started).collect()
        };
        assert_eq!(starting(), [] as [MemberName; 0]);

        coordinator.drill(DrillStep::RestartAll);
        assert_eq!(starting(), nodes[..1]);

        coordinator.handle_drill_result(&nodes[1], &result);
        assert_eq!(starting(), nodes[1..]);
        coordinator.finish_drill();
    }

    #[test]
    fn promise_12_only_disposable_machines_are_split_or_lose_their_quorum() {
        use MachineKind::{Disposable, Lab, Live, Practice};
        let names =
            ["icc-etcd-1", "icc-etcd-2", "icc-etcd-3"].map(|n| n.parse::<MemberName>().unwrap());
        let stops =
            names.clone().map(|node| DrillStep::Stop { typed: Some(node.to_string()), node });
        let split = [DrillStep::Split(names[0].clone())];

        for (machines, is_confirmed, is_allowed) in [
            (Live, false, false),
            (Live, true, false),
            (Lab, false, false),
            (Lab, true, true),
            (Disposable, false, true),
            (Practice, false, true),
        ] {
            for steps in [&stops[..], &split] {
                let (mut coordinator, emitted, _reported) = with_running_cluster();
                coordinator.config.policy = Policy::new(machines);
                if is_confirmed {
                    coordinator.drill(DrillStep::AllowBreaking);
                }
                for step in steps {
                    coordinator.drill(step.clone());
                    warm_up(&mut coordinator);
                }

                let is_refusal = |record: Record| {
                    matches!(record.event, Event::Drill { what: DrillEvent::Refused { .. } })
                };
                assert_eq!(
                    !emitted.try_iter().any(is_refusal),
                    is_allowed,
                    "{machines:?} {steps:?}"
                );
                coordinator.finish_drill();
            }
        }
    }

    #[test]
    fn a_drill_reports_connection_failures_and_can_still_end() {
        let (mut coordinator, emitted, reported) = with_running_cluster();
        let node = "icc-etcd-1".parse().unwrap();

        coordinator.drill(DrillStep::Stop { node, typed: None });
        let message = reported.iter().find_map(|report| match report {
            Message::Event(Event::Drill { what: DrillEvent::Failed { error } }) => Some(error),
            _ => None,
        });
        assert!(message.unwrap().contains("cannot connect to icc-etcd-"));

        coordinator.drill(DrillStep::End);
        let over = |event| matches!(event, Event::Drill { what: DrillEvent::Ended });
        assert!(emitted.try_iter().any(|record| over(record.event)));
        assert!(coordinator.drill.is_none());
    }
}
