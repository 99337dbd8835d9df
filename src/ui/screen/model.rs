//! The screen's complete state.

pub mod job;
pub mod key_hints;
pub mod pages;
mod plan_origin;
pub mod status_line;

use std::{
    ops::{Deref, DerefMut},
    time::Duration,
};

pub use self::plan_origin::PlanOrigin;
use crate::{
    event::Step,
    ui::screen::{
        Context, Overlay, PageId, Pages, StepStatus,
        cluster::live,
        frame::Page,
        key_hints,
        kit::{field::Field, keymap::Command, outline::Outline},
    },
};

/// The shared [`Context`], which this type dereferences to, and each page's own state.
#[derive(Debug, Default)]
pub struct Model {
    pub cx: Context,
    /// All pages; [`Context::page`] selects the current one.
    pub pages: Pages,
    /// The screen that this replay covers; its run continues meanwhile.
    pub parent: Option<Box<Self>>,
    /// The page that asked for this run's plan.
    pub origin: Option<Box<PlanOrigin>>,
    /// The last key was Ctrl-C, and another one discards the form's text.
    pub is_quit_pending: bool,
}

impl Deref for Model {
    type Target = Context;

    fn deref(&self) -> &Context {
        &self.cx
    }
}

impl DerefMut for Model {
    fn deref_mut(&mut self) -> &mut Context {
        &mut self.cx
    }
}

impl From<Context> for Model {
    fn from(cx: Context) -> Self {
        Self { cx, ..Self::default() }
    }
}

impl Model {
    pub(crate) fn current_page(&self) -> &dyn Page {
        self.pages.get(self.cx.page)
    }

    /// Mutably borrows the current page and the context together.
    pub(crate) fn current_page_mut(&mut self) -> (&mut dyn Page, &mut Context) {
        (self.pages.get_mut(self.cx.page), &mut self.cx)
    }

    pub fn breadcrumbs(&self) -> Vec<(StepStatus, &'static str)> {
        self.current_page().breadcrumbs(&self.cx)
    }

    /// The lesson that `w` shows, if any. From there, the arrow keys lead to the others.
    pub fn lesson(&self) -> Option<Step> {
        let current = self.current_page().lesson(&self.cx)?;
        Some(self.cx.lesson.unwrap_or(current))
    }

    /// The time until an idle screen needs a redraw; `None` if it never does.
    pub fn redraw_after(&self) -> Option<Duration> {
        if let Some(replay) = &self.replay {
            return replay.redraw_after();
        }
        if let Some((_, time)) = self.word.pending {
            return Some(time.saturating_sub(self.now));
        }
        let by_hand = &self.pages.by_hand;
        if let Some(delay) = by_hand.recording_due_in(&self.cx).or(by_hand.resize_due_in(&self.cx))
        {
            return Some(delay);
        }
        if let Some(delay) = live::redraw_after(&self.cx) {
            return Some(delay);
        }
        self.running().then(|| {
            let into_second = self.run_ms() % 1000;
            Duration::from_millis(1000 - into_second)
        })
    }

    /// Whether `command` is currently enabled.
    pub fn accepts(&self, command: Command) -> bool {
        key_hints(self).iter().any(|hint| hint.commands.contains(&command))
    }

    /// The controls of the open dialog, or else of the page. A replay has none.
    pub fn outline(&self) -> Outline {
        match self.dialogs.front() {
            Some(dialog) => dialog.outline(),
            None if self.replay.is_some() => Outline::default(),
            None => self.current_page().outline(self),
        }
    }

    /// The page's field at this index of its outline.
    pub fn field_at(&mut self, index: usize) -> Option<&mut Field> {
        let (page, cx) = self.current_page_mut();
        page.field_at(cx, index)
    }

    /// Whether letter keys insert text instead of running commands.
    pub fn typing(&self) -> bool {
        match self.dialogs.front() {
            Some(dialog) => dialog.takes_text(),
            None if self.overlay.is_some() => self.scroll.prompt.is_some(),
            None => self.outline().has_fields(),
        }
    }

    /// Whether a step done by hand has probes, which [`Overlay::Checks`](super::Overlay) shows.
    pub(crate) fn has_checks(&self) -> bool {
        !self.pages.by_hand.tasks(self).is_empty()
    }

    /// The file that the user has saved the plan to.
    pub(crate) fn saved_plan(&self) -> Option<&str> {
        self.pages.review.saved.as_deref()
    }

    /// The selected problem of a run that has failed, as a sentence.
    pub(crate) fn failure_message(&self) -> Option<String> {
        self.pages.cluster.failure.problem(self).map(|problem| problem.message)
    }

    /// The status line below the result of connecting an application.
    pub(crate) fn connection_status_line(&self) -> String {
        self.pages.connect.result_line(self)
    }

    pub fn shell_has_focus(&self) -> bool {
        self.page == PageId::ByHand
            && self.pages.by_hand.in_shell
            && self.dialogs.is_empty()
            && self.overlay.is_none()
    }

    pub(crate) fn is_setup_by_hand(&self) -> bool {
        self.page == PageId::ByHand && self.pages.by_hand.follows_setup
    }

    /// A recorded shell has no program that would draw it again at the new size.
    pub(crate) fn set_window(&mut self, size: (u16, u16)) {
        self.window = size;
        if self.page == PageId::ByHand && self.replay.is_some() {
            super::follow_replay(self);
        }
    }

    pub fn takes_mouse(&self) -> bool {
        !self.mouse.is_off && !self.shows_commands()
    }

    pub(crate) fn shows_commands(&self) -> bool {
        self.page == PageId::Commands || self.overlay == Some(Overlay::Connection)
    }

    /// Whether `q` may be a part of some text.
    pub(crate) fn takes_letters(&self) -> bool {
        self.typing() || self.shell_has_focus()
    }
}
