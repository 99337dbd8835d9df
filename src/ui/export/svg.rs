//! Exports a still or animated SVG, for example for a README.
//!
//! Text stays searchable and selectable. Each span is positioned at its column, and lines and bars
//! are shapes, so alignment does not depend on the font. There are no scripts or external
//! resources.
//!
//! Lines and bars are drawn as shapes, because fonts disagree about the width of box-drawing
//! characters.

mod animation;
mod row;

pub(crate) use self::row::escape;

use std::fmt::Write;

use ratatui::buffer::{Buffer, Cell};

pub use self::animation::Animation;
use self::row::{Row, format_tenths};
use super::palette;

/// In tenths of a pixel. Most monospace fonts are 0.6 times as wide as their size.
const CELL_WIDTH: u32 = 84;
/// In tenths of a pixel.
const CELL_HEIGHT: u32 = 180;
/// The space around the grid, in tenths of a pixel.
const MARGIN: u32 = 140;

/// Renders one frame. `title` is the text alternative for screen readers.
pub fn still(buffer: &Buffer, title: &str) -> String {
    let mut svg = header(buffer, title, "");
    for (y, cells) in rows(buffer) {
        let row = Row::from_cells(cells);
        if !row.is_empty() {
            let _ = writeln!(
                svg,
                "<g transform=\"translate(0 {})\">{row}</g>",
                format_tenths(y * CELL_HEIGHT)
            );
        }
    }
    svg.push_str("</g>\n</svg>\n");
    svg
}

/// Iterates over the rows of a frame, with their indices.
fn rows(buffer: &Buffer) -> impl Iterator<Item = (u32, &[Cell])> {
    let width = usize::from(buffer.area.width).max(1);
    (0..).zip(buffer.content.chunks(width))
}

/// Renders the opening tags, styles and background.
fn header(buffer: &Buffer, title: &str, extra_css: &str) -> String {
    let width = u32::from(buffer.area.width) * CELL_WIDTH + 2 * MARGIN;
    let height = u32::from(buffer.area.height) * CELL_HEIGHT + 2 * MARGIN;
    let width = format_tenths(width);
    let height = format_tenths(height);
    let margin = format_tenths(MARGIN);
    let background = palette::BACKGROUND;
    let foreground = palette::FOREGROUND;
    let title = row::escape(title);

    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width}\" height=\"{height}\" \
         viewBox=\"0 0 {width} {height}\" role=\"img\">\n<title>{title}</title>\n\
         <style>\n.quorate{{fill:{foreground}}}\n.quorate text{{font:14px ui-monospace,\
         \"SF Mono\",Menlo,Consolas,\
         \"DejaVu Sans Mono\",\"Liberation Mono\",monospace;white-space:pre;\
         font-variant-ligatures:none}}\n\
         .quorate .b{{font-weight:bold}}.quorate .i{{font-style:italic}}\
         .quorate .u{{text-decoration:underline}}\
         .quorate .d{{stroke-width:2.2;stroke-linecap:round}}\n{extra_css}</style>\n\
         <rect width=\"{width}\" height=\"{height}\" rx=\"8\" fill=\"{background}\"/>\n\
         <g class=\"quorate\" xml:space=\"preserve\" transform=\"translate({margin} {margin})\">\n"
    )
}

#[cfg(test)]
mod tests {
    use ratatui::{
        layout::Rect,
        style::{Color, Modifier, Style},
    };

    use super::*;

    fn buffer() -> Buffer {
        let mut buffer = Buffer::empty(Rect::new(0, 0, 20, 3));
        buffer.set_string(0, 0, "─ ✓ Start ───┬──────", Style::new());
        buffer.set_string(1, 1, "<a & \"b\">", Style::new().fg(Color::Green));
        let marked = Style::new().add_modifier(Modifier::REVERSED | Modifier::BOLD);
        buffer.set_string(12, 1, "LIVE", marked);
        buffer
    }

    #[test]
    fn a_still_to_the_character() {
        let svg = still(&buffer(), "a < b");
        let rows: Vec<_> = svg.lines().filter(|line| line.contains("translate(0 ")).collect();
        insta::assert_snapshot!(rows.join("\n"));
        assert!(svg.contains("<title>a &lt; b</title>"));
    }

    #[test]
    fn braille_and_corners_are_shapes_and_dim_keeps_its_hue() {
        let mut buffer = Buffer::empty(Rect::new(0, 0, 3, 1));
        buffer.set_string(0, 0, "⢁╭x", Style::new().fg(Color::Green).add_modifier(Modifier::DIM));
        let svg = still(&buffer, "");
        assert!(svg.contains("d=\"M2.1 2.2h0M6.3 15.7h0\" stroke=\"#5c8d5c\""), "{svg}");
        assert!(svg.is_ascii() && svg.contains("fill=\"#5c8d5c\">x<"), "{svg}");
    }

    #[test]
    fn cell_text_is_escaped() {
        let mut buffer = Buffer::empty(Rect::new(0, 0, 20, 1));
        buffer.set_string(0, 0, "</text><script>", Style::new());
        assert!(!still(&buffer, "").contains("<script"));
    }
}
