//! The script overlay (`x`): what a user would type on the selected node, and the exact scripts.

use ratatui::text::{Line, Span};

use crate::{
    cluster::MemberName,
    logic::{
        run_view::node::{NodeState, TaskState},
        script::{Step, TaskPlan, task_name},
    },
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

    let commands = commands(cx, step);
    if shows_whole_setup(cx) {
        cx.scroll.draw(&mut writer, |writer| {
            write_commands(&commands, theme, writer);
            for (_, task) in cx.run.setup_scripts.iter().filter(|(on, _)| *on == node.plan.name) {
                write_scripts(task, theme, writer);
            }
        });
        return writer.overflow_hint(theme.more("PgDn"));
    }

    let tasks = shown_tasks(cx, node, step);
    if cx.page == PageId::Run
        && let Some(current) = cx.run.activities.of(&node.plan.name)
    {
        let earlier = tasks.iter().copied().take_while(|task| task.plan.id != current.task);
        let width = writer.width();
        cx.scroll.open_at(|| {
            writer.measure(width, |writer| {
                write_commands(&commands, theme, writer);
                write_tasks(earlier, theme, writer);
            })
        });
    }

    cx.scroll.draw(&mut writer, |writer| {
        write_commands(&commands, theme, writer);
        write_tasks(tasks.iter().copied(), theme, writer);
    });
    if tasks.is_empty() {
        writer.line("No commands yet.");
    }
    writer.overflow_hint(theme.more("PgDn"));
}

fn shows_whole_setup(cx: &Context) -> bool {
    cx.page == PageId::Review && !cx.run.setup_scripts.is_empty()
}

fn shown_tasks<'a>(cx: &Context, node: &'a NodeState, step: Option<Step>) -> Vec<&'a TaskState> {
    let is_shown =
        |task: &&TaskState| step.is_none_or(|step| cx.run.is_planned(&node.plan.name, step, task));
    node.tasks.iter().filter(is_shown).collect()
}

/// What a user would type on the selected node.
pub(crate) fn commands(cx: &Context, step: Option<Step>) -> Vec<String> {
    let Some(node) = cx.selected() else { return Vec::new() };
    let name = &node.plan.name;
    if shows_whole_setup(cx) {
        return cx.run.setup_commands.get(name).cloned().unwrap_or_default();
    }
    let tasks = shown_tasks(cx, node, step);
    tasks.iter().filter_map(|task| typed_command(cx, name, &task.plan)).collect()
}

/// The command of the checklist, or else the one that the progress page shows.
fn typed_command(cx: &Context, node: &MemberName, task: &TaskPlan) -> Option<String> {
    let checklist = cx.run.guidance.checklist(node, task.id.step);
    match checklist.and_then(|checklist| checklist.command(&task.id.name)) {
        Some(command) => Some(command.to_owned()),
        None if task_name::is_extra(&task.id.name) => None,
        None => cx.run.activities.command(node, task),
    }
}

fn write_commands(commands: &[String], theme: &Theme, writer: &mut RowWriter<'_>) {
    if commands.is_empty() {
        return;
    }
    let available = writer.width().saturating_sub(2);
    writer.line(Span::styled("By hand, you would type", theme.strong));
    for line in commands.iter().flat_map(|command| text::wrap_code(command, available)) {
        writer.line(Span::styled(format!("  {line}"), theme.busy));
    }
    writer.blank();
    writer.line(theme.muted("quorate runs these scripts, which check before they change:"));
}

fn write_tasks<'a>(
    tasks: impl Iterator<Item = &'a TaskState>,
    theme: &Theme,
    writer: &mut RowWriter<'_>,
) {
    for task in tasks {
        write_scripts(&task.plan, theme, writer);
        if task.has_passed {
            continue;
        }
        // A check that fails before its task has run is no fault.
        let symbol = if task.outcome.is_some() { theme.warning() } else { theme.muted("·") };
        for message in &task.differences {
            let line = Line::from(vec!["  ".into(), symbol.clone(), format!(" {message}").into()]);
            writer.line(line);
        }
    }
}

fn write_scripts(task: &TaskPlan, theme: &Theme, writer: &mut RowWriter<'_>) {
    let available = writer.width().saturating_sub(4);
    let title = format!("{}  {}", task.id, task.title);
    writer.line(Line::from(Span::styled(title, theme.strong)));
    for (label, script) in [("check", &task.probe), ("if it fails, run", &task.change)] {
        writer.line(theme.muted(format!("  {label}")));
        for line in script.lines().flat_map(|line| text::wrap_code(line, available)) {
            writer.line(Line::raw(format!("    {line}")));
        }
    }
}
