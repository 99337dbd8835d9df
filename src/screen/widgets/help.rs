//! The help overlay (`?`): key bindings, an etcd glossary, and a legend of symbols.

use ratatui::text::{Line, Span};

use super::{row_writer::RowWriter, text, theme::Theme};
use crate::{
    screen::{
        Model,
        input::{key_hints, keymap::KEYS},
    },
    training::lesson,
};

const DESCRIPTION_COLUMN: usize = 13;

/// Lists the keys of the page below, which work once the help is closed.
pub(crate) fn draw(model: &Model, theme: &Theme, mut writer: RowWriter<'_>) {
    let keys = key_lines(model, theme);
    let lines =
        keys.into_iter().chain(glossary_lines(theme, writer.width())).skip(model.scroll_offset);
    let lines: Vec<_> = lines.collect();
    // Leave room for the symbols and a blank line.
    let rows = writer.rows_left().saturating_sub(3);
    let truncated = lines.len() > rows;
    for line in lines.into_iter().take(rows.saturating_sub(usize::from(truncated))) {
        writer.line(line);
    }
    if truncated {
        writer.line(" … PgDn: more keys and a glossary");
    }
    writer.skip_to_last(2);
    writer.line(Line::from(vec![
        " ".into(),
        theme.ok(),
        " done  ".into(),
        theme.error(),
        " failed  ".into(),
        theme.warning(),
        " warning  ".into(),
        theme.running(),
        " running  · to do  ".into(),
        Span::styled("▸", theme.selected),
        " selected  ● up  ○ down".into(),
    ]));
}

fn key_lines(model: &Model, theme: &Theme) -> Vec<Line<'static>> {
    let key_hints = key_hints::hints_without_overlay(model);
    let keys = KEYS.iter().filter_map(|key| {
        let binding = key_hints.iter().find(|hint| hint.commands.contains(&key.command))?;
        let label = match binding.help_for(key.command) {
            "" => key.description,
            label => label,
        };
        let name = Span::styled(text::pad_to_width(key.name, DESCRIPTION_COLUMN - 3), theme.strong);
        Some(Line::from(vec!["   ".into(), name, label.to_owned().into()]))
    });
    let title = Line::from(Span::styled(" Keys on this page", theme.strong));
    std::iter::once(title).chain(keys).collect()
}

fn glossary_lines(theme: &Theme, cells: usize) -> Vec<Line<'static>> {
    let title = Line::from(Span::styled(" Glossary", theme.strong));
    let entries = lesson::glossary().iter().flat_map(|(word, definition)| {
        let lines = text::wrap(definition, cells.saturating_sub(DESCRIPTION_COLUMN + 1), "", "");
        let names = std::iter::once(*word).chain(std::iter::repeat(""));
        names.zip(lines).map(|(name, line)| {
            let name = Span::styled(text::pad_to_width(name, DESCRIPTION_COLUMN - 3), theme.strong);
            Line::from(vec!["   ".into(), name, line.into()])
        })
    });
    [Line::default(), title].into_iter().chain(entries).collect()
}
