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
    choices::{can_drill, remedy},
    failure::{FailureAction, FailurePanel},
};
use crate::{
    app::report_file::SavedReport,
    event::{Step, words::count},
    logic::{findings::Diagnosis, machine_kind::MachineKind},
    ui::screen::{
        cluster::{
            edits::EditKind,
            fixes,
            live::{
                self, Status, findings,
                health::shows_failure,
                repair_options::{self, RepairOptions},
            },
        },
        frame::{
            Context, Destination, Dialog, DialogKind, Effect, Exit, Form, JobError, OpenedFrom,
            Overlay, Page, PageId, Question, ReplaySource, buttons as menu,
            dialog::choice::Choice,
            form::{controls::Controls, focus::Focus},
            sidebar,
        },
        kit::{
            key_hint::KeyHint, keymap::Command, layout::Parts, row_writer::RowWriter, theme::Theme,
        },
        lab::{
            exercise::{self, help},
            predictions::Topic,
        },
        model::job::Job,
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

/// Whether a shell opened now is for a repair or an exercise, and not for a step of the run.
pub(crate) fn needs_repair_shell(cx: &Context) -> bool {
    let needs_repair =
        live::if_unhealthy(cx).is_some() && (!shows_failure(cx) || cx.live.fault().is_some());
    needs_repair || exercise::has_tutorial_on_selected(cx)
}

impl Cluster {
    /// The selected choice, if the menu has it.
    pub fn selected(&self, cx: &Context) -> Option<ClusterAction> {
        match self.focused(cx)? {
            ClusterControl::Action(action) => Some(action),
            _ => None,
        }
    }

    /// Where the user has put the focus, if they have moved it.
    pub(crate) fn picked(&self, cx: &Context) -> Option<ClusterControl> {
        self.focused(cx).filter(|_| self.is_picked)
    }

    /// Moves the focus to an action of the menu.
    pub fn choose(&self, action: ClusterAction) {
        self.focus.set(ClusterControl::Action(action));
    }

    fn selected_recovery(&self, cx: &Context) -> Option<FailureAction> {
        match self.focused(cx)? {
            ClusterControl::Recovery(action) => Some(action),
            _ => None,
        }
    }

    fn is_behind_more(&self, cx: &Context) -> bool {
        menu::is_behind_more(cx, &self.located(cx).outline)
    }

    /// Whether the control with the focus has left the page.
    fn has_lost_focus(&self, cx: &Context) -> bool {
        self.located(cx).outline.focus.is_none()
    }

    /// Applies a polled status.
    pub(crate) fn on_status(&mut self, cx: &mut Context, status: Status) -> Vec<Effect> {
        // The menu changes when the run ends, so leave the selection alone until then.
        if cx.running() {
            return live::on_status(cx, status);
        }

        let was_failure = shows_failure(cx);
        let was_unhealthy = live::if_unhealthy(cx).is_some();
        let had_selection = !self.has_lost_focus(cx);
        let had_fault = cx.live.fault().is_some();

        let effects = live::on_status(cx, status);
        let is_unhealthy = live::if_unhealthy(cx).is_some();
        let recovered = (was_failure || was_unhealthy) && !shows_failure(cx) && !is_unhealthy;

        if was_failure != shows_failure(cx) {
            self.focus.reset();
            self.is_picked = false;
        }
        if is_unhealthy && !was_unhealthy {
            cx.notice = None;
            self.reset_choice_for_fault(cx);
        }

        if recovered && had_fault {
            self.focus.reset();
            if choices(cx).contains(&ClusterAction::Exercises) {
                self.choose(ClusterAction::Exercises);
            }
        } else if was_failure && !shows_failure(cx) && cx.live.fault().is_none() {
            if recovered {
                self.choose(ClusterAction::CheckAgain);
            }
            self.select_remedy(cx);
        } else if !had_selection || !self.is_picked {
            self.select_remedy(cx);
        }

        self.follow_down_member(cx);
        effects
    }

    /// Selects the fix that the findings advise, unless the user has picked another. This
    /// is safe, because none of these actions changes a machine before the user has seen a plan.
    fn select_remedy(&mut self, cx: &Context) {
        let may_move = !shows_failure(cx) && (self.has_lost_focus(cx) || !self.is_picked);
        if may_move && let Some(action) = remedy(cx) {
            self.choose(action);
        }
    }

    /// Selects a member that is down, unless the user is in the member table, in an overlay or on
    /// another page.
    pub(crate) fn follow_down_member(&self, cx: &mut Context) {
        if cx.page == PageId::Cluster && cx.overlay.is_none() && !self.is_on_member(cx) {
            live::select_down_member(cx);
        }
    }

    /// Selects the first choice during an exercise's fault, which has a menu of its own.
    fn reset_choice_for_fault(&mut self, cx: &Context) {
        if cx.live.fault().is_some() {
            self.focus.reset();
        }
    }

    /// Stores the result of the background check of whether quorate can repair the fault.
    pub(crate) fn on_repair_checked(&mut self, cx: &mut Context, result: RepairOptions) {
        let had_selection = !self.has_lost_focus(cx);
        repair_options::on_checked(cx, result);
        if !had_selection || !self.is_picked {
            self.select_remedy(cx);
        }
    }

    /// Gives the exercise's next help: a hint, then the answer. After that, Help leaves the menu,
    /// so the first choice is selected, which can now be Repair.
    fn give_help(&mut self, cx: &mut Context) -> Vec<Effect> {
        let effects = help::give(cx);
        if !choices(cx).contains(&ClusterAction::Help) {
            self.focus.reset();
        }
        effects
    }

    /// Selects the advised fix, if there is one. Otherwise keeps the selection if it is still
    /// offered, or falls back to the first choice, which is harmless on real machines.
    pub(crate) fn select_default(&mut self, cx: &mut Context) {
        match remedy(cx) {
            Some(action) if !shows_failure(cx) => self.choose(action),
            _ if self.selected(cx).is_none() && !self.is_on_member(cx) => self.focus.reset(),
            _ => {}
        }
    }

    /// Carries out the choice that Enter was pressed on.
    fn run_action(&mut self, cx: &mut Context, action: ClusterAction) -> Vec<Effect> {
        let open = |destination| vec![Effect::Open(destination)];
        match action {
            ClusterAction::Fix(kind) => fixes::start(cx, kind),
            ClusterAction::Commands => show_commands(findings::manual_repair(cx)),
            ClusterAction::Backups => open(Destination::Page(PageId::Backups)),
            ClusterAction::Shell => open(Destination::Shell),
            ClusterAction::Help => self.give_help(cx),
            ClusterAction::StartOver => {
                ask_to_start_over(cx);
                Vec::new()
            }
            ClusterAction::Log => {
                cx.open_overlay(Overlay::Log);
                Vec::new()
            }
            ClusterAction::Vitals => {
                cx.open_overlay(Overlay::Vitals);
                Vec::new()
            }
            ClusterAction::Drill if !can_drill(cx) => vec![Effect::Exit(Exit::CheckForDrill)],
            ClusterAction::Drill => open(Destination::Drill { breaks_quorum: false }),
            ClusterAction::InjectFault if cx.capabilities.exercises => {
                let faults = exercise::offered(cx).filter(|exercise| exercise.is_fault());
                cx.dialogs.push_front(Dialog::faults(faults, can_drill(cx)));
                Vec::new()
            }
            ClusterAction::InjectFault => open(Destination::Drill { breaks_quorum: true }),
            ClusterAction::Exercises => open(Destination::Page(PageId::Exercises)),
            ClusterAction::Report => vec![Effect::Job(Job::Report)],
            ClusterAction::Replay => vec![Effect::OpenReplay(ReplaySource::CurrentRun)],
            ClusterAction::Connect => open(Destination::Page(PageId::Connect)),
            ClusterAction::Remove => open(Destination::Edit(EditKind::RemoveMember)),
            ClusterAction::Change => open(Destination::Page(PageId::Changes)),
            ClusterAction::CheckAgain => vec![Effect::Exit(Exit::Check)],
            ClusterAction::Leave => vec![Effect::Exit(Exit::Quit)],
        }
    }
}

fn show_commands(fault: Option<Diagnosis>) -> Vec<Effect> {
    Vec::from_iter(fault.map(|fault| Effect::Open(Destination::Commands(fault.into()))))
}

fn ask_to_start_over(cx: &mut Context) {
    // A reset would not undo what the exercise has set up, so the exercise must end first.
    if cx.live.exercise.is_some() {
        cx.notice = exercise::obstacle(cx).map(str::to_owned);
        return;
    }

    let name = cx.run.started.as_ref().map(|run| run.cluster.to_string());
    cx.dialogs.push_front(Dialog::start_over(name.unwrap_or_default()));
}

impl Form for Cluster {
    type Id = ClusterControl;

    fn controls(&self, cx: &Context) -> Controls<ClusterControl> {
        if shows_failure(cx) {
            return self.failure.controls(cx);
        }

        let actions = choices(cx);
        let fold = actions.iter().take_while(|action| !action.is_behind_more(cx)).count();
        let mut controls = selection::member_rows(cx).fold(fold);
        if let Some(first) = actions.first() {
            controls = controls.initial(ClusterControl::Action(*first));
        }
        for action in actions {
            controls = controls.button(ClusterControl::Action(action), action.title(cx));
        }
        controls
    }

    fn activate(&mut self, cx: &mut Context, id: &ClusterControl) -> Vec<Effect> {
        match *id {
            ClusterControl::Member(_) => selection::activate(cx),
            ClusterControl::Action(action) => self.run_action(cx, action),
            ClusterControl::Recovery(action) => self.failure.run(cx, action),
        }
    }

    fn on_select(&mut self, cx: &mut Context, id: &ClusterControl) -> Vec<Effect> {
        self.is_picked = true;
        if let ClusterControl::Member(index) = id {
            cx.pick_node(*index);
        }
        Vec::new()
    }

    fn on_pick(&mut self, cx: &mut Context, index: usize) {
        self.failure.problem = index;
        self.failure.select_node(cx);
        // Another problem can have other actions.
        if self.has_lost_focus(cx) {
            self.focus.reset();
        }
    }

    fn focus(&self) -> &Focus<Self::Id> {
        &self.focus
    }
}

impl Page for Cluster {
    fn status_line(&self, cx: &Context) -> String {
        if shows_failure(cx) {
            return FailurePanel::status_line(cx);
        }
        if self.is_on_member(cx)
            && let Some(line) = Self::member_status_line(cx)
        {
            return line;
        }
        // Once the fault shows, the Problem panel has the exercise's text.
        if live::if_unhealthy(cx).is_none()
            && let Some(line) = exercise::status_line(cx)
        {
            return line.to_owned();
        }

        match self.selected(cx) {
            Some(action) => action.description(cx),
            None => menu::NOTHING_SELECTED.to_owned(),
        }
    }

    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        if shows_failure(cx) {
            return self.failure.key_hints(cx, self.selected_recovery(cx));
        }
        if self.is_on_member(cx) {
            return Self::member_hints(cx);
        }

        let label = self.selected(cx).map_or("select", ClusterAction::enter_label);
        let mut key_hints = vec![
            KeyHint::new(&[Command::Enter], label),
            KeyHint::new(&[Command::Left, Command::Right], "menu"),
            KeyHint::arrows_up_down("member"),
        ];

        let is_unhealthy = live::if_unhealthy(cx).is_some();
        if is_unhealthy && let Some(label) = help::next_label(cx) {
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
        if cx.capabilities.back.is_some_and(OpenedFrom::has_wizard) || self.is_behind_more(cx) {
            key_hints.push(KeyHint::new(&[Command::Back], "back"));
        }
        key_hints.push(KeyHint::new(&[Command::Quit], "quit"));
        key_hints
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        if shows_failure(cx) {
            return failure::handle_command(command);
        }
        match command {
            Command::Back if self.is_on_member(cx) || self.is_behind_more(cx) => self.focus.reset(),
            Command::Back => return vec![Effect::Exit(Exit::Back)],
            Command::Shell => return vec![Effect::Open(Destination::Shell)],
            Command::Hint => return self.give_help(cx),
            Command::Retry => return vec![Effect::Exit(Exit::Check)],
            Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
            _ => {}
        }
        Vec::new()
    }

    fn enter_changes_machines(&self, cx: &Context) -> bool {
        if shows_failure(cx) {
            return self.selected_recovery(cx).is_some_and(FailureAction::changes_machines);
        }
        matches!(self.selected(cx), Some(ClusterAction::Fix(kind)) if fixes::writes_files(kind))
    }

    fn select_node(&mut self, cx: &mut Context, index: usize) {
        cx.pick_node(index);
        if !shows_failure(cx) {
            self.is_picked = true;
            self.focus.set(ClusterControl::Member(cx.node));
        }
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        if shows_failure(cx) {
            return failure::view::draw(self, cx, theme, RowWriter::new(parts.body, buf));
        }
        view::draw(self, cx, theme, parts.body, buf);
    }

    fn question(&self, cx: &Context) -> Option<Question> {
        shows_failure(cx).then(Question::from_headline)
    }

    fn headline(&self, cx: &Context, theme: &Theme, width: usize) -> Vec<Line<'static>> {
        if shows_failure(cx) && !failure::has_cluster_headline(cx) {
            return failure::view::headline_lines(&self.failure, cx, theme, width);
        }
        headline::lines(cx, theme, width)
    }

    fn note(&self, cx: &Context) -> Option<String> {
        if shows_failure(cx) || live::if_unhealthy(cx).is_some() {
            return None;
        }
        let by_hand = || cx.lab_work().summary().map(|work| format!("Done by you: {work}."));
        cx.live.last_result.clone().or_else(by_hand)
    }

    /// Verify, the last step of a setup, ends on this page, so the result of its prediction is
    /// shown here.
    fn prediction_topic(&self, cx: &Context) -> Option<Topic> {
        let topic = Topic::Setup { step: Step::Verify, is_running: false };
        let has_moved_on =
            cx.run.was_unhealthy || cx.run.drill.is_some() || cx.live.last_result.is_some();
        (cx.succeeded() && !has_moved_on).then_some(topic)
    }

    fn sidebar_title(&self, cx: &Context) -> String {
        if shows_failure(cx) { "Text for a support ticket" } else { "What to do next" }.to_owned()
    }

    fn draw_sidebar(&self, cx: &Context, theme: &Theme, writer: &mut RowWriter<'_>) {
        if shows_failure(cx) {
            sidebar::paragraphs(writer, &failure::view::ticket_text(&self.failure, cx));
        } else {
            view::draw_sidebar(cx, theme, writer);
        }
    }

    fn on_open(&mut self, cx: &mut Context) -> Vec<Effect> {
        self.failure = FailurePanel::default();
        self.is_picked = self.is_on_member(cx);
        self.reset_choice_for_fault(cx);
        if shows_failure(cx) {
            self.failure.select_node(cx);
        }
        self.select_default(cx);

        if let Some(control) = self.resumes_at.take() {
            self.focus.set(control);
            self.on_select(cx, &control);
            self.is_picked = !self.has_lost_focus(cx);
            if !self.is_picked {
                self.select_default(cx);
            }
        }
        Vec::new()
    }

    fn on_answer(&mut self, cx: &mut Context, kind: DialogKind, choice: Choice) -> Vec<Effect> {
        if let (DialogKind::Remedy { .. }, Choice::Write) = (&kind, choice) {
            return self.failure.on_answer(kind);
        }
        let effects = match choice {
            Choice::StopOneByOne => vec![Effect::Open(Destination::Drill { breaks_quorum: true })],
            Choice::InjectFault(fault) => exercise::begin(cx, Some(fault)),
            Choice::Surprise => exercise::begin(cx, None),
            _ => return Vec::new(),
        };
        self.reset_choice_for_fault(cx);
        effects
    }

    fn fills_window(&self, _: &Context) -> bool {
        true
    }
}

/// Starts a run that deploys the renewed certificates, or shows the error.
pub(crate) fn on_renewed(cx: &mut Context, result: Result<String, JobError>) -> Vec<Effect> {
    match result {
        Ok(_) => vec![Effect::Exit(fixes::after_new_certificates(cx))],
        Err(error) => {
            cx.notice = Some(format!("Not renewed: {error}."));
            Vec::new()
        }
    }
}

/// Shows the report's path, or the error. Asks for the student's name, if the report lacks it.
pub(crate) fn on_report_written(cx: &mut Context, result: Result<SavedReport, JobError>) {
    cx.live.report = result.as_ref().ok().map(|saved| saved.path.clone());
    cx.notice = Some(match result {
        Ok(SavedReport { path, unanswered, lacks_name }) => {
            // Practice machines have asked before they were built.
            if lacks_name && matches!(cx.machines(), MachineKind::Lab | MachineKind::Disposable) {
                cx.dialogs.push_back(Dialog::student(Some(path.clone())));
            }

            let to_do = match unanswered {
                Some(left) if left > 0 && cx.is_lab() && cx.course.syllabus.required.questions => {
                    format!("{} to answer. ", count(left, "question"))
                }
                _ => String::new(),
            };
            format!("{to_do}Report saved: {}", cx.path(&path))
        }
        Err(error) => format!("Cannot write the report: {error}."),
    });
}
