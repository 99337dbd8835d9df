//! Renders one row of terminal cells as SVG, at y = 0.

use std::fmt::{self, Write};

use ratatui::{
    buffer::{Cell, CellDiffOption},
    style::Modifier,
};

use super::{CELL_HEIGHT, CELL_WIDTH};
use crate::ui::export::{braille, palette};

/// The text baseline within a cell, in tenths of a pixel.
const BASELINE: u32 = 135;
/// Half the width of a box-drawing line, in tenths of a pixel.
const HALF_STROKE: u32 = 5;

/// The shapes and text spans of one row.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Default)]
pub(super) struct Row {
    rects: Vec<Rect>,
    /// Rounded corners and braille dots.
    paths: String,
    text: String,
}

/// A background, bar or line segment. Coordinates are in tenths of a pixel.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Rect {
    left: u32,
    right: u32,
    top: u32,
    bottom: u32,
    fill: String,
    opacity: &'static str,
}

/// The style shared by all characters of a span.
#[derive(Clone, PartialEq, Eq)]
struct TextStyle {
    fill: Option<String>,
    classes: String,
}

impl Row {
    pub(super) fn is_empty(&self) -> bool {
        self.rects.is_empty() && self.paths.is_empty() && self.text.is_empty()
    }

    pub(super) fn from_cells(cells: &[Cell]) -> Self {
        let mut row = Self::default();
        let mut span: Option<(u32, String, TextStyle)> = None;
        let mut covered = false;
        for (column, cell) in (0..).zip(cells) {
            let (mut text_style, background) = cell_style(cell);
            let is_blank = background.is_none() && cell.symbol() == " ";
            if let Some(background) = background {
                let (left, right) = (column * CELL_WIDTH, (column + 1) * CELL_WIDTH);
                row.push_rect(Rect {
                    left,
                    right,
                    top: 0,
                    bottom: CELL_HEIGHT,
                    fill: background,
                    opacity: "",
                });
            }
            // The second half of a wide character.
            if covered || cell.diff_option == CellDiffOption::Skip {
                covered = false;
                continue;
            }
            let symbol = cell.symbol();
            covered = unicode_width::UnicodeWidthStr::width(symbol) > 1;
            if row.draw_symbol(column, symbol, &text_style) {
                row.push_span(span.take());
                continue;
            }
            // A non-ASCII symbol gets its own span: a fallback font can have a different width.
            let is_ascii = symbol.is_ascii();
            // A space inherits the preceding style.
            if let (true, Some((.., previous))) = (is_blank, &span) {
                text_style = previous.clone();
            }
            match &mut span {
                Some((_, text, current)) if is_ascii && *current == text_style => {
                    text.push_str(symbol);
                }
                _ => {
                    row.push_span(span.take());
                    span = Some((column, symbol.to_owned(), text_style));
                }
            }
            if !is_ascii {
                row.push_span(span.take());
            }
        }
        // Trim trailing spaces, so that they are not copied with the text.
        row.push_span(
            span.map(|(column, text, text_style)| (column, text.trim_end().to_owned(), text_style)),
        );
        row
    }

    /// Appends a finished span unless it is blank.
    fn push_span(&mut self, span: Option<(u32, String, TextStyle)>) {
        let Some((column, text, text_style)) = span else { return };
        if text.trim().is_empty() {
            return;
        }
        let x = format_tenths(column * CELL_WIDTH);
        let count = u32::try_from(text.chars().count()).unwrap_or(u32::MAX);
        let text_length = if text.is_ascii() && count > 1 {
            format!(" textLength=\"{}\"", format_tenths(count.saturating_mul(CELL_WIDTH)))
        } else {
            String::new()
        };
        let fill = text_style.fill.map(|fill| format!(" fill=\"{fill}\"")).unwrap_or_default();
        let style = text_style.classes;
        let escaped = escape(&text);
        let _ = write!(self.text, "<tspan x=\"{x}\"{text_length}{style}{fill}>{escaped}</tspan>");
    }

    /// Appends `rect`, or extends the previous rectangle if the two match and touch.
    fn push_rect(&mut self, rect: Rect) {
        if let Some(last) = self.rects.last_mut()
            && *last == (Rect { left: last.left, right: rect.left, ..rect.clone() })
        {
            last.right = rect.right;
        } else {
            self.rects.push(rect);
        }
    }

    /// Draws a box-drawing, block or braille character as shapes. Returns false for any other symbol.
    fn draw_symbol(&mut self, column: u32, symbol: &str, text_style: &TextStyle) -> bool {
        let (left, right) = (column * CELL_WIDTH, (column + 1) * CELL_WIDTH);
        let (center_x, center_y) = (left + CELL_WIDTH / 2, CELL_HEIGHT / 2);
        let fill = text_style.fill.clone().unwrap_or_else(|| palette::FOREGROUND.to_owned());
        if let Some((opacity, top, bottom)) = block_shape(symbol) {
            self.push_rect(Rect { left, right, top, bottom, fill, opacity });
            return true;
        }
        if let Some((x, y)) = corner_ends(symbol) {
            let [x, y, center_x, center_y] = [left + x, y, center_x, center_y].map(format_tenths);
            let _ = write!(
                self.paths,
                "<path d=\"M{x} {center_y}Q{center_x} {center_y} {center_x} {y}\" fill=\"none\" \
                 stroke=\"{fill}\"/>"
            );
            return true;
        }
        if let Some(dots) = braille_dots(symbol, left) {
            let _ = write!(self.paths, "<path class=\"d\" d=\"{dots}\" stroke=\"{fill}\"/>");
            return true;
        }
        let Some([to_left, to_right, up, down]) = arms(symbol) else { return false };
        if to_left || to_right {
            let left = if to_left { left } else { center_x - HALF_STROKE };
            let right = if to_right { right } else { center_x + HALF_STROKE };
            let top = center_y - HALF_STROKE;
            let bottom = center_y + HALF_STROKE;
            let fill = fill.clone();
            self.push_rect(Rect { left, right, top, bottom, fill, opacity: "" });
        }
        if up || down {
            let top = if up { 0 } else { center_y };
            let bottom = if down { CELL_HEIGHT } else { center_y };
            let (left, right) = (center_x - HALF_STROKE, center_x + HALF_STROKE);
            self.push_rect(Rect { left, right, top, bottom, fill, opacity: "" });
        }
        true
    }
}

impl fmt::Display for Rect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (width, height) =
            (format_tenths(self.right - self.left), format_tenths(self.bottom - self.top));
        write!(
            f,
            "<path d=\"M{} {}h{width}v{height}h-{width}z\"",
            format_tenths(self.left),
            format_tenths(self.top)
        )?;
        if self.fill != palette::FOREGROUND {
            write!(f, " fill=\"{}\"", self.fill)?;
        }
        write!(f, "{}/>", self.opacity)
    }
}

impl fmt::Display for Row {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.rects.iter().try_for_each(|rect| rect.fmt(f))?;
        f.write_str(&self.paths)?;
        if !self.text.is_empty() {
            write!(f, "<text y=\"{}\">{}</text>", format_tenths(BASELINE), self.text)?;
        }
        Ok(())
    }
}

/// Returns a block character's opacity attribute, top and bottom.
fn block_shape(symbol: &str) -> Option<(&'static str, u32, u32)> {
    Some(match symbol {
        "█" => ("", 0, CELL_HEIGHT),
        "▀" => ("", 0, CELL_HEIGHT / 2),
        "░" => (" opacity=\".25\"", 0, CELL_HEIGHT),
        "▒" => (" opacity=\".5\"", 0, CELL_HEIGHT),
        "▓" => (" opacity=\".75\"", 0, CELL_HEIGHT),
        "━" => ("", CELL_HEIGHT / 2 - 15, CELL_HEIGHT / 2 + 15),
        "╌" => (" opacity=\".6\"", CELL_HEIGHT / 2 - 5, CELL_HEIGHT / 2 + 5),
        _ => {
            let eighths =
                (1..).zip(["▁", "▂", "▃", "▄", "▅", "▆", "▇"]).find(|(_, s)| *s == symbol)?.0;
            ("", CELL_HEIGHT - CELL_HEIGHT * eighths / 8, CELL_HEIGHT)
        }
    })
}

/// Returns a path with a point for each dot.
fn braille_dots(symbol: &str, left: u32) -> Option<String> {
    let mut path = String::new();
    for (x, y) in braille::dots(symbol)? {
        let (x, y) = (left + CELL_WIDTH * u32::from(x) / 4, CELL_HEIGHT * u32::from(y) / 8);
        let _ = write!(path, "M{} {}h0", format_tenths(x), format_tenths(y));
    }
    Some(path)
}

/// Returns the cell edges at which a rounded corner ends: the x of one end, and the y of the other.
fn corner_ends(symbol: &str) -> Option<(u32, u32)> {
    Some(match symbol {
        "╭" => (CELL_WIDTH, CELL_HEIGHT),
        "╮" => (0, CELL_HEIGHT),
        "╰" => (CELL_WIDTH, 0),
        "╯" => (0, 0),
        _ => return None,
    })
}

/// Returns whether a box-drawing character extends left, right, up and down.
fn arms(symbol: &str) -> Option<[bool; 4]> {
    let (y, n) = (true, false);
    Some(match symbol {
        "─" => [y, y, n, n],
        "│" => [n, n, y, y],
        "╴" => [y, n, n, n],
        "╶" => [n, y, n, n],
        "╵" => [n, n, y, n],
        "╷" => [n, n, n, y],
        "┌" => [n, y, n, y],
        "┐" => [y, n, n, y],
        "└" => [n, y, y, n],
        "┘" => [y, n, y, n],
        "├" => [n, y, y, y],
        "┤" => [y, n, y, y],
        "┬" => [y, y, n, y],
        "┴" => [y, y, y, n],
        "┼" | "┿" => [y, y, y, y],
        _ => return None,
    })
}

/// Returns the cell's text style, and its background color if it has one.
fn cell_style(cell: &Cell) -> (TextStyle, Option<String>) {
    let (fill, background) = palette::cell_colors(cell);
    let mut classes = Vec::new();
    for (modifier, class) in
        [(Modifier::BOLD, "b"), (Modifier::ITALIC, "i"), (Modifier::UNDERLINED, "u")]
    {
        classes.extend(cell.modifier.contains(modifier).then_some(class));
    }
    let classes = if classes.is_empty() {
        String::new()
    } else {
        format!(" class=\"{}\"", classes.join(" "))
    };
    (TextStyle { fill, classes }, background)
}

/// Formats 84 as `8.4` and 180 as `18`.
pub(super) fn format_tenths(tenths: u32) -> String {
    if tenths.is_multiple_of(10) {
        (tenths / 10).to_string()
    } else {
        format!("{}.{}", tenths / 10, tenths % 10)
    }
}

/// Escapes text for XML and HTML.
pub(crate) fn escape(text: &str) -> String {
    let mut escaped = String::with_capacity(text.len());
    for ch in text.chars() {
        match ch {
            '<' => escaped.push_str("&lt;"),
            '>' => escaped.push_str("&gt;"),
            '&' => escaped.push_str("&amp;"),
            '"' => escaped.push_str("&quot;"),
            ch if ch.is_control() => escaped.push(' '),
            ch => escaped.push(ch),
        }
    }
    escaped
}
