//! Renders a run as a looping SVG animation without scripts.
//!
//! Each row is a sprite strip of its distinct variants, which CSS steps through behind a one-row
//! viewport. Content that never changes is stored once. The still frame comes first on the strip, so
//! the image shows it when printed or with reduced motion.

use std::{collections::HashMap, fmt::Write};

use ratatui::buffer::Buffer;

use super::{
    CELL_HEIGHT, CELL_WIDTH, header,
    row::{Row, format_tenths},
    rows,
};
use crate::ui::export::{cast::Seconds, frames::Frame};

/// How long the final frame shows before the animation loops.
const END_PAUSE_MS: u64 = 4000;

/// The distinct contents of one row over time.
#[derive(Default)]
struct Strip {
    variants: Vec<Row>,
    indices: HashMap<Row, usize>,
    /// The time in milliseconds and the variant index of each change.
    changes: Vec<(u64, usize)>,
}

impl Strip {
    /// Returns the index of the row's variant, which is added if it is new.
    fn variant(&mut self, row: Row) -> usize {
        let next = self.variants.len();
        let variant = *self.indices.entry(row.clone()).or_insert(next);
        if variant == next {
            self.variants.push(row);
        }
        variant
    }

    fn push(&mut self, at_ms: u64, row: Row) {
        let variant = self.variant(row);
        if self.changes.last().is_none_or(|(_, last)| *last != variant) {
            self.changes.push((at_ms, variant));
        }
    }

    /// Renders the CSS keyframes, timed to a hundredth of a percent of `total_ms`.
    fn keyframes(&self, name: &str, total_ms: u64) -> String {
        let mut css = format!("@keyframes {name}{{");
        for (nth, (at_ms, variant)) in self.changes.iter().enumerate() {
            // Without a keyframe at 0%, each loop would begin with the still frame.
            let position = if nth == 0 { 0 } else { at_ms * 10_000 / total_ms.max(1) };
            let offset_px = u32::try_from(*variant).unwrap_or(0) * CELL_HEIGHT / 10;
            let _ = write!(
                css,
                "{}.{:02}%{{transform:translateY(-{offset_px}px)}}",
                position / 100,
                position % 100
            );
        }
        css + "}\n"
    }
}

/// A builder for an animated SVG.
pub struct Animation {
    strips: Vec<Strip>,
    still: Buffer,
    end_ms: u64,
}

impl Animation {
    /// `still` is shown wherever the animation does not play.
    pub fn new(still: Buffer) -> Self {
        let strip = |(_, cells)| {
            let mut strip = Strip::default();
            strip.variant(Row::from_cells(cells));
            strip
        };
        Self { strips: rows(&still).map(strip).collect(), still, end_ms: 0 }
    }

    pub fn push_frame(&mut self, frame: &Frame<'_>) {
        let mut previous_rows = frame.previous.into_iter().flat_map(rows);
        for (strip, row) in self.strips.iter_mut().zip(rows(frame.buffer)) {
            if previous_rows.next() != Some(row) {
                strip.push(frame.at_ms, Row::from_cells(row.1));
            }
        }
        self.end_ms = frame.at_ms;
    }

    /// Renders the animation. `loop_ms` stretches or compresses it to that length.
    pub fn finish(self, title: &str, loop_ms: Option<u64>) -> String {
        let mut svg = header(&self.still, title, &self.css(loop_ms));
        let width = format_tenths(u32::from(self.still.area.width) * CELL_WIDTH);
        let height = format_tenths(CELL_HEIGHT);

        for (y, strip) in (0..).zip(&self.strips) {
            if strip.variants.iter().all(Row::is_empty) {
                continue;
            }
            let top = format_tenths(y * CELL_HEIGHT);
            let _ = writeln!(
                svg,
                "<svg y=\"{top}\" width=\"{width}\" height=\"{height}\"><g id=\"q{y}\">"
            );
            for (index, variant) in (0..).zip(&strip.variants) {
                if !variant.is_empty() {
                    let offset = format_tenths(index * CELL_HEIGHT);
                    let _ = writeln!(svg, "<g transform=\"translate(0 {offset})\">{variant}</g>");
                }
            }
            svg.push_str("</g></svg>\n");
        }
        svg.push_str("</g>\n</svg>\n");
        svg
    }

    /// Renders the rules that animate each row with more than one variant.
    fn css(&self, loop_ms: Option<u64>) -> String {
        let total_ms = self.end_ms + END_PAUSE_MS;
        let seconds = Seconds(loop_ms.unwrap_or(total_ms));

        let mut css = String::new();
        for (y, strip) in self.strips.iter().enumerate().filter(|(_, s)| s.variants.len() > 1) {
            let _ = writeln!(css, "#q{y}{{animation:q{y} {seconds}s step-end infinite}}");
            css.push_str(&strip.keyframes(&format!("q{y}"), total_ms));
        }
        css + "@media(prefers-reduced-motion:reduce){.quorate g{animation:none!important}}\n"
    }
}
