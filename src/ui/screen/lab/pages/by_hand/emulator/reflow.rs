//! Resizes a screen by writing its text again. vt100 itself would cut off rows and columns, and
//! never bring a line back from the scrollback.

use vt100::{Parser, Screen};

use super::SCROLLBACK_ROWS;
use crate::ui::screen::lab::pages::by_hand::terminal::graphic_rendition;

/// The text after the cursor is left out: programs redraw it when their terminal is resized.
pub(super) fn resize(screen: &mut Screen, rows: u16, columns: u16) {
    let (old_rows, _) = screen.size();
    let (cursor_row, cursor_column) = screen.cursor_position();
    let mut resized = Parser::new(rows, columns, SCROLLBACK_ROWS);

    screen.set_scrollback(usize::MAX);
    let history = screen.scrollback();
    for offset in (1..=history).rev() {
        screen.set_scrollback(offset);
        copy_row(screen, 0, &mut resized);
    }
    screen.set_scrollback(0);
    for row in 0..cursor_row {
        copy_row(screen, row, &mut resized);
    }
    copy_cells(screen, cursor_row, cursor_column, &mut resized);

    let was_cleared = history > 0 && cursor_row + 1 < old_rows;
    let excess = resized.screen().cursor_position().0.saturating_sub(cursor_row);
    if was_cleared && excess > 0 {
        resized.process(format!("\x1b[{excess}S\x1b[{excess}A").as_bytes());
    }

    resized.process(&screen.input_mode_formatted());
    resized.process(&screen.attributes_formatted());
    std::mem::swap(screen, resized.screen_mut());
}

fn copy_row(screen: &Screen, row: u16, to: &mut Parser) {
    let cells = (0..u16::MAX).map_while(|column| Some((column, screen.cell(row, column)?)));
    let last = cells.filter(|(_, cell)| cell.has_contents()).last();
    copy_cells(screen, row, last.map_or(0, |(column, _)| column + 1), to);
    if !screen.row_wrapped(row) {
        to.process(b"\x1b[m\r\n");
    }
}

fn copy_cells(screen: &Screen, row: u16, count: u16, to: &mut Parser) {
    let cells = (0..count).filter_map(|column| screen.cell(row, column));
    for cell in cells.filter(|cell| !cell.is_wide_continuation()) {
        to.process(graphic_rendition(cell).as_bytes());
        to.process(if cell.has_contents() { cell.contents().as_bytes() } else { b" " });
    }
}
