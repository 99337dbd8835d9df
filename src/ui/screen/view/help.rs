//! The help overlay (`?`): key bindings, an etcd glossary, and a legend of symbols.

use ratatui::{
    buffer::Buffer,
    layout::{Margin, Rect},
    text::{Line, Span},
    widgets::{Clear, Widget},
};

use crate::{
    logic::training::lesson,
    ui::screen::{
        Model,
        kit::{
            Command, Panel, RowWriter, Theme,
            keymap::KEYS,
            layout::split_bottom,
            panel::{FRAME_COLUMNS, FRAME_ROWS},
            text::{self, cells},
        },
        model::{key_hints, pages::page},
    },
};

const DESCRIPTION_COLUMN: usize = 10;
/// Wide enough for the legend, and for most definitions in one line.
const DIALOG_WIDTH: u16 = 96;
/// The minimum height of a help dialog that has to scroll. With less room, the help takes the whole
/// page.
const MIN_SCROLLING_ROWS: u16 = 30;
/// The minimum margin around the dialog.
const DIALOG_MARGIN: Margin = Margin::new(6, 2);

/// The middle of `area`, if the whole help fits there. Otherwise, the help replaces the page.
pub(crate) fn dialog_area(model: &Model, theme: &Theme, area: Rect) -> Option<Rect> {
    let rows = lines(model, theme, (DIALOG_WIDTH - FRAME_COLUMNS).into()).len();
    // A blank row and the legend follow the text.
    let height = cells(rows + 2) + FRAME_ROWS;
    let room = area.inner(DIALOG_MARGIN);
    // A student's glossary is longer than most windows.
    let height = height.min(room.height.max(MIN_SCROLLING_ROWS));
    let x = room.x + room.width.checked_sub(DIALOG_WIDTH)? / 2;
    let y = room.y + room.height.checked_sub(height)? / 2;
    Some(Rect::new(x, y, DIALOG_WIDTH, height))
}

pub(crate) fn draw_dialog(model: &Model, theme: &Theme, area: Rect, buf: &mut Buffer) {
    Clear.render(area, buf);
    panel(model).draw(theme, area, buf);
    let area = Panel::inner(area);
    let (text, last) = split_bottom(area, 2);
    draw_lines(model, theme, RowWriter::new(text, buf));
    let mut writer = RowWriter::new(last, buf);
    writer.blank();
    writer.line(legend(theme, writer.width()));
}

pub(crate) fn draw(model: &Model, theme: &Theme, mut writer: RowWriter<'_>) {
    draw_lines(model, theme, panel(model).fill(theme, &mut writer, 1));
    writer.put(1, legend(theme, writer.width().saturating_sub(1)));
}

fn draw_lines(model: &Model, theme: &Theme, mut inner: RowWriter<'_>) {
    let lines = lines(model, theme, inner.width());
    model.scroll.draw(&mut inner, |writer| {
        // Where `w` is text, the help explains the page too.
        if model.outline().has_fields() {
            page!(model, draw_sidebar(theme, writer));
            writer.blank();
        }
        writer.lines(lines.iter().cloned());
    });
    inner.overflow_hint(theme.muted("… PgDn: more keys and a glossary"));
}

fn panel(model: &Model) -> Panel {
    Panel::new(if model.outline().has_fields() { "Help" } else { "Keys on this page" }).active(true)
}

/// The keys of the page below, which work once the help is closed, and the glossary.
fn lines(model: &Model, theme: &Theme, cells: usize) -> Vec<Line<'static>> {
    let mut lines = key_lines(model, theme);
    lines.extend([Line::default(), Span::styled("Glossary", theme.strong).into()]);
    lines.extend(entries(lesson::glossary(), theme, cells));
    if model.is_lab() && model.replay.is_none() {
        lines.extend(entries(lesson::lab_glossary(), theme, cells));
    }
    lines
}

fn legend(theme: &Theme, cells: usize) -> Line<'static> {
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
        if line.width() + word.len() + 2 <= cells {
            line.extend([symbol, theme.muted(format!(" {word}  "))]);
        }
    }
    line
}

/// Neighbors with the same label, such as `↑` and `↓`, share a line.
fn key_lines(model: &Model, theme: &Theme) -> Vec<Line<'static>> {
    let key_hints = key_hints::hints_without_overlay(model);
    let mut rows: Vec<(String, &str)> = Vec::new();
    let has_fields = model.outline().has_fields();
    for key in KEYS.iter().filter(|key| !(has_fields && key.is_printable())) {
        let Some(hint) = key_hints.iter().find(|hint| hint.commands.contains(&key.command)) else {
            continue;
        };
        let label = match hint.help_for(key.command) {
            // Every page takes all movement keys. Those that it has no word for are obvious.
            "" if hint.commands == Command::MOVEMENTS => continue,
            "" => key.description,
            label => label,
        };
        let fits =
            |names: &str| text::width(names) + 1 + text::width(key.name) < DESCRIPTION_COLUMN;
        match rows.last_mut() {
            Some((names, last)) if *last == label && fits(names) => names.extend([" ", key.name]),
            _ => rows.push((key.name.to_owned(), label)),
        }
    }

    let line = |(names, label): (String, &str)| {
        let names = Span::styled(text::pad_to_width(&names, DESCRIPTION_COLUMN), theme.accent);
        Line::from(vec![names, label.to_owned().into()])
    };
    rows.into_iter().map(line).collect()
}

fn entries(terms: &[(&str, &str)], theme: &Theme, cells: usize) -> Vec<Line<'static>> {
    let mut lines = Vec::new();
    for (term, definition) in terms {
        let rows = text::wrap(definition, cells.saturating_sub(DESCRIPTION_COLUMN), "", "");
        for (index, row) in rows.into_iter().enumerate() {
            let lead = text::pad_to_width(if index == 0 { term } else { "" }, DESCRIPTION_COLUMN);
            lines.push(Line::from(vec![Span::styled(lead, theme.strong), theme.muted(row)]));
        }
    }
    lines
}
