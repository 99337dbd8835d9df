//! The interface of a page.

use ratatui::{buffer::Buffer, text::Line};

use super::{Context, Effect, Question, StepStatus, breadcrumbs, form::FormDriver};
use crate::{
    logic::script::Step,
    ui::screen::kit::{Command, KeyHint, Parts, RowWriter, Theme},
};

/// The state that the pages of one folder share. It names that folder's jobs and dialogs.
pub(crate) trait Folder {
    type Job;
    type Dialog;
}

pub(crate) type Effects<S> = Vec<Effect<<S as Folder>::Job, <S as Folder>::Dialog>>;

/// Draws the bottom pane.
pub(crate) type BottomPane = fn(&Context, &Theme, RowWriter<'_>);

/// A page has its own state. It shares the [`Context`] with all pages, and an `S` with the pages of
/// its folder. To open another page, it returns [`Effect::Open`]. Every page is also a
/// [`Form`](super::Form), which has its fields, list and buttons.
pub(crate) trait Page<S: Folder>: FormDriver<S> {
    /// The active key bindings, used for command dispatch, the hint line and the help. The
    /// form's keys always work; list them only to give them a label.
    fn key_hints(&self, cx: &Context, state: &S) -> Vec<KeyHint>;

    /// A one-sentence description of the current state.
    fn status_line(&self, cx: &Context, state: &S) -> String;

    /// Handles a command that [`Page::key_hints`] lists, except for those of the form.
    fn handle_command(&mut self, cx: &mut Context, state: &mut S, command: Command) -> Effects<S>;

    /// The page's question. With one, the page gets the wizard's frame instead of a headline and a
    /// bottom pane, and its sidebar is the frame's *Why*.
    fn question(&self, _: &Context, _: &S) -> Option<Question> {
        None
    }

    /// The cluster's state in a sentence, above the page.
    fn headline(&self, _: &Context, _: &S, _: &Theme, _width: usize) -> Vec<Line<'static>> {
        Vec::new()
    }

    /// Draws the page into `parts.body`.
    fn draw(&self, cx: &Context, state: &S, theme: &Theme, parts: &Parts, buf: &mut Buffer);

    fn sidebar_title(&self, _: &Context, _: &S) -> String {
        "Why".to_owned()
    }

    /// Whether spare room below the sidebar gets a picture of the cluster.
    fn has_picture(&self, _: &Context, _: &S) -> bool {
        true
    }

    fn draw_sidebar(&self, cx: &Context, state: &S, theme: &Theme, writer: &mut RowWriter<'_>);

    /// Called when [`Destination::Page`](super::Destination) opens the page, but not when the user
    /// returns to it, or steps through the wizard.
    fn on_open(&mut self, _: &mut Context, _: &mut S) -> Effects<S> {
        Vec::new()
    }

    /// Called when the user clicks on a node's row.
    fn select_node(&mut self, cx: &mut Context, _: &mut S, index: usize) {
        cx.pick_node(index);
    }

    /// Whether Enter would change a machine or a certificate without showing a plan or dialog
    /// first. If so, a mouse click cannot act as Enter, except on practice machines.
    fn enter_changes_machines(&self, _: &Context, _: &S) -> bool {
        false
    }

    /// The steps shown in the header.
    fn breadcrumbs(&self, cx: &Context, _: &S) -> Vec<(StepStatus, &'static str)> {
        breadcrumbs::for_run(cx)
    }

    /// The step whose lesson `w` opens; `None` if the page has no lessons.
    fn lesson(&self, _: &Context, _: &S) -> Option<Step> {
        None
    }

    /// Whether the page itself shows the beginning of its lesson, which a sidebar would repeat.
    fn shows_lesson(&self, _: &Context, _: &S) -> bool {
        false
    }

    /// The step whose commands `x` shows; `None` for all commands that have run.
    fn commands_step(&self, _: &Context, _: &S) -> Option<Step> {
        None
    }

    /// Whether the page lays out the whole window itself, without sidebar and bottom pane.
    fn fills_window(&self, _: &Context, _: &S) -> bool {
        false
    }

    /// The pane below the page in a tall window; `None` gives the page the full height.
    fn bottom_pane(&self, _: &Context, _: &S) -> Option<BottomPane> {
        None
    }

    /// Handles pasted text, or a line that was typed where no field takes it. Returns `None` to
    /// leave the text to the field that has the focus.
    fn on_paste(&mut self, _: &mut Context, _: &mut S, _: &str) -> Option<Effects<S>> {
        None
    }
}

/// Declares a folder's `Pages`, which has a field for each. `$state` is what they share.
macro_rules! pages {
    ($state:ty; $($id:ident => $field:ident: $page:ty,)+) => {
        #[derive(Debug, Default)]
        pub struct Pages { $(pub $field: $page,)+ }

        impl Pages {
            pub(crate) const IDS: &[PageId] = &[$(PageId::$id,)+];

            /// `None` if another folder has the page.
            pub(crate) fn get(&self, id: PageId) -> Option<&dyn Page<$state>> {
                match id { $(PageId::$id => Some(&self.$field),)+ _ => None }
            }

            pub(crate) fn get_mut(&mut self, id: PageId) -> Option<&mut dyn Page<$state>> {
                match id { $(PageId::$id => Some(&mut self.$field),)+ _ => None }
            }
        }
    };
}
pub(crate) use pages;
