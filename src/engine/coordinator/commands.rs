//! Handles commands from the front end.

use std::time::{Duration, Instant};

use super::Coordinator;
use crate::{
    engine::{command::Order, scheduler::manual_step},
    event::RunEvent,
};

impl Coordinator {
    pub(super) fn handle_order(&mut self, command: Order) {
        match command {
            Order::Go => {
                self.run.let_all_run(&self.config);
                self.went();
            }
            Order::RunUntil { nodes, step } => {
                self.run.run_until.extend(nodes.into_iter().map(|node| (node, step)));
                self.went();
            }
            Order::Watch { nodes, step } => {
                let events = self.run.watch_manual_step(&nodes, step);
                self.tell_all(events);
                self.next_check = Some(Instant::now() + manual_step::EVERY);
            }
            Order::LookAgain { soon } => {
                let due = Instant::now() + if soon { manual_step::SOON } else { Duration::ZERO };
                // Continuous typing must not postpone the next check.
                self.next_check = self.next_check.map(|scheduled| scheduled.min(due));
            }
            Order::Unwatch => self.run.end_manual_steps(),
            Order::Undo { node, step } => {
                if self.run.take_back(&self.config, &node, step) {
                    self.went();
                    self.next_check.get_or_insert_with(Instant::now);
                    self.tell(RunEvent::UndoStarted { node, step });
                }
            }
            Order::Hinted { node, task, hint } => self.tell(RunEvent::Hinted { node, task, hint }),
            Order::Overheard(finding) => self.tell(RunEvent::Overheard { finding }),
            Order::Retry(node) => self.retry(node, None),
            Order::Remedy { node, remedy } => self.retry(node, Some(remedy)),
            Order::Mark(text) => self.tell(RunEvent::Marked { text }),
            Order::Looked(view) => self.tell(RunEvent::Looked(view)),
            Order::Drill(step) => self.drill(step),
            Order::Leave => {
                self.leaving = true;
                self.run.stopping |= self.verdict.is_none();
                self.end_drill();
            }
            // The run has already finished.
            Order::Stop { .. } if self.verdict.is_some() => {}
            Order::Stop { at_once } => {
                self.run.stopping = true;
                self.tell(RunEvent::StopAsked { at_once });
            }
        }
    }

    /// Emits the user's approval to change machines, at most once.
    fn went(&mut self) {
        if !self.state.went {
            self.tell(RunEvent::Went);
        }
    }
}
