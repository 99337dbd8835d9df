//! Exports a run as a self-contained HTML page that plays offline.
//!
//! The player comes from the `beecast-player` crate. The first frame is its poster, which shows
//! even without JavaScript. The transcript follows below.

use std::{fmt::Write, io};

use super::{cast, frames::RenderOptions, palette, svg, transcript};
use crate::{
    base::units::elapsed, logic::record::Record, runtime::history::run_log_reader::Chapter,
};

const TEMPLATE: &str = include_str!("../../../assets/export/page.html");

/// Renders the run as an HTML document. `on_progress` gets percentages.
///
/// # Errors
/// If the recording cannot be encoded.
pub fn page(
    events: &[Record],
    chapters: &[Chapter],
    options: &RenderOptions,
    mut on_progress: impl FnMut(u64),
) -> io::Result<String> {
    let title = svg::escape(&super::start_event(events).map_or_default(super::title));
    let mut poster = None;
    let mut list = String::new();
    let cast_text = cast::recording(events, chapters, options, |frame| {
        poster.get_or_insert_with(|| svg::still(frame.buffer, &title));
        list.extend(frame.chapters.iter().map(|chapter| chapter_button(chapter, frame.at_ms)));
        on_progress(frame.percent);
    })?;

    let values = [
        ("TITLE", title),
        ("COLOURS", color_variables()),
        ("FONT", (9000 / (6 * u32::from(options.columns).max(1))).min(19).to_string()),
        ("COLUMNS", options.columns.to_string()),
        ("PLAYER_CSS", beecast_player::PLAYER_CSS.to_owned()),
        ("PLAYER_JS", beecast_player::PLAYER_JS.to_owned()),
        ("POSTER", poster.unwrap_or_default()),
        ("CHAPTERS", list),
        ("TRANSCRIPT", transcript::html_fragment(events, chapters)),
        // Escape `<` so that the cast cannot close its enclosing element.
        ("CAST", cast_text.replace('<', "\\u003c")),
    ];
    Ok(fill_template(&values))
}

/// Replaces each `{{NAME}}` in a single pass, so that a value cannot introduce a placeholder.
fn fill_template(values: &[(&str, String)]) -> String {
    let mut page = String::new();
    let mut remaining = TEMPLATE;
    while let Some((before, after)) = remaining.split_once("{{") {
        page.push_str(before);
        let (name, rest) = after.split_once("}}").unwrap_or(("", after));
        let value = values.iter().find(|(key, _)| *key == name);
        page.push_str(value.map_or_default(|(_, value)| value.as_str()));
        remaining = rest;
    }
    page.push_str(remaining);
    page
}

/// Returns CSS variables that give the player the same palette as the SVG images.
fn color_variables() -> String {
    let mut css = format!("--sp-bg:{};--sp-fg:{};", palette::BACKGROUND, palette::FOREGROUND);
    for (nth, color) in palette::ANSI_COLORS.iter().enumerate() {
        let _ = write!(css, "--sp-c{nth}:{color};");
    }
    css
}

/// `at_ms` is the chapter's playback time.
fn chapter_button(chapter: &Chapter, at_ms: u64) -> String {
    format!(
        "<li><button type=\"button\" data-at=\"{}\"><span>{}</span> {}</button></li>\n",
        cast::Seconds(at_ms),
        elapsed(at_ms),
        svg::escape(&chapter.title)
    )
}
