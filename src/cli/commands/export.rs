//! `quorate export`: converts a run log to a shareable file.

use std::{
    convert::Infallible,
    io::Write,
    path::{Path, PathBuf},
    str::FromStr,
};

use clap::Args;
use color_eyre::eyre::Result;
use ratatui::buffer::Buffer;
use strum::VariantArray;

use super::replay::BoundsArgs;
use crate::{
    app::{
        Exit,
        recordings::{
            check_output_path, make_video, open_log, open_narration, require_ffmpeg,
            shown_chapters, write_output,
        },
    },
    base::units,
    cli::{
        args::GlobalArgs,
        error::usage_error,
        output::{print_note, with_percent_bar},
        stream,
    },
    logic::record::{Record, wizard::WizardPage},
    runtime::history::{
        chapters::spans,
        excerpt::{ExcerptError, Moments, split_poster},
        narration::{self, Narration},
        run_log_reader::{Chapter, RunLogReader},
    },
    ui::export::{
        anonymous, cast,
        frames::{RenderOptions, lacks_shells, recorded_size, render_frames, render_picture},
        gif, html, png,
        raster::Image,
        start_event, svg, title, transcript,
    },
};

/// Limits the frame rate of an animated SVG, to keep the file small.
const MIN_FRAME_INTERVAL_MS: u64 = 400;

#[derive(Debug, Args)]
pub(crate) struct ExportArgs {
    /// The run: "last", "demo", a day (2026-11-22), or a file
    pub log: String,
    /// The file to write: .gif, .png, .mp4, .cast, .html, .svg or .md; or .toml, to write captions in
    pub out: PathBuf,
    /// Take titles, captions and cuts from this file [default: the .toml beside the log]
    #[arg(long, value_name = "FILE")]
    pub captions: Option<PathBuf>,
    #[command(flatten)]
    pub bounds: BoundsArgs,
    /// The size of the screen [default: the size in which shells were recorded, or else 80x24]
    #[arg(long, value_name = "COLUMNSxROWS")]
    pub size: Option<Size>,
    /// The longest pause, in seconds
    #[arg(long, default_value_t = 2.0, value_name = "SECONDS")]
    pub idle: f64,
    /// For .png and .svg: the time or chapter to show, such as 2:31 or Verify; with --animate, the
    /// still frame [default: the captions' poster, or else the end]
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
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Size(u16, u16);

impl Size {
    const MIN: Self = Self(60, 16);
    const MAX: Self = Self(400, 200);

    fn nearest((columns, rows): (u16, u16)) -> Self {
        Self(columns.clamp(Self::MIN.0, Self::MAX.0), rows.clamp(Self::MIN.1, Self::MAX.1))
    }
}

impl FromStr for Size {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let invalid = || format!("{text:?} is not a size; write it as 80x24");
        let (columns, rows) = text.split_once(['x', '×']).ok_or_else(invalid)?;
        match (columns.parse(), rows.parse()) {
            (Ok(columns), Ok(rows)) if Self::nearest((columns, rows)) == Self(columns, rows) => {
                Ok(Self(columns, rows))
            }
            (Ok(_), Ok(_)) => Err("the size must be between 60x16 and 400x200".to_owned()),
            _ => Err(invalid()),
        }
    }
}

/// The output format, chosen by file extension.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Format {
    Cast,
    Html,
    Svg,
    Png,
    Gif,
    Mp4,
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
            Some("png") => Ok(Self::Png),
            Some("gif") => Ok(Self::Gif),
            Some("mp4") => Ok(Self::Mp4),
            Some("md") => Ok(Self::Md),
            Some("toml") => Ok(Self::Captions),
            _ => Err(usage_error(format!(
                "{} needs a name that ends in .gif, .png, .mp4, .cast, .html, .svg or .md; or \
                 .toml, for captions",
                path.display()
            ))),
        }
    }
}

pub(crate) fn export(global: &GlobalArgs, args: &ExportArgs) -> Result<Exit> {
    let kind = Format::from_path(&args.out)?;
    check_flags(kind, args)?;
    check_output_path(&args.out, args.force)?;
    if kind == Format::Mp4 {
        require_ffmpeg()?;
    }

    let mut run = Recording::open(global.quiet, &args.log)?;
    // A template for captions has to list the skipped chapters too.
    if kind != Format::Captions {
        let mut excerpt = args.bounds.excerpt(&args.log, args.captions.as_deref())?;
        let is_animated = matches!(kind, Format::Gif | Format::Mp4 | Format::Html) || args.animate;
        if (is_animated || kind == Format::Cast) && lacks_shells(&run.events) {
            let advice = "To record one in a lab, press F2 and then o.";
            print_note(
                global,
                &format!(
                    "quorate: the shells were not recorded, so only their checklists are shown. {advice}"
                ),
            )?;
        }
        if is_animated {
            excerpt.narration.set_default_poster(run.log.chapters());
        }
        run.chapters = shown_chapters(&run.log, &excerpt)?;
    }
    let at_ms = args.at.as_deref().map(|moment| run.time_of(moment)).transpose()?;
    if args.anonymous {
        run.anonymize()?;
    }

    let bytes = render(global, args, kind, &run, at_ms)?;
    write_and_announce(global, &args.out, &bytes, args.force)
}

fn render_options(args: &ExportArgs, events: &[Record]) -> RenderOptions {
    let usual = RenderOptions::default();
    let size = args.size.or_else(|| recorded_size(events).map(Size::nearest));
    let Size(columns, rows) = size.unwrap_or(Size(usual.columns, usual.rows));
    #[expect(
        clippy::cast_possible_truncation,
        clippy::cast_sign_loss,
        reason = "`check_flags` checks the range"
    )]
    let idle_ms = (args.idle * 1000.0) as u64;
    RenderOptions { columns, rows, idle_ms, ..usual }
}

/// Returns the content of the file. `at_ms` selects the frame of a still picture.
fn render(
    global: &GlobalArgs,
    args: &ExportArgs,
    kind: Format,
    run: &Recording,
    at_ms: Option<u64>,
) -> Result<Vec<u8>> {
    let options = render_options(args, &run.events);
    let bytes = match kind {
        Format::Cast => with_drawing_bar(global, |progress| {
            cast::recording(&run.events, &run.chapters, &options, |frame| progress(frame.percent))
        })?
        .into_bytes(),
        Format::Html => with_drawing_bar(global, |progress| {
            html::page(&run.events, &run.chapters, &options, progress)
        })?
        .into_bytes(),
        Format::Svg => {
            render_svg(global, run, run.still(at_ms, &options), args, &options).into_bytes()
        }
        Format::Png => note_missing_glyphs(global, png::still(&run.still(at_ms, &options))?)?,
        Format::Gif => render_gif(global, run, &options)?.0,
        Format::Mp4 => {
            let (gif, total_ms) = render_gif(global, run, &options)?;
            with_percent_bar(global, "Encoding", |progress| {
                make_video(&gif, |ms| progress(ms, total_ms))
            })?
        }
        Format::Md => transcript::markdown(&run.events, &run.chapters).into_bytes(),
        Format::Captions => {
            // The presenter's own captions can contain names.
            let captions = if args.anonymous {
                Narration::default()
            } else {
                open_narration(&args.log, args.captions.as_deref())?
            };
            narration::template(&run.chapters, run.log.end_ms(), &captions).into_bytes()
        }
    };
    Ok(bytes)
}

fn check_flags(kind: Format, args: &ExportArgs) -> Result<()> {
    let mistake = if args.animate && kind != Format::Svg {
        "--animate works only with .svg"
    } else if args.at.is_some() && !matches!(kind, Format::Svg | Format::Png) {
        "--at works only with .png and .svg; to cut a recording, use --from and --to"
    } else if kind == Format::Captions && (args.bounds.from.is_some() || args.bounds.to.is_some()) {
        "a .toml lists every chapter; leave out --from and --to"
    } else if !(0.0..=60.0).contains(&args.idle) {
        "--idle must be 0 to 60 seconds"
    } else {
        return Ok(());
    };
    Err(usage_error(mistake))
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
        let message = format!("{}: {}\n", out.display(), units::bytes(bytes.len() as u64));
        stream::stderr().write_all(message.as_bytes())?;
    }
    Ok(Exit::Success)
}

/// Shows a progress bar, to which `draw` passes percentages.
fn with_drawing_bar<T>(global: &GlobalArgs, draw: impl FnOnce(&mut dyn FnMut(u64)) -> T) -> T {
    with_percent_bar(global, "Drawing", |progress| draw(&mut |percent| progress(percent, 100)))
}

/// Returns the GIF, and its duration in milliseconds.
fn render_gif(
    global: &GlobalArgs,
    run: &Recording,
    options: &RenderOptions,
) -> Result<(Vec<u8>, u64)> {
    let (image, total_ms) = with_drawing_bar(global, |progress| {
        gif::animation(&run.events, &run.chapters, options, progress)
    })?;
    Ok((note_missing_glyphs(global, image)?, total_ms))
}

/// Returns the image's bytes.
fn note_missing_glyphs(global: &GlobalArgs, Image { bytes, missing }: Image) -> Result<Vec<u8>> {
    if !missing.is_empty() {
        let examples: String = missing.iter().take(5).collect();
        let advice = "are drawn as boxes; .svg and .html can show them";
        print_note(global, &format!("quorate: characters such as {examples} {advice}"))?;
    }
    Ok(bytes)
}

fn render_svg(
    global: &GlobalArgs,
    run: &Recording,
    still: Buffer,
    args: &ExportArgs,
    options: &RenderOptions,
) -> String {
    let title = start_event(&run.events).map_or_default(title);
    if !args.animate {
        return svg::still(&still, &title);
    }

    let options = RenderOptions { frame_interval_ms: MIN_FRAME_INTERVAL_MS, ..options.clone() };
    let mut animation = svg::Animation::new(still);
    let Ok(()) = with_drawing_bar(global, |progress| {
        render_frames(&run.events, &run.chapters, &options, |frame| {
            animation.push_frame(frame);
            progress(frame.percent);
            Ok::<(), Infallible>(())
        })
    });
    animation.finish(&title, args.duration.map(|seconds| seconds * 1000))
}

pub(super) fn anonymize_events(events: &[Record], chapters: &mut [Chapter]) -> Result<Vec<Record>> {
    anonymous::anonymize(events, chapters)
        .map_err(|error| usage_error(format!("failed to remove the names: {error}")))
}

/// A run log, fully loaded into memory.
pub(super) struct Recording {
    pub(super) events: Vec<Record>,
    /// The chapters to show.
    chapters: Vec<Chapter>,
    log: RunLogReader,
}

impl Recording {
    pub(super) fn open(quiet: bool, query: &str) -> Result<Self> {
        let log = open_log(query)?;
        if !quiet {
            for note in log.notes() {
                stream::stderr().write_all(format!("quorate: {note}\n").as_bytes())?;
            }
        }

        let mut reader = log.events(0);
        let mut events = Vec::new();
        while let Some(record) = reader.until(u64::MAX)? {
            events.push(record);
        }
        Ok(Self { events, chapters: log.chapters().to_vec(), log })
    }

    /// Resolves a time, or the title or key of a chapter, to milliseconds since the start.
    fn time_of(&self, moment: &str) -> Result<u64> {
        let (_, shown) = split_poster(&self.chapters);
        let moments = Moments { logged: self.log.chapters(), shown, end_ms: self.log.end_ms() };
        moments.shown_ms(moment).map_err(|error| usage_error(error.to_string()))
    }

    /// The frame at `ms`; by default, the poster or else the last one.
    fn still(&self, ms: Option<u64>, options: &RenderOptions) -> Buffer {
        let chapters = match split_poster(&self.chapters) {
            (Some(poster), _) if ms.is_none() => std::slice::from_ref(poster),
            _ => self.chapters.as_slice(),
        };
        render_picture(&self.events, chapters, ms.unwrap_or(u64::MAX), options)
    }

    fn anonymize(&mut self) -> Result<()> {
        // The wizard's pages are left out, so their chapters would show nothing.
        let is_page =
            |chapter: &Chapter| WizardPage::VARIANTS.iter().any(|page| page.key() == chapter.key);
        let pages = spans(self.log.chapters()).take_while(|(chapter, _)| is_page(chapter));
        let wizard_end = pages.last().map(|(_, span)| span.end);
        let others = spans(&self.chapters).filter(|(_, span)| Some(span.end) > wizard_end);
        self.chapters = others.map(|(chapter, _)| chapter.clone()).collect();
        if self.chapters.is_empty() {
            return Err(usage_error(ExcerptError::Empty.to_string()));
        }

        self.events = anonymize_events(&self.events, &mut self.chapters)?;
        Ok(())
    }
}
