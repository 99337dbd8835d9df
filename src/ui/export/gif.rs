//! Exports a run as a looping GIF. After the first frame, only changed cells are stored.
//!
//! Text has few colors, so one exact color table serves all frames.

use std::io;

use gif::{DisposalMethod, Encoder, Repeat};
use ratatui::buffer::Buffer;

use super::{
    frames::{RenderOptions, render_frames},
    raster::{Image, Patch, Rasterizer, UNCHANGED},
};
use crate::{logic::record::Record, runtime::history::chapters::Chapter};

/// Ten frames per second are enough for typing.
const FRAME_INTERVAL_MS: u64 = 100;
/// The unit of a frame's delay.
const TICK_MS: u64 = 10;
/// Browsers show a frame with a shorter delay for ten ticks.
const MIN_DELAY_TICKS: u64 = 2;
/// How long the final frame shows, at least, before the animation loops.
const END_PAUSE_TICKS: u64 = 300;

/// Returns the GIF, and its duration in milliseconds. `on_progress` gets percentages.
///
/// # Errors
/// If the image cannot be encoded.
pub fn animation(
    events: &[Record],
    chapters: &[Chapter],
    options: &RenderOptions,
    mut on_progress: impl FnMut(u64),
) -> io::Result<(Image, u64)> {
    let options = RenderOptions { frame_interval_ms: FRAME_INTERVAL_MS, ..options.clone() };
    let mut film =
        Film { rasterizer: Rasterizer::new()?, frames: Vec::new(), shown: None, ticks: 0 };

    // A frame's delay is known only once the next one differs.
    let mut pending = None::<Buffer>;
    let mut now = 0;
    render_frames(events, chapters, &options, |frame| {
        now = frame.at_ms / TICK_MS;
        let previous =
            pending.replace(frame.buffer.clone()).filter(|buffer| buffer != frame.buffer);
        if now >= film.ticks + MIN_DELAY_TICKS
            && let Some(previous) = previous
        {
            film.show_until(previous, now);
        }
        on_progress(frame.percent);
        Ok::<(), io::Error>(())
    })?;

    let last = pending.ok_or_else(|| io::Error::other("the recording has no frames"))?;
    let end = now.max(film.ticks + END_PAUSE_TICKS);
    // Some players ignore the last frame's delay, so a short copy follows it.
    film.show_until(last.clone(), end - MIN_DELAY_TICKS);
    film.show_until(last, end);
    Ok((film.encode().map_err(io::Error::other)?, end * TICK_MS))
}

/// Compressed frames. They wait for the color table, which comes first in the file.
struct Film {
    rasterizer: Rasterizer,
    frames: Vec<gif::Frame<'static>>,
    shown: Option<Buffer>,
    /// The duration so far.
    ticks: u64,
}

impl Film {
    fn show_until(&mut self, buffer: Buffer, ticks: u64) {
        let Patch { area, pixels } = match &self.shown {
            Some(shown) => self.rasterizer.draw_changes(shown, &buffer),
            None => self.rasterizer.draw(&buffer),
        };
        let mut frame = gif::Frame {
            delay: u16::try_from(ticks - self.ticks).unwrap_or(u16::MAX),
            dispose: DisposalMethod::Keep,
            transparent: Some(UNCHANGED),
            left: area.x,
            top: area.y,
            width: area.width,
            height: area.height,
            buffer: pixels.into(),
            ..gif::Frame::default()
        };
        frame.make_lzw_pre_encoded();
        // The encoder reserves room for a far worse compression.
        frame.buffer.to_mut().shrink_to_fit();

        self.frames.push(frame);
        self.shown = Some(buffer);
        self.ticks = ticks;
    }

    fn encode(self) -> Result<Image, gif::EncodingError> {
        let (width, height) =
            self.frames.first().map_or((0, 0), |frame| (frame.width, frame.height));
        let mut encoder = Encoder::new(Vec::new(), width, height, self.rasterizer.color_table())?;
        encoder.set_repeat(Repeat::Infinite)?;
        for frame in &self.frames {
            encoder.write_lzw_pre_encoded_frame(frame)?;
        }
        Ok(self.rasterizer.finish(encoder.into_inner()?))
    }
}
