//! What the page is open for, and who gets the keys.

use super::ByHand;
use crate::logic::script::Step;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Mode {
    /// A setup, on any node and in any order. The step is the selected node's.
    Setup(Step),
    /// One step on one node.
    Step(Step),
    /// A repair or an exercise, with the checklist of `LabState::shell`.
    #[default]
    Repair,
    /// A replay of an exercise that the current course lacks, so it has no checklist.
    ShellOnly,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum KeyOwner {
    #[default]
    Page,
    Shell,
    Replay,
}

impl ByHand {
    pub fn step(&self) -> Option<Step> {
        match self.mode {
            Mode::Setup(step) | Mode::Step(step) => Some(step),
            Mode::Repair | Mode::ShellOnly => None,
        }
    }

    pub(crate) fn is_setup(&self) -> bool {
        matches!(self.mode, Mode::Setup(_))
    }

    pub(crate) fn in_shell(&self) -> bool {
        self.keys == KeyOwner::Shell
    }

    pub(super) fn is_replay(&self) -> bool {
        self.keys == KeyOwner::Replay
    }

    /// A setup's menu closes after a choice.
    pub(super) fn return_to_shell(&mut self) {
        if self.is_setup() && self.shell.ended.is_none() {
            self.keys = KeyOwner::Shell;
        }
    }
}
