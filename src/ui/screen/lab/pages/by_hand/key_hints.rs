//! The keys that the page offers, and their labels.

use super::{ByHand, help, menu};
use crate::{
    base::words::number,
    ui::screen::{
        frame::{Context, PageId},
        kit::{Command, KeyHint, layout::MIN_WIDTH_FOR_SIDEBAR},
        lab::{LabState, exercise::help as exercise_help, repair_shell},
    },
};

impl ByHand {
    pub(super) fn offered_keys(&self, cx: &Context, lab: &LabState) -> Vec<KeyHint> {
        let type_command = self.type_command_hint(cx, lab);
        let resize = match (self.shell.terminal.is_full_screen(), self.is_enlarged) {
            (true, _) => "",
            (false, true) => "shrink",
            (false, false) => "enlarge",
        };
        let resize = KeyHint::new(&[Command::Enlarge], resize);
        if self.in_shell() {
            let mut key_hints =
                Vec::from_iter(self.is_setup().then(|| menu::machine_hint(cx, "Ctrl-Y ")));
            if !self.shell.terminal.is_full_screen() {
                key_hints.push(KeyHint::new(&[Command::PageUp], "scroll"));
            }
            let leave = if self.is_setup() { "menu" } else { "leave the shell" };
            key_hints.push(KeyHint::new(&[Command::Focus], leave));
            return key_hints.into_iter().chain(type_command).chain([resize]).collect();
        }

        let mut key_hints = if self.is_setup() {
            menu::key_hints(cx)
        } else {
            let shell = if self.shell.ended.is_some() { "new shell" } else { "shell" };
            vec![
                KeyHint::new(&[Command::Enter], self.enter_label(cx, lab)),
                KeyHint::new(&[Command::Focus], shell),
            ]
        };
        key_hints.push(KeyHint::new(&[Command::PageUp, Command::PageDown], ""));
        key_hints.extend(self.help_hints(cx, lab));
        if lab.shell.is_some() && lab.fault().is_some() {
            key_hints.push(menu::machine_hint(cx, ""));
        }
        key_hints.extend(self.recording_hint(cx));
        key_hints.extend(type_command);
        key_hints.extend(self.checklist_hints(cx));
        key_hints.extend(self.shell.ended.is_none().then_some(resize));
        key_hints.extend([
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Log], ""),
            KeyHint::new(&[Command::Back], "back"),
            KeyHint::new(
                &[Command::Quit],
                if cx.running() && !self.is_setup() { "stop" } else { "quit" },
            ),
        ]);
        key_hints
    }

    fn enter_label(&self, cx: &Context, lab: &LabState) -> String {
        match self.unstarted_peers(cx).len() {
            0 if self.done(cx, lab) && self.return_to != PageId::Cluster => "continue".to_owned(),
            0 => "back".to_owned(),
            n => format!("start the other {}", number(n)),
        }
    }

    /// The key that types the next command. While that command is hidden, the key gives help.
    fn type_command_hint(&self, cx: &Context, lab: &LabState) -> Option<KeyHint> {
        if self.shell.can_answer_sudo() {
            return Some(KeyHint::new(&[Command::TypeCommand], "password"));
        }

        let is_shell_open = self.shell.has_output && self.shell.ended.is_none();
        let has_work = !self.done(cx, lab) || self.correction(cx).is_some();
        if !is_shell_open || !has_work || self.command(cx, lab).is_none() {
            return None;
        }

        let label = match self.next_hint(cx, lab) {
            Some(hint) if self.hides_command(cx, lab) => help::label(hint),
            _ if self.shell.terminal.is_full_screen() => "",
            _ if self.is_setup() && cx.columns() < MIN_WIDTH_FOR_SIDEBAR => "type it",
            _ => "type it for me",
        };
        Some(KeyHint::new(&[Command::TypeCommand], label))
    }

    /// The keys that give help with a step, an exercise or a repair.
    fn help_hints(&self, cx: &Context, lab: &LabState) -> Vec<KeyHint> {
        let mut key_hints = Vec::new();
        if self.watch_state(cx).is_some()
            && self.open_task(cx).is_some()
            && let Some(hint) = self.next_hint(cx, lab)
        {
            key_hints.push(KeyHint::new(&[Command::Hint], help::label(hint)));
        }
        if lab.shell.is_some()
            && let Some(label) = exercise_help::next_label(cx, lab)
        {
            key_hints.push(KeyHint::new(&[Command::Hint], label));
        }
        if repair_shell::guided_repair(lab).is_some() && !self.done(cx, lab) {
            key_hints.push(KeyHint::new(&[Command::Guided], "step by step"));
        }
        key_hints
    }

    /// The keys that act on the step's tasks.
    fn checklist_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let mut key_hints = Vec::new();
        if !self.tasks(cx).is_empty() {
            key_hints.push(KeyHint::new(&[Command::Checks], "checks"));
            if self.step_to_undo(cx).is_some() {
                key_hints.push(KeyHint::new(&[Command::Undo], "undo"));
            }
            if !cx.hides_commands() {
                key_hints.push(KeyHint::new(&[Command::Script], "commands"));
            }
        }
        if self.watch_state(cx).is_some() {
            key_hints.push(KeyHint::new(&[Command::Retry], "check again"));
        }
        key_hints
    }
}
