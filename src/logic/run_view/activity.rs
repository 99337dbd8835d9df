//! What each node's current task has printed and transferred, and the command that sums it up.

use std::collections::BTreeMap;

use crate::{
    cluster::MemberName,
    logic::{
        record::{Event, UploadProgress},
        script::{Step, TaskId, TaskPlan, excerpt::main_command, task_name},
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Activities {
    current: BTreeMap<MemberName, Activity>,
    /// By the name of the task.
    commands: BTreeMap<(MemberName, Step), BTreeMap<String, String>>,
    settings: BTreeMap<MemberName, usize>,
    /// Each node's tasks, in the order in which they first ended.
    order: BTreeMap<MemberName, Vec<TaskId>>,
}

/// The task that a node has started last.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Activity {
    pub task: TaskId,
    /// How many of the last lines in the node's log are this task's.
    pub output_lines: usize,
    pub upload: Option<UploadProgress>,
}

/// The lines that an output event adds to its node's log, with the note about those left out.
pub fn logged_lines(lines: usize, left_out: u64) -> usize {
    lines + usize::from(left_out > 0)
}

impl Activities {
    pub fn of(&self, node: &MemberName) -> Option<&Activity> {
        self.current.get(node)
    }

    /// What a user would type instead of running the task's script.
    pub fn command(&self, node: &MemberName, task: &TaskPlan) -> Option<String> {
        // Nobody types anything to wait for a quorum, or for quorate's own notes.
        if matches!(
            task.id.name.as_str(),
            task_name::READY | task_name::JOINED | task_name::APPLIED
        ) {
            return None;
        }

        let of_step = self.commands.get(&(node.clone(), task.id.step));
        let logged = of_step.and_then(|commands| commands.get(&task.id.name));
        logged.cloned().or_else(|| main_command(&task.change))
    }

    /// The place of `task` among those that have ended on the node.
    pub fn position(&self, node: &MemberName, task: &TaskId) -> Option<usize> {
        self.order.get(node)?.iter().position(|ended| ended == task)
    }

    /// How many of etcd's settings the run writes on the node, once it has planned that step.
    pub fn settings(&self, node: &MemberName) -> Option<usize> {
        self.settings.get(node).copied()
    }

    pub(super) fn apply(&mut self, event: &Event) {
        match event {
            Event::TaskEnded { node, task, .. } => {
                let order = self.order.entry(node.clone()).or_default();
                if !order.contains(task) {
                    order.push(task.clone());
                }
            }
            Event::TaskStarted { node, task } => {
                let activity = Activity { task: task.clone(), output_lines: 0, upload: None };
                self.current.insert(node.clone(), activity);
            }
            Event::Output { node, lines, left_out, .. } => {
                self.count_output(node, logged_lines(lines.len(), *left_out));
            }
            Event::Progress { node, upload, .. } => {
                if let Some(activity) = self.current.get_mut(node) {
                    activity.upload = *upload;
                }
            }
            Event::Planned { node, step, commands, mode: None, settings, .. } => {
                self.commands.entry((node.clone(), *step)).or_default().extend(commands.clone());
                self.settings.extend(settings.map(|count| (node.clone(), count)));
            }
            _ => {}
        }
    }

    pub(super) fn count_output(&mut self, node: &MemberName, line_count: usize) {
        if let Some(activity) = self.current.get_mut(node) {
            activity.output_lines += line_count;
        }
    }
}
