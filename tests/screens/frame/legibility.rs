//! Every page can be read in full: at each designed size, for any cluster, without color, in ASCII.

use std::collections::BTreeSet;

use crossterm::event::KeyCode;
use quorate::ui::screen::{
    Appearance, Model, Msg, Overlay, PageId,
    kit::{keymap::Command, row_writer::OVERFLOW_NOTICE},
    update,
};
use ratatui::{
    buffer::{Buffer, Cell},
    style::Color,
};
use serde_json::Value;

use super::sizes::{all_pages, page_states};
use crate::{
    HEALTHY, NO_PACKAGES, TO_CERTIFICATES, draw, key, lab::drill::DRILL, model_at, play,
    replay::playback::replayed, run::progress::REPAIR, save_pictures, shared::sweep::sweep,
};

pub(crate) const SIZES: [(u16, u16); 3] = [(80, 24), (120, 40), (200, 50)];
const LONG_PREFIX: &str = "sv-production-etcd-frankfurt-";

pub(crate) fn with_long_names(log: &str) -> String {
    log.replace("icc-etcd-", LONG_PREFIX)
}

/// Turns the log of five members into one of `total`. Further members behave like the fifth.
pub(crate) fn with_members(log: &str, total: usize) -> String {
    fn copies(value: &Value, owner: &str, total: usize) -> Vec<Value> {
        let number = owner.strip_prefix("icc-etcd-").and_then(|number| number.parse().ok());
        let copy = |number: usize| {
            let text = value.to_string().replace("icc-etcd-5", &format!("icc-etcd-{number}"));
            let text = text.replace(".30.36", &format!(".30.{}", 31 + number));
            let text = text.replace("3085a2e022f4d9b4", &format!("3085a2e022f4d9b{}", number - 1));
            serde_json::from_str(&text).expect("JSON")
        };
        match number {
            Some(5) => (5..=total).map(copy).collect(),
            Some(number) if number > total => Vec::new(),
            _ => vec![value.clone()],
        }
    }
    fn resize_lists(value: &mut Value, total: usize) {
        match value {
            Value::Array(items) => {
                let each = |item: &Value| copies(item, item["name"].as_str().unwrap_or(""), total);
                *items = items.iter().flat_map(each).collect();
            }
            Value::Object(fields) => fields.values_mut().for_each(|v| resize_lists(v, total)),
            _ => {}
        }
    }
    let mut lines = Vec::new();
    for line in log.lines() {
        let mut record: Value = serde_json::from_str(line).expect("JSON");
        resize_lists(&mut record, total);
        let (event, seen) = (&record["event"], &record["event"]["what"]);
        let owner =
            [&event["node"], &seen["node"], &seen["from"]].into_iter().find_map(Value::as_str);
        for mut copy in copies(&record, owner.unwrap_or(""), total) {
            if let Some(members) = copy.pointer_mut("/event/what/knows") {
                members.clone_from(&seen["knows"]);
            }
            lines.push(copy.to_string());
        }
    }
    lines.join("\n")
}

/// Each page's states, and the stages of a run for other cluster sizes and long names.
pub(crate) fn states() -> Vec<(String, Model)> {
    let mut states = Vec::new();
    for page in all_pages() {
        let numbered = page_states(page).into_iter().enumerate();
        states.extend(numbered.map(|(index, model)| (format!("{page}-{index}"), model)));
    }
    for total in [1, 3, 5, 7] {
        let short = with_members(HEALTHY, total);
        for (names, log) in [("long", with_long_names(&short)), ("short", short)] {
            for ms in [100, 500, 3000, 7100, u64::MAX] {
                states.push((format!("{total}-{names}-{ms}"), model_at(&log, ms)));
            }
            states.push((format!("{total}-{names}-guided"), play(&log, TO_CERTIFICATES, 500)));
            let mut drill = model_at(&log, u64::MAX);
            drill.page = PageId::Drill;
            states.push((format!("{total}-{names}-drill"), drill));
        }
        let live = with_long_names(&with_members(NO_PACKAGES, total));
        states.push((format!("{total}-live"), model_at(&live, 500)));
    }
    for (name, log, ms) in [("repair", REPAIR, 6000), ("drill", DRILL, 12_000)] {
        states.push((format!("long-{name}"), replayed(with_long_names(log).leak(), ms)));
    }
    states
}

pub(crate) fn frame(model: &mut Model, (width, height): (u16, u16)) -> Buffer {
    update(model, Msg::Resized(width, height));
    draw(model, width, height).backend().buffer().clone()
}

pub(crate) fn text(frame: &Buffer) -> String {
    let rows = frame.content.chunks(frame.area.width.into());
    rows.map(|row| row.iter().map(Cell::symbol).chain(["\n"]).collect::<String>()).collect()
}

const OVERLAYS: [(Command, Overlay); 5] = [
    (Command::Why, Overlay::Why),
    (Command::Log, Overlay::Log),
    (Command::Script, Overlay::Script),
    (Command::Diffs, Overlay::Diffs),
    (Command::Checks, Overlay::Checks),
];

/// Everything that the page's keys open, page by page.
pub(crate) fn overlay_text(model: &mut Model, size: (u16, u16)) -> String {
    let mut all = String::new();
    for (command, overlay) in OVERLAYS {
        if model.accepts(command) {
            model.overlay = Some(overlay);
            for _ in 0..6 {
                all += &text(&frame(model, size));
                key(model, KeyCode::PageDown);
            }
            (model.overlay, model.scroll) = Default::default();
        }
    }
    all
}

/// The beginnings of the words that end in `…`, except for those that `elsewhere` has in full.
fn cut_words(screen: &str, elsewhere: impl FnOnce() -> String) -> Vec<String> {
    let words = screen.split([' ', '\n', '│']).filter_map(|word| word.strip_suffix('…'));
    // Alone or after the marks of other steps, `…` is the mark of a step that waits.
    let is_text = |word: &&str| !word.trim_matches('✓').is_empty();
    let mut cut: Vec<_> = words.filter(is_text).map(str::to_owned).collect();
    // A cut can also fall between two words, at the end of a row.
    let rows = screen.lines().flat_map(|row| row.split('│'));
    let ends = rows.filter_map(|row| row.strip_suffix(" … ")?.trim().rsplit("  ").next());
    cut.extend(ends.map(|end| format!("{end} ")));
    if !cut.is_empty() {
        let elsewhere = elsewhere();
        cut.retain(|start| !elsewhere.split(start).skip(1).any(|rest| !rest.starts_with('…')));
    }
    cut
}

#[test]
fn no_text_is_cut_off_without_a_way_to_read_it() {
    let mut problems = Vec::new();
    for (name, mut model) in states() {
        save_pictures(&format!("sweep-{name}"), &model);
        for size in SIZES {
            let screen = text(&frame(&mut model, size));
            let cut = cut_words(&screen, || overlay_text(&mut model, size));
            if !cut.is_empty() || screen.contains(OVERFLOW_NOTICE) {
                problems.push(format!("{name} at {size:?}: {cut:?}\n{screen}"));
            }
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[test]
fn the_search_for_cut_words_finds_them() {
    let screen = "│ ✓ q stops saf…  … running │\n│ it is in prog… │\n│ and so … │";
    assert_eq!(cut_words(screen, || "in progress, saf…".to_owned()), ["saf", "and so "]);
}

#[test]
fn every_member_can_be_told_from_the_others() {
    for total in [1, 3, 5, 7] {
        let log = with_long_names(&with_members(HEALTHY, total));
        for mut model in [100, 3000].map(|ms| model_at(&log, ms)) {
            for size in SIZES {
                let screen = text(&frame(&mut model, size));
                let is_shown = |number| screen.contains(&format!("frankfurt-{number} │"));
                assert!((1..=total).all(is_shown), "{screen}");
            }
        }
    }
}

#[test]
fn no_color_and_ascii_lose_no_information() {
    let words = |screen: &str| -> BTreeSet<String> {
        // The list that replaces the picture leaves out the prefix that all names share.
        let screen = screen.replace(LONG_PREFIX, "");
        screen.split(|c: char| !c.is_ascii_alphanumeric()).map(str::to_owned).collect()
    };
    for (name, mut model) in sweep(states()) {
        for size in SIZES {
            model.appearance = Appearance::default();
            let full = frame(&mut model, size);
            model.appearance.color = false;
            let plain = frame(&mut model, size);
            for (colored, cell) in full.content.iter().zip(&plain.content) {
                assert_eq!(
                    (cell.fg, cell.bg, colored.bg),
                    (Color::Reset, Color::Reset, Color::Reset)
                );
                assert_eq!(
                    (cell.symbol(), cell.modifier),
                    (colored.symbol(), colored.modifier),
                    "{name}"
                );
            }
            model.appearance.ascii = true;
            let (full, ascii) = (text(&full), text(&frame(&mut model, size)));
            let lost: Vec<_> = words(&full).difference(&words(&ascii)).cloned().collect();
            assert!(ascii.is_ascii() && lost.is_empty(), "{name} lost {lost:?}\n{full}{ascii}");
            // A symbol without a replacement becomes a question mark.
            let is_unmapped = |(original, shown): (char, char)| shown == '?' && original > '\u{7f}';
            let has_picture = full.contains("╭ Cluster ");
            assert!(
                has_picture || !full.chars().zip(ascii.chars()).any(is_unmapped),
                "{name}\n{ascii}"
            );
        }
    }
}

#[test]
fn every_overlay_stops_at_its_last_page_and_scrolls_back_at_once() {
    let mut scrolled = BTreeSet::new();
    for mut model in all_pages().flat_map(page_states) {
        for (command, overlay) in OVERLAYS
            .into_iter()
            .chain([(Command::Help, Overlay::Help), (Command::Table, Overlay::Table)])
        {
            (model.overlay, model.scroll) = Default::default();
            if !model.accepts(command) || model.typing() || model.shell_has_focus() {
                continue;
            }
            model.overlay = Some(overlay);
            let (onward, back) = match overlay {
                Overlay::Log => (KeyCode::PageUp, KeyCode::PageDown),
                _ => (KeyCode::PageDown, KeyCode::PageUp),
            };
            let first = frame(&mut model, (60, 16));
            let mut last = first.clone();
            // The final round presses on beyond the end.
            for _ in 0..25 {
                (0..20).for_each(|_| key(&mut model, onward));
                if std::mem::replace(&mut last, frame(&mut model, (60, 16))) == last {
                    break;
                }
            }
            key(&mut model, back);
            if last != first {
                assert_ne!(frame(&mut model, (60, 16)), last, "{:?} {overlay:?}", model.page);
                assert!(!text(&last).contains("PgDn: more"), "{}", text(&last));
                scrolled.insert(format!("{overlay:?}"));
            }
        }
    }
    assert_eq!(
        Vec::from_iter(scrolled),
        ["Checks", "Diffs", "Help", "Log", "Script", "Table", "Why"]
    );
}
