//! Converts a drawn frame to ASCII, for terminals and fonts that lack the symbols.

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
        "◌" => "~",
        "◐" => "%",
        "◇" => "L",
        "▂" => "_",
        "▃" | "▄" | "▅" => "=",
        "█" | "▇" | "▆" => "#",
        "━" => "=",
        "▁" => "_",
        "─" | "╌" => "-",
        "│" => "|",
        "╭" | "╮" | "╰" | "╯" | "┌" | "┐" | "└" | "┘" | "┬" | "┴" | "├" | "┤" | "┼" | "┿" => {
            "+"
        }
        "↑" => "^",
        "↓" => "v",
        "←" => "<",
        "→" => ">",
        "×" => "x",
        "•" | "★" => "*",
        _ => "?",
    }
}
