//! Draws the screen of a run as its events arrive.
//!
//! Most events of a recorded lab are typed keys. A key redraws only the shell, because the page
//! around the shell takes several times as long, and changes only with other events and the clock.

use std::{sync::Arc, time::Duration};

use ratatui::{Terminal, backend::TestBackend, buffer::Buffer};

use super::frames::RenderOptions;
use crate::{
    logic::{
        record::{Event, Record},
        run_view::RunView,
    },
    ui::screen::{
        Capabilities, Computer, Context, Model, Msg, RunMode, Source, follow_replay, update, view,
    },
};

pub(super) struct Canvas {
    model: Model,
    /// Only lends its buffer to `view`; nothing is flushed.
    terminal: Terminal<TestBackend>,
    /// The second of the run that the drawn page shows; `None` if an event has outdated the page.
    page_second: Option<u64>,
}

impl Canvas {
    pub(super) fn new(options: &RenderOptions, source: Source) -> Self {
        let mut model = Model::from(Context {
            computer: Arc::new(Computer { offset: options.offset, ..Computer::default() }),
            // A recording's clock starts with the run.
            run_started_at: Some(Duration::ZERO),
            source,
            ..Context::default()
        });
        update(&mut model, Msg::Resized(options.columns, options.rows));
        let Ok(terminal) = Terminal::new(TestBackend::new(options.columns, options.rows));
        Self { model, terminal, page_second: None }
    }

    /// Applies an event as a replay does. The pages catch up in [`Self::draw`].
    pub(super) fn apply(&mut self, record: &Record) {
        let model = &mut self.model;
        if !keeps_page(&model.run, &record.event) {
            self.page_second = None;
        }
        if let Event::RunStarted(started) = &record.event {
            model.capabilities = Capabilities::for_intent(started.intent);
            model.mode = if started.practice { RunMode::Practice } else { RunMode::Live };
        }
        model.run.apply(record);
    }

    /// Returns the screen at `ms` milliseconds into the run.
    pub(super) fn draw(&mut self, ms: u64) -> &mut Buffer {
        let Self { model, terminal, page_second } = self;
        let second = ms / 1000;
        let has_page = page_second.replace(second) == Some(second);

        let Model { cx, pages, lab, .. } = model;
        if !(has_page && pages.lab.by_hand.redraw_recorded(cx, lab, terminal.current_buffer_mut()))
        {
            update(model, Msg::Tick(Duration::from_millis(ms)));
            follow_replay(model);
            terminal.current_buffer_mut().reset();
            view(model, &mut terminal.get_frame());
        }
        terminal.current_buffer_mut()
    }
}

/// Whether `event` changes nothing but the text in a recorded shell.
fn keeps_page(run: &RunView, event: &Event) -> bool {
    match event {
        Event::ShellScreen(screen) => {
            run.shell_screen.as_ref().is_some_and(|(node, _)| *node == screen.node)
                && !screen.rows.is_empty()
                && screen.purpose == run.shell_purpose
                && screen.is_full_screen == run.shell_is_full_screen
        }
        Event::Watched { node, step, mistakes: None } => {
            run.guidance.checklist(node, *step).is_some_and(|list| list.is_checked)
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::runtime::history::run_log_reader::parse_log;

    #[test]
    fn keys_and_polls_cost_one_drawing_of_the_page_a_second() {
        let mut canvas = Canvas::new(&RenderOptions::default(), Source::Export);
        // For each event, the second in which it has made the canvas draw the page.
        let mut drawn = Vec::new();
        for record in parse_log(include_str!("../../../assets/demo/run.ndjson")) {
            canvas.apply(&record);
            if (6000..8700).contains(&record.ms) {
                // Only a drawing of the page removes this mark.
                let corner = &mut canvas.draw(record.ms)[(0, 0)];
                drawn.push((corner.symbol() != "#").then_some(record.ms / 1000));
                corner.set_symbol("#");
            }
        }
        assert!(drawn.len() > 20, "{drawn:?}");
        // The last drawing is for a step that the student has finished.
        assert_eq!(drawn.into_iter().flatten().collect::<Vec<_>>(), [6, 7, 8, 8]);
    }
}
