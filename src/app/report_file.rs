//! Saves a report. An earlier one may have the student's answers, so no text is ever overwritten.

use std::{
    cmp::Reverse,
    fs,
    path::{Path, PathBuf},
};

use super::{
    FailedTo, Result, artifacts,
    recordings::{RecordingError, write_output},
    submissions::{self, Unreadable},
};
use crate::base::input_file::{FileKind, read_text};

/// Begins the name of each report that the screen saves.
const PREFIX: &str = "quorate-report-";

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SavedReport {
    pub path: PathBuf,
    /// How many of its questions have no answer; `None` if it has no questions.
    pub unanswered: Option<usize>,
    pub lacks_name: bool,
}

/// Saves `text` under an unused name, and returns the path and what was written. Tries the current
/// directory, the home directory, and then the log's directory.
///
/// `merge` gets the text and each earlier report in that directory, newest first.
pub(crate) fn save_new(
    log: &Path,
    text: &str,
    merge: impl Fn(&str, &str) -> Option<String>,
) -> Result<(PathBuf, String)> {
    if text.is_empty() {
        return Err(RecordingError::NoRuns(log.to_owned()).into());
    }
    let home = directories::BaseDirs::new().map(|dirs| dirs.home_dir().to_owned());
    let dirs = std::env::current_dir().into_iter().chain(home).chain(log.parent().map(Into::into));
    save_in(dirs, log, text, merge)
}

fn save_in(
    dirs: impl Iterator<Item = PathBuf>,
    log: &Path,
    text: &str,
    merge: impl Fn(&str, &str) -> Option<String>,
) -> Result<(PathBuf, String)> {
    let stem = log.file_stem().unwrap_or_default().to_string_lossy();
    let mut last_error = None;
    for dir in dirs {
        let name = |suffix: &str| dir.join(format!("{PREFIX}{stem}{suffix}.md"));
        let Some(path) = artifacts::unused_path(name) else { continue };
        let text = earlier_reports(&dir)?
            .into_iter()
            .fold(text.to_owned(), |text, earlier| merge(&text, &earlier).unwrap_or(text));
        match write_output(&path, text.as_bytes(), false) {
            Ok(()) => return Ok((path, text)),
            Err(error) => last_error = Some(error),
        }
    }
    Err(last_error.unwrap_or_else(|| RecordingError::NoFreeName.into()))
}

/// The one that was edited last comes first.
fn earlier_reports(dir: &Path) -> Result<Vec<String>> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let mut reports: Vec<_> = entries
        .filter(|entry| entry.file_name().to_string_lossy().starts_with(PREFIX))
        .filter(|entry| entry.path().extension().is_some_and(|end| end == "md"))
        .map(|entry| (entry.metadata().and_then(|metadata| metadata.modified()).ok(), entry.path()))
        .collect();
    reports.sort_by_key(|report| Reverse(report.clone()));
    reports.into_iter().filter_map(|(_, path)| read_earlier(&path).transpose()).collect()
}

/// Reads a file that may be an earlier report. One in another encoding is an error, because the
/// new report would lack its answers.
pub(crate) fn read_earlier(path: &Path) -> Result<Option<String>> {
    match submissions::read(path) {
        Err(Unreadable::NotText(error)) => Err(error).failed_to(format!("read {}", path.display())),
        text => Ok(text.ok()),
    }
}

/// Changes the text of a saved report, and returns what was written.
pub(crate) fn edit(path: &Path, change: impl FnOnce(&str) -> String) -> Result<String> {
    let text =
        change(&read_text(path, FileKind::REPORT).failed_to(format!("read {}", path.display()))?);
    write_output(path, text.as_bytes(), true)?;
    Ok(text)
}

/// Renames a file that is about to be replaced, and returns its new path.
pub(crate) fn keep(path: &Path) -> Result<PathBuf> {
    Ok(artifacts::move_aside(path)
        .map_err(|error| RecordingError::Unwritable { path: path.to_owned(), error })?)
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use super::*;

    #[test]
    fn a_report_gets_an_unused_name_and_sees_the_earlier_ones_newest_first() {
        let dir = tempfile::tempdir().unwrap();
        let dirs = || [dir.path().join("gone"), dir.path().to_owned()].into_iter();
        let log = Path::new("/runs/20261128T060752Z.ndjson");
        let save = |text| save_in(dirs(), log, text, |new, old| Some(format!("{new}+{old}")));
        fs::write(dir.path().join("notes.md"), "no report").unwrap();
        let (first, _) = save("one").unwrap();
        let (second, _) = save("two").unwrap();
        assert!(first.ends_with("quorate-report-20261128T060752Z.md"), "{}", first.display());
        assert!(second.ends_with("quorate-report-20261128T060752Z-2.md"), "{}", second.display());
        assert_eq!(fs::read_to_string(first).unwrap(), "one");
        assert_eq!(fs::read_to_string(&second).unwrap(), "two+one");
        fs::File::open(second).unwrap().set_modified(SystemTime::UNIX_EPOCH).unwrap();
        assert_eq!(save("three").unwrap().1, "three+one+two+one");
        assert!(save_in(dirs().take(1), log, "four", |_, _| None).is_err());

        fs::write(dir.path().join("quorate-report-old.md"), b"Answer: J\xf6rg").unwrap();
        let error = save("five").unwrap_err().to_string();
        assert!(error.contains("quorate-report-old.md"), "{error}");
    }
}
