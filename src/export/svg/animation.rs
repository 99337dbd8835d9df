//! Renders a run as a looping SVG animation without scripts.
//!
//! Each row is a sprite strip of its distinct variants, which CSS steps through behind a one-row
//! viewport. Content that never changes is stored once. The final variant comes first on the strip,
//! so the image shows the end of the run when printed or with reduced motion.

use std::{collections::HashMap, fmt::Write};

use ratatui::buffer::Buffer;

use super::{
    CELL_HEIGHT, CELL_WIDTH, header,
    row::{Row, format_tenths},
    rows,
};

/// How long the final frame shows before the animation loops.
const END_PAUSE_MS: u64 = 6000;

/// The distinct contents of one row over time.
#[derive(Default)]
struct Strip {
    variants: Vec<Row>,
    indices: HashMap<Row, usize>,
    /// The time in milliseconds and the variant index of each change.
    changes: Vec<(u64, usize)>,
}

impl Strip {
    fn push(&mut self, at_ms: u64, row: Row) {
        let next = self.variants.len();
        let variant = *self.indices.entry(row.clone()).or_insert(next);
        if variant == next {
            self.variants.push(row);
        }
        if self.changes.last().is_none_or(|(_, last)| *last != variant) {
            self.changes.push((at_ms, variant));
        }
    }

    /// Swaps the final variant with the first, which shows when animation is off.
    fn move_final_to_front(&mut self) {
        let Some((_, last)) = self.changes.last().copied() else { return };
        self.variants.swap(0, last);
        for (_, variant) in &mut self.changes {
            *variant = match *variant {
                0 => last,
                variant if variant == last => 0,
                variant => variant,
            };
        }
    }

    /// Renders the CSS keyframes, timed to a hundredth of a percent of `total_ms`.
    fn keyframes(&self, name: &str, total_ms: u64) -> String {
        let mut css = format!("@keyframes {name}{{");
        for (at_ms, variant) in &self.changes {
            let position = at_ms * 10_000 / total_ms.max(1);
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
#[derive(Default)]
pub struct Animation {
    strips: Vec<Strip>,
    last: Option<Buffer>,
    end_ms: u64,
}

impl Animation {
    pub fn push_frame(&mut self, at_ms: u64, buffer: &Buffer) {
        self.strips.resize_with(usize::from(buffer.area.height), Strip::default);
        for (strip, (_, cells)) in self.strips.iter_mut().zip(rows(buffer)) {
            strip.push(at_ms, Row::from_cells(cells));
        }
        self.last = Some(buffer.clone());
        self.end_ms = at_ms;
    }

    /// Renders the animation. Returns an empty string if there are no frames.
    #[must_use]
    pub fn finish(mut self, title: &str) -> String {
        let Some(last) = self.last else { return String::new() };
        let total_ms = self.end_ms + END_PAUSE_MS;
        self.strips.iter_mut().for_each(Strip::move_final_to_front);
        let mut css = String::new();
        for (y, strip) in self.strips.iter().enumerate().filter(|(_, s)| s.changes.len() > 1) {
            let seconds = crate::export::cast::Seconds(total_ms);
            let _ = writeln!(css, "#q{y}{{animation:q{y} {seconds}s step-end infinite}}");
            css.push_str(&strip.keyframes(&format!("q{y}"), total_ms));
        }
        css.push_str(
            "@media(prefers-reduced-motion:reduce){.quorate g{animation:none!important}}\n",
        );
        let mut svg = header(&last, title, &css);
        let width = format_tenths(u32::from(last.area.width) * CELL_WIDTH);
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
}
