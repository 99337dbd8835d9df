//! The Exercises page: the whole course in one list, from the setup to the report.

mod entry;
mod missing_predictions;
mod view;

use ratatui::buffer::Buffer;

use self::entry::{Entry, Section, entries, next};
use crate::{
    logic::{record::prediction::AskedQuestion, training::exercise::Exercise},
    ui::screen::{
        frame::{Context, Controls, Destination, Exit, Focus, Form, Page, PageId, sidebar},
        kit::{Command, KeyHint, Parts, RowWriter, Theme},
        lab::{
            Effect, LabDialog, LabJob, LabState,
            exercise::{
                self,
                exam::{self, ExamChoice},
            },
            predictions,
        },
    },
};

#[derive(Debug, Default)]
pub struct Exercises {
    focus: Focus<Entry>,
    /// The explanation of the question that the user has just answered here.
    reason: Option<&'static str>,
}

impl Exercises {
    fn selected(&self, cx: &Context, lab: &LabState) -> Entry {
        self.focused(cx, lab).unwrap_or_else(|| next(cx, lab))
    }

    /// The question that the number keys answer.
    fn open_question(&self, cx: &Context, lab: &LabState) -> Option<AskedQuestion> {
        if self.selected(cx, lab) == Entry::Predictions {
            missing_predictions::asked_here(cx)
        } else {
            None
        }
    }

    fn answer(&mut self, cx: &Context, lab: &LabState, number: u8) -> Option<Effect> {
        let question = self.open_question(cx, lab)?;
        self.focus.set(self.selected(cx, lab));
        self.reason = cx.inputs.course.prediction(question.step, question.down)?.reason.as_deref();
        missing_predictions::answer(question, number)
    }

    fn enter(&mut self, cx: &mut Context, lab: &mut LabState) -> Vec<Effect> {
        let entry = match self.selected(cx, lab) {
            Entry::Predictions if missing_predictions::need_drill(cx) => Entry::Drill,
            entry if entry.needs_disposable(cx) => return Vec::new(),
            entry => entry,
        };

        let obstacle =
            if entry.attempt(lab).is_none() { exercise::obstacle(cx, lab) } else { None };
        match (entry, obstacle) {
            (Entry::Setup(_) | Entry::Predictions, _) => Vec::new(),
            (Entry::Report, _) => vec![Effect::Job(LabJob::Report)],
            (_, Some(obstacle)) => {
                cx.notice = Some(obstacle.to_owned());
                Vec::new()
            }
            (Entry::Drill, _) if cx.succeeded() && !cx.engine_exited => {
                vec![Effect::Open(Destination::Drill { breaks_quorum: false })]
            }
            (Entry::Drill, _) => vec![Effect::Exit(Exit::CheckForDrill)],
            (Entry::Exercise(exercise), _) if exercise.is_exam() => {
                ask_about_exam(cx, lab, exercise)
            }
            (Entry::Exercise(_) | Entry::Surprise, _) => {
                let mut effects = Vec::new();
                if entry.attempt(lab).is_none() {
                    effects = exercise::begin(cx, lab, entry.exercise());
                }
                self.focus.reset();
                effects.extend(exercise::resume(cx, lab));
                effects
            }
        }
    }

    pub(crate) fn on_exam_choice(
        &mut self,
        cx: &mut Context,
        lab: &mut LabState,
        choice: ExamChoice,
    ) -> Vec<Effect> {
        let Some(exercise) = self.selected(cx, lab).exercise() else { return Vec::new() };
        // The pointer stays on the exam, whose result is shown there.
        self.focus.set(self.selected(cx, lab));
        match choice {
            ExamChoice::Start => exercise::begin(cx, lab, Some(exercise)),
            ExamChoice::Shell(index) => {
                cx.node = index;
                vec![Effect::Open(Destination::Shell)]
            }
            ExamChoice::HandIn => exam::hand_in(lab),
            ExamChoice::GiveUp => exam::bring_lab_back(lab),
        }
    }
}

fn enter_label(entry: Entry, cx: &Context, lab: &LabState) -> &'static str {
    match entry {
        Entry::Predictions if missing_predictions::need_drill(cx) => "start the drill",
        Entry::Setup(_) | Entry::Predictions => "",
        _ if entry.needs_disposable(cx) => "",
        Entry::Report => "save the report",
        _ if exam::activity(lab).is_some() => "",
        _ if entry.attempt(lab).is_some() => "continue",
        _ if exercise::obstacle(cx, lab).is_some() => "",
        _ if entry.is_done(cx, lab) => "do it again",
        _ => "start",
    }
}

/// The status line for an entry that is neither in progress nor blocked.
fn idle_status(entry: Entry, cx: &Context, lab: &LabState) -> String {
    let line = match entry.section() {
        Section::Setup if entry.is_done(cx, lab) => "This part is done.",
        Section::Setup if entry == Entry::Predictions => "Wrong answers count, too.",
        Section::Setup => "To do the setup again, choose Start over on the cluster's page.",
        Section::Tutorials if entry == Entry::Drill => "A stopped member restarts by itself.",
        Section::Tutorials => "You work in a shell, and quorate checks each step.",
        Section::Faults => "You see the symptoms first. The cause stays hidden until you ask.",
        Section::Finish if entry == Entry::Report => "You can save a report at any time.",
        Section::Finish => "Your lab's cluster is set aside meanwhile. quorate asks first.",
    };
    line.to_owned()
}

fn ask_about_exam(cx: &Context, lab: &mut LabState, exercise: &Exercise) -> Vec<Effect> {
    let nodes = cx.run.nodes.iter().take(exercise.node_count());
    let nodes: Vec<_> = nodes.map(|node| node.plan.name.clone()).collect();

    let choices = match lab.exam() {
        None => vec![ExamChoice::Start],
        Some(_) if exam::activity(lab).is_some() => return Vec::new(),
        Some(attempt) if attempt.has_passed() => return exam::bring_lab_back(lab),
        Some(_) => {
            let shells = (0..nodes.len()).map(ExamChoice::Shell);
            [ExamChoice::HandIn].into_iter().chain(shells).chain([ExamChoice::GiveUp]).collect()
        }
    };

    vec![Effect::Ask(LabDialog::Exam { nodes, choices })]
}

impl Form<LabState> for Exercises {
    type Id = Entry;

    /// The view draws the rows itself, in sections.
    fn controls(&self, cx: &Context, lab: &LabState) -> Controls<Entry> {
        let controls = Controls::new().stepwise().initial(next(cx, lab));
        entries(cx, lab).into_iter().fold(controls, |controls, entry| controls.entry(entry, "", ""))
    }

    fn activate(&mut self, cx: &mut Context, lab: &mut LabState, _: &Entry) -> Vec<Effect> {
        self.enter(cx, lab)
    }

    fn focus(&self) -> &Focus<Self::Id> {
        &self.focus
    }
}

impl Page<LabState> for Exercises {
    fn key_hints(&self, cx: &Context, lab: &LabState) -> Vec<KeyHint> {
        let entry = self.selected(cx, lab);
        let enter = enter_label(entry, cx, lab);
        let mut key_hints =
            vec![KeyHint::new(&[Command::Enter], enter), KeyHint::arrows_up_down("choose")];
        key_hints.extend(self.open_question(cx, lab).as_ref().and_then(predictions::answer_keys));
        if lab.tutorial().is_some_and(|attempt| !attempt.is_setting_up()) {
            key_hints.push(KeyHint::new(&[Command::Undo], "give up"));
        }

        key_hints.push(KeyHint::new(
            &[Command::Last],
            if entry == Entry::Report { "" } else { "report" },
        ));
        key_hints.push(KeyHint::new(&[Command::Why], "why"));
        if lab.exam().is_none() {
            key_hints.push(KeyHint::new(&[Command::Back], "back"));
        }
        key_hints.push(KeyHint::new(&[Command::Quit], "quit"));
        key_hints
    }

    fn status_line(&self, cx: &Context, lab: &LabState) -> String {
        if let Some(activity) = exam::activity(lab) {
            return activity.to_owned();
        }

        let entry = self.selected(cx, lab);
        let line = match (entry.attempt(lab), exercise::obstacle(cx, lab), &lab.last_result) {
            _ if entry.needs_disposable(cx) => "It also runs on this computer: quorate practice",
            _ if self.open_question(cx, lab).is_some() => {
                "Press the number of your answer. The report notes that it came afterwards."
            }
            (Some(attempt), ..) if attempt.is_setting_up() => "Setting it up.",
            (Some(attempt), ..) if attempt.exercise.is_exam() && attempt.has_passed() => {
                "Passed. Press Enter to bring your lab's cluster back."
            }
            (Some(_), ..) => "You can quit, and continue another day.",
            (None, Some(obstacle), _) if entry != Entry::Report || lab.awaits_check => obstacle,
            (None, None, Some(result)) if self.focus.get().is_none() => result,
            _ => return idle_status(entry, cx, lab),
        };
        line.to_owned()
    }

    fn handle_command(
        &mut self,
        cx: &mut Context,
        lab: &mut LabState,
        command: Command,
    ) -> Vec<Effect> {
        match command {
            Command::Member(number) => return Vec::from_iter(self.answer(cx, lab, number)),
            Command::Undo => return exercise::give_up(cx, lab),
            Command::Back if lab.awaits_check => return vec![Effect::Exit(Exit::Check)],
            Command::Back => return vec![Effect::Open(Destination::Page(PageId::Cluster))],
            Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
            _ => {}
        }
        Vec::new()
    }

    fn draw(&self, cx: &Context, lab: &LabState, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, lab, theme, RowWriter::new(parts.body, buf));
    }

    fn on_open(&mut self, _: &mut Context, _: &mut LabState) -> Vec<Effect> {
        *self = Self::default();
        Vec::new()
    }

    fn sidebar_title(&self, _: &Context, _: &LabState) -> String {
        "How it works".to_owned()
    }

    fn draw_sidebar(
        &self,
        cx: &Context,
        lab: &LabState,
        theme: &Theme,
        writer: &mut RowWriter<'_>,
    ) {
        let questions = view::questions(cx, theme, writer.width());
        if self.selected(cx, lab) == Entry::Report && cx.overlay.is_some() && !questions.is_empty()
        {
            return writer.lines(questions);
        }
        let lines = [
            "A lab is your work on these machines, from the setup to the report. This list has all \
             of it, and marks what your course requires.",
            "",
            "You work in a shell on one of the machines. quorate checks the machine, so your own \
             way counts too.",
            "",
            "Press h for a hint, and again for the command or the answer. The report lists each \
             exercise, and the help that you used.",
            "",
            "Exercises that break a cluster are never required on a university's machines. They \
             run on this computer: quorate practice",
            "",
            "Your progress stays until you start over, or delete the machines.",
        ];
        sidebar::paragraphs(writer, &lines.map(String::from));
    }
}
