//! Draws the questions, and the lines of the cluster file that the answers change.

use ratatui::text::Span;
use similar::{ChangeTag, TextDiff};

use super::{Edit, proposal};
use crate::screen::{
    Context,
    edits::EditJob,
    widgets::{panel::Panel, questions, row_writer::RowWriter, text, theme::Theme},
};

pub(super) fn draw(page: &Edit, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let proposal = page.file.as_ref().and_then(|_| page.proposal(cx)?.ok());
    let warnings =
        proposal.as_ref().map(|proposal| proposal.warnings.as_slice()).unwrap_or_default();
    let panel = Panel::new(page.kind.title()).active(true);
    let Some(EditJob::Write { before, after, .. }) = proposal.as_ref().map(|edit| &edit.job) else {
        return draw_questions(page, cx, warnings, theme, &mut panel.fill(theme, &mut writer, 0));
    };
    let rows =
        Panel::measure(&mut writer, |inner| draw_questions(page, cx, warnings, theme, inner));
    draw_questions(page, cx, warnings, theme, &mut panel.around(theme, &mut writer, rows));
    let mut writer = Panel::new("The edit to the cluster file").fill(theme, &mut writer, 0);
    draw_diff(before, after, theme, &mut writer);
}

fn draw_questions(
    page: &Edit,
    cx: &Context,
    warnings: &[String],
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    questions::draw(&page.questions, theme, writer);
    if page.file.is_some() {
        writer.blank();
    }
    if let Some(error) = &page.error {
        writer.message(theme.error(), error);
        writer.blank();
    }
    if let Some(file) = &page.file {
        writer.paragraph(&proposal::help(page.kind, cx, file));
    }
    for warning in warnings {
        writer.message(theme.warning(), warning);
    }
}

fn draw_diff(before: &str, after: &str, theme: &Theme, writer: &mut RowWriter<'_>) {
    if before == after {
        return writer.line("None: the file already says so.");
    }
    let diff = TextDiff::from_lines(before, after);
    for change in diff.grouped_ops(1).iter().flatten().flat_map(|op| diff.iter_changes(op)) {
        let (sign, style) = match change.tag() {
            ChangeTag::Insert => ('+', theme.good),
            ChangeTag::Delete => ('-', theme.bad),
            ChangeTag::Equal => (' ', theme.dim),
        };
        let content = change.value().trim_end().replace(char::is_control, " ");
        for line in text::wrap_code(&format!("{sign} {content}"), writer.width()) {
            writer.line(Span::styled(line, style));
        }
    }
}
