//! The interface of a page.

use ratatui::{buffer::Buffer, text::Line};

use super::{
    Context, DialogKind, Effect, Question, StepStatus, breadcrumbs, dialog::choice::Choice,
    form::FormDriver,
};
use crate::{
    event::Step,
    ui::screen::{
        kit::{
            key_hint::KeyHint, keymap::Command, layout::Parts, row_writer::RowWriter, theme::Theme,
        },
        lab::predictions::Topic,
        wizard::order as wizard,
    },
};

/// Draws the bottom pane.
pub(crate) type BottomPane = fn(&Context, &Theme, RowWriter<'_>);

/// A page has its own state, and shares the [`Context`]. To open another page, it returns
/// [`Effect::Open`]; pages never refer to each other. Every page is also a
/// [`Form`](super::input::form::Form), which has its fields, list and buttons.
pub(crate) trait Page: FormDriver {
    /// The active key bindings, used for command dispatch, the hint line and the help. The
    /// form's keys always work; list them only to give them a label.
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint>;

    /// A one-sentence description of the current state.
    fn status_line(&self, cx: &Context) -> String;

    /// Handles a command that [`Page::key_hints`] lists, except for those of the form.
    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect>;

    /// The page's question. With one, the page gets the wizard's frame instead of a headline and a
    /// bottom pane, and its sidebar is the frame's *Why*.
    fn question(&self, _: &Context) -> Option<Question> {
        None
    }

    /// The cluster's state in a sentence, above the page.
    fn headline(&self, _: &Context, _: &Theme, _width: usize) -> Vec<Line<'static>> {
        Vec::new()
    }

    /// One more line, below the headline.
    fn note(&self, _: &Context) -> Option<String> {
        None
    }

    /// Draws the page into `parts.body`.
    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer);

    fn sidebar_title(&self, _: &Context) -> String {
        "Why".to_owned()
    }

    /// Whether spare room below the sidebar gets a picture of the cluster.
    fn has_picture(&self, _: &Context) -> bool {
        true
    }

    fn draw_sidebar(&self, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>);

    /// Called when the page becomes the current one.
    fn on_open(&mut self, _: &mut Context) -> Vec<Effect> {
        Vec::new()
    }

    /// Called when the user answers a dialog that this page opened. Closing the dialog that starts
    /// a run counts as [`Choice::Cancel`].
    fn on_answer(&mut self, _: &mut Context, _: DialogKind, _: Choice) -> Vec<Effect> {
        Vec::new()
    }

    /// Called when the user clicks on a node's row.
    fn select_node(&mut self, cx: &mut Context, index: usize) {
        cx.pick_node(index);
    }

    /// Whether Enter would change a machine or a certificate without showing a plan or dialog
    /// first. If so, a mouse click cannot act as Enter, except on practice machines.
    fn enter_changes_machines(&self, _: &Context) -> bool {
        false
    }

    /// The steps shown in the header.
    fn breadcrumbs(&self, cx: &Context) -> Vec<(StepStatus, &'static str)> {
        if wizard::is_open(cx) { wizard::breadcrumbs(cx) } else { breadcrumbs::for_run(cx) }
    }

    /// The step whose lesson `w` opens; `None` if the page has no lessons.
    fn lesson(&self, _: &Context) -> Option<Step> {
        None
    }

    /// Whether the page itself shows the beginning of its lesson, which a sidebar would repeat.
    fn shows_lesson(&self, _: &Context) -> bool {
        false
    }

    /// The step whose commands `x` shows; `None` for all commands that have run.
    fn commands_step(&self, _: &Context) -> Option<Step> {
        None
    }

    /// What a student can predict on this page.
    fn prediction_topic(&self, _: &Context) -> Option<Topic> {
        None
    }

    /// Whether the page lays out the whole window itself, without sidebar and bottom pane.
    fn fills_window(&self, _: &Context) -> bool {
        false
    }

    /// The pane below the page in a tall window; `None` gives the page the full height.
    fn bottom_pane(&self, _: &Context) -> Option<BottomPane> {
        None
    }

    /// Handles pasted text, or a line that was typed where no field takes it. Returns `None` to
    /// leave the text to the field that has the focus.
    fn on_paste(&mut self, _: &mut Context, _: &str) -> Option<Vec<Effect>> {
        None
    }
}
