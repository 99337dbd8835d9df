//! The script overlay (`x`): the exact commands for the selected node.

use ratatui::text::{Line, Span};

use crate::{
    event::{Step, TaskPlan, state::TaskState},
    ui::screen::{
        frame::{Context, PageId},
        kit::{Panel, RowWriter, Theme, text},
    },
};

/// The tasks of the selected node, in order: the check, and the commands that run if it fails.
/// With a `step`, only its tasks are shown.
pub(crate) fn draw(cx: &Context, step: Option<Step>, theme: &Theme, mut writer: RowWriter<'_>) {
    let Some(node) = cx.selected() else { return };
    let panel = Panel::new(node.plan.name.as_str()).subtitle("commands").active(true);
    let mut writer = panel.fill(theme, &mut writer, 0);

    if cx.page == PageId::Review && !cx.run.setup_scripts.is_empty() {
        cx.scroll.draw(&mut writer, |writer| {
            for (_, task) in cx.run.setup_scripts.iter().filter(|(on, _)| *on == node.plan.name) {
                write_scripts(task, theme, writer);
            }
        });
        return writer.overflow_hint(theme.more("PgDn"));
    }

    let is_shown =
        |task: &&TaskState| step.is_none_or(|step| cx.run.is_planned(&node.plan.name, step, task));
    let tasks: Vec<_> = node.tasks.iter().filter(is_shown).collect();

    if cx.page == PageId::Run
        && let Some(current) = cx.run.activities.of(&node.plan.name)
    {
        let earlier = tasks.iter().copied().take_while(|task| task.plan.id != current.task);
        let width = writer.width();
        cx.scroll.open_at(|| writer.measure(width, |writer| write_tasks(earlier, theme, writer)));
    }

    cx.scroll.draw(&mut writer, |writer| write_tasks(tasks.iter().copied(), theme, writer));
    if tasks.is_empty() {
        writer.line("No commands yet.");
    }
    writer.overflow_hint(theme.more("PgDn"));
}

fn write_tasks<'a>(
    tasks: impl Iterator<Item = &'a TaskState>,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    for task in tasks {
        write_scripts(&task.plan, theme, writer);
        if task.holds {
            continue;
        }
        // A check that fails before its task has run is no fault.
        let symbol = if task.outcome.is_some() { theme.warning() } else { theme.muted("·") };
        for message in &task.says {
            let line = Line::from(vec!["  ".into(), symbol.clone(), format!(" {message}").into()]);
            writer.line(line);
        }
    }
}

fn write_scripts(task: &TaskPlan, theme: &Theme, writer: &mut RowWriter<'_>) {
    let available = writer.width().saturating_sub(4);
    let title = format!("{}  {}", task.id, task.title);
    writer.line(Line::from(Span::styled(title, theme.strong)));
    for (label, script) in [("check", &task.holds), ("if it fails, run", &task.change)] {
        writer.line(theme.muted(format!("  {label}")));
        for line in script.lines().flat_map(|line| text::wrap_code(line, available)) {
            writer.line(Line::raw(format!("    {line}")));
        }
    }
}
