//! The interface of a page.

use std::time::Duration;

use ratatui::buffer::Buffer;
use tui_input::InputRequest;

use super::{
    Choice, Context, DialogKind, Effect, KeyHint,
    input::{
        form::{Form, LetterKeys},
        keymap::Command,
    },
    navigation::{
        breadcrumbs::{self, StepStatus},
        wizard,
    },
    widgets::{layout::Parts, log, row_writer::RowWriter, theme::Theme},
};
use crate::event::Step;

/// Draws the bottom pane.
pub(crate) type BottomPane = fn(&Context, &Theme, RowWriter<'_>);

/// A page has its own state, and shares the [`Context`]. To open another page, it returns
/// [`Effect::Open`]; pages never refer to each other.
pub(crate) trait Page {
    /// What the keys do now. Command dispatch, the hint line and the help all read this.
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint>;

    /// One sentence: what is happening now.
    fn status_line(&self, cx: &Context) -> String;

    /// Handles a command that [`Page::key_hints`] lists.
    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect>;

    /// Draws the page into `parts.body`.
    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer);

    fn sidebar_title(&self, cx: &Context) -> String;

    /// Writes the sidebar, skipping the first `skip` lines.
    fn draw_sidebar(&self, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>, skip: usize);

    /// The page has become the current one.
    fn on_open(&mut self, _: &mut Context) -> Vec<Effect> {
        Vec::new()
    }

    /// The user answered a dialog that this page opened. Closing it counts as [`Choice::NotYet`].
    fn on_answer(&mut self, _: &mut Context, _: DialogKind, _: Choice) -> Vec<Effect> {
        Vec::new()
    }

    /// The steps that row 2 shows.
    fn breadcrumbs(&self, cx: &Context) -> Vec<(StepStatus, &'static str)> {
        if wizard::is_open(cx) { wizard::breadcrumbs(cx) } else { breadcrumbs::for_run(cx) }
    }

    /// The step whose lesson `w` shows first, if it shows lessons.
    fn lesson(&self, _: &Context) -> Option<Step> {
        None
    }

    /// What a tall window shows below the page; `None` gives the page that room.
    fn bottom_pane(&self, _: &Context) -> Option<BottomPane> {
        Some(log::draw)
    }

    /// How long the screen stays the same if nothing happens, if the page changes with time.
    fn redraw_after(&self, _: &Context) -> Option<Duration> {
        None
    }

    /// The page's form, if the user can type into it now.
    fn form<'a>(&self, _: &'a mut Context) -> Option<&'a mut Form> {
        None
    }

    fn letter_keys(&self, _: &Context) -> LetterKeys {
        LetterKeys::Command
    }

    /// Starts editing a field with this input; false if no field takes it.
    fn begin_typing(&mut self, cx: &mut Context, request: InputRequest) -> bool {
        self.form(cx).is_some_and(|form| form.begin_with(request))
    }

    /// Handles a key that types text.
    fn type_in(&mut self, cx: &mut Context, request: InputRequest) {
        if let Some(form) = self.form(cx) {
            form.edit(request);
        }
    }

    /// The text of a form field has changed.
    fn on_edit(&mut self, _: &mut Context, _field: usize, _before: &str) -> Vec<Effect> {
        Vec::new()
    }

    /// Handles pasted text; `None` if the page does not take any.
    fn on_paste(&mut self, _: &mut Context, _: &str) -> Option<Vec<Effect>> {
        None
    }
}
