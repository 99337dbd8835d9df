//! The diff overlay (`d`): the changes to the selected node's files.

use ratatui::{
    style::Style,
    text::{Line, Span},
};

use super::{prose, row_writer::RowWriter, text, theme::Theme};
use crate::{event::FileChange, screen::Context, script::layout};

pub(crate) fn draw(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let Some(node) = cx.selected() else { return };
    let name = &node.plan.name;
    writer.rule(&format!("{name} · changes to files"), theme.strong);
    let mut skip = cx.scroll_offset;
    let available = writer.width().saturating_sub(4);
    for file in cx.run.files.iter().filter(|file| &file.node == name) {
        let title = Span::styled(format!(" {}  {}", file.path, summarize(file)), theme.strong);
        prose::line(&mut writer, Line::from(title), &mut skip);
        for line in &file.diff {
            let style = line_style(line, theme);
            for line in text::wrap_code(line, available) {
                let line = Line::from(vec!["   ".into(), Span::styled(line, style)]);
                prose::line(&mut writer, line, &mut skip);
            }
        }
    }
}

/// The change to the selected node's etcd settings, once the plan is known.
pub(crate) fn env_file_change(cx: &Context) -> Option<&FileChange> {
    let node = &cx.selected()?.plan.name;
    cx.run.files.iter().find(|file| file.node == *node && file.path == layout::ENV_FILE)
}

/// The changes to the selected node's etcd settings, in two columns below the page.
pub(crate) fn draw_settings(cx: &Context, theme: &Theme, mut writer: RowWriter<'_>) {
    let Some(file) = env_file_change(cx) else { return };
    let name = &file.node;
    writer.rule(
        &format!("Change to {} on {name}: {} (↑↓ node)", file.path, summarize(file)),
        theme.strong,
    );
    let half = writer.width() / 2;
    let rows = file.diff.len().div_ceil(2);
    for row in 0..rows {
        let cell = |index: usize| file.diff.get(index).map(String::as_str).unwrap_or_default();
        let mut line = styled_line(cell(row), half.saturating_sub(3), theme);
        let pad = half.saturating_sub(line.width());
        line.push_span(" ".repeat(pad));
        line.extend(styled_line(cell(row + rows), half.saturating_sub(3), theme).spans);
        writer.line(line);
    }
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

fn styled_line(line: &str, available: usize, theme: &Theme) -> Line<'static> {
    Line::from(vec![" ".into(), Span::styled(text::fit(line, available), line_style(line, theme))])
}

fn line_style(line: &str, theme: &Theme) -> Style {
    match line.chars().next() {
        Some('+') => theme.good,
        Some('-') => theme.bad,
        _ => Style::new(),
    }
}
