//! Plays a recorded run on the screen.

use std::sync::Arc;

use crate::{
    app::{Exit, FailedTo, Result, recordings::open_demo},
    runtime::history::{narration::Narration, run_log_reader::RunLogReader, timeline::MAX_IDLE_MS},
    ui::{
        screen::{self, Computer, Context, Model},
        terminal::{self, ReplayOptions},
    },
};

pub(crate) fn play(
    terminal: &mut terminal::Session,
    log: RunLogReader,
    options: &ReplayOptions,
) -> Result<Exit> {
    let zone = jiff::tz::TimeZone::system();
    let started_at = log.started().at.parse().unwrap_or_else(|_| jiff::Timestamp::now());
    let model = Model::from(Context {
        appearance: terminal::detect_appearance(|name| std::env::var(name).ok()),
        computer: Arc::new(Computer {
            offset: Some(zone.to_offset(started_at)),
            ..Computer::default()
        }),
        ..Context::default()
    });
    let exit = terminal::replay(terminal, model, log, options).failed_to("use the terminal")?;
    Ok(if exit == screen::Exit::Terminated { Exit::Stopped } else { Exit::Success })
}

pub(super) fn play_demo(terminal: &mut terminal::Session) -> Result<Exit> {
    let (log, narration) = open_demo()?;
    play(terminal, log, &default_options(narration))
}

/// The original speed, with long pauses shortened.
pub(super) fn default_options(narration: Narration) -> ReplayOptions {
    ReplayOptions {
        excerpt: narration.into(),
        max_idle_ms: Some(MAX_IDLE_MS),
        speed_percent: 100,
        ..ReplayOptions::default()
    }
}
