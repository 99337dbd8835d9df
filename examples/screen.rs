//! The run screen, fed from a run log at its original speed: `screen LOG [draw|worker|hold]`.
//!
//! For manual checks and the pty tests. At the end of the log, `draw` panics on the drawing thread
//! and `worker` on the feeding thread; `hold` keeps the run from ending.

use std::{
    io,
    process::ExitCode,
    sync::mpsc::{Receiver, RecvTimeoutError, Sender, channel},
    thread,
    time::{Duration, Instant},
};

use quorate::{
    logic::record::{Event, Record, RunOutcome},
    ui::{
        screen::{Context, Exit, Model, RunCommand, RunMode, view},
        terminal,
    },
};

fn main() -> io::Result<ExitCode> {
    let mut arguments = std::env::args().skip(1);
    let log =
        arguments.next().unwrap_or_else(|| "tests/fixtures/screens/healthy.ndjson".to_owned());
    let mode = arguments.next().unwrap_or_default();
    let log = std::fs::read_to_string(log)?;
    let log: Vec<Record> = log.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
    let practice =
        log.iter().any(|s| matches!(&s.event, Event::RunStarted(started) if started.practice));
    let run_mode = if practice { RunMode::Practice } else { RunMode::Live };
    let (events, event_rx) = channel();
    let (commands, command_rx) = channel();
    let (_prompter, questions) = terminal::prompter();
    let feed_mode = mode.clone();
    thread::Builder::new()
        .name("player".to_owned())
        .spawn(move || feed(log, &events, &command_rx, &feed_mode))?;
    let appearance = terminal::detect_appearance(|name| std::env::var(name).ok());
    let model = Model::from(Context { mode: run_mode, appearance, ..Context::default() });
    let backend = terminal::RunBackend { events: event_rx, commands, questions, services: None };
    let outcome = terminal::run_screen_with(
        &mut terminal::Session::default(),
        model,
        backend,
        |model, frame| {
            assert!(mode != "draw" || model.run.ended.is_none(), "as the test asked: draw");
            view(model, frame);
        },
    )?;
    Ok(ExitCode::from(u8::from(outcome.exit == Exit::Terminated)))
}

/// Sends each event at its recorded time; a stop command ends the run.
fn feed(log: Vec<Record>, events: &Sender<Record>, commands: &Receiver<RunCommand>, mode: &str) {
    let started_at = Instant::now();
    for record in log {
        let last = matches!(record.event, Event::RunEnded { .. });
        let wait = Duration::from_millis(record.ms).saturating_sub(started_at.elapsed());
        let ended = wait_for_stop(commands, wait)
            || last && mode == "hold" && wait_for_stop(commands, Duration::from_hours(1));
        if ended {
            let event = Event::RunEnded {
                ended: RunOutcome::Stopped,
                continue_with: None,
                has_proved_data_equal: false,
            };
            drop(events.send(Record::new(record.ms, event)));
            return;
        }
        assert!(!last || mode != "worker", "as the test asked: worker");
        if events.send(record).is_err() {
            return;
        }
    }
}

fn wait_for_stop(commands: &Receiver<RunCommand>, wait: Duration) -> bool {
    let until = Instant::now() + wait;
    loop {
        match commands.recv_timeout(until.saturating_duration_since(Instant::now())) {
            Ok(RunCommand::Stop { .. }) | Err(RecvTimeoutError::Disconnected) => return true,
            Ok(_) => {}
            Err(RecvTimeoutError::Timeout) => return false,
        }
    }
}
