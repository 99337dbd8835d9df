//! Draws one symbol with the built-in font, DejaVu Sans Mono.

use std::{collections::BTreeSet, io};

use ab_glyph::{Font as _, FontRef, GlyphId, point};
use ratatui::style::Modifier;

use super::{CELL_HEIGHT, CELL_WIDTH};
use crate::ui::export::braille;

/// From the top of a cell, in pixels.
const BASELINE: u16 = 23;
const UNDERLINE_ROW: usize = 26;
/// That of a braille dot, in pixels.
const DOT_RADIUS: f32 = 2.0;
const REPLACEMENT: char = '□';

pub(super) struct Font {
    regular: FontRef<'static>,
    bold: FontRef<'static>,
    /// The characters that were replaced so far.
    pub(super) missing: BTreeSet<char>,
}

impl Font {
    pub(super) fn new() -> io::Result<Self> {
        let load = |bytes| FontRef::try_from_slice(bytes).map_err(io::Error::other);
        let regular = load(dejavu::sans_mono::regular())?;
        let bold = load(dejavu::sans_mono::bold())?;
        Ok(Self { regular, bold, missing: BTreeSet::new() })
    }

    /// How much of each pixel of a cell the symbol covers, from 0 to 1, row by row.
    pub(super) fn coverage(&mut self, symbol: &str, modifier: Modifier) -> Vec<f32> {
        let mut pixels = vec![0.0; usize::from(CELL_WIDTH * CELL_HEIGHT)];
        if let Some(dots) = braille::dots(symbol) {
            dots.for_each(|center| draw_dot(center, &mut pixels));
            return pixels;
        }

        // The characters after the first are accents and the like, which share its cell.
        for (index, character) in symbol.chars().enumerate() {
            let bold = modifier.contains(Modifier::BOLD).then_some(&self.bold);
            let mut faces = bold.into_iter().chain([&self.regular]);
            if let Some(face) = faces.find(|face| face.glyph_id(character) != GlyphId(0)) {
                draw_glyph(face, character, &mut pixels);
            } else if index == 0 {
                self.missing.insert(character);
                draw_glyph(&self.regular, REPLACEMENT, &mut pixels);
            }
        }

        let underline = pixels.chunks_mut(CELL_WIDTH.into()).nth(UNDERLINE_ROW);
        if modifier.contains(Modifier::UNDERLINED)
            && let Some(row) = underline
        {
            row.fill(1.0);
        }
        pixels
    }
}

/// Clips the glyph to its cell. Lines and blocks reach beyond it, so they join without a seam.
fn draw_glyph(face: &FontRef<'_>, character: char, pixels: &mut [f32]) {
    let origin = point(0.0, BASELINE.into());
    let glyph = face.glyph_id(character).with_scale_and_position(f32::from(CELL_HEIGHT), origin);
    let Some(outline) = face.outline_glyph(glyph) else { return };
    let corner = outline.px_bounds().min;
    #[expect(clippy::cast_possible_truncation, reason = "the bounds are a few whole pixels")]
    let [left, top] = [corner.x, corner.y].map(|edge| edge as i32);

    let width = u32::from(CELL_WIDTH);
    outline.draw(|x, y, coverage| {
        if let Some(x) = x.checked_add_signed(left)
            && let Some(y) = y.checked_add_signed(top)
            && x < width
            && let Some(pixel) = pixels.get_mut((y * width + x) as usize)
        {
            *pixel = pixel.max(coverage.min(1.0));
        }
    });
}

fn draw_dot((quarters, eighths): (u8, u8), pixels: &mut [f32]) {
    let center_x = f32::from(CELL_WIDTH) * f32::from(quarters) / 4.0;
    let center_y = f32::from(CELL_HEIGHT) * f32::from(eighths) / 8.0;
    for (index, pixel) in (0_u16..).zip(pixels) {
        let x = f32::from(index % CELL_WIDTH) + 0.5;
        let y = f32::from(index / CELL_WIDTH) + 0.5;
        let distance = (x - center_x).hypot(y - center_y);
        *pixel = pixel.max((DOT_RADIUS + 0.5 - distance).min(1.0));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_character_becomes_a_box_and_an_accent_joins_its_letter() {
        let mut font = Font::new().unwrap();
        let mut draw = |symbol| font.coverage(symbol, Modifier::empty());
        assert_eq!(draw("李"), draw("□"));
        assert_ne!(draw("李"), draw(" "));
        assert_ne!(draw("e\u{301}"), draw("e"));
        assert_ne!(draw("⠁"), draw("⢀"));
        assert_eq!(font.missing, ['李'].into());
    }

    #[test]
    fn blocks_leave_no_seam_between_cells() {
        let block = Font::new().unwrap().coverage("█", Modifier::BOLD);
        assert!(block.iter().all(|coverage| *coverage > 0.95), "{block:?}");
    }
}
