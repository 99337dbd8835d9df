//! Replaces the theme's named colors with shades that are readable on light and dark backgrounds.
//!
//! The named ones differ too much: xterm's yellow vanishes on its white, and `PuTTY` has gray for bold
//! black. Asking for the background would not do, because `PuTTY` and GNU screen never answer.

use ratatui::{
    buffer::{Buffer, Cell},
    style::{Color, Modifier},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Depth {
    /// GNU screen rounds each shade to one of the named colors, and gray to white. So only green,
    /// red and magenta symbols keep their color.
    Rounded,
    /// xterm's 256 colors, of which only the first 16 depend on the user's palette.
    Indexed,
    Rgb,
}

struct Shade {
    /// For text: as light as a contrast of 3 on a light background allows.
    rgb: u32,
    index: u8,
    /// For the block behind black text.
    block: u8,
}

const BLACK: Color = Color::Indexed(16);
/// GNU screen rounds any warmer yellow to red.
const PURE_YELLOW: u8 = 227;
const GRAY: Color = Color::Indexed(244);

fn shade(color: Color) -> Option<Shade> {
    Some(match color {
        Color::Cyan => Shade { rgb: 0x00_9b_a8, index: 31, block: 80 },
        Color::Green => Shade { rgb: 0x2d_a0_42, index: 28, block: 114 },
        Color::Yellow => Shade { rgb: 0xb5_85_00, index: 136, block: 221 },
        Color::Red => Shade { rgb: 0xf0_50_48, index: 167, block: 210 },
        Color::Magenta => Shade { rgb: 0xb4_6e_dc, index: 134, block: 183 },
        _ => return None,
    })
}

impl Depth {
    /// `None` for the Linux console and serial terminals, which have only the named colors.
    pub(super) fn detect(variable: impl Fn(&str) -> Option<String>) -> Option<Self> {
        let term = variable("TERM").filter(|term| term != "linux" && !term.starts_with("vt"))?;
        if variable("STY").is_some() && !term.ends_with("256color") {
            return Some(Self::Rounded);
        }
        let claims_rgb =
            variable("COLORTERM").is_some_and(|kind| kind == "truecolor" || kind == "24bit");
        // GNU screen passes the variable on, but not the colors.
        Some(if claims_rgb && !term.starts_with("screen") { Self::Rgb } else { Self::Indexed })
    }

    /// A shell's own colors are indexed, and so stay as they are.
    pub fn make_readable(self, buf: &mut Buffer) {
        for cell in &mut buf.content {
            self.recolor(cell);
        }
    }

    fn recolor(self, cell: &mut Cell) {
        let is_reversed = cell.modifier.contains(Modifier::REVERSED);
        let Some(Shade { rgb, index, block }) = shade(cell.fg) else {
            // On a light background, several terminals draw dim text as plain black.
            if cell.fg == Color::Reset && cell.modifier.contains(Modifier::DIM) && !is_reversed {
                let gray = if self == Self::Rounded { Color::Reset } else { GRAY };
                cell.set_fg(gray).modifier.remove(Modifier::DIM);
            }
            return;
        };

        // No yellow is readable enough for a warning on white, so only its sign and frame have it.
        let is_warning = cell.fg == Color::Yellow;
        let is_word = cell.symbol().chars().all(|c| c.is_ascii() || c.is_alphabetic());
        let is_pale = is_warning || cell.fg == Color::Cyan;
        let is_unreadable =
            if self == Self::Rounded { is_word || is_pale } else { is_word && is_warning };
        if is_reversed || (is_warning && cell.symbol() == "!") {
            let block = if is_warning && self == Self::Rounded { PURE_YELLOW } else { block };
            cell.set_fg(BLACK).set_bg(Color::Indexed(block)).modifier = Modifier::empty();
        } else if is_unreadable {
            cell.set_fg(Color::Reset).modifier.remove(Modifier::DIM);
        } else if self != Self::Rounded {
            cell.fg = if self == Self::Rgb { Color::from_u32(rgb) } else { Color::Indexed(index) };
            cell.modifier.remove(Modifier::DIM);
        }
    }
}
