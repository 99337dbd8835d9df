//! `quorate replay` and `quorate demo`: play back a run log or the bundled recording.

use std::{
    fs, io,
    path::{Path, PathBuf},
    thread,
    time::Duration,
};

use clap::Args;
use color_eyre::eyre::{Report, Result, WrapErr};

use crate::{
    cli::{args::GlobalArgs, error::wrong},
    event::Ended,
    exit::Exit,
    history::{
        find,
        narration::Narration,
        run_log_reader::{RunLogError, RunLogReader},
    },
    plain::Reporter,
    screen::{self, Context, Model},
    tui::{self, Showing},
};

/// The unedited log of a real run on practice machines.
const DEMO: &[u8] = include_bytes!("../../../assets/demo/run.ndjson");
/// The demo's captions.
const NARRATION: &str = include_str!("../../../assets/demo/narration.toml");
/// Longer pauses are shortened to this by default.
pub(crate) const IDLE_MS: u64 = 2000;
/// How often `--follow` checks the log for new events.
const LOOK: Duration = Duration::from_millis(250);
/// How many events are indexed before the first frame. The rest are indexed during playback.
const FIRST: usize = 20_000;

#[derive(Debug, Args)]
pub(crate) struct Replay {
    /// The run: "last", "demo", a day (2026-11-22), or a file
    #[arg(default_value = "last")]
    pub log: String,
    /// Follow a run that is still in progress
    #[arg(long)]
    pub follow: bool,
    #[command(flatten)]
    pub pace: Pace,
}

#[derive(Debug, Args)]
pub(crate) struct Pace {
    /// The speed; 2 is twice as fast
    #[arg(long, default_value_t = 1.0, value_parser = speed)]
    pub speed: f64,
    /// The longest pause, in seconds; 0 keeps the original pauses
    #[arg(long, default_value_t = 2.0, value_parser = seconds, value_name = "SECONDS")]
    pub idle: f64,
    /// Pause at each chapter
    #[arg(long)]
    pub stops: bool,
}

fn speed(text: &str) -> Result<f64, String> {
    let speed = text.parse().ok().filter(|speed| (0.25..=16.0).contains(speed));
    speed.ok_or_else(|| "must be a number from 0.25 to 16".to_owned())
}

fn seconds(text: &str) -> Result<f64, String> {
    let seconds = text.parse().ok().filter(|seconds| (0.0..=86_400.0).contains(seconds));
    seconds.ok_or_else(|| "must be a number of seconds, such as 2 or 0.5".to_owned())
}

pub(crate) fn replay(global: &GlobalArgs, args: &Replay) -> Result<Exit> {
    if args.log == "demo" {
        return demo(global, &args.pace);
    }
    let path = find::log(&args.log).map_err(|error| wrong(error.to_string()))?;
    let max_events = if global.wants_tui() && !args.follow { FIRST } else { usize::MAX };
    let log = RunLogReader::begin(&path, max_events).map_err(|error| refused(error, &path))?;
    show(global, log, beside(&path)?, &args.pace, args.follow)
}

/// Opens the log that `query` selects: `last`, `demo`, a date or a path.
pub(crate) fn open_log(query: &str) -> Result<RunLogReader> {
    if query == "demo" {
        return RunLogReader::of(DEMO).wrap_err("failed to read the recording");
    }
    open(&find::log(query).map_err(|error| wrong(error.to_string()))?)
}

fn open(path: &Path) -> Result<RunLogReader> {
    RunLogReader::open(path).map_err(|error| refused(error, path))
}

fn refused(error: RunLogError, path: &Path) -> Report {
    match error {
        RunLogError::Io(error) => wrong(format!("failed to open {}: {error}", path.display())),
        other => wrong(other.to_string()),
    }
}

/// Opens the bundled recording and its captions.
pub(crate) fn recorded() -> Result<(RunLogReader, Narration)> {
    let narration = Narration::read(NARRATION).wrap_err("failed to read the captions")?;
    Ok((open_log("demo")?, narration))
}

/// Opens a run log and its captions, if any.
pub(crate) fn again(log: &Path) -> Result<(RunLogReader, Narration)> {
    Ok((open(log)?, beside(log)?))
}

pub(crate) fn demo(global: &GlobalArgs, pace: &Pace) -> Result<Exit> {
    let (log, narration) = recorded()?;
    show(global, log, narration, pace, false)
}

/// Plays the demo in the wizard's terminal session.
pub(crate) fn watch(terminal: &mut tui::Session) -> Result<Exit> {
    let (log, narration) = recorded()?;
    let pace = Pace { speed: 1.0, idle: 2.0, stops: false };
    on_screen(terminal, log, narration, &pace, false)
}

/// Reads captions from the `.toml` file next to a log, if there is one.
fn beside(log: &Path) -> Result<Narration> {
    let path: PathBuf = log.with_extension("toml");
    match fs::read_to_string(&path) {
        Ok(text) => Narration::read(&text).map_err(|error| {
            wrong(format!("{} is not a file with captions: {error}", path.display()))
        }),
        Err(_) => Ok(Narration::default()),
    }
}

fn show(
    global: &GlobalArgs,
    log: RunLogReader,
    narration: Narration,
    pace: &Pace,
    follow: bool,
) -> Result<Exit> {
    if global.wants_tui() {
        on_screen(&mut tui::Session::default(), log, narration, pace, follow)
    } else {
        lines(global, log, follow)
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "clap checks the range"
)]
fn on_screen(
    terminal: &mut tui::Session,
    log: RunLogReader,
    narration: Narration,
    pace: &Pace,
    follow: bool,
) -> Result<Exit> {
    let idle = (pace.idle > 0.0).then_some((pace.idle * 1000.0) as u64);
    let speed = (pace.speed * 100.0) as u32;
    let showing =
        Showing { narration, idle, speed, stops: pace.stops, follows: follow, from: None };
    let zone = jiff::tz::TimeZone::system();
    let started_at = log.started().at.parse().unwrap_or_else(|_| jiff::Timestamp::now());
    let model = Model::from(Context {
        look: tui::look(|name| std::env::var(name).ok()),
        offset: Some(zone.to_offset(started_at)),
        ..Context::default()
    });
    let exit =
        tui::replay(terminal, model, log, &showing).wrap_err("failed to use the terminal")?;
    Ok(if exit == screen::Exit::Terminated { Exit::Stopped } else { Exit::Success })
}

/// Prints the run as text or JSON, without pauses. With `follow`, waits for the run to end.
fn lines(global: &GlobalArgs, mut log: RunLogReader, follow: bool) -> Result<Exit> {
    let mut reporter = Reporter::new(io::stdout(), global.manner());
    let mut events = log.events(0);
    loop {
        for stamped in events.by_ref() {
            reporter.tell(&stamped.wrap_err("failed to read the log")?)?;
        }
        if !follow || log.ended().is_some() {
            break;
        }
        thread::sleep(LOOK);
        log.grow().wrap_err("failed to read the log")?;
    }
    reporter.end(log.ended().unwrap_or(Ended::Incomplete))?;
    if !global.quiet && !global.json {
        for note in log.notes() {
            io::Write::write_all(&mut io::stderr(), format!("quorate: {note}\n").as_bytes())?;
        }
    }
    Ok(Exit::Success)
}
