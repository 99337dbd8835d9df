//! The help overlay (`?`): key bindings, an etcd glossary, and a legend of symbols.

use ratatui::text::{Line, Span};

use super::{
    header::cells,
    panel::{FRAME_COLUMNS, FRAME_ROWS, Panel},
    row_writer::RowWriter,
    text,
    theme::Theme,
};
use crate::{
    screen::{
        Model,
        input::{key_hints, keymap::KEYS},
    },
    training::lesson,
};

const DESCRIPTION_COLUMN: usize = 10;

/// Lists the keys of the page below, which work once the help is closed.
pub(crate) fn draw(model: &Model, theme: &Theme, mut writer: RowWriter<'_>) {
    let mut inner = Panel::new("Keys on this page").active(true).fill(theme, &mut writer, 1);
    let title = [Line::default(), Span::styled("Glossary", theme.strong).into()];
    let glossary = title.into_iter().chain(glossary(theme, inner.width()).into_iter().flatten());
    let lines = key_lines(model, theme).into_iter().chain(glossary);
    inner.lines(lines.skip(model.scroll_offset));
    inner.overflow_hint(theme.muted("… PgDn: more keys and a glossary"));
    let legend = [
        (theme.ok(), "done"),
        (theme.error(), "failed"),
        (theme.warning(), "warning"),
        (theme.running(), "running"),
        ("·".into(), "to do"),
        (Span::styled("●", theme.good), "up"),
        (Span::styled("★", theme.leader), "leader"),
        ("○".into(), "not started"),
    ];
    let mut line = Line::default();
    for (symbol, word) in legend {
        if line.width() + word.len() + 3 < writer.width() {
            line.extend([" ".into(), symbol, theme.muted(format!(" {word} "))]);
        }
    }
    writer.line(line);
}

/// Fills the rest of an area with as many whole entries of the glossary as fit.
pub(crate) fn draw_glossary(theme: &Theme, writer: &mut RowWriter<'_>) {
    let panel = Panel::new("Glossary").summary(theme.key_hint("? shows all"));
    let mut writer = panel.fill(theme, writer, 0);
    let entries = glossary(theme, writer.width());
    let has_gaps =
        entries.iter().map(|entry| entry.len() + 1).sum::<usize>() <= writer.rows_left() + 1;
    for entry in entries {
        if entry.len() <= writer.rows_left() {
            writer.lines(entry);
            writer.take(has_gaps.into());
        }
    }
}

/// The height of a panel of this width with the whole glossary.
pub(crate) fn glossary_rows(theme: &Theme, width: u16) -> u16 {
    let entries = glossary(theme, width.saturating_sub(FRAME_COLUMNS).into());
    cells(entries.iter().map(Vec::len).sum()) + FRAME_ROWS
}

fn key_lines(model: &Model, theme: &Theme) -> Vec<Line<'static>> {
    let key_hints = key_hints::hints_without_overlay(model);
    let keys = KEYS.iter().filter_map(|key| {
        let binding = key_hints.iter().find(|hint| hint.commands.contains(&key.command))?;
        let label = match binding.help_for(key.command) {
            "" => key.description,
            label => label,
        };
        let name = Span::styled(text::pad_to_width(key.name, DESCRIPTION_COLUMN), theme.accent);
        Some(Line::from(vec![name, label.to_owned().into()]))
    });
    keys.collect()
}

/// The lines of each entry. In a narrow area, a definition is below its term.
fn glossary(theme: &Theme, cells: usize) -> Vec<Vec<Line<'static>>> {
    let entry = |(word, definition): &(&str, &str)| {
        let term = Span::styled(text::pad_to_width(word, DESCRIPTION_COLUMN), theme.strong);
        let indent = if cells < 50 { 2 } else { DESCRIPTION_COLUMN };
        let mut lines = text::wrap(definition, cells.saturating_sub(indent), "", "").into_iter();
        let beside = if cells < 50 { None } else { lines.next() };
        let first = Line::from(vec![term, theme.muted(beside.unwrap_or_default())]);
        let rest = lines.map(|line| theme.muted(" ".repeat(indent) + &line).into());
        std::iter::once(first).chain(rest).collect()
    };
    lesson::glossary().iter().map(entry).collect()
}
