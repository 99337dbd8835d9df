//! Draws the questions, and the lines of the cluster file that the answers change.

use ratatui::text::{Line, Span};
use similar::{ChangeTag, TextDiff};

use super::{
    Edit,
    fields::{Control, Fields},
    proposal::{self, Proposal},
    refusal,
};
use crate::{
    app::edits::EditJob,
    cluster::{backup::hide_after, url_login},
    ui::screen::{
        cluster::{Live, edits::EditKind},
        frame::{Context, FormView},
        kit::{Panel, RowWriter, Theme, panel::FRAME_COLUMNS, text},
    },
};

const LABEL_WIDTH: usize = 15;
/// The width of a new member's name, and of its address.
const COLUMN_WIDTH: usize = 18;

pub(super) fn draw(
    page: &Edit,
    cx: &Context,
    live: &Live,
    theme: &Theme,
    mut writer: RowWriter<'_>,
) {
    let Edit { fields, found, file, .. } = page;
    let (jobs, warnings) =
        match file.as_ref().map(|file| proposal::propose(fields, found, cx, live, file)) {
            Some(Ok(Proposal::Edit { jobs, warnings, .. })) => (jobs, warnings),
            _ => (Vec::new(), Vec::new()),
        };

    let form = FormView::new(page, cx, live, theme).label_width(LABEL_WIDTH);
    let write = |writer: &mut RowWriter<'_>| {
        if fields.kind.asks_for_machine() {
            draw_machine(&form, fields, theme, writer);
        } else if fields.kind == EditKind::RemoveMember {
            let candidates = page.candidates(cx);
            let width =
                candidates.iter().map(|(name, _)| text::width(name)).max().unwrap_or_default();
            for index in 0..candidates.len() {
                form.entry(writer, &Control::Candidate(index), width);
            }
            fields.iter().for_each(|(_, field)| form.error(writer, 0, field));
        } else {
            for (id, field) in fields.iter() {
                form.field(writer, id, &id.to_string(), field);
            }
        }

        if let Some(error) = refusal(cx).or_else(|| page.error.clone()) {
            writer.message(theme.error(), &error);
        }
        if let Some(outcome) = proposal::outcome(&jobs, cx) {
            writer.wrapped("  ", "  ", &outcome, theme.plain);
        }
        for warning in &warnings {
            writer.message(theme.warning(), warning);
        }
    };
    let rows = Panel::measure(&mut writer, write);
    let panel = Panel::new(fields.kind.title()).active(form.is_active());
    write(&mut panel.around(theme, &mut writer, rows));
    if let Some(file) = file {
        writer.wrapped("", "", &proposal::help(fields.kind, cx, live, file), theme.dim);
    }

    if fields.iter().all(|(_, field)| field.error.is_none()) {
        let width = writer.width().saturating_sub(FRAME_COLUMNS.into());
        draw_diff(&jobs, theme, width, &mut writer);
    }
}

/// Draws the machine, its name and its address as one row of a table.
fn draw_machine(
    form: &FormView<'_, Control>,
    fields: &Fields,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    let machine_width = writer.width().saturating_sub(2 + 2 * COLUMN_WIDTH);
    let header = format!("  {:machine_width$}{:COLUMN_WIDTH$}ADDRESS", "MACHINE", "NAME");
    writer.line(theme.muted(header));

    let mut line = Line::from(theme.pointer(form.is_active()).0);
    for ((id, field), width) in fields.iter().zip([machine_width, COLUMN_WIDTH, COLUMN_WIDTH]) {
        form.target(writer.next_cells(line.width(), width), id);
        if field.is_empty() && *id != Control::Machine && !form.has_focus(id) {
            let default = if *id == Control::Name { "from the machine" } else { "looked up" };
            line.push_span(theme.muted(text::pad_to_width(default, width)));
        } else {
            line.extend(form.cell(id, field, width.saturating_sub(1)));
            line.push_span(" ");
        }
    }
    writer.line(line);

    for (_, field) in fields.iter() {
        form.error(writer, 2, field);
    }
}

/// Draws what all `jobs` together change in the cluster file, if they write it.
fn draw_diff(jobs: &[EditJob], theme: &Theme, width: usize, writer: &mut RowWriter<'_>) {
    let Some(EditJob::Write { before, .. }) = jobs.first() else { return };
    let Some(EditJob::Write { after, .. }) = jobs.last() else { return };

    let mut lines = diff_lines(before, after, 1, theme, width);
    if lines.len() + 2 > writer.rows_left() {
        lines = diff_lines(before, after, 0, theme, width);
    }
    Panel::new("The edit to the cluster file").around(theme, writer, lines.len()).lines(lines);
}

/// The diff, with `margin` unchanged lines around each change. A margin of 0 leaves out blank lines
/// too.
fn diff_lines(
    before: &str,
    after: &str,
    margin: usize,
    theme: &Theme,
    width: usize,
) -> Vec<Span<'static>> {
    if before == after {
        return vec!["None: the file already says so.".into()];
    }

    let [before, after] = [before, after].map(hide_after);
    let diff = TextDiff::from_lines(&before, &after);
    let mut lines = Vec::new();
    for change in diff.grouped_ops(margin).iter().flatten().flat_map(|op| diff.iter_changes(op)) {
        let (sign, style) = match change.tag() {
            ChangeTag::Insert => ('+', theme.good),
            ChangeTag::Delete => ('-', theme.bad),
            ChangeTag::Equal => (' ', theme.dim),
        };
        let content =
            url_login::hide_typed(change.value()).trim_end().replace(char::is_control, " ");
        if margin == 0 && content.is_empty() {
            continue;
        }
        let rows = text::wrap_code(&format!("{sign} {content}"), width);
        lines.extend(rows.into_iter().map(|row| Span::styled(row, style)));
    }
    lines
}
