//! Draws a row for each machine, and how far the login to it got.

use ratatui::text::{Line, Span};

use super::{Id, Nodes};
use crate::{
    base::words::count,
    cluster::fault_tolerance,
    logic::machine_list::Part,
    ui::screen::{
        frame::{Context, FormView},
        kit::{
            Field, Panel, RowWriter, Theme,
            panel::{FRAME_COLUMNS, FRAME_ROWS},
            text,
        },
        wizard::{
            Answers,
            answers::nodes::{LoginResult, LoginStage, Row, RowId},
        },
    },
};

/// Widths in cells, each with the gap to the next column.
const POINTER_WIDTH: usize = 2;
const MACHINE_WIDTH: usize = 25;
const MIN_MACHINE_WIDTH: usize = 16;
const STATUS_WIDTH: usize = 23;
const GAP: usize = 3;
/// The lines of notes for which a long table makes room.
const MIN_NOTE_LINES: usize = 2;

struct Table<'a> {
    cx: &'a Context,
    answers: &'a Answers,
    theme: &'a Theme,
    form: FormView<'a, Id>,
    selected: Option<RowId>,
    columns: [(Part, usize); 3],
    /// The one row whose error is spelled out below it.
    error: Option<(RowId, String)>,
}

pub(super) fn draw(
    page: &Nodes,
    cx: &Context,
    answers: &Answers,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let state = &answers.nodes;
    let selected = page.selected(cx, answers).map(|(row, _)| row);
    let table = Table {
        cx,
        answers,
        theme,
        form: FormView::new(page, cx, answers, theme),
        selected: selected.map(|row| row.id),
        columns: columns(answers, writer.width().saturating_sub(FRAME_COLUMNS.into())),
        error: shown_error(answers, selected),
    };
    let notes: Vec<_> =
        state.notes.iter().flat_map(|note| text::wrap(note, writer.width(), "", "  ")).collect();

    let error_rows = Panel::measure(writer, |writer| table.draw_error(writer));
    let other_rows = usize::from(FRAME_ROWS) + 1 + error_rows + notes.len().min(MIN_NOTE_LINES);
    let rows = state.rows();
    let position = rows.iter().position(|row| Some(row.id) == table.selected);
    let shown = writer.visible(rows.len(), position.unwrap_or(rows.len() - 1), other_rows);

    let mut panel = Panel::new("Machines").active(table.form.is_active());
    if shown.len() < rows.len() {
        panel = panel.subtitle(format!("lines {} to {}", shown.start + 1, shown.end));
    }
    let shown = rows.get(shown).unwrap_or_default();
    let height = Panel::measure(writer, |writer| table.draw_rows(shown, writer));
    let panel = panel.summary(Span::styled(summary(answers), theme.plain));
    table.draw_rows(shown, &mut panel.around(theme, writer, height));
    draw_notes(notes, writer);
}

fn summary(answers: &Answers) -> String {
    let total = answers.nodes.filled_rows().count();
    match fault_tolerance(total) {
        _ if total == 0 => String::new(),
        0 => format!("{}, none can fail", count(total, "member")),
        tolerance => format!("{}, {tolerance} can fail", count(total, "member")),
    }
}

fn draw_notes(mut lines: Vec<String>, writer: &mut RowWriter<'_>) {
    if lines.len() > writer.rows_left() {
        lines.truncate(writer.rows_left().saturating_sub(1));
        lines.push("Help has the rest of these notes.".to_owned());
    }
    writer.lines(lines);
}

/// The error of the selected row, or else the first mistake, or else the first failed connection.
fn shown_error(answers: &Answers, selected: Option<&Row>) -> Option<(RowId, String)> {
    let state = &answers.nodes;
    let mistake = |row: &Row| Some((row.id, state.problem(row)?.message));
    let failure = |row: &Row| Some((row.id, format!("{}.", state.connect_error(row)?)));
    let rows = || state.rows().iter().filter(|row| !row.is_edited());
    let of_selected = |row: &Row| {
        if row.is_edited() {
            Some((row.id, row.typing_error()?.clone()))
        } else {
            mistake(row).or_else(|| failure(row))
        }
    };
    selected
        .and_then(of_selected)
        .or_else(|| rows().find_map(mistake))
        .or_else(|| rows().find_map(failure))
}

/// A long line gives way to the status.
fn columns(answers: &Answers, width: usize) -> [(Part, usize); 3] {
    let rows = answers.nodes.filled_rows();
    let needed = |part, heading: &str| {
        let widths = rows.clone().map(|row| text::width(shown_field(answers, row, part).text()));
        (widths.fold(heading.len(), usize::max) + GAP).min(width / 4 + 1)
    };
    let (name, address) = (needed(Part::Name, "NAME"), needed(Part::Address, "ADDRESS"));

    let line = rows.map(|row| text::width(&row.entry.line) + GAP).fold(MACHINE_WIDTH, usize::max);
    let room = width.saturating_sub(POINTER_WIDTH + name + address + STATUS_WIDTH);
    [
        (Part::Line, line.min(room).max(MIN_MACHINE_WIDTH)),
        (Part::Name, name),
        (Part::Address, address),
    ]
}

/// A field without the focus: the user's text, or else what is known now.
fn shown_field(answers: &Answers, row: &Row, part: Part) -> Field {
    let field = row.field(part);
    if part == Part::Line || !(field.is_empty() || field.is_suggestion()) {
        return field.clone();
    }
    Field::suggested(answers.nodes.default_text(row, part).as_deref().unwrap_or("·"))
}

impl Table<'_> {
    fn draw_rows(&self, rows: &[Row], writer: &mut RowWriter<'_>) {
        let [line, name, address] = self.columns.map(|(_, width)| width);
        let headings = format!("  {:line$}{:name$}{:address$}STATUS", "MACHINE", "NAME", "ADDRESS");
        writer.line(self.theme.muted(headings));

        for row in rows {
            self.draw_row(row, writer);
            if self.error.as_ref().is_some_and(|(id, _)| *id == row.id) {
                self.draw_error(writer);
            }
        }
    }

    fn draw_error(&self, writer: &mut RowWriter<'_>) {
        let mut field = Field::default();
        field.error = self.error.as_ref().map(|(_, message)| message.clone());
        self.form.error(writer, POINTER_WIDTH, &field);
    }

    /// The field with the focus takes the rest of the row, if it needs more than its column.
    fn draw_row(&self, row: &Row, writer: &mut RowWriter<'_>) {
        let mut line = Line::from(self.theme.pointer(self.selected == Some(row.id)).0);
        let is_new = row.id == self.answers.nodes.last_row();
        self.form.target(writer.next_row(), &Id::Field(row.id, Part::Line));

        for (part, width) in self.columns {
            let id = Id::Field(row.id, part);
            let has_focus = self.form.has_focus(&id);
            let field = if has_focus {
                row.field(part).clone()
            } else {
                shown_field(self.answers, row, part)
            };
            let takes_rest = is_new || (has_focus && text::width(&field.display()) + 2 > width);
            let width =
                if takes_rest { writer.width().saturating_sub(line.width()) } else { width };

            self.form.target(writer.next_cells(line.width(), width), &id);
            if part == Part::Line && !has_focus {
                // The host comes first, and the options after it matter less.
                let start = text::fit(field.text(), width.saturating_sub(1));
                line.push_span(text::pad_to_width(&start, width));
            } else {
                line.extend(self.form.cell(&id, &field, width));
            }
            if takes_rest {
                return writer.line(line);
            }
        }

        let [symbol, status] = self.status(row);
        let room = writer.width().saturating_sub(line.width() + 2);
        line.extend([
            symbol,
            " ".into(),
            Span::styled(text::fit(&status.content, room), status.style),
        ]);
        writer.line(line);
    }

    /// What the next pages will ask for is no error.
    fn status(&self, row: &Row) -> [Span<'static>; 2] {
        let Self { cx, answers, theme, .. } = self;
        let open = |text: &str| [theme.muted("·"), theme.muted(text)];
        let wrong = |text: &'static str| [theme.error(), text.into()];
        if let Some(problem) = answers.nodes.problem(row) {
            return wrong(match problem.part {
                Part::Line => "check this line",
                Part::Name => "check the name",
                Part::Address => "check the address",
            });
        }
        let Some(address) = row.address() else {
            return open(if row.is_blank() { "left out" } else { "looking it up" });
        };

        match answers.nodes.logins.get(&address) {
            None => open("not tried yet"),
            Some(LoginResult::Pending) => open("connecting"),
            Some(LoginResult::LoggedIn { facts, .. }) => {
                let logged = || Some(cx.run.wizard.as_ref()?.survey(address)?.system.clone());
                let system = facts.as_ref().map(|facts| facts.system()).or_else(logged);
                [theme.ok(), system.unwrap_or_else(|| "logged in".to_owned()).into()]
            }
            Some(LoginResult::Failed { stage, .. }) => match stage {
                LoginStage::Connect | LoginStage::Unusable => wrong("cannot connect"),
                LoginStage::NewKey => open("answers; new host key"),
                LoginStage::ChangedKey => wrong("changed host key"),
                LoginStage::Login => open("answers; needs login"),
                LoginStage::Root => open("logged in; needs sudo"),
            },
        }
    }
}
