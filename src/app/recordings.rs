//! Finds and opens run logs and their captions, and writes the files that are made from them.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use super::{FailedTo, Result};
use crate::{
    base::{
        atomic_file,
        input_file::{FileKind, read_text},
    },
    logic::record::RunStarted,
    runtime::{
        history::{
            excerpt::{Excerpt, ExcerptError},
            find,
            narration::Narration,
            run_log_reader::{Chapter, RunLogError, RunLogReader},
            runs::{self, Run},
        },
        video,
    },
};

/// The unedited log of a real run on practice machines.
const DEMO: &[u8] = include_bytes!("../../assets/demo/run.ndjson");
/// The demo's captions.
const NARRATION: &str = include_str!("../../assets/demo/narration.toml");

#[derive(Debug, thiserror::Error)]
pub(crate) enum RecordingError {
    #[error(transparent)]
    NotFound(find::FindError),
    #[error("failed to open {}: {error}", path.display())]
    Unopenable { path: PathBuf, error: io::Error },
    #[error(transparent)]
    NotALog(RunLogError),
    #[error("failed to read {}: {error}", path.display())]
    Unreadable { path: PathBuf, error: io::Error },
    #[error("failed to read {}", .0.display())]
    NoRuns(PathBuf),
    #[error("{} is not a file with captions: {reason}", path.display())]
    NotCaptions { path: PathBuf, reason: String },
    #[error(transparent)]
    Excerpt(ExcerptError),
    #[error("{} is a folder; add a file name", .0.display())]
    OutputIsFolder(PathBuf),
    #[error("no folder {}; nothing was written", .0.display())]
    NoOutputFolder(PathBuf),
    #[error("{} already exists; choose another name, or replace it with --force", .0.display())]
    OutputExists(PathBuf),
    #[error("failed to write {}: {error}", path.display())]
    Unwritable { path: PathBuf, error: io::Error },
    #[error("an .mp4 needs ffmpeg, which is not installed; install it, or export a .gif")]
    NoFfmpeg,
    #[error("no free name for it")]
    NoFreeName,
    #[error("no files in {0}; name the folder with the reports")]
    NoSubmissions(String),
}

/// Finds the log that `query` selects: `last`, a date or a path.
pub(crate) fn find_log(query: &str) -> Result<PathBuf> {
    Ok(find::log(query).map_err(RecordingError::NotFound)?)
}

/// The demo's first event, without the time that reading all of its log takes.
pub(crate) fn demo_start() -> Result<RunStarted> {
    let first_line = DEMO.split_inclusive(|byte| *byte == b'\n').next().unwrap_or(DEMO);
    let log = RunLogReader::from_bytes(first_line).failed_to("read the recording")?;
    Ok(log.started().clone())
}

/// Opens the log that `query` selects, which can also be `demo`.
pub(crate) fn open_log(query: &str) -> Result<RunLogReader> {
    if query == "demo" {
        return RunLogReader::from_bytes(DEMO).failed_to("read the recording");
    }
    open_file(&find_log(query)?, usize::MAX)
}

/// Opens a log, and indexes at most `max_events` of its events for now.
pub(crate) fn open_file(path: &Path, max_events: usize) -> Result<RunLogReader> {
    let explain = |error| match error {
        RunLogError::Io(error) => RecordingError::Unopenable { path: path.to_owned(), error },
        other => RecordingError::NotALog(other),
    };
    Ok(RunLogReader::open_partial(path, max_events).map_err(explain)?)
}

/// Opens the bundled recording and its captions.
pub(crate) fn open_demo() -> Result<(RunLogReader, Narration)> {
    Ok((open_log("demo")?, open_narration("demo", None)?))
}

/// Opens a run log and its captions, if any.
pub(crate) fn open_with_narration(log: &Path) -> Result<(RunLogReader, Narration)> {
    Ok((open_file(log, usize::MAX)?, read_narration(log)?))
}

/// Reads the captions in `file`, or else those of the log that `query` selects.
pub(crate) fn open_narration(query: &str, file: Option<&Path>) -> Result<Narration> {
    match file {
        Some(file) => parse_narration(file, &read_file(file)?),
        None if query == "demo" => parse_narration(Path::new(query), NARRATION),
        None => read_narration(&find_log(query)?),
    }
}

/// The chapters of `log` that a replay or an export shows.
pub(crate) fn shown_chapters(log: &RunLogReader, excerpt: &Excerpt) -> Result<Vec<Chapter>> {
    Ok(excerpt.chapters(log.chapters(), log.end_ms()).map_err(RecordingError::Excerpt)?)
}

/// Reads captions that the user has named.
fn read_file(path: &Path) -> Result<String> {
    Ok(read_text(path, FileKind::CAPTIONS)
        .map_err(|error| RecordingError::Unreadable { path: path.to_owned(), error })?)
}

/// Reads captions from the `.toml` file next to a log, if there is one.
fn read_narration(log: &Path) -> Result<Narration> {
    let path: PathBuf = log.with_extension("toml");
    if path.is_file() {
        parse_narration(&path, &read_file(&path)?)
    } else {
        Ok(Narration::default())
    }
}

fn parse_narration(path: &Path, text: &str) -> Result<Narration> {
    Narration::parse(text).map_err(|error| {
        RecordingError::NotCaptions { path: path.to_owned(), reason: error.to_string() }.into()
    })
}

/// The runs of the lab that ends with `log`. Each passes through `keep` as soon as it is read.
pub(crate) fn lab_runs(log: &Path, keep: fn(Run) -> Run) -> Vec<Run> {
    runs::lab(runs::newest_first(log).map(keep))
}

/// Fails before the slow rendering if the path is unusable, or exists without `--force`.
pub(crate) fn check_output_path(path: &Path, force: bool) -> Result<()> {
    let missing_folder = path.parent().filter(|p| !p.as_os_str().is_empty() && !p.is_dir());
    let error = if path.is_dir() || path.as_os_str().as_encoded_bytes().ends_with(b"/") {
        RecordingError::OutputIsFolder(path.to_owned())
    } else if let Some(folder) = missing_folder {
        RecordingError::NoOutputFolder(folder.to_owned())
    } else if !force && fs::symlink_metadata(path).is_ok() {
        RecordingError::OutputExists(path.to_owned())
    } else {
        return Ok(());
    };
    Err(error.into())
}

/// Fails before the slow rendering if no video can be made.
pub(crate) fn require_ffmpeg() -> Result<()> {
    if video::has_ffmpeg() { Ok(()) } else { Err(RecordingError::NoFfmpeg.into()) }
}

/// `on_progress` gets the milliseconds of video that are done.
pub(crate) fn make_video(gif: &[u8], on_progress: impl FnMut(u64)) -> Result<Vec<u8>> {
    video::from_gif(gif, on_progress).failed_to("make the video with ffmpeg")
}

/// Writes a file atomically, and overwrites only if `force` is set.
pub(crate) fn write_output(path: &Path, bytes: &[u8], force: bool) -> Result<()> {
    let write = if force { atomic_file::write } else { atomic_file::write_new };
    Ok(write(path, bytes)
        .map_err(|error| RecordingError::Unwritable { path: path.to_owned(), error })?)
}
