//! How the user has worked by hand: the mistakes, and whether the commands were on the screen.

use std::collections::BTreeMap;

use crate::{
    cluster::MemberName,
    logic::{
        record::mistake::Mistake,
        script::{Step, TaskId},
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WorkByHand {
    /// Each distinct mistake once, in the order in which they were caught.
    pub mistakes: Vec<Mistake>,
    /// The hidden commands that the user has asked to see, each once.
    pub revealed: Vec<(MemberName, TaskId)>,
    /// Whether checklists hide their commands; `None` if the user has not chosen in this run.
    pub hides_commands: Option<bool>,
    /// Whether the commands were hidden each time that the checklist was open.
    was_hidden: BTreeMap<(MemberName, Step), bool>,
}

/// How much of a step's commands the checklist has shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CommandsSeen {
    /// They were on the screen without asking.
    All,
    /// They were hidden, and the user asked for this many.
    OnRequest(usize),
    /// They were hidden, and the user asked for none.
    None,
}

impl WorkByHand {
    /// `None` if the step's checklist was never open on this node, or the log does not tell.
    pub fn commands_seen(&self, node: &MemberName, step: Step) -> Option<CommandsSeen> {
        let asked = self.revealed.iter().filter(|(name, task)| name == node && task.step == step);
        Some(match (self.was_hidden.get(&(node.clone(), step))?, asked.count()) {
            (false, _) => CommandsSeen::All,
            (true, 0) => CommandsSeen::None,
            (true, count) => CommandsSeen::OnRequest(count),
        })
    }

    /// The steps whose checklist the user has opened, each with its node.
    pub fn checklists(&self) -> impl Iterator<Item = &(MemberName, Step)> {
        self.was_hidden.keys()
    }

    pub(super) fn add_mistake(&mut self, mistake: &Mistake) {
        if !self.mistakes.contains(mistake) {
            self.mistakes.push(mistake.clone());
        }
    }

    pub(super) fn open_checklist(&mut self, node: &MemberName, step: Step, hides_commands: bool) {
        *self.was_hidden.entry((node.clone(), step)).or_insert(true) &= hides_commands;
    }

    pub(super) fn reveal(&mut self, node: &MemberName, task: &TaskId) {
        let revealed = (node.clone(), task.clone());
        if !self.revealed.contains(&revealed) {
            self.revealed.push(revealed);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_is_unaided_only_if_its_commands_were_never_on_the_screen() {
        let node = "n1".parse().unwrap();
        let step = Step::Install;
        let mut work = WorkByHand::default();
        assert_eq!(work.commands_seen(&node, step), None);

        work.open_checklist(&node, step, true);
        work.reveal(&node, &TaskId::new(Step::Start, "enabled"));
        assert_eq!(work.commands_seen(&node, step), Some(CommandsSeen::None));

        for _ in 0..2 {
            work.reveal(&node, &TaskId::new(step, "packages"));
        }
        assert_eq!(work.commands_seen(&node, step), Some(CommandsSeen::OnRequest(1)));

        for hides_commands in [false, true] {
            work.open_checklist(&node, step, hides_commands);
            assert_eq!(work.commands_seen(&node, step), Some(CommandsSeen::All));
        }
    }
}
