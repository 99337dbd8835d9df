//! Handles commands from the front end.

use std::time::{Duration, Instant};

use super::Coordinator;
use crate::{
    event::RunEvent,
    logic::record::guidance::ManualMode,
    runtime::engine::{
        command::RunCommand,
        scheduler::{manual_step, pause::ChangeLimit},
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
                self.run.run_until.extend(nodes.into_iter().map(|node| (node, step)));
                self.emit_approval();
            }
            RunCommand::RunChange { serial, by_hand } => {
                let by_hand = by_hand && self.config.practice;
                let limit = if by_hand { ChangeLimit::ByHand } else { ChangeLimit::One };
                self.run.limit_changes(limit(serial));
                self.emit_approval();
            }
            RunCommand::PauseChanges => self.run.limit_changes(ChangeLimit::Current),
            RunCommand::Probe { nodes, step } => {
                let events = self.run.watch_manual_step(&nodes, step, ManualMode::Probe);
                self.emit_all(events);
            }
            RunCommand::Watch { nodes, step } => {
                let assists = self.config.practice
                    || self.config.is_lab() && self.run.applies_tasks(&self.config);
                let mode = if assists { ManualMode::Assist } else { ManualMode::Watch };
                let events = self.run.watch_manual_step(&nodes, step, mode);
                self.emit_all(events);
                self.next_check = Some(Instant::now() + manual_step::POLL_INTERVAL);
            }
            RunCommand::Recheck { delayed: soon } => {
                let due =
                    Instant::now() + if soon { manual_step::RECHECK_DELAY } else { Duration::ZERO };
                // Continuous typing must not postpone the next check.
                self.next_check = self.next_check.map(|scheduled| scheduled.min(due));
            }
            RunCommand::MembersListed(node) => {
                let events = self.run.accept_member_list(node);
                self.emit_all(events);
            }
            RunCommand::Unwatch => self.run.end_manual_steps(),
            RunCommand::Undo { node, step } => {
                if self.run.begin_undo(&self.config, &node, step) {
                    self.emit_approval();
                    self.next_check.get_or_insert_with(Instant::now);
                    self.emit(RunEvent::UndoStarted { node, step });
                }
            }
            RunCommand::RecordHint { node, task, hint } => {
                self.emit(RunEvent::Hinted { node, task, hint });
            }
            RunCommand::Retry(node) => self.retry(node, None),
            RunCommand::Remedy { node, remedy } => self.retry(node, Some(remedy)),
            RunCommand::Bookmark(text) => self.emit(RunEvent::Marked { text }),
            RunCommand::RecordView(view) => self.emit(RunEvent::Looked(view)),
            RunCommand::Record(events) => self.emit_all(events),
            RunCommand::Drill(step) => self.drill(step),
            RunCommand::Leave => {
                self.leaving = true;
                if self.verdict.is_none() {
                    self.request_stop(false);
                }
                self.end_drill();
            }
            // The run has already finished.
            RunCommand::Stop { .. } if self.verdict.is_some() => {}
            RunCommand::Stop { at_once } => self.ask_to_stop(at_once),
        }
    }

    /// Emits the user's approval to change machines, at most once.
    pub(super) fn emit_approval(&mut self) {
        if !self.state.went {
            self.emit(RunEvent::Went);
        }
    }
}
