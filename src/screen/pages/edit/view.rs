//! Draws the questions, and the lines of the cluster file that the answers change.

use ratatui::{style::Style, text::Span};
use similar::{ChangeTag, TextDiff};

use super::{Edit, proposal};
use crate::screen::{
    Context,
    edits::EditJob,
    widgets::{questions, row_writer::RowWriter, text, theme::Theme},
};

pub(super) fn draw(page: &Edit, cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    questions::title(page.kind.title(), theme, &mut writer);
    questions::draw(&page.questions, theme, &mut writer);
    if page.file.is_some() {
        writer.blank();
    }
    if let Some(error) = &page.error {
        questions::message(theme.error(), error, &mut writer);
        writer.blank();
    }
    let Some(file) = &page.file else { return };
    writer.wrapped("   ", "   ", &proposal::help(page.kind, cx, file), Style::new());
    let Some(Ok(proposal)) = page.proposal(cx) else { return };
    for warning in &proposal.warnings {
        questions::message(theme.warning(), warning, &mut writer);
    }
    if let EditJob::Write { before, after, .. } = &proposal.job {
        writer.blank();
        writer.rule("The edit to the cluster file", theme.strong);
        draw_diff(before, after, theme, &mut writer);
    }
}

fn draw_diff(before: &str, after: &str, theme: &Theme, writer: &mut RowWriter<'_>) {
    if before == after {
        return writer.line("   None: the file already says so.");
    }
    let diff = TextDiff::from_lines(before, after);
    for change in diff.grouped_ops(1).iter().flatten().flat_map(|op| diff.iter_changes(op)) {
        let (sign, style) = match change.tag() {
            ChangeTag::Insert => ('+', theme.good),
            ChangeTag::Delete => ('-', theme.bad),
            ChangeTag::Equal => (' ', Style::new()),
        };
        let content = change.value().trim_end().replace(char::is_control, " ");
        for line in
            text::wrap_code(&format!("   {sign} {content}"), writer.width().saturating_sub(1))
        {
            writer.line(Span::styled(line, style));
        }
    }
}
