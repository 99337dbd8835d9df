//! The main loop: takes all waiting messages, updates the model, and draws at most once.
//!
//! A single channel keeps all input in order. While nothing changes, the loop blocks without a
//! timeout, so that an idle screen costs no CPU and sends no bytes.

use std::{
    ops::ControlFlow,
    sync::mpsc::{Receiver, RecvTimeoutError},
    time::{Duration, Instant},
};

use ratatui::{Frame, Terminal, backend::Backend};

use crate::ui::screen::{Effect, Exit, Model, Msg, update};

/// About 30 frames per second: smooth, yet slow enough for a serial line.
const FRAME_INTERVAL: Duration = Duration::from_millis(33);
/// User input triggers a redraw sooner, even while a node floods its log.
const INPUT_FRAME_INTERVAL: Duration = Duration::from_millis(5);
/// Limits the messages per batch, so that a node flooding its log cannot hold up drawing.
const MAX_BATCH: usize = 512;

/// Runs until an effect closes the screen.
#[expect(clippy::needless_pass_by_value, reason = "at its end all senders must see it closed")]
pub(crate) fn run<B: Backend>(
    screen: &mut Terminal<B>,
    model: &mut Model,
    inbox: Receiver<Msg>,
    mut view: impl FnMut(&Model, &mut Frame<'_>),
    mut perform: impl FnMut(Effect, &mut Terminal<B>) -> Result<ControlFlow<Exit>, B::Error>,
) -> Result<Exit, B::Error> {
    let started_at = Instant::now();
    let mut dirty = true;
    let mut has_input = false;
    let mut last_draw: Option<Instant> = None;
    loop {
        let interval = if has_input { INPUT_FRAME_INTERVAL } else { FRAME_INTERVAL };
        let wait = last_draw.map_or(Duration::ZERO, |at| interval.saturating_sub(at.elapsed()));
        if dirty && wait.is_zero() {
            screen.draw(|frame| view(model, frame))?;
            dirty = false;
            has_input = false;
            last_draw = Some(Instant::now());
            continue;
        }

        let timeout = if dirty { Some(wait) } else { model.redraw_after() };
        let first = receive(&inbox, timeout);

        let tick = Msg::Tick(started_at.elapsed());
        let mut has_message = false;
        let mut has_started_job = false;
        let batch = std::iter::once(tick).chain(first).chain(inbox.try_iter().take(MAX_BATCH));
        for msg in batch {
            has_input |=
                matches!(msg, Msg::Key(_) | Msg::Mouse(_) | Msg::Paste(_) | Msg::Resized(..));
            has_message |= !matches!(msg, Msg::Tick(_));
            for effect in update(model, msg) {
                has_started_job |= matches!(effect, Effect::Job(_));
                if let ControlFlow::Break(exit) = perform(effect, screen)? {
                    // This frame stays until the next run opens, which can take seconds.
                    if exit.starts_run() {
                        model.notice = Some("Connecting to the machines.".to_owned());
                        screen.draw(|frame| view(model, frame))?;
                    }
                    return Ok(exit);
                }
            }
        }

        // A timer that only starts a poll changes nothing on the screen; the poll's result does.
        dirty |= has_message || !has_started_job;
    }
}

/// Waits for a message. Returns `None` after the timeout, if there is one.
fn receive(inbox: &Receiver<Msg>, timeout: Option<Duration>) -> Option<Msg> {
    let received = match timeout {
        Some(timeout) => inbox.recv_timeout(timeout),
        None => inbox.recv().map_err(RecvTimeoutError::from),
    };
    match received {
        Ok(msg) => Some(msg),
        Err(RecvTimeoutError::Timeout) => None,
        // The threads that wait for keys and signals have both ended.
        Err(RecvTimeoutError::Disconnected) => Some(Msg::Terminate),
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;

    use ratatui::backend::TestBackend;

    use super::*;
    use crate::logic::record::{Event, Record};

    #[test]
    fn a_key_that_starts_another_run_is_answered_before_the_screen_closes() {
        let mut model = Model::default();
        model.capabilities.rerun = true;
        for line in include_str!("../../../tests/fixtures/screens/agrees.ndjson").lines() {
            update(&mut model, Msg::Run(Box::new(serde_json::from_str(line).unwrap())));
        }
        let (messages, inbox) = channel();
        messages.send(Msg::Key(crossterm::event::KeyCode::Char('r').into())).unwrap();
        let mut screen = Terminal::new(TestBackend::new(80, 24)).unwrap();
        let perform = |effect, _: &mut Terminal<TestBackend>| {
            Ok(if let Effect::Exit(exit) = effect {
                ControlFlow::Break(exit)
            } else {
                ControlFlow::Continue(())
            })
        };
        let exit = run(&mut screen, &mut model, inbox, crate::ui::screen::view, perform).unwrap();
        assert_eq!(exit, Exit::Check);
        assert!(screen.backend().to_string().contains("Connecting to the machines."));
    }

    #[test]
    fn only_an_exit_that_starts_a_run_shows_the_connecting_notice() {
        for (exit, has_notice) in
            [(Exit::Requested, true), (Exit::StartOver, true), (Exit::Back, false)]
        {
            let (messages, inbox) = channel();
            messages.send(Msg::Redraw).unwrap();
            let mut screen = Terminal::new(TestBackend::new(80, 24)).unwrap();
            let perform = |_, _: &mut Terminal<TestBackend>| Ok(ControlFlow::Break(exit));
            run(&mut screen, &mut Model::default(), inbox, crate::ui::screen::view, perform)
                .unwrap();
            let text = screen.backend().to_string();
            assert_eq!(text.contains("Connecting to the machines."), has_notice, "{exit:?}");
        }
    }

    #[test]
    fn a_flood_of_events_costs_few_frames_and_loses_none() {
        let (messages, inbox) = channel();
        for ms in 0..5000 {
            let record = Record::new(ms, Event::Marked { text: "x".to_owned() });
            messages.send(Msg::Run(Box::new(record))).unwrap();
        }
        messages.send(Msg::Terminate).unwrap();
        let mut screen = Terminal::new(TestBackend::new(80, 24)).unwrap();
        let (mut model, mut frames) = (Model::default(), 0);
        let perform = |effect, _: &mut Terminal<TestBackend>| {
            Ok(match effect {
                Effect::Exit(exit) => ControlFlow::Break(exit),
                _ => ControlFlow::Continue(()),
            })
        };
        let exit = run(&mut screen, &mut model, inbox, |_, _| frames += 1, perform).unwrap();
        assert_eq!(exit, Exit::Terminated);
        assert_eq!(model.run.ms, 4999);
        assert!(frames <= 12, "{frames} frames");
    }
}
