//! `quorate replay` and `quorate demo`: play back a run log or the bundled recording.

use std::{
    io::{self, Stdout, Write},
    path::{Path, PathBuf},
    thread,
    time::Duration,
};

use clap::Args;
use color_eyre::eyre::{Result, WrapErr};

use crate::{
    app::{
        Exit,
        recordings::{find_log, open_file, open_log, open_narration, shown_chapters},
    },
    cli::{
        args::GlobalArgs,
        output::{terminal_table, terminal_width},
    },
    logic::record::{Event, Record, RunOutcome},
    runtime::history::{
        chapters::{Chapter, index_at},
        excerpt::{Excerpt, split_poster},
        run_log_reader::RunLogReader,
        timeline::MAX_IDLE_MS,
    },
    ui::{
        interactive,
        plain::Reporter,
        terminal::{self, ReplayOptions},
    },
};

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
    #[arg(long, conflicts_with_all = ["from", "to"])]
    pub follow: bool,
    /// Take titles, captions and cuts from this file [default: the .toml beside the log]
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
    /// Pause at the end of each chapter
    #[arg(long)]
    pub stops: bool,
    #[command(flatten)]
    pub bounds: BoundsArgs,
}

#[derive(Debug, Args)]
pub(crate) struct BoundsArgs {
    /// Begin at this chapter or time, such as Install, install#2 or 2:31
    #[arg(long, value_name = "MOMENT")]
    pub from: Option<String>,
    /// End after this chapter, or at this time
    #[arg(long, value_name = "MOMENT")]
    pub to: Option<String>,
}

impl BoundsArgs {
    /// Adds the narration in `captions`, or else that of the log that `query` selects.
    pub(super) fn excerpt(&self, query: &str, captions: Option<&Path>) -> Result<Excerpt> {
        let narration = open_narration(query, captions)?;
        Ok(Excerpt { narration, from: self.from.clone(), to: self.to.clone() })
    }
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
    let excerpt = args.pace.bounds.excerpt(&args.log, args.captions.as_deref())?;
    if args.log == "demo" {
        return play(global, open_log("demo")?, excerpt, &args.pace, false);
    }
    let starts_early = global.wants_tui() && !args.follow && !excerpt.needs_whole_log();
    let max_events = if starts_early { INITIAL_EVENTS } else { usize::MAX };
    let log = open_file(&find_log(&args.log)?, max_events)?;
    play(global, log, excerpt, &args.pace, args.follow)
}

pub(crate) fn demo(global: &GlobalArgs, pace: &PlaybackArgs) -> Result<Exit> {
    play(global, open_log("demo")?, pace.bounds.excerpt("demo", None)?, pace, false)
}

fn play(
    global: &GlobalArgs,
    log: RunLogReader,
    excerpt: Excerpt,
    pace: &PlaybackArgs,
    follow: bool,
) -> Result<Exit> {
    let shown = if follow { None } else { Some(shown_chapters(&log, &excerpt)?) };
    if global.wants_tui() {
        return play_in_tui(log, excerpt, pace, follow);
    }

    // A script gets the whole log, unless it asks for a part.
    if global.json && !excerpt.has_bounds() {
        return play_plain(global, log, None, follow);
    }
    play_plain(global, log, shown.as_deref().map(|shown| split_poster(shown).1), follow)
}

#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "clap checks the range"
)]
fn play_in_tui(
    log: RunLogReader,
    excerpt: Excerpt,
    pace: &PlaybackArgs,
    follow: bool,
) -> Result<Exit> {
    let idle = pace.idle.map_or(MAX_IDLE_MS, |seconds| (seconds * 1000.0) as u64);
    let idle = (idle > 0).then_some(idle);
    let speed = (pace.speed * 100.0) as u32;
    let options = ReplayOptions {
        excerpt,
        max_idle_ms: idle,
        speed_percent: speed,
        pause_at_chapters: pace.stops,
        follow,
        start_chapter: None,
    };
    Ok(interactive::replay::play(&mut terminal::Session::default(), log, &options)?)
}

/// Prints the run as text or JSON, without pauses. With `follow`, waits for the run to end.
fn play_plain(
    global: &GlobalArgs,
    mut log: RunLogReader,
    shown: Option<&[Chapter]>,
    follow: bool,
) -> Result<Exit> {
    let mut player = PlainPlayer::new(global, shown);
    let mut events = log.events(0);
    loop {
        for record in events.by_ref() {
            player.play(record.wrap_err("failed to read the log")?)?;
        }
        if !follow || log.ended().is_some() {
            break;
        }
        thread::sleep(POLL_INTERVAL);
        log.refresh().wrap_err("failed to read the log")?;
    }
    player.finish_run(log.ended().unwrap_or(RunOutcome::Incomplete))?;

    if !global.quiet && !global.json {
        for note in log.notes() {
            io::stderr().write_all(format!("quorate: {note}\n").as_bytes())?;
        }
    }
    Ok(Exit::Success)
}

/// Prints the records of a log, which can have several runs.
struct PlainPlayer<'a> {
    reporter: Reporter<Stdout>,
    /// `None`: the whole log.
    shown: Option<&'a [Chapter]>,
    is_json: bool,
    /// When the current run began, in the log's time.
    start_ms: u64,
    /// Whether the current run gets a summary.
    has_summary: bool,
}

impl<'a> PlainPlayer<'a> {
    fn new(global: &GlobalArgs, shown: Option<&'a [Chapter]>) -> Self {
        let reporter = Reporter::new(io::stdout(), global.output_options())
            .with_width(terminal_width())
            .with_full_summary();
        Self { reporter, shown, is_json: global.json, start_ms: 0, has_summary: true }
    }

    fn play(&mut self, mut record: Record) -> Result<()> {
        let is_start = matches!(record.event, Event::RunStarted(_));
        // As text, each run has its own summary and its own clock.
        if is_start
            && !self.is_json
            && let Some(ended) = self.reporter.state().ended
        {
            self.finish_run(ended)?;
            self.start_ms = record.ms;
        }

        let is_shown = self.shown.is_none_or(|shown| index_at(shown, record.ms).is_some());
        // A summary is cut along with its run's verdict.
        if is_start || self.reporter.state().ended.is_none() {
            self.has_summary = is_shown;
        }

        record.ms = record.ms.saturating_sub(self.start_ms);
        if is_shown {
            self.reporter.report(&record)?;
        } else {
            self.reporter.skip(&record);
        }
        Ok(())
    }

    fn finish_run(&mut self, ended: RunOutcome) -> Result<()> {
        if self.has_summary {
            self.reporter.finish(ended, &terminal_table(self.reporter.state()))?;
        }
        Ok(())
    }
}
