//! The script overlay (`x`): the exact commands for the selected node.

use ratatui::text::{Line, Span};

use super::{prose, row_writer::RowWriter, text, theme::Theme};
use crate::{
    event::state::TaskState,
    screen::{Model, PageId},
};

/// The tasks of the selected node, in order: the check, and the commands that run if it fails.
pub(crate) fn draw(model: &Model, theme: &Theme, mut writer: RowWriter<'_>) {
    let Some(node) = model.selected() else { return };
    writer.rule(&format!("{} · commands", node.plan.name), theme.strong);
    let mut skip = model.scroll_offset;
    let available = writer.width().saturating_sub(6);
    // Step by step, only the commands of the current step matter.
    let step = match model.page {
        PageId::ByHand => model.pages.by_hand.step,
        PageId::Guided => Some(model.pages.guided.commands_step(model)).filter(|s| s.has_tasks()),
        _ => None,
    };
    let is_shown = |task: &&TaskState| step.is_none_or(|step| step == task.plan.id.step);
    for task in node.tasks.iter().filter(is_shown) {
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
        for message in task.says.iter().filter(|_| !task.holds) {
            let line =
                Line::from(vec!["   ".into(), theme.warning(), format!(" {message}").into()]);
            prose::line(&mut writer, line, &mut skip);
        }
    }
    if !node.tasks.iter().any(|task| is_shown(&task)) {
        writer.line("   No commands yet.");
    }
}
