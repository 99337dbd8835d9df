//! The Cluster page: current health and available actions.

mod charts;
mod choices;
pub mod failure;
mod headline;
mod problem;
mod selection;
pub(crate) mod view;
pub(crate) mod vital_signs;

use ratatui::{buffer::Buffer, text::Line};

pub use self::choices::{ClusterAction, choices};
use self::{
    choices::remedy,
    failure::{FailureAction, FailurePanel},
};
use crate::{
    logic::findings::Diagnosis,
    ui::screen::{
        cluster::{
            Effect, Live,
            edits::{self, EditKind},
            fixes,
            live::{
                findings,
                health::shows_failure,
                repair_options::{self, RepairOptions},
            },
        },
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, JobError, OpenedFrom, Overlay, Page,
            PageId, Question, ReplaySource, buttons, sidebar,
        },
        kit::{Command, KeyHint, Parts, RowWriter, Theme},
        run::polls,
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Cluster {
    pub focus: Focus<ClusterControl>,
    /// The user has moved the focus, so a repair does not take it away.
    is_picked: bool,
    /// The choice from before a check that the user has not asked for.
    pub(crate) resumes_at: Option<ClusterControl>,
    pub failure: FailurePanel,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ClusterControl {
    /// A row of the member table, by its index into the run's nodes.
    Member(usize),
    Action(ClusterAction),
    /// Replaces the others while the page shows a failed run.
    Recovery(FailureAction),
}

#[derive(Clone, Copy)]
pub(crate) struct BeforePoll {
    pub(crate) showed: Outlook,
    had_selection: bool,
}

/// What decides which menu the page has. A failed run can leave the cluster unhealthy, so both can
/// be true.
#[derive(Clone, Copy)]
pub(crate) struct Outlook {
    is_failure: bool,
    is_unhealthy: bool,
}

impl Outlook {
    pub(crate) fn of(cx: &Context, live: &Live) -> Self {
        Self {
            is_failure: shows_failure(cx, live),
            is_unhealthy: polls::if_unhealthy(cx).is_some(),
        }
    }

    pub(crate) fn is_fine(self) -> bool {
        !self.is_failure && !self.is_unhealthy
    }
}

impl Cluster {
    /// The selected choice, if the menu has it.
    pub fn selected(&self, cx: &Context, live: &Live) -> Option<ClusterAction> {
        match self.focused(cx, live)? {
            ClusterControl::Action(action) => Some(action),
            _ => None,
        }
    }

    /// Where the user has put the focus, if they have moved it.
    pub(crate) fn picked(&self, cx: &Context, live: &Live) -> Option<ClusterControl> {
        self.focused(cx, live).filter(|_| self.is_picked)
    }

    /// Moves the focus to an action of the menu.
    pub fn choose(&self, action: ClusterAction) {
        self.focus.set(ClusterControl::Action(action));
    }

    fn selected_recovery(&self, cx: &Context, live: &Live) -> Option<FailureAction> {
        match self.focused(cx, live)? {
            ClusterControl::Recovery(action) => Some(action),
            _ => None,
        }
    }

    fn is_behind_more(&self, cx: &Context, live: &Live) -> bool {
        buttons::is_behind_more(cx, &self.located(cx, live).outline)
    }

    /// Whether the control with the focus has left the page.
    fn has_lost_focus(&self, cx: &Context, live: &Live) -> bool {
        self.located(cx, live).outline.focus.is_none()
    }

    pub(crate) fn before_poll(&self, cx: &Context, live: &Live) -> BeforePoll {
        BeforePoll { showed: Outlook::of(cx, live), had_selection: !self.has_lost_focus(cx, live) }
    }

    /// Moves the focus and the selection, if a poll has changed the menu.
    pub(crate) fn after_poll(&mut self, cx: &mut Context, live: &Live, before: BeforePoll) {
        let (was, now) = (before.showed, Outlook::of(cx, live));
        if was.is_failure != now.is_failure {
            self.focus.reset();
            self.is_picked = false;
        }
        if now.is_unhealthy && !was.is_unhealthy {
            cx.notice = None;
            self.reset_choice_for_fault(cx);
        }

        if was.is_failure && !now.is_failure && cx.planned_fault().is_none() {
            if now.is_fine() {
                self.choose(ClusterAction::CheckAgain);
            }
            self.select_remedy(cx, live);
        } else if !before.had_selection || !self.is_picked {
            self.select_remedy(cx, live);
        }
    }

    /// Selects the fix that the findings advise, unless the user has picked another. This
    /// is safe, because none of these actions changes a machine before the user has seen a plan.
    fn select_remedy(&mut self, cx: &Context, live: &Live) {
        let may_move =
            !shows_failure(cx, live) && (self.has_lost_focus(cx, live) || !self.is_picked);
        if may_move && let Some(action) = remedy(cx, live) {
            self.choose(action);
        }
    }

    /// Selects a member that is down, unless the user is in the member table, in an overlay or on
    /// another page.
    pub(crate) fn follow_down_member(&self, cx: &mut Context, live: &Live) {
        if cx.page == PageId::Cluster && cx.overlay.is_none() && !self.is_on_member(cx, live) {
            polls::select_down_member(cx);
        }
    }

    /// Selects the first choice during a planned fault, which has a menu of its own.
    fn reset_choice_for_fault(&self, cx: &Context) {
        if cx.planned_fault().is_some() {
            self.focus.reset();
        }
    }

    /// Stores the result of the background check of whether quorate can repair the fault.
    pub(crate) fn on_repair_checked(
        &mut self,
        cx: &Context,
        live: &mut Live,
        result: RepairOptions,
    ) {
        let had_selection = !self.has_lost_focus(cx, live);
        repair_options::on_checked(cx, live, result);
        if !had_selection || !self.is_picked {
            self.select_remedy(cx, live);
        }
    }

    /// Selects the advised fix, if there is one. Otherwise keeps the selection if it is still
    /// offered, or falls back to the first choice, which is harmless on real machines.
    pub(crate) fn select_default(&mut self, cx: &Context, live: &Live) {
        match remedy(cx, live) {
            Some(action) if !shows_failure(cx, live) => self.choose(action),
            _ if self.selected(cx, live).is_none() && !self.is_on_member(cx, live) => {
                self.focus.reset();
            }
            _ => {}
        }
    }
}

fn show_commands(fault: Option<Diagnosis>) -> Vec<Effect> {
    Vec::from_iter(fault.map(|fault| Effect::Open(Destination::Commands(fault.into()))))
}

/// Carries out the choice that Enter was pressed on.
fn run_action(cx: &mut Context, live: &mut Live, action: ClusterAction) -> Vec<Effect> {
    let open = |destination| vec![Effect::Open(destination)];
    match action {
        ClusterAction::Fix(kind) => fixes::start(cx, live, kind),
        ClusterAction::Commands => show_commands(findings::manual_repair(cx, live)),
        ClusterAction::Backups => open(Destination::Page(PageId::Backups)),
        ClusterAction::Shell => open(Destination::Shell),
        ClusterAction::Log => {
            cx.open_overlay(Overlay::Log);
            Vec::new()
        }
        ClusterAction::Vitals => {
            cx.open_overlay(Overlay::Vitals);
            Vec::new()
        }
        ClusterAction::Replay => vec![Effect::OpenReplay(ReplaySource::CurrentRun)],
        ClusterAction::Connect => open(Destination::Page(PageId::Connect)),
        ClusterAction::Remove => edits::open(live, EditKind::RemoveMember),
        ClusterAction::Change => open(Destination::Page(PageId::Changes)),
        ClusterAction::CheckAgain => vec![Effect::Exit(Exit::Check)],
        ClusterAction::Leave => vec![Effect::Exit(Exit::Quit)],
        ClusterAction::Added(id) => vec![Effect::Choose(id)],
    }
}

impl Form<Live> for Cluster {
    type Id = ClusterControl;

    fn controls(&self, cx: &Context, live: &Live) -> Controls<ClusterControl> {
        if shows_failure(cx, live) {
            return self.failure.controls(cx, live);
        }

        let actions = choices(cx, live);
        let added = cx.added_entries();
        let fold = actions.iter().take_while(|action| !action.is_behind_more(cx, &added)).count();
        let mut controls = selection::member_rows(cx).fold(fold);
        if let Some(first) = actions.first() {
            controls = controls.initial(ClusterControl::Action(*first));
        }
        for action in actions {
            controls = controls.button(ClusterControl::Action(action), action.title(cx, live));
        }
        controls
    }

    fn activate(&mut self, cx: &mut Context, live: &mut Live, id: &ClusterControl) -> Vec<Effect> {
        match *id {
            ClusterControl::Member(_) => selection::activate(cx, live),
            ClusterControl::Action(action) => run_action(cx, live, action),
            ClusterControl::Recovery(action) => self.failure.run(cx, live, action),
        }
    }

    fn on_select(&mut self, cx: &mut Context, _: &mut Live, id: &ClusterControl) -> Vec<Effect> {
        self.is_picked = true;
        if let ClusterControl::Member(index) = id {
            cx.pick_node(*index);
        }
        Vec::new()
    }

    fn on_pick(&mut self, cx: &mut Context, live: &mut Live, index: usize) {
        self.failure.problem = index;
        self.failure.select_node(cx);
        // Another problem can have other actions.
        if self.has_lost_focus(cx, live) {
            self.focus.reset();
        }
    }

    fn focus(&self) -> &Focus<Self::Id> {
        &self.focus
    }
}

impl Page<Live> for Cluster {
    fn status_line(&self, cx: &Context, live: &Live) -> String {
        if shows_failure(cx, live) {
            return FailurePanel::status_line(cx);
        }
        if self.is_on_member(cx, live)
            && let Some(line) = Self::member_status_line(cx)
        {
            return line;
        }
        // Once a planned fault shows, the Problem panel has its task.
        if polls::if_unhealthy(cx).is_none()
            && let Some(fault) = cx.planned_fault()
        {
            return fault.task.to_owned();
        }

        match self.selected(cx, live) {
            Some(action) => action.description(cx, live),
            None => buttons::NOTHING_SELECTED.to_owned(),
        }
    }

    fn key_hints(&self, cx: &Context, live: &Live) -> Vec<KeyHint> {
        if shows_failure(cx, live) {
            return self.failure.key_hints(cx, self.selected_recovery(cx, live));
        }
        if self.is_on_member(cx, live) {
            return Self::member_hints(cx);
        }

        let label = self.selected(cx, live).map_or("select", |action| action.enter_label(cx));
        let mut key_hints = vec![
            KeyHint::new(&[Command::Enter], label),
            KeyHint::new(&[Command::Left, Command::Right], "menu"),
            KeyHint::arrows_up_down("member"),
        ];

        let is_unhealthy = polls::if_unhealthy(cx).is_some();
        if is_unhealthy && let Some(label) = cx.planned_fault().and_then(|fault| fault.next_help) {
            key_hints.push(KeyHint::new(&[Command::Hint], label));
        }
        if is_unhealthy && cx.capabilities.shell {
            key_hints.push(KeyHint::new(&[Command::Shell], "shell"));
        }
        key_hints.push(KeyHint::new(&[Command::Log], if is_unhealthy { "log" } else { "" }));

        key_hints.push(KeyHint::new(&[Command::Table], ""));
        if cx.capabilities.rerun {
            key_hints.push(KeyHint::new(&[Command::Retry], "").with_help(&["check again"]));
        }
        key_hints.push(KeyHint::new(&[Command::Why], "why"));
        if cx.capabilities.back.is_some_and(OpenedFrom::has_wizard) || self.is_behind_more(cx, live)
        {
            key_hints.push(KeyHint::new(&[Command::Back], "back"));
        }
        key_hints.push(KeyHint::new(&[Command::Quit], "quit"));
        key_hints
    }

    fn handle_command(
        &mut self,
        cx: &mut Context,
        live: &mut Live,
        command: Command,
    ) -> Vec<Effect> {
        if shows_failure(cx, live) {
            return failure::handle_command(command);
        }
        match command {
            Command::Back if self.is_on_member(cx, live) || self.is_behind_more(cx, live) => {
                self.focus.reset();
            }
            Command::Back => return vec![Effect::Exit(Exit::Back)],
            Command::Shell => return vec![Effect::Open(Destination::Shell)],
            Command::Retry => return vec![Effect::Exit(Exit::Check)],
            Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
            _ => {}
        }
        Vec::new()
    }

    fn enter_changes_machines(&self, cx: &Context, live: &Live) -> bool {
        if shows_failure(cx, live) {
            return self.selected_recovery(cx, live).is_some_and(FailureAction::changes_machines);
        }
        matches!(self.selected(cx, live), Some(ClusterAction::Fix(kind)) if fixes::writes_files(kind))
    }

    fn select_node(&mut self, cx: &mut Context, live: &mut Live, index: usize) {
        cx.pick_node(index);
        if !shows_failure(cx, live) {
            self.is_picked = true;
            self.focus.set(ClusterControl::Member(cx.node));
        }
    }

    fn draw(&self, cx: &Context, live: &Live, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        if shows_failure(cx, live) {
            return failure::view::draw(self, cx, live, theme, RowWriter::new(parts.body, buf));
        }
        view::draw(self, cx, live, theme, parts.body, buf);
    }

    fn question(&self, cx: &Context, live: &Live) -> Option<Question> {
        shows_failure(cx, live).then(Question::from_headline)
    }

    fn headline(
        &self,
        cx: &Context,
        live: &Live,
        theme: &Theme,
        width: usize,
    ) -> Vec<Line<'static>> {
        if shows_failure(cx, live) && !failure::has_cluster_headline(cx, live) {
            return failure::view::headline_lines(&self.failure, cx, theme, width);
        }
        headline::lines(cx, live, theme, width)
    }

    fn sidebar_title(&self, cx: &Context, live: &Live) -> String {
        if shows_failure(cx, live) { "Text for a support ticket" } else { "What to do next" }
            .to_owned()
    }

    fn draw_sidebar(&self, cx: &Context, live: &Live, theme: &Theme, writer: &mut RowWriter<'_>) {
        if shows_failure(cx, live) {
            sidebar::paragraphs(writer, &failure::view::ticket_text(&self.failure, cx));
        } else {
            view::draw_sidebar(cx, live, theme, writer);
        }
    }

    fn on_open(&mut self, cx: &mut Context, live: &mut Live) -> Vec<Effect> {
        self.failure = FailurePanel::default();
        self.is_picked = self.is_on_member(cx, live);
        self.reset_choice_for_fault(cx);
        if shows_failure(cx, live) {
            self.failure.select_node(cx);
        }
        self.select_default(cx, live);

        if let Some(control) = self.resumes_at.take() {
            self.focus.set(control);
            self.on_select(cx, live, &control);
            self.is_picked = !self.has_lost_focus(cx, live);
            if !self.is_picked {
                self.select_default(cx, live);
            }
        }
        Vec::new()
    }

    fn fills_window(&self, _: &Context, _: &Live) -> bool {
        true
    }
}

/// Starts a run that deploys the renewed certificates, or shows the error.
pub(crate) fn on_renewed(
    cx: &mut Context,
    live: &Live,
    result: Result<String, JobError>,
) -> Vec<Effect> {
    match result {
        Ok(_) => vec![Effect::Exit(fixes::after_new_certificates(cx, live))],
        Err(error) => {
            cx.notice = Some(format!("Not renewed: {error}."));
            Vec::new()
        }
    }
}
