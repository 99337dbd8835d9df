//! A live run, its replay and its export must render the same state identically.

use std::time::Duration;

use crossterm::event::KeyCode::{self, Char, Enter, Esc, F, Right};
use quorate::{
    logic::{
        record::{Event, Record},
        run_view::RunView,
    },
    ui::{
        export::frames::{RenderOptions, render_still},
        screen::{
            Capabilities, Effect, Model, Msg, PageId, RunCommand, RunMode, open_replay,
            replay::State, update,
        },
    },
};

use super::playback::BY_HAND;
use crate::{AGREES, FOREIGN_DATA, HEALTHY, NO_PACKAGES, lab::drill::DRILL};

const SIZES: [(u16, u16); 2] = [(80, 24), (120, 40)];

/// Renders the rows of a window, including each cell's style.
fn rows(model: &Model, (columns, rows): (u16, u16)) -> Vec<String> {
    cells(crate::draw(model, columns, rows).backend().buffer())
}

fn cells(buffer: &ratatui::buffer::Buffer) -> Vec<String> {
    let row = |cells: &[ratatui::buffer::Cell]| {
        let looks = |c: &ratatui::buffer::Cell| format!("{}{:?}{:?}", c.symbol(), c.fg, c.modifier);
        cells.iter().map(looks).collect()
    };
    buffer.content.chunks(buffer.area.width.into()).map(row).collect()
}

/// The screen of a live run, and the log recorded from it.
struct LiveRun {
    model: Model,
    written: Vec<Record>,
}

impl LiveRun {
    fn new(window: (u16, u16)) -> Self {
        let mut model = Model::default();
        update(&mut model, Msg::Resized(window.0, window.1));
        Self { model, written: Vec::new() }
    }

    fn apply(&mut self, record: Record) {
        if let Event::RunStarted(started) = &record.event {
            self.model.capabilities = Capabilities::for_intent(started.intent);
            let practice = started.practice;
            self.model.mode = if practice { RunMode::Practice } else { RunMode::Live };
        }
        update(&mut self.model, Msg::Tick(Duration::from_millis(record.ms)));
        self.written.push(record.clone());
        let ms = record.ms;
        self.send(Msg::Run(Box::new(record)), ms);
    }

    /// Stands in for the engine on commands that only write to the log.
    fn send(&mut self, message: Msg, ms: u64) {
        for effect in update(&mut self.model, message) {
            let event = match effect {
                Effect::Send(RunCommand::RecordView(looked)) => Event::Viewed(looked),
                Effect::Send(RunCommand::RecordHint { node, task, hint }) => {
                    Event::Hinted { node, task, hint }
                }
                _ => continue,
            };
            self.apply(Record::new(ms, event));
        }
    }
}

/// Plays a run with `keys`. After each `every` events, compares the frame with the export's, and
/// the page with the replay's. Returns the pages compared.
fn compare(log: &str, keys: &[(u64, &[KeyCode])], every: usize, window: (u16, u16)) -> Vec<PageId> {
    let mut life = LiveRun::new(window);
    let mut keys = keys.iter().peekable();
    let mut pages = Vec::new();
    let events: Vec<Record> = crate::records(log).collect();
    for (at, record) in events.iter().enumerate() {
        while let Some((ms, pressed)) = keys.next_if(|(ms, _)| *ms < record.ms) {
            pressed.iter().for_each(|code| life.send(Msg::Key((*code).into()), *ms));
        }
        life.apply(record.clone());
        let last = events.get(at + 1).is_none_or(|next| next.ms > record.ms);
        let last_of_all = at + 1 == events.len();
        if !last || (!at.is_multiple_of(every) && !last_of_all) {
            continue;
        }
        let ms = record.ms;
        let page = life.model.page;
        // The log does not record which page is open before a drill begins.
        let begun = life.model.run.drill.as_ref().is_some_and(|drill| !drill.ended);
        if page == PageId::Drill && !begun {
            continue;
        }
        // A recording stays on the result of a drill.
        if page == PageId::Cluster && life.model.run.drill.is_some() {
            continue;
        }
        // Shell output is not recorded.
        let lived = rows(&life.model, window);
        let shell = lived.iter().position(|row| page == PageId::ByHand && row.contains('@'));
        let most = shell.unwrap_or(lived.len());
        let options =
            RenderOptions { columns: window.0, rows: window.1, ..RenderOptions::default() };
        let filmed = cells(&render_still(&life.written, ms, &options));
        let mut run = RunView::default();
        life.written.iter().for_each(|s| run.apply(s));
        let mut again = Model::default();
        update(&mut again, Msg::Resized(window.0, window.1));
        // A replay needs one more row, for its timeline.
        let again =
            rows(&open_replay(again, State::default(), run, false), (window.0, window.1 + 1));
        for (row, cells) in lived.iter().enumerate().take(most) {
            assert!(filmed.get(row) == Some(cells), "film, {ms} ms, row {row}: {page:?}");
            // A replay has its own header, sidebar and footer, and an empty row for the menu.
            let is_menu = row == usize::from(window.1) - 3
                && (cells.contains('▸') || page == PageId::Cluster);
            let body = (1..usize::from(window.1) - 2).contains(&row) && window.0 < 108 && !is_menu;
            assert!(!body || again.get(row) == Some(cells), "replay, {ms} ms, row {row}: {page:?}");
        }
        pages.push(page);
    }
    pages
}

#[test]
fn a_run_at_once_is_shown_again_and_filmed_as_it_was() {
    for window in SIZES {
        for (log, ends) in [
            (HEALTHY, PageId::Cluster),
            (NO_PACKAGES, PageId::Cluster),
            (FOREIGN_DATA, PageId::Cluster),
            (AGREES, PageId::Cluster),
        ] {
            let pages = compare(log, &[], 7, window);
            assert_eq!(pages.last(), Some(&ends));
            assert!(pages.len() > 3, "{pages:?}");
        }
    }
}

/// Covers a lesson with its choices, a step done by hand with a hint, and the verdict.
#[test]
fn a_run_step_by_step_is_shown_again_and_filmed_as_it_was() {
    // The second choice opens the shell, Enter there dismisses a lesson, and the last keys hand
    // over the rest.
    let keys: &[(u64, &[KeyCode])] = &[
        (800, &[Enter, Enter]),
        (1000, &[Right, Enter]),
        (2186, &[Enter]),
        (3000, &[F(2), Char('h')]),
        (12_546, &[F(2), KeyCode::End, KeyCode::Up, Enter]),
    ];
    for window in SIZES {
        let pages = compare(BY_HAND, keys, 3, window);
        for page in [PageId::Review, PageId::Guided, PageId::ByHand, PageId::Cluster] {
            assert!(pages.contains(&page), "{page:?}: {pages:?}");
        }
    }
}

#[test]
fn a_drill_is_shown_again_and_filmed_as_it_was() {
    let keys: &[(u64, &[KeyCode])] = &[(8_000, &[Enter]), (200_000, &[Esc])];
    for window in SIZES {
        let pages = compare(DRILL, keys, 40, window);
        assert!(pages.iter().filter(|page| **page == PageId::Drill).count() > 10, "{pages:?}");
    }
}
