//! The screen's complete state.

pub mod dialogs;
pub mod job;
pub mod key_hints;
pub mod pages;
mod plan_origin;
pub mod status_line;

use std::{
    collections::VecDeque,
    convert::identity,
    ops::{Deref, DerefMut},
    sync::Arc,
    time::Duration,
};

pub use self::plan_origin::PlanOrigin;
use self::{
    dialogs::{Dialog, OpenDialog},
    job::Job,
    pages::{Pages, page},
};
use crate::{
    logic::script::Step,
    ui::screen::{
        Context, Overlay, PageId, StepStatus,
        cluster::{Live, live},
        frame::{self, RunInputs, Source},
        key_hints,
        kit::{Command, Field, outline::Outline, word::Word},
        lab::{
            LabState, additions,
            predictions::{self, Topic},
            repair_shell,
        },
        replay,
        run::Pacing,
        wizard::{self, Answers, answers::nodes::silent, order},
    },
};

/// An effect of any folder.
pub type Effect = frame::Effect<Job, Dialog>;

/// Converts one folder's effects into the type that `update` returns.
pub(crate) fn widen<J, D>(effects: impl IntoIterator<Item = frame::Effect<J, D>>) -> Vec<Effect>
where
    Job: From<J>,
    Dialog: From<D>,
{
    effects.into_iter().map(frame::Effect::widen).collect()
}

/// Implements `From` for each variant of an enum that wraps the types of all folders.
macro_rules! wrap {
    ($outer:ty: $($variant:ident($inner:ty)),+) => {$(
        impl From<$inner> for $outer {
            fn from(inner: $inner) -> Self { Self::$variant(inner) }
        }
    )+};
}
pub(crate) use wrap;

/// The shared [`Context`], which this type dereferences to, and the state of each folder.
#[derive(Debug, Default)]
pub struct Model {
    pub cx: Context,
    pub pages: Pages,
    pub pacing: Pacing,
    pub answers: Answers,
    pub live: Live,
    pub lab: LabState,
    /// Open dialogs; the first one is shown.
    pub dialogs: VecDeque<OpenDialog>,
    /// `None` unless this is a replay.
    pub replay: Option<replay::State>,
    /// The screen that this replay covers; its run continues meanwhile.
    pub parent: Option<Box<Self>>,
    /// The page that asked for this run's plan.
    pub origin: Option<Box<PlanOrigin>>,
    /// The screen closes by itself when the run has its result.
    pub is_unattended: bool,
    /// How long the run took to reach its verdict. The time on the screen after that does not
    /// count.
    pub(super) finished_ms: Option<u64>,
    /// The lesson that the user has turned to under `w`.
    pub picked_lesson: Option<Step>,
    pub(super) word: Word,
    /// The last key was Ctrl-C, and another one discards the form's text.
    pub(super) is_quit_pending: bool,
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
        let mut model = Self { cx, ..Self::default() };
        model.sync();
        model
    }
}

impl Model {
    /// Brings what the context has from the lab, the replay and the dialogs up to date.
    pub fn sync(&mut self) {
        let Self { cx, pages, pacing, live, lab, .. } = self;
        if let Some(replay) = &self.replay {
            cx.source = Source::Replay { run_ms: replay.run_ms() };
        }
        cx.dialog_count = self.dialogs.len();
        cx.additions = Arc::new(additions::for_context(cx, pacing, lab, &pages.run, &pages.lab));
        repair_shell::follow_findings(cx, live, lab);
    }

    pub fn inputs_mut(&mut self) -> &mut RunInputs {
        Arc::make_mut(&mut self.cx.inputs)
    }

    /// Opens the wizard's Nodes page, at the first machine without a login.
    pub fn return_to_nodes(&mut self) {
        let rows = wizard::answers::access::rows(&self.answers);
        let address = rows.iter().filter(|row| !row.is_logged_in()).find_map(|row| row.address);
        self.pages.wizard.nodes.open_at(&mut self.cx, &self.answers, address);
    }

    /// Whether an overlay gets the keys.
    pub(crate) fn is_overlay_on_top(&self) -> bool {
        self.overlay.is_some() && self.dialogs.is_empty()
    }

    pub(super) fn prediction_topic(&self) -> Option<Topic> {
        predictions::topic(self, &self.lab, &self.pages.run.guided, &self.pages.lab)
    }

    pub fn breadcrumbs(&self) -> Vec<(StepStatus, &'static str)> {
        if order::is_open(self) {
            order::breadcrumbs(self, &self.answers)
        } else {
            page!(self, breadcrumbs())
        }
    }

    /// The lesson that `w` shows, if any. From there, the arrow keys lead to the others.
    pub fn lesson(&self) -> Option<Step> {
        let current = page!(self, lesson())?;
        Some(self.picked_lesson.unwrap_or(current))
    }

    /// The time until an idle screen needs a redraw; `None` if it never does.
    pub fn redraw_after(&self) -> Option<Duration> {
        if let Some(replay) = &self.replay {
            return replay.redraw_after();
        }
        if let Some((_, time)) = self.word.pending {
            return Some(time.saturating_sub(self.now));
        }
        if let Some(delay) = silent::next_retry_in(&self.cx, &self.answers) {
            return Some(delay);
        }
        let by_hand = &self.pages.lab.by_hand;
        if let Some(delay) = by_hand
            .recording_due_in(&self.cx, &self.lab)
            .or(by_hand.resize_due_in(&self.cx, &self.lab))
        {
            return Some(delay);
        }
        if let Some(delay) = live::redraw_after(self, &self.live) {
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
        match self.dialog() {
            Some((open, view)) => open.outline(&view),
            None if self.replay.is_some() => Outline::default(),
            None => page!(self, outline()),
        }
    }

    /// The page's field at this index of its outline.
    pub fn field_at(&mut self, index: usize) -> Option<&mut Field> {
        page!(mut self, field_at(index), identity)
    }

    /// Whether letter keys insert text instead of running commands.
    pub fn typing(&self) -> bool {
        match self.dialog() {
            Some((_, view)) => view.takes_text(),
            None if self.overlay.is_some() => self.scroll.prompt.is_some(),
            None => self.outline().has_fields(),
        }
    }

    /// Whether a step done by hand has probes, which [`Overlay::Checks`](super::Overlay) shows.
    pub(crate) fn has_checks(&self) -> bool {
        !self.pages.lab.by_hand.tasks(self).is_empty()
    }

    /// The file that the user has saved the plan to.
    pub(crate) fn saved_plan(&self) -> Option<&str> {
        self.pages.run.review.saved.as_deref()
    }

    /// The selected problem of a run that has failed, as a sentence.
    pub(crate) fn failure_message(&self) -> Option<String> {
        self.pages.cluster.dashboard.failure.problem(self).map(|problem| problem.message)
    }

    /// What `c` copies from the open overlay.
    pub(crate) fn overlay_text(&self) -> Option<String> {
        super::run::clipboard::overlay_text(self, page!(self, commands_step()))
    }

    /// The status line below the result of connecting an application.
    pub(crate) fn connection_status_line(&self) -> String {
        self.pages.cluster.connect.result_line(self)
    }

    pub fn shell_has_focus(&self) -> bool {
        self.page == PageId::ByHand
            && self.pages.lab.by_hand.in_shell()
            && self.dialogs.is_empty()
            && self.overlay.is_none()
    }

    pub(crate) fn is_setup_by_hand(&self) -> bool {
        self.page == PageId::ByHand && self.pages.lab.by_hand.is_setup()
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
