//! Folds a run's events into the state that every front end shows.
//!
//! Events that do not fit the state, as in a truncated or foreign log, are ignored.

mod node;

pub use self::node::{Link, NodeState, TaskState, WatchState};
use super::{
    Ended, FileChange, Finding, Intent, Looked, Observation, RunEvent, RunStarted, Severity, Step,
    TaskId, TaskOutcome,
    drill::{DrillState, Drilled},
};
use crate::cluster::{MemberId, MemberName, quorum};

/// The findings that a successful `up` resolves, for programs that use only this module. The list is
/// frozen with it; quorate itself reads the catalog's tag.
const RESOLVED_BY_UP: [&str; 10] = [
    "changed-elsewhere",
    "no-way-back",
    "writes-pause",
    "apt-cache-full",
    "apt-locked",
    "deleted-data",
    "lost-data",
    "not-a-member",
    "old-data",
    "removed-member",
];

/// The state of a run, accumulated from its events.
#[derive(Clone, Debug, Default, PartialEq)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct RunState {
    /// The run's header; `None` before the first event.
    pub started: Option<RunStarted>,
    /// The nodes, in the order of the cluster file.
    pub nodes: Vec<NodeState>,
    /// In the order of discovery.
    pub findings: Vec<Finding>,
    /// The plan's ID, as `up --plan` takes it.
    pub plan: Option<String>,
    /// The plan as text, for saving to a file.
    pub plan_text: String,
    /// The planned change to each file.
    pub files: Vec<FileChange>,
    /// The plan is complete, and the user can confirm it.
    pub ready: bool,
    /// The user confirmed the plan.
    pub went: bool,
    /// The user asked to stop.
    pub stopping: bool,
    /// The earliest certificate expiry, in seconds since 1970.
    pub certificates_end: Option<i64>,
    /// The member through which the test value was written.
    pub written_by: Option<MemberName>,
    /// The member through which the test value was read back, and whether it matched.
    pub read_by: Option<(MemberName, bool)>,
    /// The view that the presenter opened last.
    pub looked: Option<Looked>,
    /// The most recent drill.
    pub drill: Option<DrillState>,
    /// The run's verdict.
    pub ended: Option<Ended>,
    /// When the verdict was reached, or confirmed by a drill, in milliseconds since the start.
    pub judged_ms: Option<u64>,
    /// No more events will follow.
    pub over: bool,
    /// The time of the last event, in milliseconds since the start.
    pub ms: u64,
}

impl RunState {
    #[must_use]
    pub fn node(&self, name: &MemberName) -> Option<&NodeState> {
        self.nodes.iter().find(|n| &n.plan.name == name)
    }

    /// Looks up a member's name by its planned ID.
    #[must_use]
    pub fn name_of(&self, id: MemberId) -> Option<&MemberName> {
        self.nodes.iter().find(|n| n.plan.id == id).map(|n| &n.plan.name)
    }

    /// The number of members that must be up.
    #[must_use]
    pub fn quorum(&self) -> usize {
        quorum(self.nodes.len())
    }

    /// The nodes that `step` changed, whether quorate or the user ran it.
    pub fn changed(&self, step: Step) -> impl Iterator<Item = &NodeState> {
        let changed = move |t: &TaskState| {
            t.plan.id.step == step && matches!(t.outcome, Some((TaskOutcome::Changed, _)))
        };
        self.nodes.iter().filter(move |n| n.by_hand.contains(&step) || n.tasks.iter().any(changed))
    }

    /// The leader, if all queried members report the same one.
    #[must_use]
    pub fn leader(&self) -> Option<MemberId> {
        let mut leaders = self.nodes.iter().filter_map(|n| n.member.as_ref()).map(|m| m.leader);
        let first = leaders.next()??;
        leaders.all(|l| l == Some(first)).then_some(first)
    }

    /// Updates the state with the next event.
    pub fn apply(&mut self, ms: u64, event: &RunEvent) {
        self.ms = self.ms.max(ms);
        match event {
            RunEvent::RunStarted(started) => {
                // A log can continue with another run, such as the repair after a fault.
                let nodes = started.members.iter().cloned().map(NodeState::new).collect();
                let started = Some(started.clone());
                *self = Self { started, nodes, ms: self.ms, ..Self::default() };
            }
            RunEvent::Numbered { plan, text, files } => {
                self.plan = Some(plan.clone());
                self.plan_text.clone_from(text);
                self.files.clone_from(files);
            }
            RunEvent::Ready => self.ready = true,
            RunEvent::Went => self.went = true,
            RunEvent::StopAsked { .. } => self.stopping = true,
            RunEvent::Found { finding } => {
                if !self.findings.contains(finding) {
                    self.findings.push(finding.clone());
                }
            }
            RunEvent::Overheard { finding } => {
                if let Some(node) = &finding.node {
                    self.update_node(node, |n| n.add_shell_finding(finding));
                }
            }
            RunEvent::Watched { node, step, wrong } => self.update_node(node, |n| {
                if let Some(watch) = n.watch.as_mut().filter(|w| w.step == *step) {
                    watch.looked_ms = Some(ms);
                    watch.wrong = wrong.clone().unwrap_or(std::mem::take(&mut watch.wrong));
                }
            }),
            RunEvent::Waiting { node, doing } => {
                self.update_node(node, |n| n.progress = Some((0, doing.clone())));
            }
            RunEvent::Seen { what } => self.apply_observation(what),
            RunEvent::Judged { ended } => self.set_verdict(ms, *ended),
            RunEvent::RunEnded { ended } => {
                self.set_verdict(ms, *ended);
                self.over = true;
            }
            RunEvent::Drill { what } => self.apply_drill_event(ms, what),
            RunEvent::Retried { node, .. } => self.apply_retry(node),
            RunEvent::Looked(looked) => self.looked = Some(looked.clone()),
            RunEvent::Marked { .. } | RunEvent::Unknown => {}
            _ => self.apply_to_node(event),
        }
    }

    /// An unchanged verdict keeps its original time.
    fn set_verdict(&mut self, ms: u64, ended: Ended) {
        if self.ended.replace(ended) != Some(ended) {
            self.judged_ms = Some(ms);
        }
        let is_up = self.started.as_ref().is_some_and(|started| started.intent == Intent::Up);
        if is_up && ended == Ended::Well {
            self.findings.retain(|finding| !RESOLVED_BY_UP.contains(&finding.id.as_str()));
        }
    }

    fn apply_drill_event(&mut self, ms: u64, event: &Drilled) {
        if matches!(event, Drilled::Began { .. }) {
            self.drill = Some(DrillState::default());
        }

        if let Drilled::Member { node, up: true, leader, term } = event {
            self.update_node(node, |n| {
                if let Some(member) = &mut n.member {
                    member.leader = *leader;
                    member.term = Some(*term);
                }
            });
        }

        if matches!(event, Drilled::Ended) && self.judged_ms.is_some() {
            self.judged_ms = Some(ms);
        }
        if let Some(drill) = self.drill.as_mut().filter(|drill| !drill.ended) {
            drill.apply(ms, event);
        }
    }

    /// Clears the failures that stopped this node or the whole run.
    fn apply_retry(&mut self, node: &MemberName) {
        self.ended = None;
        self.judged_ms = None;
        self.findings.retain(|finding| {
            let concerns_node = finding.node.as_ref().is_none_or(|name| name == node);
            !(finding.severity == Severity::Stop && concerns_node)
        });
        self.update_node(node, NodeState::clear_failures);
    }

    fn apply_to_node(&mut self, event: &RunEvent) {
        match event {
            RunEvent::Connecting { node } => self.update_node(node, |n| n.link = Link::Connecting),
            RunEvent::Connected { node, user, took_ms, .. } => self.update_node(node, |n| {
                n.link = Link::Up { user: user.clone(), took_ms: *took_ms };
            }),
            RunEvent::Lost { node, reason, .. } => {
                self.update_node(node, |n| n.link = Link::Lost(reason.clone()));
            }
            RunEvent::StepStarted { node, step } => self.update_node(node, |n| n.start_step(*step)),
            RunEvent::Planned { node, step, tasks } => {
                self.update_node(node, |n| n.plan_step(*step, tasks));
            }
            RunEvent::Probed { node, task, holds, says } => {
                self.update_node(node, |n| n.record_probe(task, *holds, says));
            }
            RunEvent::Compared { node, unlike, ruled_out } => self.update_node(node, |n| {
                n.unlike.clone_from(unlike);
                n.ruled_out.clone_from(ruled_out);
            }),
            RunEvent::Offered { node, remedy } => self.update_node(node, |n| {
                if !n.remedies.contains(remedy) {
                    n.remedies.push(remedy.clone());
                }
            }),
            RunEvent::Hinted { node, task, hint } => {
                self.update_node(node, |n| n.hints.push((task.clone(), *hint)));
            }
            RunEvent::UndoStarted { node, step } => {
                self.update_node(node, |n| n.undoing = Some(*step));
            }
            RunEvent::TaskStarted { node, task } => {
                self.update_task(node, task, |t| t.running = true);
            }
            RunEvent::Output { node, lines, left_out, .. } => {
                self.update_node(node, |n| n.append_output(lines, *left_out));
            }
            RunEvent::Progress { node, percent, doing, .. } => {
                self.update_node(node, |n| n.progress = Some((*percent, doing.clone())));
            }
            RunEvent::TaskEnded { node, task, outcome, took_ms } => {
                self.update_node(node, |n| n.progress = None);
                self.update_task(node, task, |t| t.end(outcome, *took_ms));
            }
            RunEvent::StepEnded { node, step, outcome, took_ms, by } => {
                self.update_node(node, |n| n.end_step(*step, *outcome, *took_ms, *by));
            }
            RunEvent::Watching { node, step, look } => self.update_node(node, |n| {
                n.watch = Some(WatchState {
                    step: *step,
                    look: look.clone(),
                    looked_ms: None,
                    wrong: Vec::new(),
                });
            }),
            RunEvent::StepUndone { node, step } => self.update_node(node, |n| n.undo_step(*step)),
            RunEvent::TaskUndone { node, outcome: TaskOutcome::Failed { error, tail }, .. } => {
                self.update_node(node, |n| {
                    n.undoing = None;
                    n.append_output(&[tail.as_slice(), std::slice::from_ref(error)].concat(), 0);
                });
            }
            RunEvent::TaskUndone { node, task, .. } => self.update_task(node, task, |t| {
                t.holds = false;
                t.outcome = None;
            }),
            _ => {}
        }
    }

    fn apply_observation(&mut self, observation: &Observation) {
        match observation {
            Observation::Node(seen) => {
                self.update_node(&seen.node, |n| n.seen = Some(seen.clone()));
            }
            Observation::Member(seen) => {
                self.update_node(&seen.node, |n| n.member = Some(seen.clone()));
            }
            Observation::Path(path) => self.update_node(&path.from, |n| {
                n.paths.retain(|p| p.to != path.to);
                n.paths.push(path.clone());
            }),
            Observation::Written { by, .. } => self.written_by = Some(by.clone()),
            Observation::Read { by, same, .. } => self.read_by = Some((by.clone(), *same)),
            Observation::Quorum { node, answers, decided } => {
                self.update_node(node, |n| n.quorum = Some((*answers, *decided)));
            }
            Observation::Existing { cluster, members } => {
                if let Some(started) = &mut self.started {
                    started.cluster_id = *cluster;
                }
                for node in &mut self.nodes {
                    let member = members.iter().find(|member| member.name == node.plan.name);
                    node.plan.id = member.map_or(MemberId::NONE, |member| member.id);
                }
            }
            // `ChangeProgress` follows the changes, and the review shows the slowest flush.
            Observation::Changes { .. } | Observation::Flush { .. } => {}
            Observation::CertificatesEnd { at_unix } => self.certificates_end = Some(*at_unix),
            Observation::Fsync { node, p99_us, of } => {
                self.update_node(node, |n| n.fsync = Some((*p99_us, *of)));
            }
        }
    }

    fn update_node(&mut self, node: &MemberName, change: impl FnOnce(&mut NodeState)) {
        if let Some(state) = self.nodes.iter_mut().find(|n| &n.plan.name == node) {
            change(state);
        }
    }

    fn update_task(&mut self, node: &MemberName, id: &TaskId, change: impl FnOnce(&mut TaskState)) {
        self.update_node(node, |n| {
            if let Some(task) = n.task(id) {
                change(task);
            }
        });
    }
}
