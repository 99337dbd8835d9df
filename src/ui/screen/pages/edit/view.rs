//! Draws the questions, and the lines of the cluster file that the answers change.

use ratatui::{
    style::Style,
    text::{Line, Span},
};
use similar::{ChangeTag, TextDiff};

use super::{
    Edit,
    proposal::{self, Proposal},
};
use crate::{
    app::edits::EditJob,
    ui::screen::{
        Context,
        widgets::{
            cluster_overview,
            panel::{FRAME_COLUMNS, Panel},
            questions,
            row_writer::RowWriter,
            text,
            theme::Theme,
        },
    },
};

pub(super) fn draw(page: &Edit, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let width = writer.width().saturating_sub(FRAME_COLUMNS.into());
    let proposal = page.proposal(cx).and_then(Result::ok);

    let notes = note_lines(page, proposal.as_ref(), cx, theme, width);
    let rows = page.questions.form.fields.len() + 1 + notes.len();
    let mut form = Panel::new(page.kind.title()).active(true).around(theme, &mut writer, rows);
    questions::draw(cx, &page.questions, theme, &mut form);
    form.blank();
    form.lines(notes);

    if let Some(proposal) = &proposal {
        draw_diff(&proposal.jobs, theme, width, &mut writer);
    }
    cluster_overview::draw(cx, theme, &mut writer);
}

/// The text below the questions: the error, the outcome, the help and the warnings.
fn note_lines(
    page: &Edit,
    proposal: Option<&Proposal>,
    cx: &Context,
    theme: &Theme,
    width: usize,
) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    if let Some(error) = &page.error {
        lines.extend(wrap_note(theme.error(), error, theme.plain, width));
    }
    if let Some(outcome) = proposal.and_then(|proposal| proposal::outcome(proposal, cx)) {
        lines.extend(wrap_note(" ".into(), &outcome, theme.plain, width));
    }
    if let Some(file) = &page.file {
        lines.extend(wrap_note(" ".into(), &proposal::help(page.kind, cx, file), theme.dim, width));
    }
    for warning in proposal.into_iter().flat_map(|proposal| &proposal.warnings) {
        lines.extend(wrap_note(theme.warning(), warning, theme.plain, width));
    }
    lines
}

fn wrap_note(symbol: Span<'static>, text: &str, style: Style, width: usize) -> Vec<Line<'static>> {
    let leads = std::iter::once(symbol).chain(std::iter::repeat(" ".into()));
    let rows = leads.zip(text::wrap(text, width.saturating_sub(2), "", ""));
    rows.map(|(lead, row)| Line::from(vec![lead, " ".into(), Span::styled(row, style)])).collect()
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

    let diff = TextDiff::from_lines(before, after);
    let mut lines = Vec::new();
    for change in diff.grouped_ops(margin).iter().flatten().flat_map(|op| diff.iter_changes(op)) {
        let (sign, style) = match change.tag() {
            ChangeTag::Insert => ('+', theme.good),
            ChangeTag::Delete => ('-', theme.bad),
            ChangeTag::Equal => (' ', theme.dim),
        };
        let content = change.value().trim_end().replace(char::is_control, " ");
        if margin == 0 && content.is_empty() {
            continue;
        }
        let rows = text::wrap_code(&format!("{sign} {content}"), width);
        lines.extend(rows.into_iter().map(|row| Span::styled(row, style)));
    }
    lines
}
