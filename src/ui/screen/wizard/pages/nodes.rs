//! The page for the machines: a line for each, with the member's name and address beside it.

mod view;
mod why;

use ratatui::buffer::Buffer;

use crate::{
    base::words::number,
    cluster::Address,
    logic::machine_list::{self, MachineList, Part},
    ui::screen::{
        frame::{
            Context, Controls, Destination, Exit, Focus, Form, Page, PageId, Question, sidebar,
        },
        kit::{Command, Field, KeyHint, Parts, RowWriter, Theme},
        wizard::{
            Answers, Effect, WizardDialog,
            answers::nodes::{self, Row, RowId, silent},
            dialogs::MAX_LISTS,
        },
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Id {
    Field(RowId, Part),
    Continue,
}

/// The rows are among the wizard's answers, in [`Context`].
#[derive(Debug, Default)]
pub struct Nodes {
    focus: Focus<Id>,
    /// The field with the focus was edited since it got the focus.
    has_typed: bool,
}

impl Nodes {
    fn selected<'a>(&self, cx: &'a Context, answers: &'a Answers) -> Option<(&'a Row, Part)> {
        let Id::Field(id, part) = self.focused(cx, answers)? else { return None };
        Some((answers.nodes.row(id)?, part))
    }

    /// The text with which Enter would replace a typo in the selected field.
    fn correction(&self, cx: &Context, answers: &Answers) -> Option<String> {
        let (row, part) = self.selected(cx, answers).filter(|(row, _)| !row.is_edited())?;
        answers.nodes.problem(row).filter(|problem| problem.part == part)?.correction
    }

    /// Tries the changed rows, and selects the next field that needs the user.
    fn go_to_open_field(&mut self, cx: &mut Context, answers: &mut Answers) -> Vec<Effect> {
        let id = open_field(answers);
        self.focus.set(id);
        let mut effects = self.on_select(cx, answers, &id);
        effects.extend(nodes::start_logins(answers));
        effects
    }

    /// Opens this page at the line of the machine with this address.
    pub(crate) fn open_at(
        &mut self,
        cx: &mut Context,
        answers: &Answers,
        address: Option<Address>,
    ) {
        cx.page = PageId::NODES;
        self.has_typed = false;
        match address.and_then(|address| answers.nodes.row_at(address)) {
            Some(row) => self.focus.set(Id::Field(row.id, Part::Line)),
            None => self.focus.reset(),
        }
    }

    /// Adds a pasted list below the other rows.
    pub(crate) fn add_list(
        &mut self,
        cx: &mut Context,
        answers: &mut Answers,
        list: Result<MachineList, String>,
    ) -> Vec<Effect> {
        if let Some(Id::Field(id, part)) = self.focused(cx, answers) {
            nodes::accept(answers, id, part);
        }

        let state = &mut answers.nodes;
        if let Err(cause) = list.and_then(|list| state.insert(state.last_row(), list)) {
            state.notes = vec![format!("Nothing pasted. {cause}")];
        }
        nodes::suggest_cluster_name(answers);
        self.go_to_open_field(cx, answers)
    }
}

/// The first field with a mistake, or else the empty line.
fn open_field(answers: &Answers) -> Id {
    match answers.nodes.first_problem() {
        Some((id, problem)) => Id::Field(id, problem.part),
        None => Id::Field(answers.nodes.last_row(), Part::Line),
    }
}

/// A cleared row disappears when the focus leaves it. Its field moves to the empty last row, where
/// Ctrl-Y can still restore the text.
fn keep_removed_line(cx: &mut Context, answers: &mut Answers, focus: Id) {
    let state = &mut answers.nodes;
    let mut blank = Vec::new();
    for row in state.rows() {
        if row.is_blank() {
            blank.push(row.id);
        }
    }
    let [removed, .., last] = blank[..] else { return };

    if focus != Id::Field(removed, Part::Line)
        && let Some(line) = state.row_mut(removed).map(|row| row.field_mut(Part::Line).clone())
        && line.can_yank()
        && let Some(row) = state.row_mut(last)
    {
        *row.field_mut(Part::Line) = line;
        cx.notice =
            Some("The machine is removed. Ctrl-Y on the empty line restores it.".to_owned());
    }
}

impl Form<Answers> for Nodes {
    type Id = Id;

    fn controls(&self, _: &Context, answers: &Answers) -> Controls<Id> {
        let mut controls = Controls::new();
        for row in answers.nodes.rows() {
            let parts = [Part::Line, Part::Name, Part::Address];
            let count = if row.is_blank() { 1 } else { parts.len() };
            controls = controls
                .field_row(parts.into_iter().take(count).map(|part| Id::Field(row.id, part)));
        }
        controls.button(Id::Continue, "Continue").help().back().initial(open_field(answers))
    }

    fn focus(&self) -> &Focus<Id> {
        &self.focus
    }

    fn field<'a>(
        &'a mut self,
        _: &'a mut Context,
        answers: &'a mut Answers,
        id: &Id,
    ) -> Option<&'a mut Field> {
        let Id::Field(id, part) = *id else { return None };
        Some(answers.nodes.row_mut(id)?.field_mut(part))
    }

    /// Tries a failed row again. In a field with a mistake, corrects it and goes to the next one.
    fn on_enter(
        &mut self,
        cx: &mut Context,
        answers: &mut Answers,
        field: &Id,
    ) -> Option<Vec<Effect>> {
        let Id::Field(id, part) = *field else { return None };
        let state = &mut answers.nodes;
        state.forget_failure(id);
        state.problem(state.row(id)?).filter(|problem| problem.part == part)?;

        if let Some(text) = self.correction(cx, answers) {
            self.field(cx, answers, field)?.set(&text);
        }
        self.commit(cx, answers, field).ok().map(|mut effects| {
            effects.extend(self.go_to_open_field(cx, answers));
            effects
        })
    }

    fn commit(
        &mut self,
        cx: &mut Context,
        answers: &mut Answers,
        field: &Id,
    ) -> Result<Vec<Effect>, String> {
        let Id::Field(id, part) = *field else { return Ok(Vec::new()) };
        let is_address = |row: &Row, part| row.field(part).text().parse::<Address>().is_ok();
        let row = answers.nodes.row(id);
        let may_be_list =
            row.is_some_and(|row| is_address(row, Part::Line) && is_address(row, Part::Name));
        nodes::accept(answers, id, part);
        // After two addresses and Tab, a third one must not be joined to the second.
        if may_be_list && let Some(second) = self.field(cx, answers, &Id::Field(id, Part::Address))
        {
            second.set(&format!("{} ", second.text()));
        }

        let state = &answers.nodes;
        match state.row(id).and_then(|row| state.problem(row)) {
            Some(problem) if problem.part == part => Err(problem.message),
            _ => Ok(nodes::start_logins(answers)),
        }
    }

    fn is_empty_line(&self, cx: &Context, answers: &Answers, _: &Id) -> bool {
        // Backspace that has just cleared this line must not go on into the next machine.
        self.selected(cx, answers).is_some_and(|(row, _)| {
            row.id == answers.nodes.last_row() && row.field(Part::Line).is_empty()
        }) && !self.has_typed
    }

    fn on_edit(&mut self, _: &mut Context, answers: &mut Answers, _: &Id) -> Vec<Effect> {
        answers.nodes.is_waiting = false;
        self.has_typed = true;
        Vec::new()
    }

    /// A field takes its default when it gets the focus, so that no later result can change it.
    fn on_select(&mut self, cx: &mut Context, answers: &mut Answers, field: &Id) -> Vec<Effect> {
        self.has_typed = false;
        keep_removed_line(cx, answers, *field);
        let state = &mut answers.nodes;
        state.is_waiting = false;
        let Id::Field(id, part) = *field else {
            state.drop_blank_rows(None);
            return Vec::new();
        };

        state.drop_blank_rows(Some(id));
        let default = state.row(id).and_then(|row| state.default_text(row, part));
        if let Some(field) = self.field(cx, answers, field)
            && part != Part::Line
            && (field.is_suggestion() || field.is_empty())
        {
            *field = Field::suggested(&default.unwrap_or_default());
        }
        Vec::new()
    }

    fn activate(&mut self, cx: &mut Context, answers: &mut Answers, _: &Id) -> Vec<Effect> {
        let state = &answers.nodes;
        if state.first_problem().is_some() || state.filled_rows().next().is_none() {
            return self.go_to_open_field(cx, answers);
        }
        let mut effects = nodes::start_logins(answers);
        effects.extend(nodes::submit(answers));
        effects
    }
}

impl Page<Answers> for Nodes {
    fn question(&self, _: &Context, _: &Answers) -> Option<Question> {
        let detail = "One on each line, as you would give it to ssh. Or paste any list.";
        Some(Question::new("Which machines will run etcd?").detail(detail))
    }

    fn key_hints(&self, cx: &Context, answers: &Answers) -> Vec<KeyHint> {
        let enter = match self.focused(cx, answers) {
            Some(Id::Field(..)) if self.correction(cx, answers).is_some() => "correct",
            Some(Id::Field(..)) => "next",
            Some(Id::Continue) => "continue",
            None => "choose",
        };
        vec![
            KeyHint::new(&[Command::Enter], enter),
            KeyHint::arrows_up_down("line"),
            KeyHint::new(&[Command::Next], "field"),
            KeyHint::new(&[Command::Back], "back"),
            KeyHint::new(&[Command::Quit], "quit"),
        ]
    }

    fn status_line(&self, cx: &Context, answers: &Answers) -> String {
        let state = &answers.nodes;
        if let Some(text) = self.correction(cx, answers) {
            return format!("Enter changes it to {text}.");
        }

        let total = state.filled_rows().count();
        let hint = match self.selected(cx, answers) {
            _ if state.is_waiting => "quorate continues as soon as it has the addresses.",
            Some((_, Part::Name)) => {
                "The member gets the machine's host name, unless you type another."
            }
            Some((_, Part::Address)) => "The other members reach this one at this address.",
            _ if total == 0 => "For example: db1.example.org, admin@192.0.2.12:2222, or db[1-3].",
            Some((row, _)) if row.id != state.last_row() => line_hint(answers, row),
            _ if state.first_problem().is_some() => "Correct the marked line to continue.",
            _ if !silent::retried(answers).is_empty() => return describe_retries(answers),
            Some(_) if total == 1 => "Enter on the empty line continues with this one.",
            Some(_) => {
                return format!("Enter on the empty line continues with these {}.", number(total));
            }
            None => "Nothing is changed on the machines before you confirm a plan.",
        };
        hint.to_owned()
    }

    fn handle_command(
        &mut self,
        _: &mut Context,
        answers: &mut Answers,
        command: Command,
    ) -> Vec<Effect> {
        answers.nodes.is_waiting = false;
        match command {
            Command::Back => vec![Effect::Open(Destination::Previous)],
            Command::Quit | Command::Interrupt => vec![Effect::Exit(Exit::Quit)],
            _ => Vec::new(),
        }
    }

    fn draw(
        &self,
        cx: &Context,
        answers: &Answers,
        theme: &Theme,
        parts: &Parts,
        buf: &mut Buffer,
    ) {
        view::draw(self, cx, answers, theme, &mut RowWriter::new(parts.body, buf));
    }

    fn draw_sidebar(&self, cx: &Context, answers: &Answers, _: &Theme, writer: &mut RowWriter<'_>) {
        sidebar::paragraphs(
            writer,
            &why::lines(answers, self.selected(cx, answers).map(|(row, _)| row)),
        );
    }

    /// Takes lists and whole lines. Anything shorter belongs at the cursor.
    fn on_paste(
        &mut self,
        cx: &mut Context,
        answers: &mut Answers,
        text: &str,
    ) -> Option<Vec<Effect>> {
        let lists = machine_list::parse_lists(text, MAX_LISTS);
        if !lists.is_empty() {
            return Some(vec![Effect::Ask(WizardDialog::PastedLists(lists))]);
        }

        let list = machine_list::parse(text).map_err(String::from);
        let is_list =
            text.trim().contains('\n') || list.as_ref().is_ok_and(|list| list.entries.len() > 1);
        let is_for_field = match self.selected(cx, answers) {
            Some((_, Part::Address)) if nodes::address_list(text).is_some() => true,
            Some((row, _)) => {
                let is_whole_line = row.is_blank() && !row.is_edited() && text.ends_with('\n');
                !is_list && !is_whole_line
            }
            None => false,
        };
        (!is_for_field).then(|| self.add_list(cx, answers, list))
    }
}

fn describe_retries(answers: &Answers) -> String {
    match silent::retried(answers)[..] {
        [one] => format!(
            "quorate keeps trying {}. Switch it on, or correct it.",
            answers.nodes.label(one)
        ),
        _ => "quorate keeps trying the machines that do not answer.".to_owned(),
    }
}

fn line_hint(answers: &Answers, row: &Row) -> &'static str {
    if row.field(Part::Line).is_empty() {
        "An empty line is left out. After Ctrl-U, Ctrl-Y brings the text back."
    } else if answers.nodes.connect_error(row).is_some() {
        "Enter tries again. To remove the machine, clear its line with Ctrl-U."
    } else {
        "To remove the machine, clear its line with Ctrl-U."
    }
}
