//! Draws the questions, and the lines of the cluster file that the answers change.

use ratatui::text::{Line, Span};
use similar::{ChangeTag, TextDiff};

use super::{Edit, proposal};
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
    let error = page.error.iter().map(|error| (theme.error(), error.clone(), theme.plain));
    let help =
        page.file.iter().map(|file| (" ".into(), proposal::help(page.kind, cx, file), theme.dim));
    let outcome = proposal.iter().filter_map(|proposal| proposal::outcome(proposal, cx));
    let outcome = outcome.map(|outcome| (" ".into(), outcome, theme.plain));
    let warnings = proposal.iter().flat_map(|proposal| &proposal.warnings);
    let warnings = warnings.map(|warning| (theme.warning(), warning.clone(), theme.plain));
    let mut notes = Vec::new();
    for (symbol, text, style) in error.chain(outcome).chain(help).chain(warnings) {
        let leads = std::iter::once(symbol).chain(std::iter::repeat(" ".into()));
        let rows = leads.zip(text::wrap(&text, width.saturating_sub(2), "", ""));
        notes.extend(
            rows.map(|(lead, row)| Line::from(vec![lead, " ".into(), Span::styled(row, style)])),
        );
    }
    let rows = page.questions.form.fields.len() + 1 + notes.len();
    let mut form = Panel::new(page.kind.title()).active(true).around(theme, &mut writer, rows);
    questions::draw(cx, &page.questions, theme, &mut form);
    form.blank();
    for line in notes {
        form.line(line);
    }
    let jobs = proposal.map(|proposal| proposal.jobs).unwrap_or_default();
    if let (Some(EditJob::Write { before, .. }), Some(EditJob::Write { after, .. })) =
        (jobs.first(), jobs.last())
    {
        let mut lines = diff_lines(before, after, 1, theme, width);
        if lines.len() + 2 > writer.rows_left() {
            lines = diff_lines(before, after, 0, theme, width);
        }
        let mut diff =
            Panel::new("The edit to the cluster file").around(theme, &mut writer, lines.len());
        for line in lines {
            diff.line(line);
        }
    }
    cluster_overview::draw(cx, theme, &mut writer);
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
