//! A setup by hand. Each node keeps its shell, and the checklist follows the selected node.

use super::{ByHand, mode::Mode, record};
use crate::{
    cluster::MemberName,
    logic::{record::Event, run_view::node_steps::StepState, script::Step},
    runtime::engine::RunCommand,
    ui::screen::{
        frame::{Context, PageId, StepStatus},
        lab::{Effect, LabState},
        run::hand_over,
    },
};

impl ByHand {
    /// The user comes from the lesson of `step`.
    pub(super) fn open_setup(
        &mut self,
        cx: &mut Context,
        lab: &LabState,
        node: MemberName,
        step: Step,
    ) -> Vec<Effect> {
        if !self.is_setup() {
            *self = Self::default();
        }
        self.return_to = std::mem::replace(&mut cx.page, PageId::ByHand);
        cx.overlay = None;
        self.mode = Mode::Setup(step);
        self.mark_as_read(cx, lab);
        self.switch_to(cx, lab, node)
    }

    pub(super) fn switch_to_index(
        &mut self,
        cx: &mut Context,
        lab: &LabState,
        index: usize,
    ) -> Vec<Effect> {
        let Some(node) = cx.run.nodes.get(index) else { return Vec::new() };
        let name = node.plan.name.clone();
        // After a step, the next lesson appears at once. It waits for a user who leaves right then.
        if self.has_worked_here || self.next_node(cx).is_some() {
            self.mark_as_read(cx, lab);
        }
        self.switch_to(cx, lab, name)
    }

    fn switch_to(&mut self, cx: &mut Context, lab: &LabState, node: MemberName) -> Vec<Effect> {
        cx.node = cx.run.nodes.iter().position(|n| n.plan.name == node).unwrap_or(cx.node);
        let opened = self.show_current_step(cx, &node);
        let mut effects = self.swap_shell(cx, lab, &node);
        if cx.running() {
            effects.extend([Effect::Send(RunCommand::Follow(node)), opened]);
        }
        effects.extend(self.on_prompt(cx, lab));
        effects
    }

    /// Moves on once the selected node has reached another step.
    pub(super) fn follow_step(&mut self, cx: &mut Context, lab: &LabState) -> Option<Effect> {
        let node = self.node.clone().filter(|_| self.is_setup() && cx.running())?;
        if self.step() == Some(cx.run.current_step(&node)) {
            return None;
        }
        if self.has_worked_here {
            self.mark_as_read(cx, lab);
        }
        if cx.run.current_step(&node) == Step::Verify {
            // All work that was handed over is done.
            cx.notice = None;
        }
        Some(self.show_current_step(cx, &node))
    }

    fn show_current_step(&mut self, cx: &Context, node: &MemberName) -> Effect {
        let step = cx.run.current_step(node);
        self.mode = Mode::Setup(step);
        self.hint = None;
        self.has_worked_here = false;
        record(Event::ChecklistOpened {
            node: node.clone(),
            step,
            hides_commands: cx.hides_commands(),
        })
    }

    /// The state of the selected node's step; `None` outside a setup by hand.
    pub(super) fn step_state(&self, cx: &Context) -> Option<StepState> {
        let node = self.node.as_ref().filter(|_| self.is_setup())?;
        Some(cx.run.step_state(node, self.step()?))
    }

    /// The selected node's step in a setup, unless it is done or quorate runs it.
    pub(crate) fn open_step(&self, cx: &Context) -> Option<Step> {
        let is_open = matches!(self.step_state(cx)?, StepState::Open | StepState::WaitsForQuorum);
        self.step().filter(|_| is_open)
    }

    /// The node to continue on, with its number, once nothing is left to type on this one.
    pub(super) fn next_node<'a>(&self, cx: &'a Context) -> Option<(usize, &'a MemberName)> {
        let has_started =
            matches!(self.step_state(cx)?, StepState::Done | StepState::WaitsForQuorum);
        if self.step() != Some(Step::Start) || !has_started {
            return None;
        }

        let open = hand_over::open_nodes(cx, Step::Start);
        let nodes = (1..).zip(cx.run.nodes.iter().map(|node| &node.plan.name));
        nodes.filter(|(_, name)| open.contains(name)).min_by_key(|(number, _)| *number <= cx.node)
    }

    pub(super) fn steps_of(
        &self,
        cx: &Context,
        node: &MemberName,
    ) -> Vec<(StepStatus, &'static str)> {
        let status = |step| match cx.run.step_state(node, step) {
            _ if step == Step::Preflight => StepStatus::Done,
            StepState::Failed => StepStatus::Failed,
            StepState::Done => StepStatus::Done,
            _ if self.step() == Some(step) => StepStatus::Current,
            _ => StepStatus::Pending,
        };
        Step::BOOTSTRAP.into_iter().map(|step| (status(step), step.title())).collect()
    }
}
