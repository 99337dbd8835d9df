//! The Run page, which shows the progress of all nodes.

use std::convert::Infallible;

use ratatui::buffer::Buffer;

use crate::{
    logic::{
        run_view::node::{Link, NodeState},
        script::Step,
    },
    runtime::engine::RunCommand,
    ui::screen::{
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, Page, PageId,
            dialog::shared::SharedDialog,
        },
        kit::{Command, KeyHint, Parts, RowWriter, Theme, text},
        run::{
            Effect, Pacing,
            widgets::{lesson, progress, step_words},
        },
    },
};

const CHECKING: &str = "Checking every machine. Nothing is changed.";

#[derive(Debug, Default)]
pub struct Run {
    focus: Focus<Infallible>,
}

impl Form<Pacing> for Run {
    type Id = Infallible;

    fn controls(&self, cx: &Context, _: &Pacing) -> Controls<Infallible> {
        Controls::new().picker(cx.run.nodes.len(), cx.node)
    }

    fn activate(&mut self, _: &mut Context, _: &mut Pacing, id: &Infallible) -> Vec<Effect> {
        match *id {}
    }

    fn focus(&self) -> &Focus<Self::Id> {
        &self.focus
    }
}

impl Page<Pacing> for Run {
    fn status_line(&self, cx: &Context, pacing: &Pacing) -> String {
        if cx.run.started.is_none() {
            return CHECKING.to_owned();
        }
        if cx.run.is_finishing_first {
            return "Finishing first: a stop here would leave members down. Ctrl-C stops now."
                .to_owned();
        }
        if cx.run.is_stopping {
            return "Stopping after the current change. Ctrl-C stops now.".to_owned();
        }

        let is_lost =
            |node: &NodeState| node.seen.is_some() && !matches!(node.link, Link::Up { .. });
        if cx.run.was_running && cx.run.nodes.iter().all(is_lost) {
            return "No member can be reached from this computer. quorate keeps trying.".to_owned();
        }
        let lost = cx.run.nodes.iter().find_map(|node| match &node.link {
            Link::Lost(reason) => Some((&node.plan.name, reason)),
            _ => None,
        });
        if let Some((name, reason)) = lost {
            return format!(
                "{name} cannot be reached ({reason}). The machine itself keeps running."
            );
        }

        if is_paused(cx, pacing) && !cx.run.changes.is_empty() {
            return "Paused: the next step does not begin. p continues.".to_owned();
        }
        if let Some(last_step) = pacing.run_until {
            return format!("Paused: every node stops after {}. p continues.", last_step.title());
        }

        let Some(step) = shown_step(cx) else { return "Checking the result.".to_owned() };
        if cx.run.is_confirmed() && !cx.run.changes.is_empty() && step != Step::Verify {
            return describe_running_change(cx);
        }
        step_words::hint(cx, step).to_owned()
    }

    fn key_hints(&self, cx: &Context, pacing: &Pacing) -> Vec<KeyHint> {
        let mut key_hints = vec![
            KeyHint::arrows_up_down("node"),
            KeyHint::new(&[Command::Log], "log"),
            KeyHint::new(&[Command::Script], "commands"),
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Quit], "quit"),
        ];
        if can_go_back(cx) {
            key_hints.push(KeyHint::new(&[Command::Back], "back"));
        } else if cx.is_node_picked && !cx.run.changes.is_empty() {
            key_hints.push(KeyHint::new(&[Command::Back], "follow"));
        }

        // Only the help lists the keys without a label.
        key_hints.push(KeyHint::new(&[Command::Enter], "").with_help(&["log"]));
        if cx.run.is_confirmed() && cx.running() {
            key_hints.push(KeyHint::new(&[Command::Guided], ""));
            key_hints.push(KeyHint::new(
                &[Command::Pause],
                if is_paused(cx, pacing) { "continue" } else { "" },
            ));
        }
        if cx.capabilities.shell {
            key_hints.push(KeyHint::new(&[Command::Shell], ""));
        }
        key_hints
    }

    fn handle_command(
        &mut self,
        cx: &mut Context,
        pacing: &mut Pacing,
        command: Command,
    ) -> Vec<Effect> {
        match command {
            Command::Back if can_go_back(cx) => {
                return vec![
                    Effect::Send(RunCommand::Stop { at_once: false }),
                    Effect::Exit(Exit::Back),
                ];
            }
            Command::Back => {
                cx.is_node_picked = false;
                cx.select_busy_node();
            }
            Command::Pause => return toggle_pause(cx, pacing),
            Command::Shell => return vec![Effect::Open(Destination::Shell)],
            Command::Guided => return vec![Effect::Open(Destination::Page(PageId::Guided))],
            Command::Quit | Command::Interrupt => {
                return vec![Effect::AskShared(SharedDialog::Stop)];
            }
            _ => {}
        }
        Vec::new()
    }

    fn draw(&self, cx: &Context, _: &Pacing, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        if cx.run.started.is_none() {
            return;
        }
        let step = shown_step(cx).unwrap_or(Step::Verify);
        if cx.run.changes.is_empty() {
            progress::draw_setup(cx, theme, step, None, parts.body, buf);
        } else {
            progress::draw_changes(cx, theme, step, parts.body, buf);
        }
    }

    fn fills_window(&self, _: &Context, _: &Pacing) -> bool {
        true
    }

    fn sidebar_title(&self, cx: &Context, _: &Pacing) -> String {
        shown_step(cx).map_or("Done", Step::title).to_owned()
    }

    fn draw_sidebar(
        &self,
        cx: &Context,
        pacing: &Pacing,
        theme: &Theme,
        writer: &mut RowWriter<'_>,
    ) {
        lesson::draw(cx, self.lesson(cx, pacing), theme, writer, true);
    }

    fn lesson(&self, cx: &Context, _: &Pacing) -> Option<Step> {
        Some(shown_step(cx).unwrap_or(Step::Verify))
    }
}

/// Whether the run is still preparing a plan that another page has asked for.
fn can_go_back(cx: &Context) -> bool {
    cx.capabilities.back.is_some() && cx.needs_review()
}

/// The status line during a change to an existing cluster: the running task, and its node.
fn describe_running_change(cx: &Context) -> String {
    let running = cx.run.nodes.iter().find_map(|node| {
        let task = node.tasks.iter().find(|task| task.running)?;
        Some(format!("{}: {}", node.plan.name, task.plan.title))
    });
    let activity = running.as_deref().unwrap_or("Checking the cluster");
    let full = format!("{activity}. q stops safely.");

    // If the line is too long, drop the task's title: the node's panel shows it too.
    let fits = text::width(&full) + 2 <= usize::from(cx.window.0.max(80));
    if fits { full } else { "Changing one member. q stops safely.".to_owned() }
}

/// The step to show. A change to an existing cluster takes one node at a time through some of the
/// steps, so the step of the current change is shown.
fn shown_step(cx: &Context) -> Option<Step> {
    match cx.step() {
        Some(_) if cx.run.changes.is_verifying() => Some(Step::Verify),
        Some(_) if !cx.run.changes.is_empty() => Some(progress::step_of_change(cx)),
        _ => cx.begun_step(),
    }
}

/// Whether the user has paused the run, or it waits at a pause of guided mode. The second happens
/// on this page after a guided change is retried.
fn is_paused(cx: &Context, pacing: &Pacing) -> bool {
    pacing.run_until.is_some() || (cx.run.is_confirmed() && cx.run.guidance.pause().is_some())
}

fn toggle_pause(cx: &Context, pacing: &mut Pacing) -> Vec<Effect> {
    if is_paused(cx, pacing) {
        pacing.run_until = None;
        return vec![Effect::Send(RunCommand::Go)];
    }
    pacing.pause_after_step(cx)
}
