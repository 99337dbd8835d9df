//! Takes a drill through a network split: timers on all nodes, the cut, the healing, and a look at
//! what became of the writes.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Instant,
};

use super::{CATCH_UP_TIMEOUT, Coordinator, MAX_RETRIES, WARMUP_PULSES, reconnect};
use crate::{
    cluster::MemberName,
    logic::{
        record::{
            TaskOutcome,
            drill::{
                DrillEvent,
                split::{Sides, SplitEvent},
            },
        },
        script::Task,
        survey::endpoint::{Endpoint, Port},
        training::drill::split,
    },
    runtime::engine::{
        drill::{Experiment, NetworkPhase},
        job::{Job, JobResult},
    },
};

pub(super) struct Split {
    sides: Sides,
    stage: Stage,
    /// The nodes that are working on the stage's task, each with the number of its retries.
    busy: BTreeMap<MemberName, u32>,
    /// The nodes that have, or may have, a timer or a cut.
    touched: BTreeSet<MemberName>,
    /// Set once the network is to be healed, as soon as no node is busy.
    healing: Option<SplitEvent>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    SettingTimers,
    /// The nodes are cutting the network, or have done so.
    Cut,
    /// The split has failed before the cut.
    RemovingTimers,
    Healing,
    CatchingUp {
        deadline: Instant,
    },
    Examining {
        deadline: Instant,
    },
    Over,
}

impl Split {
    pub(super) fn is_over(&self) -> bool {
        self.stage == Stage::Over
    }

    /// The nodes whose timers have to be renewed to keep the network split.
    pub(super) fn nodes_to_renew(&self) -> Vec<MemberName> {
        let is_kept = self.stage == Stage::Cut && self.busy.is_empty() && self.healing.is_none();
        if is_kept { self.touched.iter().cloned().collect() } else { Vec::new() }
    }

    /// Asks for the healing. `by_node` tells that a node cannot keep the split up.
    pub(super) fn heal(&mut self, by_node: bool) {
        self.healing.get_or_insert(SplitEvent::Healing { by_node });
    }

    /// Called when the clients have examined the writes, or have failed to.
    pub(super) fn end_examination(&mut self) {
        if matches!(self.stage, Stage::Examining { .. }) {
            self.stage = Stage::Over;
        }
    }
}

impl Coordinator {
    /// Begins a drill that cuts `leader` off from the quorum. The error tells the user why not.
    pub(super) fn begin_split(&mut self, leader: &MemberName) -> Result<(), String> {
        self.check_may_drill()?;
        if !self.config.policy.allows_breaking_drill {
            return Err("Only disposable machines can have their network split.".to_owned());
        }
        if self.drill.is_some() {
            return Err("A drill is running. End it first.".to_owned());
        }
        let names: Vec<_> = self.config.cluster.members.iter().map(|m| m.name.clone()).collect();
        let sides = split::sides(&names, leader).ok_or("A split needs at least three members.")?;

        let plan = |this: &Self, node: &MemberName| {
            vec![split::set_timer(), this.cut_task(&sides, node), split::heal()]
        };
        self.begin_drill(&Experiment::Split(sides.clone()), plan)?;
        self.emit_drill_event(SplitEvent::Preparing(sides.clone()).into());
        if let Some(drill) = &mut self.drill {
            drill.split = Some(Split {
                sides,
                stage: Stage::SettingTimers,
                busy: BTreeMap::new(),
                touched: names.into_iter().collect(),
                healing: None,
            });
        }
        self.begin_stage(Stage::SettingTimers, |_, _| split::set_timer());
        Ok(())
    }

    pub(super) fn split_mut(&mut self) -> Option<&mut Split> {
        self.drill.as_mut()?.split.as_mut()
    }

    fn cut_task(&self, sides: &Sides, node: &MemberName) -> Task {
        let members = &self.config.cluster.members;
        let is_across = |name| sides.minority.contains(name) != sides.minority.contains(node);
        let others = members.iter().filter(|member| is_across(&member.name));
        let addresses: Vec<_> = others.map(|member| member.address.ip()).collect();

        // An imported cluster can have other ports than etcd's standard ones.
        let listed = self.config.vault.listed_members();
        let ports = members.iter().flat_map(|member| {
            [Port::Peer, Port::Client].map(|port| Endpoint::listed(member, port, listed))
        });
        split::cut(&addresses, &ports.map(|endpoint| endpoint.address.port()).collect())
    }

    /// Has all nodes run their task at once.
    fn begin_stage(&mut self, stage: Stage, task: impl Fn(&Self, &MemberName) -> Task) {
        let Some(split) = self.split_mut() else { return };
        split.stage = stage;
        split.busy = split.touched.iter().map(|node| (node.clone(), 0)).collect();
        for node in split.touched.clone() {
            self.send_drill(&node, Job::Apply(Box::new(task(self, &node))));
        }
    }

    /// Handles a job's result. Returns `false` if the job was not part of a split.
    pub(super) fn handle_split_result(&mut self, node: &MemberName, result: &JobResult) -> bool {
        let Some(drill) = &mut self.drill else { return false };
        let Some(split) = drill.split.as_mut().filter(|split| split.busy.contains_key(node)) else {
            return false;
        };

        let is_healing = matches!(split.stage, Stage::Healing | Stage::RemovingTimers);
        let retries = split.busy.get(node).copied().unwrap_or_default();
        let error = match result {
            JobResult::Unlocked => return false,
            JobResult::Surveyed(_) => {
                let task = if is_healing { split::heal() } else { split::set_timer() };
                self.send_drill(node, Job::Apply(Box::new(task)));
                return true;
            }
            // The connection may have been idle for long. Once the cut has begun, there is no time.
            JobResult::Disconnected { .. }
                if split.stage == Stage::SettingTimers && retries == 0 =>
            {
                split.busy.insert(node.clone(), 1);
                self.send_drill(node, reconnect());
                return true;
            }
            JobResult::Applied(TaskOutcome::Changed | TaskOutcome::Unchanged) => {
                split.busy.remove(node);
                if is_healing {
                    split.touched.remove(node);
                }
                // From now on, nothing that the leader takes can reach a quorum.
                if split.stage == Stage::Cut && *node == split.sides.leader {
                    drill.clients.set_network(NetworkPhase::Cut);
                }
                return true;
            }
            JobResult::LockConflict(conflict) if split.stage == Stage::SettingTimers => {
                split.touched.remove(node);
                conflict.finding().headline
            }
            // A connection that was lost is no news, unless it stays lost.
            _ if is_healing && retries < MAX_RETRIES => {
                split.busy.insert(node.clone(), retries + 1);
                self.send_drill(node, reconnect());
                return true;
            }
            _ if is_healing => format!("{node} cannot be reached; its timer heals it."),
            JobResult::Applied(TaskOutcome::Failed { error, tail }) => {
                format!("{node} could not be cut off: {}.", tail.last().unwrap_or(error))
            }
            JobResult::Disconnected { reason, .. } => {
                format!("The split is called off, because {node} is lost: {reason}.")
            }
            _ => format!("{node} cannot be reached, so the split is called off."),
        };

        split.busy.remove(node);
        self.emit_drill_event(DrillEvent::Failed { error });
        if !is_healing {
            self.heal(true);
            self.end_drill();
        }
        true
    }

    /// Begins the next stage, if the current one is complete.
    pub(super) fn advance_split(&mut self) {
        let Some(drill) = &mut self.drill else { return };
        let Some(split) = drill.split.as_mut().filter(|split| split.busy.is_empty()) else {
            return;
        };

        let now = Instant::now();
        match (split.stage, split.healing.clone()) {
            (Stage::SettingTimers, Some(_)) => {
                self.begin_stage(Stage::RemovingTimers, |_, _| split::heal());
                self.advance_split();
            }
            (Stage::SettingTimers, None) if drill.pulses >= WARMUP_PULSES => self.cut(),
            (Stage::RemovingTimers, _) => {
                split.stage = Stage::Over;
                self.end_drill();
            }
            (Stage::Cut, Some(healing)) => {
                self.emit_drill_event(healing.into());
                self.begin_stage(Stage::Healing, |_, _| split::heal());
            }
            (Stage::Healing, _) => {
                split.stage = Stage::CatchingUp { deadline: now + CATCH_UP_TIMEOUT };
                drill.lagging.extend(split.sides.minority.iter().cloned());
                drill.clients.set_network(NetworkPhase::Healed);
                // A node that could not be reached is left to its timer.
                if split.touched.is_empty() {
                    self.emit_drill_event(SplitEvent::Healed.into());
                }
            }
            (Stage::CatchingUp { deadline }, _) if drill.lagging.is_empty() || now > deadline => {
                split.stage = Stage::Examining { deadline: now + CATCH_UP_TIMEOUT };
                drill.clients.set_network(NetworkPhase::CaughtUp);
            }
            (Stage::Examining { deadline }, _) if now > deadline => {
                split.stage = Stage::Over;
                let error =
                    format!("The writes could not be checked through {}.", split.sides.leader);
                self.emit_drill_event(DrillEvent::Failed { error });
            }
            _ => {}
        }
    }

    /// Cuts the network, unless the sides no longer fit the cluster.
    fn cut(&mut self) {
        let Some(sides) = self.split_mut().map(|split| split.sides.clone()) else { return };
        let Some(seen) = &self.state.drill else { return };
        let leader = seen.leads.as_ref().map(|(leader, ..)| leader);

        let obstacle = if let Some(down) = seen.members.iter().find(|member| !member.up) {
            format!("{} does not answer", down.node)
        } else if leader.is_some_and(|leader| *leader != sides.leader) {
            format!("{} is no longer the leader", sides.leader)
        } else if leader.is_none() || seen.members.len() < self.config.cluster.members.len() {
            // The monitors have not seen all members yet.
            return;
        } else {
            self.emit_drill_event(SplitEvent::Cutting.into());
            return self.begin_stage(Stage::Cut, |this, node| this.cut_task(&sides, node));
        };

        let error = format!("{obstacle}, so the network was not split.");
        self.emit_drill_event(DrillEvent::Failed { error });
        self.end_drill();
    }
}
