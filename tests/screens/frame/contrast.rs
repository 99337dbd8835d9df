//! Every page is readable in the default colors of common terminals. Contrast is WCAG's ratio.

use std::collections::BTreeSet;

use quorate::ui::{plain::lines::Paint, terminal::colors::Depth};
use ratatui::{
    buffer::Cell,
    style::{Color, Modifier},
};

use super::sizes::{all_pages, page_states};
use crate::draw;

/// The color of text, and the background. GNU screen has those of its terminal, without RGB.
const TERMINALS: [(&str, u32, u32); 6] = [
    ("xterm", 0x00_00_00, 0xff_ff_ff),
    ("PuTTY", 0xbb_bb_bb, 0x00_00_00),
    ("GNOME Terminal", 0x17_14_21, 0xff_ff_ff),
    ("GNOME Terminal, dark", 0xd0_cf_cc, 0x17_14_21),
    ("GNOME Terminal on Ubuntu", 0xff_ff_ff, 0x30_0a_24),
    ("Solarized Dark", 0x83_94_96, 0x00_2b_36),
];

/// `None` for one of the 16 colors that each terminal defines in its own way.
fn luminance(color: Color, default: u32) -> Option<f64> {
    let channels = match color {
        Color::Reset => return luminance(Color::from_u32(default), default),
        Color::Rgb(red, green, blue) => [red, green, blue],
        Color::Indexed(gray @ 232..) => [8 + 10 * (gray - 232); 3],
        Color::Indexed(cube @ 16..) => [36, 6, 1]
            .map(|weight| [0, 95, 135, 175, 215, 255][usize::from((cube - 16) / weight % 6)]),
        _ => return None,
    };
    let [red, green, blue] = channels.map(|channel| {
        let value = f64::from(channel) / 255.0;
        if value <= 0.04045 { value / 12.92 } else { ((value + 0.055) / 1.055).powf(2.4) }
    });
    Some(0.2126 * red + 0.7152 * green + 0.0722 * blue)
}

/// `None` if the terminal decides: it has its own shades for dim text, and for bold, reversed text.
fn contrast(cell: &Cell, text: u32, background: u32) -> Option<f64> {
    if cell.modifier.contains(Modifier::DIM)
        || cell.modifier.contains(Modifier::BOLD | Modifier::REVERSED)
    {
        return None;
    }
    let (text, background) = (luminance(cell.fg, text)?, luminance(cell.bg, background)?);
    Some((text.max(background) + 0.05) / (text.min(background) + 0.05))
}

/// The selection, badges and warnings need more than other text.
fn minimum(drawn: &Cell) -> f64 {
    let is_warning = drawn.fg == Color::Yellow && drawn.symbol().is_ascii();
    if is_warning || drawn.modifier.contains(Modifier::REVERSED) { 4.5 } else { 3.0 }
}

#[test]
fn the_headline_of_a_fault_has_the_terminals_own_text_color() {
    let screen = draw(&crate::model_at(crate::NO_PACKAGES, u64::MAX), 80, 24);
    let mut rows = screen.backend().buffer().content.chunks(80).skip(2);
    let headline = rows.find(|row| row[1].symbol() == "✗").expect("a headline");
    assert_eq!(headline[1].fg, Color::Red);
    assert!(headline[2..].iter().all(|cell| cell.fg == Color::Reset));
}

#[test]
fn plain_output_colors_only_a_warnings_sign() {
    assert_eq!(Paint(true).warning("! slow"), "\x1b[30;43m!\x1b[0m\x1b[1m slow\x1b[0m");
    assert_eq!(Paint(false).warning("! slow"), "! slow");
}

#[test]
fn all_text_has_enough_contrast_on_light_and_dark_backgrounds() {
    let mut faults = BTreeSet::new();
    for model in all_pages().flat_map(page_states) {
        let drawn = draw(&model, 120, 40).backend().buffer().clone();
        let mut rounded = drawn.clone();
        Depth::Rounded.make_readable(&mut rounded);
        for (drawn, shown) in drawn.content.iter().zip(&rounded.content) {
            let is_letter = drawn.symbol().contains(char::is_alphanumeric)
                && !matches!(drawn.fg, Color::Indexed(_));
            assert!(
                !is_letter || shown.fg == Color::Reset || shown.bg != Color::Reset,
                "in GNU screen: {shown:?}"
            );
        }

        for depth in [Depth::Indexed, Depth::Rgb] {
            let mut shown = drawn.clone();
            depth.make_readable(&mut shown);

            // Only the programs in a node's shell draw with indexed colors.
            let is_own_text =
                |cell: &Cell| cell.symbol() != " " && !matches!(cell.fg, Color::Indexed(_));
            let cells = drawn.content.iter().zip(&shown.content);
            for (drawn, shown) in cells.filter(|(drawn, _)| is_own_text(drawn)) {
                for (name, text, background) in TERMINALS {
                    let contrast = contrast(shown, text, background);
                    if contrast < Some(minimum(drawn)) {
                        faults.insert(format!(
                            "{name}, {:?}: {contrast:.1?} for {:?}",
                            model.page,
                            shown.style()
                        ));
                    }
                }
            }
        }
    }
    assert!(faults.is_empty(), "{faults:#?}");
}
