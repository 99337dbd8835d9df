//! The diff overlay (`d`): the changes to the selected node's files.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use crate::{
    logic::{record::FileChange, script::layout},
    ui::screen::{
        frame::Context,
        kit::{Panel, RowWriter, Theme, text},
    },
};

pub(crate) fn draw(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let Some(node) = cx.selected() else { return };
    let name = &node.plan.name;
    let panel = Panel::new(name.as_str()).subtitle("changes to files").active(true);
    let mut writer = panel.fill(theme, &mut writer, 0);
    cx.scroll.draw(&mut writer, |writer| {
        for file in of_selected_node(cx) {
            let title = Span::styled(file.path.clone(), theme.strong);
            let title = Line::from(vec![title, theme.muted(format!("  {}", summarize(file)))]);
            writer.line(title);
            writer.lines(lines(&file.diff, theme, writer.width()));
        }
    });
    writer.overflow_hint(theme.more("PgDn"));
}

pub(crate) fn of_selected_node(cx: &Context) -> impl Iterator<Item = &FileChange> {
    let name = cx.selected().map(|node| &node.plan.name);
    cx.run.files.iter().filter(move |file| Some(&file.node) == name)
}

/// The added and removed lines, each with the line before and after it. Gaps are counted.
fn lines(diff: &[String], theme: &Theme, width: usize) -> Vec<Line<'static>> {
    let is_near_change = |index: usize| {
        let mut near = diff.iter().take(index + 2).skip(index.saturating_sub(1));
        near.any(|line| line.starts_with(['+', '-']))
    };
    let flagged: Vec<_> =
        diff.iter().enumerate().map(|(i, line)| (is_near_change(i), line)).collect();

    let mut lines = Vec::new();
    for run in flagged.chunk_by(|(is_near, _), (is_next_near, _)| is_near == is_next_near) {
        if run.len() > 1 && run.iter().all(|(is_near, _)| !is_near) {
            lines.push(theme.muted(format!("  ({} unchanged lines)", run.len())).into());
            continue;
        }
        for (_, line) in run {
            let style = line_style(line, theme);
            lines.extend(text::wrap_code(line, width).into_iter().map(|l| Line::styled(l, style)));
        }
    }
    lines
}

/// The change to the selected node's etcd settings, once the plan is known.
pub(crate) fn env_file_change(cx: &Context) -> Option<&FileChange> {
    of_selected_node(cx).find(|file| file.path == layout::ENV_FILE)
}

/// The changes to the selected node's etcd settings, below the page.
pub(crate) fn draw_settings(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let Some(file) = env_file_change(cx) else { return draw(cx, theme, writer) };
    let panel = Panel::new(format!("Change to {} on {}", file.path, file.node));
    let mut writer =
        panel.summary(format!("{} · ↑↓ node", summarize(file))).fill(theme, &mut writer, 0);
    writer.lines(lines(&file.diff, theme, writer.width()));
    writer.overflow_hint(theme.more("d"));
}

/// Summarizes a diff, as in `17 lines added, none removed`.
pub(crate) fn summarize(file: &FileChange) -> String {
    let count_or_none =
        |count: usize| if count == 0 { "none".to_owned() } else { count.to_string() };
    match file.counts() {
        (0, 0) => "unchanged".to_owned(),
        (1, 0) if file.diff.len() == 1 => "new file".to_owned(),
        (0, 1) => "1 line removed".to_owned(),
        (0, removed) => format!("{removed} lines removed"),
        (1, removed) => format!("1 line added, {} removed", count_or_none(removed)),
        (added, removed) => format!("{added} lines added, {} removed", count_or_none(removed)),
    }
}

fn line_style(line: &str, theme: &Theme) -> Style {
    match line.chars().next() {
        Some('+') => theme.good,
        Some('-') => theme.bad,
        _ => theme.dim,
    }
}
