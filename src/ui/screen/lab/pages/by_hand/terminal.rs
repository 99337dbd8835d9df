//! The screen of a terminal emulator, in the colors that its programs have chosen.

use ratatui::widgets::Widget;
use tui_term::widget::{self, Cursor, PseudoTerminal};
use vt100::{Cell, Color, Screen};

use crate::ui::screen::kit::{RowWriter, Theme};

/// If the screen is taller than the writer, its top rows give way to the row with the cursor.
pub(crate) fn draw(screen: &Screen, has_cursor: bool, theme: &Theme, writer: &mut RowWriter<'_>) {
    let cursor = Cursor::default().style(theme.plain).visibility(has_cursor);
    let (area, buf) = writer.take(writer.rows_left());
    let top = (screen.cursor_position().0 + 1).saturating_sub(area.height);
    let visible = Cropped { screen, top };
    PseudoTerminal::new(&visible).cursor(cursor).render(area.intersection(buf.area), buf);
    buf.set_style(area, theme.over_output());
}

/// A screen without its rows above `top`.
struct Cropped<'a> {
    screen: &'a Screen,
    top: u16,
}

impl widget::Screen for Cropped<'_> {
    type C = Cell;

    fn cell(&self, row: u16, column: u16) -> Option<&Cell> {
        self.screen.cell(self.top + row, column)
    }

    fn hide_cursor(&self) -> bool {
        self.screen.hide_cursor()
    }

    fn cursor_position(&self) -> (u16, u16) {
        let (row, column) = widget::Screen::cursor_position(self.screen);
        (row.saturating_sub(self.top), column)
    }
}

/// The SGR sequence that selects the cell's colors and attributes.
pub(crate) fn graphic_rendition(cell: &Cell) -> String {
    let color = |layer: u8, color| match color {
        Color::Default => String::new(),
        Color::Idx(index) => format!(";{layer};5;{index}"),
        Color::Rgb(red, green, blue) => format!(";{layer};2;{red};{green};{blue}"),
    };
    let attributes = [
        (cell.bold(), ";1"),
        (cell.dim(), ";2"),
        (cell.italic(), ";3"),
        (cell.underline(), ";4"),
        (cell.inverse(), ";7"),
    ];
    let attributes: String =
        attributes.into_iter().filter_map(|(is_set, code)| is_set.then_some(code)).collect();
    format!("\x1b[0{attributes}{}{}m", color(38, cell.fgcolor()), color(48, cell.bgcolor()))
}
