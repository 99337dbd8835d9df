//! Collects each task's results on each node, for the transcript and the report.

use std::{borrow::Cow, collections::BTreeMap, ops::Range};

use itertools::Itertools;

use crate::{
    base::{
        units::{elapsed, precise_duration},
        words,
    },
    cluster::MemberName,
    logic::{
        findings::Finding,
        record::{Event, Observation, Record, TaskOutcome},
        run_view::RunView,
        script::{Step, TaskId, TaskPlan},
        survey::observation::NodeSeen,
    },
    runtime::history::runs::Run,
};

/// One task's result on one node.
#[derive(Clone, Debug, Default)]
pub(crate) struct TaskRecord {
    /// When the change started, relative to the start of the run.
    pub(crate) started_ms: Option<u64>,
    /// The outcome, and the duration in milliseconds.
    pub(crate) outcome: Option<(TaskOutcome, u64)>,
    /// The differences that the first check found.
    pub(crate) differences: Vec<String>,
    pub(crate) output: Vec<String>,
}

impl TaskRecord {
    fn set_outcome(&mut self, outcome: &TaskOutcome, took_ms: u64) {
        if self.outcome.as_ref().is_none_or(|(earlier, _)| outcome.replaces(earlier)) {
            self.outcome = Some((outcome.clone(), took_ms));
        }
    }
}

/// A task, with all nodes it was planned on.
#[derive(Clone, Debug)]
pub(crate) struct Task {
    pub(crate) id: TaskId,
    pub(crate) title: String,
    /// Each variant of the task's script, with the nodes that use it.
    pub(crate) scripts: Vec<(TaskPlan, Vec<MemberName>)>,
    pub(crate) records: BTreeMap<MemberName, TaskRecord>,
}

/// A run's events, grouped by task and node.
#[derive(Debug, Default)]
pub(crate) struct RunRecord<'a> {
    /// The final state.
    pub(crate) state: Cow<'a, RunView>,
    /// In planning order.
    pub(crate) tasks: Vec<Task>,
    /// Each finding with its time in milliseconds.
    pub(crate) findings: Vec<(u64, Finding)>,
    /// The first observation of each node, before any change.
    pub(crate) initial_nodes: BTreeMap<MemberName, NodeSeen>,
    /// When each node started each step, in milliseconds.
    pub(crate) step_starts: BTreeMap<(Step, MemberName), u64>,
    /// When the last node ended each step, in milliseconds.
    step_ends: BTreeMap<Step, u64>,
}

impl<'a> RunRecord<'a> {
    pub(crate) fn of(run: &'a Run) -> Self {
        let mut record = Self { state: Cow::Borrowed(&run.state), ..Self::default() };
        for Record { ms, event } in &run.events {
            record.apply(*ms, event);
        }

        // A drill moves the verdict's time, but is not part of the run's duration.
        let verdict = run.events.iter().rfind(|s| matches!(s.event, Event::Judged { .. }));
        if let Some(verdict) = verdict.filter(|verdict| Some(verdict.ms) != run.state.judged_ms) {
            record.state.to_mut().judged_ms = Some(verdict.ms);
        }
        record
    }

    fn apply(&mut self, ms: u64, event: &Event) {
        match event {
            Event::StepStarted { node, step } => {
                self.step_starts.entry((*step, node.clone())).or_insert(ms);
            }
            Event::StepEnded { step, .. } => {
                self.step_ends.insert(*step, ms);
            }
            Event::Seen { what: Observation::Node(seen) } => {
                self.initial_nodes.entry(seen.node.clone()).or_insert_with(|| seen.clone());
            }
            Event::Planned { node, tasks, .. } => {
                for plan in tasks {
                    self.add_plan(node, plan);
                }
            }
            Event::Probed { node, task, passed: false, differences } => {
                self.update_record(node, task, |record| {
                    if record.started_ms.is_none() && record.outcome.is_none() {
                        record.differences.clone_from(differences);
                    }
                });
            }
            Event::TaskStarted { node, task } => {
                self.update_record(node, task, |record| record.started_ms = Some(ms));
            }
            Event::Output { node, task, lines, left_out } => {
                self.update_record(node, task, |record| {
                    if *left_out > 0 {
                        record.output.push(format!("… {left_out} lines left out …"));
                    }
                    record.output.extend_from_slice(lines);
                });
            }
            Event::TaskEnded { node, task, outcome, took_ms } => {
                self.update_record(node, task, |record| record.set_outcome(outcome, *took_ms));
            }
            Event::TaskUndone { node, task, .. } => {
                self.update_record(node, task, |record| *record = TaskRecord::default());
            }
            Event::Found { finding } | Event::ShellMistake { finding }
                if !self.findings.iter().any(|(_, earlier)| earlier.reads_like(finding)) =>
            {
                self.findings.push((ms, (**finding).clone()));
            }
            _ => {}
        }
    }

    fn add_plan(&mut self, node: &MemberName, plan: &TaskPlan) {
        let index = self.tasks.iter().position(|task| task.id == plan.id);
        let index = index.unwrap_or_else(|| {
            let id = plan.id.clone();
            let title = plan.title.clone();
            self.tasks.push(Task { id, title, scripts: Vec::new(), records: BTreeMap::new() });
            self.tasks.len() - 1
        });
        let Some(task) = self.tasks.get_mut(index) else { return };
        task.records.entry(node.clone()).or_default();

        // A new plan replaces the node's earlier script.
        task.scripts.iter_mut().for_each(|(_, nodes)| nodes.retain(|name| name != node));
        match task.scripts.iter_mut().find(|(script, _)| script.change == plan.change) {
            Some((_, nodes)) => nodes.push(node.clone()),
            None => task.scripts.push((plan.clone(), vec![node.clone()])),
        }
        task.scripts.retain(|(_, nodes)| !nodes.is_empty());
    }

    fn update_record(
        &mut self,
        node: &MemberName,
        id: &TaskId,
        change: impl FnOnce(&mut TaskRecord),
    ) {
        let task = self.tasks.iter_mut().find(|task| &task.id == id);
        if let Some(record) = task.and_then(|task| task.records.get_mut(node)) {
            change(record);
        }
    }

    /// The steps that the run went through.
    pub(crate) fn steps(&self) -> Vec<Step> {
        let mut steps = self.state.started.as_ref().map_or_default(|s| s.steps.clone());
        // A run does not know in advance whether it changes the members.
        if self.step_started_ms(Step::Members).is_some() && !steps.contains(&Step::Members) {
            steps.insert(steps.len().min(1), Step::Members);
        }
        steps
    }

    /// From the first start of `step` to its last end, or to the start of the next step.
    pub(crate) fn step_period(&self, step: Step) -> Option<Range<u64>> {
        let start = self.step_started_ms(step)?;
        let end = self.step_ends.get(&step).copied().unwrap_or(self.state.ms);
        let starts = self.steps().into_iter().filter_map(|step| self.step_started_ms(step));
        Some(start..starts.filter(|ms| *ms > start).fold(end, u64::min).max(start + 1))
    }

    /// When the first node started `step`.
    pub(crate) fn step_started_ms(&self, step: Step) -> Option<u64> {
        self.step_starts.iter().filter(|((s, _), _)| *s == step).map(|(_, ms)| *ms).min()
    }
}

pub(crate) fn outcome_label(record: &TaskRecord) -> &'static str {
    match record.outcome.as_ref().map(|(outcome, _)| outcome) {
        Some(TaskOutcome::Unchanged) => "already in place",
        Some(TaskOutcome::Changed) => "changed",
        Some(TaskOutcome::Differs { .. }) => "differs",
        Some(TaskOutcome::Failed { .. }) => "failed",
        Some(TaskOutcome::Stopped) => "stopped",
        None if record.started_ms.is_some() => "not finished",
        None => "not reached",
    }
}

/// Summarizes a task, with one line for each group of nodes that share an outcome.
pub(crate) fn outcome_lines(task: &Task) -> Vec<String> {
    let mut groups: Vec<(&str, Vec<(&MemberName, &TaskRecord)>)> = Vec::new();
    for (node, record) in &task.records {
        let label = outcome_label(record);
        match groups.iter_mut().find(|(group_label, _)| *group_label == label) {
            Some((_, nodes)) => nodes.push((node, record)),
            None => groups.push((label, vec![(node, record)])),
        }
    }

    groups.iter().map(|(label, nodes)| outcome_line(label, nodes, task.records.len())).collect()
}

/// Describes the `nodes` that share an outcome. The task has `total` nodes.
fn outcome_line(label: &str, nodes: &[(&MemberName, &TaskRecord)], total: usize) -> String {
    let names = if nodes.len() == total && total > 1 {
        words::all(total, "node")
    } else {
        nodes.iter().map(|(node, _)| node.as_str()).join(", ")
    };
    let mut parts = vec![format!("{label} on {names}")];

    let start_times = nodes.iter().filter_map(|(_, record)| record.started_ms);
    if let Some(range) = format_range(start_times, elapsed) {
        parts.push(format!("at {range}"));
    }

    let durations = nodes.iter().filter_map(|(_, record)| Some(record.outcome.as_ref()?.1));
    if label != "already in place"
        && let Some(range) = format_range(durations, precise_duration)
    {
        parts.push(format!("took {range}"));
    }
    parts.join(", ")
}

/// Formats `values` as "min to max", or as one value if both render the same.
fn format_range(values: impl Iterator<Item = u64>, render: fn(u64) -> String) -> Option<String> {
    let mut values: Vec<_> = values.collect();
    values.sort_unstable();
    let first = render(*values.first()?);
    let last = render(*values.last()?);
    Some(if first == last { first } else { format!("{first} to {last}") })
}
