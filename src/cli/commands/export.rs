//! `quorate export`: converts a run log to a shareable file.

use std::{
    io::{self, Write},
    path::{Path, PathBuf},
    str::FromStr,
};

use clap::Args;
use color_eyre::eyre::Result;

use crate::{
    app::{
        Exit,
        recordings::{check_output_path, open_log, open_narration, write_output},
    },
    base::units::elapsed,
    cli::{args::GlobalArgs, error::usage_error},
    logic::record::Record,
    runtime::history::{narration, run_log_reader::Chapter},
    ui::export::{
        anonymous, cast,
        frames::{RenderOptions, render_frames, render_picture},
        html, start_event, svg, title, transcript,
    },
};

/// Limits the frame rate of an animated SVG, to keep the file small.
const MIN_FRAME_INTERVAL_MS: u64 = 400;

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// The run: "last", "demo", a day (2026-11-22), or a file
    pub log: String,
    /// The file to write: .cast, .html, .svg or .md; or .toml, to write captions in
    pub out: PathBuf,
    /// Take titles and captions from this file [default: the .toml beside the log]
    #[arg(long, value_name = "FILE")]
    pub captions: Option<PathBuf>,
    /// The size of the recorded screen
    #[arg(long, default_value = "80x24", value_name = "COLUMNSxROWS")]
    pub size: Size,
    /// The longest pause, in seconds
    #[arg(long, default_value_t = 2.0, value_name = "SECONDS")]
    pub idle: f64,
    /// For .svg: the time or chapter to show, such as 2:31 or Verify; with --animate, the still
    /// frame [default: the end]
    #[arg(long, value_name = "MOMENT")]
    pub at: Option<String>,
    /// For .svg: play the whole run, in a loop
    #[arg(long)]
    pub animate: bool,
    /// With --animate: play faster or slower, so that one loop takes this long
    #[arg(long, value_name = "SECONDS", requires = "animate", value_parser = clap::value_parser!(u64).range(1..=86_400))]
    pub duration: Option<u64>,
    /// Replace the names and addresses of machines, people and the cluster
    #[arg(long)]
    pub anonymous: bool,
    /// Replace an existing file
    #[arg(long)]
    pub force: bool,
}

/// A terminal size in columns and rows.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Size(u16, u16);

impl FromStr for Size {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let invalid = || format!("{text:?} is not a size; write it as 80x24");
        let (columns, rows) = text.split_once(['x', '×']).ok_or_else(invalid)?;
        let (columns, rows) = (columns.parse(), rows.parse());
        match (columns, rows) {
            (Ok(columns @ 60..=400), Ok(rows @ 16..=200)) => Ok(Self(columns, rows)),
            (Ok(_), Ok(_)) => Err("the size must be between 60x16 and 400x200".to_owned()),
            _ => Err(invalid()),
        }
    }
}

/// Milliseconds since the start of a run.
#[derive(Clone, Copy, Debug)]
struct TimeOffset(u64);

impl FromStr for TimeOffset {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let invalid = || format!("{text:?} is not a time; write it as 2:31, 1:02:31 or 151.5");
        let (whole, fraction) = text.split_once('.').unwrap_or((text, ""));
        let ms = format!("{fraction:0<3}").get(..3).and_then(|ms| ms.parse::<u64>().ok());
        let mut seconds: u64 = 0;
        for field in whole.split(':') {
            let field: u64 = field.parse().map_err(|_| invalid())?;
            seconds =
                seconds.checked_mul(60).and_then(|s| s.checked_add(field)).ok_or_else(invalid)?;
        }
        let ms = ms.filter(|_| fraction.len() <= 3).ok_or_else(invalid)?;
        seconds.checked_mul(1000).map(|s| Self(s + ms)).ok_or_else(invalid)
    }
}

/// The output format, chosen by file extension.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Format {
    Cast,
    Html,
    Svg,
    Md,
    Captions,
}

impl Format {
    fn from_path(path: &Path) -> Result<Self> {
        let extension = path.extension().and_then(|e| e.to_str()).map(str::to_lowercase);
        match extension.as_deref() {
            Some("cast") => Ok(Self::Cast),
            Some("html" | "htm") => Ok(Self::Html),
            Some("svg") => Ok(Self::Svg),
            Some("md") => Ok(Self::Md),
            Some("toml") => Ok(Self::Captions),
            _ => Err(usage_error(format!(
                "{} needs a name that ends in .cast, .html, .svg or .md; or .toml, for captions",
                path.display()
            ))),
        }
    }
}

pub(crate) fn export(global: &GlobalArgs, args: &ExportArgs) -> Result<Exit> {
    let kind = Format::from_path(&args.out)?;
    if kind != Format::Svg && (args.animate || args.at.is_some()) {
        return Err(usage_error("--at and --animate work only with .svg"));
    }
    if !(0.0..=60.0).contains(&args.idle) {
        return Err(usage_error("--idle must be 0 to 60 seconds"));
    }
    check_output_path(&args.out, args.force)?;
    let mut run = Recording::open(global.quiet, &args.log)?;
    // A template for captions has to list the skipped chapters too.
    if kind != Format::Captions {
        run.chapters = open_narration(&args.log, args.captions.as_deref())?.annotate(&run.chapters);
    }
    if args.anonymous {
        run.anonymize()?;
    }
    let Size(columns, rows) = args.size;
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "the range is checked above"
    )]
    let idle_ms = (args.idle * 1000.0) as u64;
    let options = RenderOptions { columns, rows, idle_ms, ..RenderOptions::default() };
    let bytes = match kind {
        Format::Cast => {
            let mut bytes = Vec::new();
            cast::write(&run.events, &run.chapters, &options, &mut bytes)?;
            bytes
        }
        Format::Html => html::page(&run.events, &run.chapters, &options)?.into_bytes(),
        Format::Svg => render_svg(&run, args, &options)?.into_bytes(),
        Format::Md => transcript::markdown(&run.events, &run.chapters).into_bytes(),
        Format::Captions => narration::template(&run.chapters).into_bytes(),
    };
    write_and_announce(global, &args.out, &bytes, args.force)
}

/// Writes the file, and prints its path and size.
pub(super) fn write_and_announce(
    global: &GlobalArgs,
    out: &Path,
    bytes: &[u8],
    force: bool,
) -> Result<Exit> {
    write_output(out, bytes, force)?;
    if !global.quiet {
        let message = format!("{}: {} kB\n", out.display(), bytes.len().div_ceil(1000));
        io::stderr().write_all(message.as_bytes())?;
    }
    Ok(Exit::Success)
}

fn render_svg(run: &Recording, args: &ExportArgs, options: &RenderOptions) -> Result<String> {
    let ms = args.at.as_deref().map_or(Ok(u64::MAX), |moment| run.time_of(moment))?;
    let still = render_picture(&run.events, &run.chapters, ms, options);
    if !args.animate {
        return Ok(svg::still(&still, &run.title));
    }
    let options = RenderOptions { frame_interval_ms: MIN_FRAME_INTERVAL_MS, ..options.clone() };
    let mut animation = svg::Animation::new(still);
    render_frames(&run.events, &run.chapters, &options, |frame| {
        animation.push_frame(frame.at_ms, frame.buffer);
        Ok::<(), io::Error>(())
    })?;
    Ok(animation.finish(&run.title, args.duration.map(|seconds| seconds * 1000)))
}

pub(super) fn anonymize_events(events: &[Record], chapters: &mut [Chapter]) -> Result<Vec<Record>> {
    anonymous::anonymize(events, chapters)
        .map_err(|error| usage_error(format!("failed to remove the names: {error}")))
}

/// A run log, fully loaded into memory.
pub(super) struct Recording {
    pub(super) events: Vec<Record>,
    chapters: Vec<Chapter>,
    /// Without the narration, which can skip some.
    logged_chapters: Vec<Chapter>,
    end_ms: u64,
    title: String,
}

impl Recording {
    pub(super) fn open(quiet: bool, query: &str) -> Result<Self> {
        let log = open_log(query)?;
        if !quiet {
            for note in log.notes() {
                io::stderr().write_all(format!("quorate: {note}\n").as_bytes())?;
            }
        }
        let mut reader = log.events(0);
        let mut events = Vec::new();
        while let Some(record) = reader.until(u64::MAX)? {
            events.push(record);
        }
        let (chapters, title) = (log.chapters().to_vec(), title(log.started()));
        Ok(Self {
            events,
            logged_chapters: chapters.clone(),
            chapters,
            end_ms: log.end_ms(),
            title,
        })
    }

    /// Resolves a time, or the title or key of a chapter, to milliseconds since the start.
    fn time_of(&self, moment: &str) -> Result<u64> {
        let by_title =
            self.chapters.iter().find(|chapter| chapter.title.eq_ignore_ascii_case(moment));
        if let Some(chapter) =
            self.logged_chapters.iter().find(|chapter| chapter.key == moment).or(by_title)
        {
            return Ok(chapter.ms);
        }
        let TimeOffset(ms) = moment.parse().map_err(|error| {
            let describe =
                |chapter: &Chapter| format!("\n  {:>5}  {}", elapsed(chapter.ms), chapter.title);
            let chapters: String = self.chapters.iter().map(describe).collect();
            usage_error(format!("{error}, or name a chapter:{chapters}"))
        })?;
        if ms > self.end_ms {
            let end = elapsed(self.end_ms);
            return Err(usage_error(format!(
                "the run ends at {end}; choose an earlier time for --at"
            )));
        }
        Ok(ms)
    }

    fn anonymize(&mut self) -> Result<()> {
        self.events = anonymize_events(&self.events, &mut self.chapters)?;
        self.title = start_event(&self.events).map(title).unwrap_or_default();
        Ok(())
    }
}
