//! What each node's current task has printed and transferred.

use std::collections::BTreeMap;

use crate::{
    cluster::MemberName,
    event::{RunEvent, TaskId},
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Activities(BTreeMap<MemberName, Activity>);

/// The task that a node has started last.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Activity {
    pub task: TaskId,
    /// How many of the last lines in the node's log are this task's.
    pub output_lines: usize,
    /// The bytes that an upload has sent, and its size.
    pub upload: Option<(u64, u64)>,
}

/// The lines that an output event adds to its node's log, with the note about those left out.
pub fn logged_lines(lines: usize, left_out: u64) -> usize {
    lines + usize::from(left_out > 0)
}

impl Activities {
    pub fn of(&self, node: &MemberName) -> Option<&Activity> {
        self.0.get(node)
    }

    pub(super) fn apply(&mut self, event: &RunEvent) {
        match event {
            RunEvent::TaskStarted { node, task } => {
                let activity = Activity { task: task.clone(), output_lines: 0, upload: None };
                self.0.insert(node.clone(), activity);
            }
            RunEvent::Output { node, lines, left_out, .. } => {
                self.count_output(node, logged_lines(lines.len(), *left_out));
            }
            RunEvent::Progress { node, .. } => self.set_upload(node, None),
            _ => {}
        }
    }

    pub(super) fn count_output(&mut self, node: &MemberName, line_count: usize) {
        if let Some(activity) = self.0.get_mut(node) {
            activity.output_lines += line_count;
        }
    }

    pub(super) fn set_upload(&mut self, node: &MemberName, upload: Option<(u64, u64)>) {
        if let Some(activity) = self.0.get_mut(node) {
            activity.upload = upload;
        }
    }
}
