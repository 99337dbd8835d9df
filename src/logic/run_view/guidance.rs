//! Where a guided change waits, and the checklists of steps that are done by hand.

use std::collections::BTreeMap;

use crate::{
    cluster::MemberName,
    logic::{
        record::{
            By, Event,
            guidance::{ManualMode, Part, Pause, PausedChange},
        },
        script::{Step, task_name},
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Guidance {
    /// The current pause, or else the one before the work that is in progress.
    pub last_pause: Option<Pause>,
    is_paused: bool,
    /// Each change that was offered for work by hand, and whether the user has done a part of it.
    offered: BTreeMap<usize, bool>,
    checklists: BTreeMap<(MemberName, Step), Checklist>,
    /// The previous event was the end of a step.
    has_just_ended: bool,
}

/// The tasks that were last planned for a step on one node. `NodeState` is not enough, because it
/// also keeps the tasks of earlier rounds.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Checklist {
    pub names: Vec<String>,
    commands: BTreeMap<String, String>,
    /// `None` if quorate runs the step.
    pub mode: Option<ManualMode>,
    /// The probes have run since the tasks were planned, or since the user returned to them.
    pub is_checked: bool,
}

impl Checklist {
    pub fn command(&self, name: &str) -> Option<&str> {
        self.commands.get(name).map(String::as_str)
    }

    /// Whether quorate runs this task, although the user does the step.
    pub fn is_automatic(&self, name: &str) -> bool {
        match self.mode {
            Some(ManualMode::Assist) => self.command(name).is_none(),
            Some(ManualMode::Watch) => task_name::is_extra(name),
            Some(ManualMode::Probe) | None => false,
        }
    }
}

impl Guidance {
    pub fn pause(&self) -> Option<&Pause> {
        if self.is_paused { self.last_pause.as_ref() } else { None }
    }

    pub fn paused_change(&self) -> Option<&PausedChange> {
        self.pause()?.change()
    }

    /// The part of a change that waits for the user.
    pub fn part(&self) -> Option<&Part> {
        self.paused_change()?.part.as_ref()
    }

    pub fn checklist(&self, node: &MemberName, step: Step) -> Option<&Checklist> {
        self.checklists.get(&(node.clone(), step))
    }

    /// Whether the user has done each change that was offered for work by hand, on at least one
    /// node.
    pub fn is_all_by_hand(&self) -> bool {
        !self.offered.is_empty() && self.offered.values().all(|is_by_hand| *is_by_hand)
    }

    pub(super) fn apply(&mut self, event: &Event) {
        let is_end = matches!(event, Event::StepEnded { .. });
        let has_just_ended = std::mem::replace(&mut self.has_just_ended, is_end);

        match event {
            // A `Watching` event right after `StepEnded` only continues the same watch, so the
            // results of the probes are still current.
            Event::Watching { node, step, .. } if !has_just_ended => {
                self.set_checked(node, *step, false);
            }
            Event::Watched { node, step, .. } => self.set_checked(node, *step, true),
            Event::Probed { node, task, .. }
                if self.checklist(node, task.step).is_some_and(|list| list.mode.is_none()) =>
            {
                self.set_checked(node, task.step, true);
            }
            Event::Planned { node, step, tasks, commands, mode, .. } => {
                let names = tasks.iter().map(|task| task.id.name.clone()).collect();
                let commands = if mode.is_some() { commands.clone() } else { BTreeMap::new() };
                let checklist = Checklist { names, commands, mode: *mode, is_checked: false };
                self.checklists.insert((node.clone(), *step), checklist);
            }
            Event::Paused { pause } => self.set_pause(pause.as_ref()),
            Event::StepEnded { by: By::User, .. } => {
                if let Some(change) = self.last_pause.as_ref().and_then(Pause::change) {
                    self.offered.insert(change.serial, true);
                }
            }
            _ => {}
        }
    }

    pub(super) fn drop_checklists(&mut self) {
        self.checklists.clear();
    }

    fn set_checked(&mut self, node: &MemberName, step: Step, is_checked: bool) {
        if let Some(checklist) = self.checklists.get_mut(&(node.clone(), step)) {
            checklist.is_checked = is_checked;
        }
    }

    fn set_pause(&mut self, pause: Option<&Pause>) {
        if let Some(change) = pause.and_then(Pause::change).filter(|change| change.can_be_manual) {
            self.offered.entry(change.serial).or_default();
        }
        self.is_paused = pause.is_some();
        self.last_pause = pause.cloned().or(self.last_pause.take());
    }
}
