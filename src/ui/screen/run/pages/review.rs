//! The Review page: the planned changes and the resulting cluster, for the user's approval.

mod setup;
mod steps;
mod view;
mod why;

use ratatui::buffer::Buffer;

use crate::{
    app::confirmation::Confirmation,
    logic::{
        findings::{Finding, Severity, Tag, has_tag},
        record::Intent,
        script::{Step, layout},
        steps::Operation,
    },
    runtime::engine::RunCommand,
    ui::screen::{
        frame::{
            BottomPane, Context, Controls, Destination, Exit, Focus, Form, HandOver, JobError,
            Overlay, Page, PageId, Question, RunMode, sidebar,
        },
        kit::{Command, KeyHint, Parts, RowWriter, Theme},
        run::{Effect, Pacing, RunDialog, RunJob, problems::replaceable_node, widgets::diffs},
    },
};

const MIN_WIDTH_FOR_ALL_KEYS: u16 = 90;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Review {
    focus: Focus<ReviewAction>,
    /// The user wants to see the whole plan for practice machines.
    pub expanded: bool,
    /// Where the plan was saved.
    pub saved: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReviewAction {
    /// Leave without changing anything.
    Cancel,
    /// Save the plan to a file, and leave.
    Save,
    /// Run all steps on all nodes.
    RunAll,
    /// Explain each step, and wait before it runs.
    Guided,
    /// Run an empty plan, which only verifies the cluster.
    Verify,
    /// Plan the replacement of the member whose host key has changed.
    Replace,
}

impl ReviewAction {
    /// The button's label.
    pub fn title(self, cx: &Context) -> String {
        let title = match self {
            Self::Replace => {
                return replaceable_node(cx).map_or_default(|node| format!("Replace {node}"));
            }
            Self::Cancel if cx.capabilities.back.is_some() => "Back",
            Self::Cancel => "Leave",
            Self::Save => "Save the plan",
            Self::RunAll => "Run all steps",
            Self::Guided => "Guided, step by step",
            Self::Verify => "Verify the cluster",
        };
        title.to_owned()
    }
}

impl Review {
    /// Whether to show only the list of steps. A new practice cluster without findings needs no
    /// detailed review.
    pub fn is_short(&self, cx: &Context) -> bool {
        let is_new = !cx.run.was_running && cx.run.changes.is_empty() && cx.run.findings.is_empty();
        let is_setup = cx.run.has_intent(Intent::Up);
        cx.machines().may_break() && is_new && is_setup && !self.expanded
    }

    /// The available choices, in display order.
    pub fn actions(&self, cx: &Context) -> Vec<ReviewAction> {
        if cx.inputs.request.operation.snapshot().is_some() {
            return vec![ReviewAction::RunAll, ReviewAction::Guided, ReviewAction::Cancel];
        }

        let mut actions = Vec::new();
        if cx.run.has_nothing_to_do() {
            actions.push(ReviewAction::Verify);
            if cx.resumes_at_verify() {
                actions.push(ReviewAction::Guided);
            }
        } else {
            actions.extend([ReviewAction::RunAll, ReviewAction::Guided]);
            // A student has no maintenance window to save a setup for.
            let is_lab_setup = cx.is_lab() && setup::is_first(cx);
            if cx.can_save_plan() && !self.is_short(cx) && !is_lab_setup {
                actions.push(ReviewAction::Save);
            }
        }

        if replaceable_node(cx).is_some() {
            actions.push(ReviewAction::Replace);
        }
        actions.push(ReviewAction::Cancel);
        actions
    }

    /// Preselects guided mode for a lab's new cluster, or for an exercise with a guided repair.
    /// Otherwise preselects running all steps, which asks for confirmation on real machines. For a
    /// reset of real machines, Cancel is preselected.
    fn default_action(cx: &Context) -> ReviewAction {
        let is_reset = cx.run.has_intent(Intent::Reset);
        let is_lesson = cx.planned_fault().is_some_and(|fault| fault.is_guided);
        let is_existing = cx.run.was_running && cx.run.has_existing_cluster();
        let is_lab_setup = cx.is_lab() && !is_existing && !cx.run.is_restore();

        if cx.run.has_nothing_to_do() {
            if cx.resumes_at_verify() { ReviewAction::Guided } else { ReviewAction::Verify }
        } else if is_lesson {
            ReviewAction::Guided
        } else if is_reset && !cx.machines().may_break() {
            ReviewAction::Cancel
        } else if is_lab_setup {
            ReviewAction::Guided
        } else {
            ReviewAction::RunAll
        }
    }

    pub(crate) fn selected(&self, cx: &Context, pacing: &Pacing) -> ReviewAction {
        self.focused(cx, pacing).unwrap_or(ReviewAction::Cancel)
    }

    fn enter_label(&self, cx: &Context, pacing: &Pacing) -> &'static str {
        match self.selected(cx, pacing) {
            ReviewAction::Cancel if cx.capabilities.back.is_some() => "back",
            ReviewAction::Cancel => "leave",
            ReviewAction::Save => "save",
            ReviewAction::RunAll if setup::is_first(cx) => "run",
            ReviewAction::RunAll => "run all",
            ReviewAction::Guided => "guided",
            ReviewAction::Verify => "verify",
            ReviewAction::Replace => "see the plan",
        }
    }

    /// Quits once the plan is saved, or shows the error.
    pub(crate) fn on_saved(
        &mut self,
        cx: &mut Context,
        result: Result<String, JobError>,
    ) -> Vec<Effect> {
        match result {
            Ok(file) => {
                self.saved = Some(file);
                vec![Effect::Send(RunCommand::Stop { at_once: false }), Effect::Exit(Exit::Saved)]
            }
            Err(error) => {
                cx.notice = Some(format!("Not saved: {error}."));
                Vec::new()
            }
        }
    }

    pub(crate) fn on_confirmed(&self, cx: &Context, pacing: &Pacing) -> Vec<Effect> {
        if self.selected(cx, pacing) == ReviewAction::Guided {
            start_guided(cx)
        } else {
            start_run()
        }
    }

    pub(crate) fn on_declined(&self) {
        self.focus.reset();
    }
}

impl Form<Pacing> for Review {
    type Id = ReviewAction;

    fn controls(&self, cx: &Context, pacing: &Pacing) -> Controls<ReviewAction> {
        let mut controls = Controls::new().initial(Self::default_action(cx));
        for action in self.actions(cx) {
            controls = controls.button(action, action.title(cx));
        }
        // Only the diff below the page shows which node is selected.
        if self.bottom_pane(cx, pacing).is_some() {
            controls.picker(cx.run.nodes.len(), cx.node)
        } else {
            controls
        }
    }

    fn focus(&self) -> &Focus<ReviewAction> {
        &self.focus
    }

    fn activate(&mut self, cx: &mut Context, _: &mut Pacing, action: &ReviewAction) -> Vec<Effect> {
        run_action(*action, cx)
    }
}

impl Page<Pacing> for Review {
    fn question(&self, cx: &Context, _: &Pacing) -> Option<Question> {
        setup::is_first(cx).then(|| Question::new(setup::headline(cx)))
    }

    fn key_hints(&self, cx: &Context, pacing: &Pacing) -> Vec<KeyHint> {
        // If not every key fits, the arrows are the ones that a user can guess.
        let is_crowded = has_scripts(cx) && cx.columns() < MIN_WIDTH_FOR_ALL_KEYS;
        let mut key_hints = vec![
            KeyHint::new(&[Command::Enter], self.enter_label(cx, pacing)),
            KeyHint::new(&[Command::Left, Command::Right], if is_crowded { "" } else { "choose" }),
            KeyHint::new(&[Command::Table], "table"),
            KeyHint::new(&[Command::Why], "why"),
            KeyHint::new(&[Command::Quit], "quit"),
        ];

        if self.is_short(cx) {
            key_hints.insert(2, KeyHint::new(&[Command::Diffs], "details"));
        } else if !cx.run.files.is_empty() {
            key_hints.insert(2, KeyHint::new(&[Command::Diffs], "diffs"));
        }
        if cx.capabilities.back.is_some() {
            key_hints.push(KeyHint::new(&[Command::Back], ""));
        }
        if has_scripts(cx) {
            key_hints.insert(2, KeyHint::new(&[Command::Script], "commands"));
        }
        key_hints
    }

    fn handle_command(
        &mut self,
        cx: &mut Context,
        _: &mut Pacing,
        command: Command,
    ) -> Vec<Effect> {
        match command {
            Command::Diffs => self.expanded = true,
            Command::Script if has_scripts(cx) => {
                cx.open_overlay(Overlay::Script);
                return vec![Effect::Send(RunCommand::ListScripts)];
            }
            Command::Back => return cancel(cx),
            Command::Quit | Command::Interrupt => return leave(),
            _ => {}
        }
        Vec::new()
    }

    fn status_line(&self, cx: &Context, pacing: &Pacing) -> String {
        if let Some(hint) = cx.additions.hint {
            return hint.to_owned();
        }

        match self.selected(cx, pacing) {
            ReviewAction::Cancel if cx.is_from_cluster_page() => {
                "Enter returns to the cluster, and leaves the files as they were.".to_owned()
            }
            ReviewAction::Cancel if cx.capabilities.back.is_some() => {
                "Nothing has been changed. Enter takes you back to your answers.".to_owned()
            }
            ReviewAction::Cancel => "Nothing has been changed. Enter quits.".to_owned(),
            ReviewAction::Save => {
                "Enter saves the plan to a file and quits. Nothing has been changed.".to_owned()
            }
            ReviewAction::RunAll if cx.mode == RunMode::Live || cx.run.is_restore() => {
                "quorate asks once more before it changes anything.".to_owned()
            }
            ReviewAction::RunAll => {
                "Runs all steps without waiting. q stops safely, and you can continue later."
                    .to_owned()
            }
            ReviewAction::Verify => {
                "Checks every member, and writes a test value. No machine is changed.".to_owned()
            }
            ReviewAction::Replace => {
                "Only if its machine is new. You compare the host key, and then see the plan."
                    .to_owned()
            }
            ReviewAction::Guided => "Guided explains each step and waits for you.".to_owned(),
        }
    }

    fn draw(&self, cx: &Context, _: &Pacing, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, theme, RowWriter::new(parts.body, buf));
    }

    fn sidebar_title(&self, cx: &Context, _: &Pacing) -> String {
        if setup::is_first(cx) { "Why" } else { "About this plan" }.to_owned()
    }

    fn has_picture(&self, cx: &Context, _: &Pacing) -> bool {
        cx.is_lab()
    }

    fn draw_sidebar(&self, cx: &Context, pacing: &Pacing, _: &Theme, writer: &mut RowWriter<'_>) {
        sidebar::paragraphs(writer, &why::paragraphs(self, cx, pacing));
    }

    fn on_open(&mut self, _: &mut Context, _: &mut Pacing) -> Vec<Effect> {
        self.expanded = false;
        self.focus.reset();
        Vec::new()
    }

    fn bottom_pane(&self, cx: &Context, _: &Pacing) -> Option<BottomPane> {
        let mut settings = cx.run.files.iter().filter(|file| file.path == layout::ENV_FILE);
        let has_diff = settings.any(|file| file.counts() != (0, 0));
        (has_diff && !self.is_short(cx) && !setup::is_first(cx)).then_some(diffs::draw_settings)
    }
}

/// Only a setup knows all its scripts in advance, and a course can hide them.
fn has_scripts(cx: &Context) -> bool {
    cx.run.has_intent(Intent::Up) && !cx.run.has_existing_cluster() && !cx.hides_commands()
}

/// Carries out the choice that Enter was pressed on, or asks for confirmation first.
fn run_action(action: ReviewAction, cx: &Context) -> Vec<Effect> {
    match action {
        ReviewAction::Cancel => cancel(cx),
        ReviewAction::Save => save(cx),
        ReviewAction::Replace => match replaceable_node(cx) {
            Some(node) => Effect::start(Operation::Replace(node)),
            None => Vec::new(),
        },
        ReviewAction::RunAll | ReviewAction::Guided if name_confirmation(cx).is_some() => {
            Vec::from_iter(name_confirmation(cx).map(Effect::Ask))
        }
        ReviewAction::RunAll | ReviewAction::Verify if cx.additions.confirms_run => {
            vec![Effect::HandOver(HandOver::Rest)]
        }
        // Guided mode asks too, because Enter runs its steps. Practice machines are disposable.
        ReviewAction::RunAll | ReviewAction::Guided
            if cx.mode == RunMode::Live && !cx.run.has_nothing_to_do() =>
        {
            vec![Effect::Ask(RunDialog::Start)]
        }
        ReviewAction::Guided if cx.run.starts_over() => {
            vec![Effect::Ask(RunDialog::Start)]
        }
        ReviewAction::RunAll | ReviewAction::Verify => start_run(),
        ReviewAction::Guided => vec![Effect::Open(Destination::Page(PageId::Guided))],
    }
}

/// The dialog that asks for the cluster's name, if the plan discards data or locks clients out.
fn name_confirmation(cx: &Context) -> Option<RunDialog> {
    let cluster = cx.run.started.as_ref()?.cluster.to_string();
    let asked = Confirmation::for_plan(&cx.run)?;
    asked.is_dangerous().then_some(RunDialog::Dangerous { asked, cluster })
}

/// Returns to the wizard with its answers intact, or quits if there is no wizard.
fn cancel(cx: &Context) -> Vec<Effect> {
    if cx.capabilities.back.is_none() {
        return leave();
    }
    vec![Effect::Send(RunCommand::Stop { at_once: false }), Effect::Exit(Exit::Back)]
}

fn save(cx: &Context) -> Vec<Effect> {
    let number = cx.run.plan.clone().unwrap_or_default();
    vec![Effect::Job(RunJob::SavePlan { number, text: cx.run.plan_text.clone() })]
}

fn leave() -> Vec<Effect> {
    vec![Effect::Send(RunCommand::Stop { at_once: false }), Effect::Exit(Exit::Quit)]
}

/// An earlier attempt ends first. The run is then ready again, which opens the first lesson.
fn start_guided(cx: &Context) -> Vec<Effect> {
    if !cx.run.starts_over() {
        return vec![Effect::Open(Destination::Page(PageId::Guided))];
    }
    let nodes = cx.run.nodes.iter().map(|node| node.plan.name.clone()).collect();
    let command = RunCommand::RunUntil { nodes, step: Step::Preflight };
    vec![Effect::Open(Destination::Page(PageId::Run)), Effect::Send(command)]
}

fn start_run() -> Vec<Effect> {
    vec![Effect::Open(Destination::Page(PageId::Run)), Effect::Send(RunCommand::Go)]
}

pub fn preflight_warnings(cx: &Context) -> Vec<String> {
    warning_texts(cx.run.findings.iter().filter(|f| f.severity == Severity::Warning))
}

/// The costs of the plan with their remedies, and then the other warnings.
fn warning_texts<'a>(warnings: impl IntoIterator<Item = &'a Finding>) -> Vec<String> {
    let (costs, others): (Vec<_>, Vec<_>) =
        warnings.into_iter().partition(|f| has_tag(&f.id, Tag::Cost));
    let costs = costs.into_iter().map(|cost| format!("{} {}", cost.headline, cost.remedy));
    costs.chain(others.into_iter().map(|f| f.headline.clone())).collect()
}

/// What a student has done in earlier visits, if this plan continues their setup.
pub(crate) fn work_so_far(cx: &Context) -> Option<String> {
    let work = cx.lab_work();
    let is_finished = work.finished.iter().any(|(_, step)| *step == Step::Verify);
    work.summary().filter(|_| cx.is_lab() && !is_finished && !cx.run.starts_over())
}
