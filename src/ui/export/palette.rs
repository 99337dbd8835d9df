//! The color palette for exported images and pages.
//!
//! The live screen leaves named colors to the user's terminal, but a file needs concrete values.
//! Every color except black has a contrast ratio of at least 4.5 against the background.

use ratatui::{
    buffer::Cell,
    style::{Color, Modifier},
};

pub(crate) const BACKGROUND: &str = "#171a20";
pub(crate) const FOREGROUND: &str = "#d7dce4";
/// The foreground with the dim attribute.
const DIM: &str = "#7c8594";
pub(crate) const ANSI_COLORS: [&str; 16] = [
    "#2a2f38", "#ec7a73", "#7fc77a", "#d9b650", "#7aa8e6", "#c48fdb", "#5fbfc6", "#d7dce4",
    "#8a93a1", "#f29a94", "#a4dd9f", "#ecd07f", "#a3c6f2", "#d9b3ea", "#8fd9de", "#ffffff",
];

/// Returns the colors of a cell's text and background; `None` stands for the default.
pub(crate) fn cell_colors(cell: &Cell) -> (Option<String>, Option<String>) {
    let mut fill = hex(cell.fg);
    let mut background = hex(cell.bg);
    if cell.modifier.contains(Modifier::DIM) {
        fill = Some(dim(fill.as_deref()));
    }
    if cell.modifier.contains(Modifier::REVERSED) {
        let text = fill.unwrap_or_else(|| FOREGROUND.to_owned());
        fill = Some(background.unwrap_or_else(|| BACKGROUND.to_owned()));
        background = Some(text);
    }
    (fill, background)
}

/// Splits `#rrggbb` into its channels.
pub(crate) fn channels(hex: &str) -> [u8; 3] {
    let value = u32::from_str_radix(hex.trim_start_matches('#'), 16).unwrap_or_default();
    let [_, channels @ ..] = value.to_be_bytes();
    channels
}

/// Returns the color that is `share` of `whole` parts of the way from `from` to `to`.
pub(crate) fn mix(mut from: [u8; 3], to: [u8; 3], share: u16, whole: u16) -> [u8; 3] {
    for (channel, other) in from.iter_mut().zip(to) {
        let sum = u16::from(*channel) * (whole - share) + u16::from(other) * share;
        *channel = u8::try_from(sum / whole).unwrap_or(u8::MAX);
    }
    from
}

/// Returns `color` as `#rrggbb`, or `None` for the terminal's default color.
fn hex(color: Color) -> Option<String> {
    let index = match color {
        Color::Reset => return None,
        Color::Rgb(r, g, b) => return Some(format!("#{r:02x}{g:02x}{b:02x}")),
        Color::Indexed(index) => index,
        Color::Black => 0,
        Color::Red => 1,
        Color::Green => 2,
        Color::Yellow => 3,
        Color::Blue => 4,
        Color::Magenta => 5,
        Color::Cyan => 6,
        Color::Gray => 7,
        Color::DarkGray => 8,
        Color::LightRed => 9,
        Color::LightGreen => 10,
        Color::LightYellow => 11,
        Color::LightBlue => 12,
        Color::LightMagenta => 13,
        Color::LightCyan => 14,
        Color::White => 15,
    };
    Some(indexed(index))
}

/// Returns a color with the dim attribute: two thirds of the way from the background.
fn dim(hex: Option<&str>) -> String {
    let Some(hex) = hex else { return DIM.to_owned() };
    let [r, g, b] = mix(channels(BACKGROUND), channels(hex), 2, 3);
    format!("#{r:02x}{g:02x}{b:02x}")
}

/// Looks up an xterm color: 16 ANSI colors, a 6×6×6 cube, then 24 grays.
fn indexed(index: u8) -> String {
    if let Some(ansi) = ANSI_COLORS.get(usize::from(index)) {
        return (*ansi).to_owned();
    }
    if index >= 232 {
        let gray = 8 + 10 * (index - 232);
        return format!("#{gray:02x}{gray:02x}{gray:02x}");
    }
    let step = |n: u8| if n == 0 { 0 } else { 55 + 40 * n };
    let n = index - 16;
    format!("#{:02x}{:02x}{:02x}", step(n / 36), step(n / 6 % 6), step(n % 6))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn luminance(hex: &str) -> f64 {
        let part = |index: usize| {
            let byte = u8::from_str_radix(&hex[index..index + 2], 16).unwrap();
            let c = f64::from(byte) / 255.0;
            if c <= 0.03928 { c / 12.92 } else { ((c + 0.055) / 1.055).powf(2.4) }
        };
        0.2126 * part(1) + 0.7152 * part(3) + 0.0722 * part(5)
    }

    #[test]
    fn every_color_contrasts_with_the_background() {
        for color in ANSI_COLORS.iter().skip(1).chain([&FOREGROUND, &DIM]) {
            let contrast = (luminance(color) + 0.05) / (luminance(BACKGROUND) + 0.05);
            assert!(contrast >= 4.5, "{color}: {contrast}");
        }
    }

    #[test]
    fn indexed_colors_match_xterm() {
        for (index, hex) in [(2, "#7fc77a"), (16, "#000000"), (208, "#ff8700"), (244, "#808080")] {
            assert_eq!(indexed(index), hex);
        }
    }
}
