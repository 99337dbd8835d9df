//! The command for the first open task, and typing it for the user.

use super::{
    ByHand, checklist, emulator::InputState, encoding::encode_paste, mode::KeyOwner, record,
};
use crate::{
    logic::{record::Event, training::feedback::Feedback},
    ui::screen::{
        frame::Context,
        lab::{Effect, LabState, exercise::help as exercise_help, repair_shell},
    },
};

impl ByHand {
    /// The commands for the first open task.
    pub(super) fn command(&self, cx: &Context, lab: &LabState) -> Option<String> {
        let line = repair_shell::next_command(cx, lab).or_else(|| self.next_command(cx));
        line.or_else(|| self.next_script(cx))
    }

    /// The correction of the mistake that is shown, or else the first open task's command.
    pub(super) fn next_command(&self, cx: &Context) -> Option<String> {
        if !self.has_current_results(cx) {
            return None;
        }

        let mistake = checklist::first_mistake(self, cx);
        let repair =
            mistake.and_then(|task| Feedback(&task.differences).command()).map(str::to_owned);
        if let Some(command) = self.correction(cx).or(repair) {
            return Some(command);
        }

        let task = mistake.or(self.open_task(cx))?;
        let usual = self.checklist(cx)?.command(&task.plan.id.name);
        Feedback(&task.differences).command().or(usual).map(str::to_owned)
    }

    /// The script of the first open task. `None` if quorate does that task itself, or if the script
    /// has a placeholder for a file from this computer.
    pub(super) fn next_script(&self, cx: &Context) -> Option<String> {
        if !self.has_current_results(cx) {
            return None;
        }
        let is_placeholder = |line: &str| line.starts_with('<') && line.ends_with("…>");
        let task = self.open_task(cx).filter(|task| !self.is_automatic(cx, task))?;
        let script = &task.plan.change;
        // A subshell keeps `set -e` and `exit` from ending the user's shell.
        (!script.lines().any(is_placeholder)).then(|| format!("(\n{script})"))
    }

    /// Types the commands, for the user to read and to run with Enter.
    pub(super) fn type_command(&mut self, cx: &mut Context, lab: &mut LabState) -> Vec<Effect> {
        self.keys = KeyOwner::Shell;
        self.shell.terminal.scroll_to_end();
        let Some(node) = self.node.clone() else { return Vec::new() };
        if self.shell.can_answer_sudo() {
            self.shell.terminal.on_input(b"\r");
            return vec![Effect::TypeSudoPassword(node)];
        }
        if self.hides_command(cx, lab) {
            return self.hint(cx, lab);
        }

        let Some(command) = self.command(cx, lab) else { return Vec::new() };
        if let Some(reason) = reason_not_to_type(self.shell.terminal.input_state()) {
            cx.notice = Some(format!("Not typed: {reason}"));
            return Vec::new();
        }

        // Readline garbles a paste that is taller than the terminal, so a script goes line by line.
        let bytes = encode_paste(&command, false);
        self.shell.terminal.on_input(&bytes);

        let task = self.open_task(cx).map(|task| task.plan.id.clone());
        let mut effects = vec![
            Effect::ShellInput(node.clone(), bytes),
            record(Event::CommandTyped { node, task }),
        ];
        effects.extend(exercise_help::on_command_typed(cx, lab));
        effects
    }
}

fn reason_not_to_type(state: InputState) -> Option<&'static str> {
    match state {
        InputState::EmptyPrompt => None,
        InputState::Typing => Some("the line is not empty. Ctrl-C clears it."),
        InputState::Password => Some("the shell is asking for your password."),
        InputState::FullScreen => {
            Some("leave this program first. Ctrl-X leaves nano, Ctrl-C watch, q less.")
        }
        InputState::Running => Some("a command is still running. Wait, or end it with Ctrl-C."),
    }
}
