//! The sentence below the page.

use super::{ByHand, emulator::InputState, repair};
use crate::{
    base::words::list,
    logic::script::Step,
    ui::screen::{
        frame::{Context, PageId},
        kit::panel::FRAME_COLUMNS,
        lab::LabState,
    },
};

impl ByHand {
    pub(super) fn describe_status(&self, cx: &Context, lab: &LabState) -> String {
        let name = self.node.as_ref().map_or_default(ToString::to_string);
        if let Some(reason) = &self.shell.ended {
            let keys = if self.is_setup() { "" } else { " Press Enter to go back." };
            return format!("The shell on {name} {reason}.{keys}");
        }
        if self.shell.is_silent {
            return format!("No connection to {name}. The shell and your typing are kept.");
        }
        if self.has_menu() {
            return self.menu_status(cx, lab).to_owned();
        }
        if self.shell.terminal.cut_columns() > 0 {
            return self.describe_cut_table(cx);
        }

        if lab.shell.is_some() {
            return repair::status_line(cx, lab, &name);
        }
        if self.node(cx).is_some_and(|node| node.undoing.is_some()) {
            return format!("Undoing it on {name}. The log shows each change.");
        }
        match (self.is_setup(), cx.running()) {
            (false, _) => self.step_status(cx, lab, &name),
            (true, false) => "The run has ended. Press F2, then Enter, for its result.".to_owned(),
            (true, true) => {
                let nodes = cx.run.nodes.iter().map(|node| &node.plan.name);
                let lost: Vec<_> = nodes.filter(|node| self.lacks_connection(cx, node)).collect();
                if lost.is_empty() {
                    String::new()
                } else {
                    format!("No connection to {}.", list(&lost))
                }
            }
        }
    }

    /// The keys to press once the step is done.
    pub fn continue_hint(&self, cx: &Context) -> &'static str {
        let has_prompted = self.in_shell() && self.shell.has_root_prompt.is_some();
        if has_prompted && self.shell.terminal.input_state() == InputState::Running {
            return "A command still runs. Ctrl-C ends it.";
        }

        match self.return_to {
            _ if self.open_question(cx).is_some() => "Press Enter to make your prediction.",
            PageId::Cluster => "Press Enter to go back.",
            _ => "Press Enter to continue.",
        }
    }

    fn describe_cut_table(&self, cx: &Context) -> String {
        let table =
            usize::from(self.shell.terminal.screen().size().1) + self.shell.terminal.cut_columns();
        let needed = table + usize::from(FRAME_COLUMNS);
        if needed <= usize::from(cx.window.0) {
            "The table is cut. Enlarge the shell, and list the members again.".to_owned()
        } else {
            format!(
                "The table is cut: it needs {needed} columns. Without `-w table`, you see it all."
            )
        }
    }

    /// The status line about the step on the node called `name`.
    fn step_status(&self, cx: &Context, lab: &LabState, name: &str) -> String {
        if self.done(cx, lab) {
            let by_user = match (self.node(cx), self.step()) {
                (Some(node), Some(step)) if node.by_hand.contains(&step) => " by you",
                _ => "",
            };
            return format!("Done on {name}{by_user}. {}", self.continue_hint(cx));
        }
        if self.return_to == PageId::Cluster && cx.run.is_confirmed() && self.failure(cx).is_some()
        {
            return "Correct the cause here. To try again, press F2, then Enter.".to_owned();
        }

        let Some(watch) = self.watch_state(cx) else { return self.unwatched_status(cx, name) };
        if watch.polled_ms.is_none() || !self.has_current_results(cx) {
            return format!("Checking {name}, now and every 2 s.");
        }

        let tasks = self.listed_tasks(cx);
        let done = tasks.iter().filter(|task| task.has_passed).count();
        format!("{done} of {} done on {name}.", tasks.len())
    }

    /// The status line of a shell whose step is not being checked.
    fn unwatched_status(&self, cx: &Context, name: &str) -> String {
        let title = self.step().map_or("", Step::title);
        if !self.shell.has_output {
            format!("Opening a shell on {name}.")
        } else if !cx.accepts_commands() {
            format!("Your own shell on {name}. The run has ended.")
        } else if self.step().is_some_and(|step| !step.can_be_manual()) {
            format!("Your own shell on {name}. {title} only checks; it changes nothing.")
        } else {
            format!("Your own shell on {name}. quorate runs {title} there.")
        }
    }
}
