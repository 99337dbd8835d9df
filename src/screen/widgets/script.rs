//! The script overlay (`x`): the exact commands for the selected node.

use ratatui::text::{Line, Span};

use super::{prose, row_writer::RowWriter, text, theme::Theme};
use crate::screen::{Model, PageId};

/// The tasks of the selected node, in order: the check, and the commands that run if it fails.
pub(crate) fn draw(model: &Model, theme: &Theme, mut writer: RowWriter<'_>) {
    let Some(node) = model.selected() else { return };
    writer.rule(&format!("{} · commands", node.plan.name), theme.strong);
    let mut skip = model.scroll_offset;
    let available = writer.width().saturating_sub(6);
    // When working by hand, the user only wants to copy from the current step.
    let step = model.pages.by_hand.step.filter(|_| model.page == PageId::ByHand);
    for task in node.tasks.iter().filter(|t| step.is_none_or(|step| step == t.plan.id.step)) {
        let title = format!(" {}  {}", task.plan.id, task.plan.title);
        prose::line(&mut writer, Line::from(Span::styled(title, theme.strong)), &mut skip);
        for (label, script) in
            [("check", &task.plan.holds), ("if it fails, run", &task.plan.change)]
        {
            prose::line(&mut writer, Line::raw(format!("   {label}")), &mut skip);
            for line in script.lines().flat_map(|line| text::wrap_code(line, available)) {
                prose::line(&mut writer, Line::raw(format!("     {line}")), &mut skip);
            }
        }
        for message in &task.says {
            let line =
                Line::from(vec!["   ".into(), theme.warning(), format!(" {message}").into()]);
            prose::line(&mut writer, line, &mut skip);
        }
    }
    if node.tasks.is_empty() {
        writer.line("   No commands yet.");
    }
}
