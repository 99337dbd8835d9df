//! The Exercises page: what is done, and what comes next.

mod view;

use ratatui::buffer::Buffer;

use crate::{
    logic::training::exercise::Exercise,
    runtime::history::exercises::{Ending, ExerciseRecord},
    ui::screen::{
        Context, Destination, Effect, Exit, Page, PageId,
        input::{key_hints::KeyHint, keymap::Command},
        live::{Attempt, exercise},
        widgets::{layout::Parts, row_writer::RowWriter, sidebar, theme::Theme},
    },
};

#[derive(Debug, Default)]
pub struct Exercises {
    /// The row that the user has moved to. Without one, the pointer follows the progress.
    choice: Option<usize>,
}

/// A row of the list.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Entry {
    Exercise(&'static Exercise),
    Surprise,
}

fn entries(cx: &Context) -> Vec<Entry> {
    exercise::offered(cx).map(Entry::Exercise).chain([Entry::Surprise]).collect()
}

/// The exercise in progress, or else the first that is not done.
fn next(cx: &Context) -> Entry {
    let open = || entries(cx).into_iter().find(|entry| entry.result(cx).is_none());
    cx.live.exercise.as_ref().map(Entry::of).or_else(open).unwrap_or(Entry::Surprise)
}

impl Entry {
    fn of(attempt: &Attempt) -> Self {
        if attempt.record.id.is_surprise {
            Self::Surprise
        } else {
            Self::Exercise(attempt.exercise)
        }
    }

    fn exercise(self) -> Option<&'static Exercise> {
        match self {
            Self::Exercise(exercise) => Some(exercise),
            Self::Surprise => None,
        }
    }

    fn is_fault(self) -> bool {
        self.exercise().is_none_or(Exercise::is_fault)
    }

    fn attempt(self, cx: &Context) -> Option<&Attempt> {
        cx.live.exercise.as_ref().filter(|attempt| Self::of(attempt) == self)
    }

    /// The latest attempt that succeeded.
    fn result(self, cx: &Context) -> Option<&ExerciseRecord> {
        let name = self.exercise()?.name;
        let is_done = |record: &ExerciseRecord| matches!(record.end, Some((Ending::Done(_), _)));
        cx.live.history.iter().rfind(|record| record.id.name == name && is_done(record))
    }
}

impl Exercises {
    fn selected(&self, cx: &Context) -> Entry {
        self.choice.and_then(|index| entries(cx).get(index).copied()).unwrap_or_else(|| next(cx))
    }

    fn selected_index(&self, cx: &Context) -> usize {
        entries(cx).iter().position(|entry| *entry == self.selected(cx)).unwrap_or_default()
    }

    fn enter(&mut self, cx: &mut Context) -> Vec<Effect> {
        let entry = self.selected(cx);
        let mut effects = Vec::new();
        if entry.attempt(cx).is_none() {
            effects = exercise::begin(cx, entry.exercise());
        }
        if entry.attempt(cx).is_some() {
            self.choice = None;
            effects.extend(exercise::resume(cx));
        }
        effects
    }
}

impl Page for Exercises {
    fn key_hints(&self, cx: &Context) -> Vec<KeyHint> {
        let entry = self.selected(cx);
        let enter = match (entry.attempt(cx), entry.result(cx)) {
            (Some(_), _) => "continue",
            _ if exercise::obstacle(cx).is_some() => "",
            (None, Some(_)) => "do it again",
            (None, None) => "start",
        };
        let mut key_hints =
            vec![KeyHint::new(&[Command::Enter], enter), KeyHint::arrows_up_down("choose")];
        if cx.live.tutorial().is_some_and(|attempt| !attempt.is_setting_up()) {
            key_hints.push(KeyHint::new(&[Command::Undo], "give up"));
        }
        key_hints.push(KeyHint::new(&[Command::Why], "why"));
        key_hints.push(KeyHint::new(&[Command::Back], "back"));
        key_hints.push(KeyHint::new(&[Command::Quit], "quit"));
        key_hints
    }

    fn status_line(&self, cx: &Context) -> String {
        let entry = self.selected(cx);
        let line = match (entry.attempt(cx), exercise::obstacle(cx), &cx.live.last_result) {
            (Some(attempt), ..) if attempt.is_setting_up() => "Setting it up.",
            (Some(_), ..) => "You can quit, and continue another day.",
            (None, Some(obstacle), _) => obstacle,
            (None, None, Some(result)) if self.choice.is_none() => result,
            _ if entry.is_fault() => {
                "You see the symptoms first. The cause stays hidden until you ask."
            }
            _ => "You work in a shell, and quorate checks each step.",
        };
        line.to_owned()
    }

    fn handle_command(&mut self, cx: &mut Context, command: Command) -> Vec<Effect> {
        let index = self.selected_index(cx);
        match command {
            Command::Up => self.choice = Some(index.saturating_sub(1)),
            Command::Down => self.choice = Some((index + 1).min(entries(cx).len() - 1)),
            Command::Enter => return self.enter(cx),
            Command::Undo => return exercise::give_up(cx),
            Command::Back => return vec![Effect::Open(Destination::Page(PageId::Cluster))],
            Command::Quit | Command::Interrupt => return vec![Effect::Exit(Exit::Quit)],
            _ => {}
        }
        Vec::new()
    }

    fn draw(&self, cx: &Context, theme: &Theme, parts: &Parts, buf: &mut Buffer) {
        view::draw(self, cx, theme, RowWriter::new(parts.body, buf));
    }

    fn on_open(&mut self, _: &mut Context) -> Vec<Effect> {
        self.choice = None;
        Vec::new()
    }

    fn sidebar_title(&self, _: &Context) -> String {
        "How it works".to_owned()
    }

    fn draw_sidebar(&self, _: &Context, _: &Theme, writer: &mut RowWriter<'_>) {
        let lines = [
            "You work in a shell on one of the machines. quorate checks the machine, so your own \
             way counts too.",
            "",
            "Press h for a hint, and again for the command or the answer. The report lists each \
             exercise, and the help that you used.",
            "",
            "Your progress stays until you start over, or delete the machines.",
        ];
        sidebar::paragraphs(writer, &lines.map(String::from));
    }
}
