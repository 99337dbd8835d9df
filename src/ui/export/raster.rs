//! Draws frames as pixels with at most 256 colors, for PNG and GIF.

mod font;

use std::{
    collections::{BTreeSet, HashMap},
    io,
};

use ratatui::{
    buffer::{Buffer, Cell},
    layout::{Position, Rect},
};

use self::font::Font;
use super::palette;

// In pixels. With the margins, 80×24 cells make a slide of 1280×720.
const CELL_WIDTH: u16 = 15;
const CELL_HEIGHT: u16 = 29;
const MARGIN: Position = Position::new(40, 12);
/// The steps from the background to the text's color. More look the same, and compress worse.
const SHADES: u16 = 7;

/// The color index of a pixel that stays as it was in the previous frame.
pub(super) const UNCHANGED: u8 = 0;
const BACKGROUND: u8 = 1;

/// An encoded image.
#[derive(Debug)]
pub struct Image {
    pub bytes: Vec<u8>,
    /// The characters that the font lacks. Each is drawn as a box.
    pub missing: BTreeSet<char>,
}

/// A part of an image.
pub(super) struct Patch {
    /// In pixels.
    pub(super) area: Rect,
    /// Color indices, row by row.
    pub(super) pixels: Vec<u8>,
}

/// Collects one color table for all the frames that it draws.
pub(super) struct Rasterizer {
    font: Font,
    colors: Vec<[u8; 3]>,
    /// The pixels of each cell that was drawn before.
    tiles: HashMap<Cell, Vec<u8>>,
}

impl Rasterizer {
    pub(super) fn new() -> io::Result<Self> {
        let colors = vec![palette::channels(palette::BACKGROUND); 2];
        Ok(Self { font: Font::new()?, colors, tiles: HashMap::new() })
    }

    pub(super) fn draw(&mut self, buffer: &Buffer) -> Patch {
        // Video encoders need even sizes.
        let width = (buffer.area.width * CELL_WIDTH + 2 * MARGIN.x).next_multiple_of(2);
        let height = (buffer.area.height * CELL_HEIGHT + 2 * MARGIN.y).next_multiple_of(2);
        let cells = buffer.area.positions().zip(&buffer.content);
        self.draw_cells(Rect::new(0, 0, width, height), BACKGROUND, cells)
    }

    /// Draws only the cells that differ. The patch is never empty.
    pub(super) fn draw_changes(&mut self, previous: &Buffer, next: &Buffer) -> Patch {
        let cells = next.area.positions().zip(&next.content).zip(&previous.content);
        let changed: Vec<_> =
            cells.filter(|((_, new), old)| new != old).map(|(new, _)| new).collect();
        let area = changed.iter().map(|(position, _)| cell_area(*position)).reduce(Rect::union);
        self.draw_cells(area.unwrap_or(Rect::new(0, 0, 1, 1)), UNCHANGED, changed.into_iter())
    }

    /// Red, green and blue for each color index.
    pub(super) fn color_table(&self) -> &[u8] {
        self.colors.as_flattened()
    }

    pub(super) fn finish(self, bytes: Vec<u8>) -> Image {
        Image { bytes, missing: self.font.missing }
    }

    fn draw_cells<'a>(
        &mut self,
        area: Rect,
        fill: u8,
        cells: impl Iterator<Item = (Position, &'a Cell)>,
    ) -> Patch {
        let width = usize::from(area.width);
        let mut pixels = vec![fill; width * usize::from(area.height)];
        for (position, cell) in cells {
            let Rect { x, y, .. } = cell_area(position);
            let mut start = usize::from(y - area.y) * width + usize::from(x - area.x);
            for row in self.tile(cell).chunks(CELL_WIDTH.into()) {
                if let Some(target) = pixels.get_mut(start..start + row.len()) {
                    target.copy_from_slice(row);
                }
                start += width;
            }
        }
        Patch { area, pixels }
    }

    fn tile(&mut self, cell: &Cell) -> &[u8] {
        self.tiles.entry(cell.clone()).or_insert_with(|| {
            let (text, background) = palette::cell_colors(cell);
            let text = palette::channels(text.as_deref().unwrap_or(palette::FOREGROUND));
            let background =
                palette::channels(background.as_deref().unwrap_or(palette::BACKGROUND));
            let shades = (0..=SHADES).map(|shade| palette::mix(background, text, shade, SHADES));
            let shades: Vec<_> = shades.map(|color| color_index(&mut self.colors, color)).collect();
            #[expect(
                clippy::cast_possible_truncation,
                clippy::cast_sign_loss,
                reason = "0 to `SHADES`"
            )]
            let shade = |coverage: f32| shades.get((coverage * f32::from(SHADES)).round() as usize);
            let coverage = self.font.coverage(cell.symbol(), cell.modifier).into_iter();
            coverage.map(|coverage| shade(coverage).copied().unwrap_or(BACKGROUND)).collect()
        })
    }
}

fn cell_area(Position { x, y }: Position) -> Rect {
    Rect::new(MARGIN.x + x * CELL_WIDTH, MARGIN.y + y * CELL_HEIGHT, CELL_WIDTH, CELL_HEIGHT)
}

/// Adds a new color to the table. Once that is full, the closest one has to do.
fn color_index(colors: &mut Vec<[u8; 3]>, color: [u8; 3]) -> u8 {
    if u8::try_from(colors.len()).is_ok() && !colors.contains(&color) {
        colors.push(color);
    }
    let distance = |entry: &[u8; 3]| -> u32 {
        entry
            .iter()
            .zip(color)
            .map(|(channel, other)| u32::from(channel.abs_diff(other)).pow(2))
            .sum()
    };
    let opaque = (0..=u8::MAX).zip(colors.iter()).filter(|(index, _)| *index != UNCHANGED);
    opaque.min_by_key(|(_, entry)| distance(entry)).map_or(BACKGROUND, |(index, _)| index)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_full_color_table_gives_the_closest_color() {
        let mut colors: Vec<_> = (0..=u8::MAX).map(|gray| [gray; 3]).collect();
        assert_eq!((color_index(&mut colors, [99, 100, 101]), colors.len()), (100, 256));
        assert_ne!(color_index(&mut colors, [0; 3]), UNCHANGED);
    }
}
