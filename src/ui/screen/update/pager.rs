//! The keys of less(1), for logs, diffs, the help and every other overlay.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use crate::{
    logic::script::Step,
    ui::screen::{
        Model, Overlay,
        kit::{
            Command, Field,
            field::typed_char,
            scroll::{Direction, Scroll},
        },
    },
};

/// Handles the keys that only an overlay has. Returns `false` for any other key.
pub(super) fn on_key(model: &mut Model, key: &KeyEvent) -> bool {
    if let Some(ch) = typed_char(key) {
        return on_char(model, ch);
    }
    let page = model.scroll.page_rows();
    match (key.code, key.modifiers) {
        (KeyCode::Char('f'), KeyModifiers::CONTROL) => scroll(model, Direction::Down, page),
        (KeyCode::Char('b'), KeyModifiers::CONTROL) => scroll(model, Direction::Up, page),
        (KeyCode::Char('d'), KeyModifiers::CONTROL) => scroll(model, Direction::Down, page / 2),
        (KeyCode::Char('u'), KeyModifiers::CONTROL) => scroll(model, Direction::Up, page / 2),
        _ => return false,
    }
    true
}

pub(super) fn on_char(model: &mut Model, ch: char) -> bool {
    let page = model.scroll.page_rows();
    match ch {
        ' ' if model.accepts(Command::Play) => return false,
        ' ' | 'f' => scroll(model, Direction::Down, page),
        'b' => scroll(model, Direction::Up, page),
        'd' => scroll(model, Direction::Down, page / 2),
        'u' => scroll(model, Direction::Up, page / 2),
        'g' | '<' => scroll(model, Direction::Up, usize::MAX),
        'G' | '>' => scroll(model, Direction::Down, usize::MAX),
        '/' => model.scroll.prompt = Some(Field::default()),
        '?' if model.overlay == Some(Overlay::Log) => model.scroll.prompt = Some(Field::default()),
        'n' if !model.scroll.pattern().is_empty() => find(model, Direction::Down),
        'N' if !model.scroll.pattern().is_empty() => find(model, Direction::Up),
        'q' | 'Q' => model.overlay = None,
        _ => return false,
    }
    true
}

/// Returns `false` if the overlay leaves `command` to the page.
pub(super) fn on_command(model: &mut Model, command: Command) -> bool {
    if let Some(prompt) = model.scroll.prompt.take() {
        if command == Command::Enter {
            model.scroll.set_pattern(prompt.text());
            find(model, Direction::Down);
        }
        return true;
    }

    let page = model.scroll.page_rows();
    match command {
        Command::Back | Command::Enter | Command::Quit => model.overlay = None,
        Command::Up => scroll(model, Direction::Up, 1),
        Command::Down => scroll(model, Direction::Down, 1),
        Command::PageUp => scroll(model, Direction::Up, page),
        Command::PageDown => scroll(model, Direction::Down, page),
        Command::First => scroll(model, Direction::Up, usize::MAX),
        Command::Last => scroll(model, Direction::Down, usize::MAX),
        Command::Left | Command::Right if model.overlay == Some(Overlay::Why) => {
            let Some(current) = model.lesson() else { return false };
            let index =
                Step::BOOTSTRAP.iter().position(|step| *step == current).unwrap_or_default();
            let to = if command == Command::Left { index.saturating_sub(1) } else { index + 1 };
            model.picked_lesson = Step::BOOTSTRAP.get(to).copied().or(Some(current));
            model.scroll = Scroll::default();
        }
        Command::Left => model.select_previous_node(),
        Command::Right => model.select_next_node(),
        _ => return false,
    }
    true
}

fn scroll(model: &mut Model, direction: Direction, rows: usize) {
    // The log opens at its end, and all other overlays at their start.
    if (direction == Direction::Up) == (model.overlay == Some(Overlay::Log)) {
        model.scroll.scroll_away(rows);
    } else {
        model.scroll.scroll_back(rows);
    }
}

fn find(model: &mut Model, direction: Direction) {
    // A log is searched from its newest line backward.
    let direction = match (model.overlay, direction) {
        (Some(Overlay::Log), Direction::Down) => Direction::Up,
        (Some(Overlay::Log), Direction::Up) => Direction::Down,
        _ => direction,
    };
    let pattern = model.scroll.pattern().to_owned();
    if pattern.is_empty() {
        return;
    }
    model.notice = Some(if model.scroll.find(direction) {
        "Press n for the next match, and N for the previous one.".to_owned()
    } else {
        format!("No line contains \"{pattern}\".")
    });
}
