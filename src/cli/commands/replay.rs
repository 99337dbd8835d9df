//! `quorate replay` and `quorate demo`: play back a run log or the bundled recording.

use std::{
    io,
    path::{Path, PathBuf},
    thread,
    time::Duration,
};

use clap::Args;
use color_eyre::eyre::{Report, Result, WrapErr};

use crate::{
    cli::{
        args::GlobalArgs,
        error::usage_error,
        exit::Exit,
        support::{terminal_table::terminal_table, user_files::read_text},
    },
    event::{Ended, RunEvent},
    runtime::history::{
        find,
        narration::Narration,
        run_log_reader::{RunLogError, RunLogReader},
    },
    ui::{
        plain::Reporter,
        screen::{self, Context, Model},
        terminal::{self, ReplayOptions},
    },
};

/// The unedited log of a real run on practice machines.
const DEMO: &[u8] = include_bytes!("../../../assets/demo/run.ndjson");
/// The demo's captions.
const NARRATION: &str = include_str!("../../../assets/demo/narration.toml");
/// Longer pauses are shortened to this by default.
pub(crate) const MAX_IDLE_MS: u64 = 2000;
/// How often `--follow` checks the log for new events.
const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// How many events are indexed before the first frame. The rest are indexed during playback.
const INITIAL_EVENTS: usize = 20_000;

#[derive(Debug, Args)]
pub(crate) struct ReplayArgs {
    /// The run: "last", "demo", a day (2026-11-22), or a file
    #[arg(default_value = "last")]
    pub log: String,
    /// Follow a run that is still in progress
    #[arg(long)]
    pub follow: bool,
    /// Take titles and captions from this file [default: the .toml beside the log]
    #[arg(long, value_name = "FILE")]
    pub captions: Option<PathBuf>,
    #[command(flatten)]
    pub pace: PlaybackArgs,
}

#[derive(Debug, Args)]
pub(crate) struct PlaybackArgs {
    /// The speed; 2 is twice as fast
    #[arg(long, default_value_t = 1.0, value_parser = parse_speed)]
    pub speed: f64,
    /// The longest pause, in seconds; 0 keeps the original pauses [default: 2]
    #[arg(long, value_parser = parse_seconds, value_name = "SECONDS")]
    pub idle: Option<f64>,
    /// Pause at each chapter
    #[arg(long)]
    pub stops: bool,
}

fn parse_speed(text: &str) -> Result<f64, String> {
    let speed = text.parse().ok().filter(|speed| (0.25..=16.0).contains(speed));
    speed.ok_or_else(|| "must be a number from 0.25 to 16".to_owned())
}

fn parse_seconds(text: &str) -> Result<f64, String> {
    let seconds = text.parse().ok().filter(|seconds| (0.0..=86_400.0).contains(seconds));
    seconds.ok_or_else(|| "must be a number of seconds, such as 2 or 0.5".to_owned())
}

pub(crate) fn replay(global: &GlobalArgs, args: &ReplayArgs) -> Result<Exit> {
    let narration = open_narration(&args.log, args.captions.as_deref())?;
    if args.log == "demo" {
        return play(global, open_log("demo")?, narration, &args.pace, false);
    }
    let path = find::log(&args.log).map_err(|error| usage_error(error.to_string()))?;
    let max_events = if global.wants_tui() && !args.follow { INITIAL_EVENTS } else { usize::MAX };
    let log =
        RunLogReader::open_partial(&path, max_events).map_err(|error| open_error(error, &path))?;
    play(global, log, narration, &args.pace, args.follow)
}

/// Opens the log that `query` selects: `last`, `demo`, a date or a path.
pub(crate) fn open_log(query: &str) -> Result<RunLogReader> {
    if query == "demo" {
        return RunLogReader::from_bytes(DEMO).wrap_err("failed to read the recording");
    }
    open(&find::log(query).map_err(|error| usage_error(error.to_string()))?)
}

fn open(path: &Path) -> Result<RunLogReader> {
    RunLogReader::open(path).map_err(|error| open_error(error, path))
}

fn open_error(error: RunLogError, path: &Path) -> Report {
    match error {
        RunLogError::Io(error) => {
            usage_error(format!("failed to open {}: {error}", path.display()))
        }
        other => usage_error(other.to_string()),
    }
}

/// Opens the bundled recording and its captions.
pub(crate) fn open_demo() -> Result<(RunLogReader, Narration)> {
    Ok((open_log("demo")?, open_narration("demo", None)?))
}

/// Reads the captions in `file`, or else those of the log that `query` selects.
pub(crate) fn open_narration(query: &str, file: Option<&Path>) -> Result<Narration> {
    match file {
        Some(file) => parse_narration(
            file,
            &read_text(file).map_err(|error| {
                usage_error(format!("failed to read {}: {error}", file.display()))
            })?,
        ),
        None if query == "demo" => parse_narration(Path::new(query), NARRATION),
        None => read_narration(&find::log(query).map_err(|error| usage_error(error.to_string()))?),
    }
}

/// Opens a run log and its captions, if any.
pub(crate) fn open_with_narration(log: &Path) -> Result<(RunLogReader, Narration)> {
    Ok((open(log)?, read_narration(log)?))
}

pub(crate) fn demo(global: &GlobalArgs, pace: &PlaybackArgs) -> Result<Exit> {
    let (log, narration) = open_demo()?;
    play(global, log, narration, pace, false)
}

/// Plays the demo in the wizard's terminal session.
pub(crate) fn play_demo(terminal: &mut terminal::Session) -> Result<Exit> {
    let (log, narration) = open_demo()?;
    let pace = PlaybackArgs { speed: 1.0, idle: None, stops: false };
    play_in_tui(terminal, log, narration, &pace, false)
}

/// Reads captions from the `.toml` file next to a log, if there is one.
fn read_narration(log: &Path) -> Result<Narration> {
    let path: PathBuf = log.with_extension("toml");
    read_text(&path).map_or_else(|_| Ok(Narration::default()), |text| parse_narration(&path, &text))
}

fn parse_narration(path: &Path, text: &str) -> Result<Narration> {
    Narration::parse(text).map_err(|error| {
        usage_error(format!("{} is not a file with captions: {error}", path.display()))
    })
}

fn play(
    global: &GlobalArgs,
    log: RunLogReader,
    narration: Narration,
    pace: &PlaybackArgs,
    follow: bool,
) -> Result<Exit> {
    if global.wants_tui() {
        play_in_tui(&mut terminal::Session::default(), log, narration, pace, follow)
    } else {
        play_plain(global, log, follow)
    }
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "clap checks the range"
)]
fn play_in_tui(
    terminal: &mut terminal::Session,
    log: RunLogReader,
    narration: Narration,
    pace: &PlaybackArgs,
    follow: bool,
) -> Result<Exit> {
    let idle = pace.idle.map_or(MAX_IDLE_MS, |seconds| (seconds * 1000.0) as u64);
    let idle = (idle > 0).then_some(idle);
    let speed = (pace.speed * 100.0) as u32;
    let showing = ReplayOptions {
        narration,
        max_idle_ms: idle,
        speed_percent: speed,
        pause_at_chapters: pace.stops,
        follow,
        start_chapter: None,
    };
    let zone = jiff::tz::TimeZone::system();
    let started_at = log.started().at.parse().unwrap_or_else(|_| jiff::Timestamp::now());
    let model = Model::from(Context {
        appearance: terminal::detect_appearance(|name| std::env::var(name).ok()),
        offset: Some(zone.to_offset(started_at)),
        ..Context::default()
    });
    let exit =
        terminal::replay(terminal, model, log, &showing).wrap_err("failed to use the terminal")?;
    Ok(if exit == screen::Exit::Terminated { Exit::Stopped } else { Exit::Success })
}

/// Prints the run as text or JSON, without pauses. With `follow`, waits for the run to end.
fn play_plain(global: &GlobalArgs, mut log: RunLogReader, follow: bool) -> Result<Exit> {
    let mut reporter = Reporter::new(io::stdout(), global.output_options());
    let mut events = log.events(0);
    let mut start_ms = 0;
    loop {
        for record in events.by_ref() {
            let mut record = record.wrap_err("failed to read the log")?;
            let is_start = matches!(record.event, RunEvent::RunStarted(_));
            // As text, each run has its own summary and its own clock.
            if let Some(ended) = reporter.state().ended.filter(|_| is_start && !global.json) {
                reporter.finish(ended, &terminal_table(reporter.state()))?;
                start_ms = record.ms;
            }
            record.ms = record.ms.saturating_sub(start_ms);
            reporter.report(&record)?;
        }
        if !follow || log.ended().is_some() {
            break;
        }
        thread::sleep(POLL_INTERVAL);
        log.refresh().wrap_err("failed to read the log")?;
    }
    reporter.finish(log.ended().unwrap_or(Ended::Incomplete), &terminal_table(reporter.state()))?;
    if !global.quiet && !global.json {
        for note in log.notes() {
            io::Write::write_all(&mut io::stderr(), format!("quorate: {note}\n").as_bytes())?;
        }
    }
    Ok(Exit::Success)
}
