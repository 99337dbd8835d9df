//! For terminals and fonts without the symbols: after drawing, every cell becomes ASCII.

use ratatui::buffer::Buffer;

pub(crate) fn convert(buf: &mut Buffer) {
    for cell in &mut buf.content {
        if !cell.symbol().is_ascii() {
            let symbol = fallback(cell.symbol());
            cell.set_symbol(symbol);
        }
    }
}

#[expect(clippy::match_same_arms, reason = "a lookup table with one symbol per row")]
fn fallback(symbol: &str) -> &'static str {
    match symbol {
        "✓" => "+",
        "✗" => "x",
        "…" => "~",
        "·" => ".",
        "▸" => ">",
        "◂" => "<",
        "●" => "#",
        "○" => "o",
        "█" => "#",
        "━" => "=",
        "░" => "-",
        "─" | "╌" => "-",
        "│" => "|",
        "┌" | "┐" | "└" | "┘" | "┬" | "┴" | "├" | "┤" | "┼" | "┿" => "+",
        "↑" => "^",
        "↓" => "v",
        "←" => "<",
        "→" => ">",
        "×" => "x",
        "•" => "*",
        _ => "?",
    }
}
