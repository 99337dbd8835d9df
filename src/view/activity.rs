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

impl Activities {
    #[must_use]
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
                if let Some(activity) = self.0.get_mut(node) {
                    activity.output_lines += lines.len() + usize::from(*left_out > 0);
                }
            }
            RunEvent::Progress { node, .. } => self.set_upload(node, None),
            _ => {}
        }
    }

    pub(super) fn set_upload(&mut self, node: &MemberName, upload: Option<(u64, u64)>) {
        if let Some(activity) = self.0.get_mut(node) {
            activity.upload = upload;
        }
    }
}
