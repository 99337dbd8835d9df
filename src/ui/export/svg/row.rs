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

/// Adjacent characters with the same style.
struct TextSpan {
    column: u32,
    text: String,
    style: TextStyle,
}

/// The rectangle of a block character, which is as wide as its cell.
struct BlockShape {
    /// The SVG attribute; empty if the block is opaque.
    opacity: &'static str,
    top: u32,
    bottom: u32,
}

impl Row {
    pub(super) fn is_empty(&self) -> bool {
        self.rects.is_empty() && self.paths.is_empty() && self.text.is_empty()
    }

    pub(super) fn from_cells(cells: &[Cell]) -> Self {
        let mut row = Self::default();
        let mut span: Option<TextSpan> = None;
        let mut covered = false;
        for (column, cell) in (0..).zip(cells) {
            let (mut style, background) = cell_style(cell);
            let is_blank = background.is_none() && cell.symbol() == " ";
            if let Some(background) = background {
                row.draw_background(column, background);
            }

            // The second half of a wide character.
            if covered || cell.diff_option == CellDiffOption::Skip {
                covered = false;
                continue;
            }
            let symbol = cell.symbol();
            covered = unicode_width::UnicodeWidthStr::width(symbol) > 1;

            if row.draw_symbol(column, symbol, &style) {
                row.push_span(span.take());
                continue;
            }

            // A space inherits the preceding style.
            if is_blank && let Some(previous) = &span {
                style = previous.style.clone();
            }
            span = row.append_text(span, TextSpan { column, text: symbol.to_owned(), style });
        }

        // Trim trailing spaces, so that they are not copied with the text.
        row.push_span(span.map(|span| TextSpan { text: span.text.trim_end().to_owned(), ..span }));
        row
    }

    fn draw_background(&mut self, column: u32, fill: String) {
        let left = column * CELL_WIDTH;
        let right = left + CELL_WIDTH;
        self.push_rect(Rect { left, right, top: 0, bottom: CELL_HEIGHT, fill, opacity: "" });
    }

    /// Adds one cell's text to the `open` span, or finishes that span. Returns the span now open.
    fn append_text(&mut self, open: Option<TextSpan>, cell: TextSpan) -> Option<TextSpan> {
        // A non-ASCII symbol gets its own span: a fallback font can have a different width.
        if !cell.text.is_ascii() {
            self.push_span(open);
            self.push_span(Some(cell));
            return None;
        }

        match open {
            Some(mut span) if span.style == cell.style => {
                span.text.push_str(&cell.text);
                Some(span)
            }
            finished => {
                self.push_span(finished);
                Some(cell)
            }
        }
    }

    /// Appends a finished span unless it is blank.
    fn push_span(&mut self, span: Option<TextSpan>) {
        let Some(TextSpan { column, text, style }) = span else { return };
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
        let fill = style.fill.map_or_default(|fill| format!(" fill=\"{fill}\""));
        let classes = style.classes;
        let escaped = escape(&text);
        let _ = write!(self.text, "<tspan x=\"{x}\"{text_length}{classes}{fill}>{escaped}</tspan>");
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
        let left = column * CELL_WIDTH;
        let fill = text_style.fill.clone().unwrap_or_else(|| palette::FOREGROUND.to_owned());

        if let Some(BlockShape { opacity, top, bottom }) = block_shape(symbol) {
            self.push_rect(Rect { left, right: left + CELL_WIDTH, top, bottom, fill, opacity });
        } else if let Some(ends) = corner_ends(symbol) {
            self.draw_corner(left, ends, &fill);
        } else if let Some(dots) = braille_dots(symbol, left) {
            let _ = write!(self.paths, "<path class=\"d\" d=\"{dots}\" stroke=\"{fill}\"/>");
        } else if let Some(arms) = arms(symbol) {
            self.draw_arms(left, arms, fill);
        } else {
            return false;
        }
        true
    }

    fn draw_corner(&mut self, cell_left: u32, (x, y): (u32, u32), stroke: &str) {
        let x = format_tenths(cell_left + x);
        let y = format_tenths(y);
        let center_x = format_tenths(cell_left + CELL_WIDTH / 2);
        let center_y = format_tenths(CELL_HEIGHT / 2);
        let _ = write!(
            self.paths,
            "<path d=\"M{x} {center_y}Q{center_x} {center_y} {center_x} {y}\" fill=\"none\" \
             stroke=\"{stroke}\"/>"
        );
    }

    fn draw_arms(&mut self, cell_left: u32, arms: [bool; 4], fill: String) {
        let [to_left, to_right, up, down] = arms;
        let center_x = cell_left + CELL_WIDTH / 2;
        let center_y = CELL_HEIGHT / 2;

        if to_left || to_right {
            self.push_rect(Rect {
                left: if to_left { cell_left } else { center_x - HALF_STROKE },
                right: if to_right { cell_left + CELL_WIDTH } else { center_x + HALF_STROKE },
                top: center_y - HALF_STROKE,
                bottom: center_y + HALF_STROKE,
                fill: fill.clone(),
                opacity: "",
            });
        }
        if up || down {
            self.push_rect(Rect {
                left: center_x - HALF_STROKE,
                right: center_x + HALF_STROKE,
                top: if up { 0 } else { center_y },
                bottom: if down { CELL_HEIGHT } else { center_y },
                fill,
                opacity: "",
            });
        }
    }
}

impl fmt::Display for Rect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let width = format_tenths(self.right - self.left);
        let height = format_tenths(self.bottom - self.top);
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

fn block_shape(symbol: &str) -> Option<BlockShape> {
    let (opacity, top, bottom) = match symbol {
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
    };
    Some(BlockShape { opacity, top, bottom })
}

/// Returns a path with a point for each dot.
fn braille_dots(symbol: &str, left: u32) -> Option<String> {
    let mut path = String::new();
    for (quarters, eighths) in braille::dots(symbol)? {
        let x = left + CELL_WIDTH * u32::from(quarters) / 4;
        let y = CELL_HEIGHT * u32::from(eighths) / 8;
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
    Some(match symbol {
        "─" => [true, true, false, false],
        "│" => [false, false, true, true],
        "╴" => [true, false, false, false],
        "╶" => [false, true, false, false],
        "╵" => [false, false, true, false],
        "╷" => [false, false, false, true],
        "┌" => [false, true, false, true],
        "┐" => [true, false, false, true],
        "└" => [false, true, true, false],
        "┘" => [true, false, true, false],
        "├" => [false, true, true, true],
        "┤" => [true, false, true, true],
        "┬" => [true, true, false, true],
        "┴" => [true, true, true, false],
        "┼" | "┿" => [true, true, true, true],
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
        if cell.modifier.contains(modifier) {
            classes.push(class);
        }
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

/// Escapes text for XML and HTML. XML has no escape for most control characters.
pub(crate) fn escape(text: &str) -> String {
    html_escape::encode_double_quoted_attribute(text).replace(char::is_control, " ")
}
