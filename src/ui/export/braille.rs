//! The dots of braille characters. Few monospace fonts have them, so images draw them as shapes.

/// The column and row of each bit in a character's offset from U+2800.
const DOTS: [(u8, u8); 8] = [(0, 0), (0, 1), (0, 2), (1, 0), (1, 1), (1, 2), (0, 3), (1, 3)];

/// The center of each dot, in quarters of the cell's width and eighths of its height. `None` for
/// any other symbol.
pub(super) fn dots(symbol: &str) -> Option<impl Iterator<Item = (u8, u8)>> {
    let bits = u8::try_from(u32::from(symbol.chars().next()?).checked_sub(0x2800)?).ok()?;
    let raised = (0..).zip(DOTS).filter(move |(bit, _)| bits >> bit & 1 == 1);
    Some(raised.map(|(_, (column, row))| (2 * column + 1, 2 * row + 1)))
}
