//! Handles commands from the front end.

use std::time::{Duration, Instant};

use super::Coordinator;
use crate::{
    cluster::MemberName,
    logic::{
        record::{Event, guidance::ManualMode},
        script::Step,
    },
    runtime::engine::{
        command::RunCommand,
        scheduler::{by_hand, pause::ChangeLimit},
    },
};

impl Coordinator {
    pub(super) fn handle_command(&mut self, command: RunCommand) {
        if command.is_approval() {
            self.run.forget_held_surveys();
        }

        match command {
            RunCommand::Go => {
                self.recheck_unused_etcd();
                self.run.let_all_run(&self.config);
                self.emit_approval();
            }
            RunCommand::RunUntil { nodes, step } => {
                for node in nodes {
                    self.run.hand_over(node, step);
                }
                self.emit_approval();
            }
            RunCommand::RunChange { serial, by_hand } => self.run_change(serial, by_hand),
            RunCommand::PauseChanges => self.run.limit_changes(ChangeLimit::Current),
            RunCommand::ListScripts => {
                if let Some(scripts) = self.setup_scripts.take() {
                    self.emit(scripts);
                }
            }
            RunCommand::Probe { nodes, step } => {
                let events = self.run.watch_manual_step(&nodes, step, ManualMode::Probe);
                self.emit_all(events);
            }
            RunCommand::Follow(node) => self.follow(node),
            RunCommand::Watch { nodes, step } => self.watch(&nodes, step),
            RunCommand::Recheck { delayed } => self.recheck(delayed),
            RunCommand::MembersListed(_) => {
                let events = self.run.accept_member_list();
                self.emit_all(events);
            }
            RunCommand::Unwatch => self.run.end_manual_steps(),
            RunCommand::Undo { node, step } => self.undo(node, step),
            RunCommand::RecordHint { node, task, hint } => {
                self.emit(Event::Hinted { node, task, hint });
            }
            RunCommand::Retry(node) => self.retry(node, None),
            RunCommand::Remedy { node, remedy } => self.retry(node, Some(remedy)),
            RunCommand::Bookmark(text) => self.emit(Event::Marked { text }),
            RunCommand::RecordView(view) => {
                self.emit(Event::Viewed(view));
            }
            RunCommand::Record(events) => self.emit_all(events),
            RunCommand::Drill(step) => self.drill(step),
            RunCommand::Leave => self.leave(),
            // The run has already finished.
            RunCommand::Stop { .. } if self.verdict.is_some() => {}
            RunCommand::Stop { at_once } => self.ask_to_stop(at_once),
        }
    }

    fn run_change(&mut self, serial: usize, by_hand: bool) {
        let limit = if by_hand && self.config.policy.allows_manual_changes {
            ChangeLimit::ByHand(serial)
        } else {
            ChangeLimit::One(serial)
        };
        self.run.limit_changes(limit);
        self.emit_approval();
    }

    fn follow(&mut self, node: MemberName) {
        if !self.config.applies_file() || self.verdict.is_some() {
            return;
        }

        self.emit_approval();
        let event = self.run.select(node);
        self.emit_all(event);
        self.next_check.get_or_insert_with(Instant::now);
    }

    fn watch(&mut self, nodes: &[MemberName], step: Step) {
        let mode = self.run.manual_mode(&self.config);
        let events = self.run.watch_manual_step(nodes, step, mode);
        self.emit_all(events);
        self.next_check = Some(Instant::now() + by_hand::POLL_INTERVAL);
    }

    fn recheck(&mut self, is_delayed: bool) {
        let delay = if is_delayed { by_hand::RECHECK_DELAY } else { Duration::ZERO };
        let due = Instant::now() + delay;
        self.run.request_check();
        // Continuous typing must not postpone the next check.
        self.next_check = self.next_check.map(|scheduled| scheduled.min(due));
    }

    fn undo(&mut self, node: MemberName, step: Step) {
        if self.run.begin_undo(&self.config, &node, step) {
            self.emit_approval();
            self.next_check.get_or_insert_with(Instant::now);
            self.emit(Event::UndoStarted { node, step });
        }
    }

    fn leave(&mut self) {
        self.leaving = true;
        if self.verdict.is_none() {
            self.request_stop(false);
        }
        self.end_drill();
    }

    /// Emits the user's approval to change machines, at most once.
    pub(super) fn emit_approval(&mut self) {
        if !self.state.is_confirmed() {
            self.emit(Event::Confirmed);
        }
    }
}
