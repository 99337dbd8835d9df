//! quorate's name, in block letters.

use ratatui::text::Span;

use crate::ui::screen::kit::{RowWriter, Theme};

pub(crate) const WIDTH: usize = 27;
pub(crate) const ROWS: usize = 3;

pub(crate) fn draw(theme: &Theme, mut writer: RowWriter<'_>) {
    for row in [
        "█▀█ █ █ █▀█ █▀█ █▀█ ▀█▀ █▀▀",
        "█ █ █ █ █ █ █▀▄ █▀█  █  █▀▀",
        "▀▀█ ▀▀▀ ▀▀▀ ▀ ▀ ▀ ▀  ▀  ▀▀▀",
    ] {
        writer.line(Span::styled(row, theme.accent));
    }
}
