//! Selects a row of the member table, for that member's log, shell or replacement.

use super::{Cluster, shows_failure};
use crate::{
    logic::steps::Operation,
    ui::screen::{
        Context, Destination, Effect,
        input::{key_hints::KeyHint, keymap::Command},
        live,
    },
};

fn has_table(cx: &Context) -> bool {
    !shows_failure(cx) && !cx.run.nodes.is_empty()
}

impl Cluster {
    /// Whether the pointer is on the member [`Context::node`], instead of on a choice.
    pub(super) fn is_on_member(&self, cx: &Context) -> bool {
        self.in_table && has_table(cx)
    }

    pub(super) fn member_hints(cx: &Context) -> Vec<KeyHint> {
        let can = cx.capabilities;
        let hints = [
            (true, KeyHint::arrows_up_down("member")),
            (true, KeyHint::new(&[Command::Log], "log")),
            (can.shell, KeyHint::new(&[Command::Shell], "shell")),
            (can.rerun, KeyHint::new(&[Command::Enter], "replace")),
            (true, KeyHint::new(&[Command::Back], "back")),
            (true, KeyHint::new(&[Command::Quit], "quit")),
            (true, KeyHint::new(&[Command::Table, Command::Why], "")),
        ];
        hints.into_iter().filter(|(is_offered, _)| *is_offered).map(|(_, hint)| hint).collect()
    }

    pub(super) fn member_status_line(cx: &Context) -> Option<String> {
        Some(format!(
            "Enter shows the plan for moving {} to a new machine.",
            cx.selected()?.plan.name
        ))
    }

    /// Handles a command in the member table, or one that enters it. Returns `None` if the command
    /// is for the menu.
    pub(super) fn handle_member_command(
        &mut self,
        cx: &mut Context,
        command: Command,
    ) -> Option<Vec<Effect>> {
        let last = cx.run.nodes.len().saturating_sub(1);
        if !self.is_on_member(cx) {
            self.in_table = command == Command::Up && has_table(cx);
            if !self.in_table {
                return None;
            }
            // A member that is down is selected already.
            if live::if_unhealthy(cx).is_none() {
                cx.node = last;
            }
            return Some(Vec::new());
        }

        match command {
            Command::Up => cx.select_previous_node(),
            Command::Down if cx.node < last => cx.select_next_node(),
            Command::Down | Command::Back => self.in_table = false,
            Command::Shell => return Some(vec![Effect::Open(Destination::Shell)]),
            Command::Enter => {
                return Some(cx.start(Operation::Replace(cx.selected()?.plan.name.clone())));
            }
            _ => return None,
        }
        Some(Vec::new())
    }
}
