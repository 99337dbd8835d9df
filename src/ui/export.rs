//! Exports a run as a recording, web page, image, transcript or report.
//!
//! Pure: the same events always produce the same bytes. [`crate::ui::screen`] draws the frames, so a
//! recording shows exactly what was on the screen.

pub mod anonymous;
mod braille;
mod canvas;
pub mod cast;
mod footer;
pub mod frames;
pub mod gif;
pub mod html;
mod markdown;
mod palette;
pub mod png;
pub mod raster;
pub mod report;
mod run_record;
pub mod svg;
pub mod transcript;

use crate::logic::record::{Event, Record, RunStarted};

/// Returns the title of an exported file: the cluster's name and size, and the date.
pub fn title(started: &RunStarted) -> String {
    let day = started.at.get(..10).unwrap_or_default();
    format!("quorate: {}, {} members, {day}", started.cluster, started.members.len())
}

/// Returns the run's start event, if the log has one.
pub fn start_event(events: &[Record]) -> Option<&RunStarted> {
    events.iter().find_map(|record| match &record.event {
        Event::RunStarted(started) => Some(&**started),
        _ => None,
    })
}
