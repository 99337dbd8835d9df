//! Help with the first open task of a step, in three levels: a hint, then the command if it is
//! hidden, and finally quorate does the step.

use super::{ByHand, record};
use crate::{
    logic::{
        record::{Event, Hint},
        script::Step,
    },
    runtime::engine::RunCommand,
    ui::screen::{
        frame::{Context, HandOver},
        lab::{Effect, LabState, required_work},
        run::hand_over,
    },
};

/// The label of the key that gives this help.
pub(super) fn label(hint: Hint) -> &'static str {
    match hint {
        Hint::Hint => "hint",
        Hint::Line => "show the command",
        Hint::Done => "do it for you",
    }
}

impl ByHand {
    /// Whether the first open task has a command that the user has not asked to see.
    pub(super) fn hides_command(&self, cx: &Context, lab: &LabState) -> bool {
        let (Some(node), Some(task)) = (&self.node, self.open_task(cx)) else { return false };
        let is_revealed = self.hint >= Some(Hint::Line)
            || cx.run.by_hand.revealed.contains(&(node.clone(), task.plan.id.clone()));
        cx.hides_commands() && !is_revealed && self.command(cx, lab).is_some()
    }

    /// The next level of help. quorate cannot do a step that has ended, until it is undone or
    /// retried.
    pub(super) fn next_hint(&self, cx: &Context, lab: &LabState) -> Option<Hint> {
        match self.hint {
            None => Some(Hint::Hint),
            Some(Hint::Hint) if self.hides_command(cx, lab) => Some(Hint::Line),
            Some(Hint::Hint | Hint::Line) => (!self.ended(cx)).then_some(Hint::Done),
            Some(Hint::Done) => None,
        }
    }

    /// Gives the next help. quorate runs Verify on all nodes, and so it does the Start of a change.
    pub(super) fn hint(&mut self, cx: &mut Context, lab: &LabState) -> Vec<Effect> {
        let Some(task) = self.open_task(cx).map(|t| t.plan.id.clone()) else { return Vec::new() };
        let (Some(node), Some(hint)) = (self.node.clone(), self.next_hint(cx, lab)) else {
            return Vec::new();
        };

        let step = task.step;
        let needs_all_nodes = step == Step::Verify || (step == Step::Start && !self.is_setup());
        let names = cx.run.nodes.iter().map(|n| n.plan.name.clone());
        let nodes = names.filter(|name| needs_all_nodes || *name == node).collect();
        let work = if self.is_setup() && needs_all_nodes {
            HandOver::Rest
        } else {
            HandOver::Until { nodes, step }
        };
        if hint == Hint::Done && required_work::needs_question(cx, &work) {
            return required_work::hand_over(cx, work);
        }

        // The menu would cover the help.
        self.return_to_shell();
        self.hint = Some(hint);
        self.hinted_task = Some(task.to_string());
        self.shell.mistake = None;
        if hint == Hint::Line {
            return vec![record(Event::CommandRevealed { node, task })];
        }

        let mut effects = vec![Effect::Send(RunCommand::RecordHint { node, task, hint })];
        if hint == Hint::Done {
            effects.extend(hand_over::start(cx, work));
        }
        effects
    }
}
