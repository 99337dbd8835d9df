//! The files of a course as text, by their paths from its folder.

use std::collections::BTreeMap;

use crate::cluster::Digest;

pub const MANIFEST: &str = "course.toml";
pub const PREDICTIONS: &str = "predictions.toml";
pub const QUESTIONS: &str = "questions.md";
/// The folder that has one folder for each exercise.
pub const EXERCISES: &str = "exercises";
pub const EXERCISE: &str = "exercise.toml";
pub const SETUP: &str = "setup.sh";
pub const CLEANUP: &str = "cleanup.sh";

/// The files that are read in the course's folder. The first one is required.
pub const COURSE_FILES: &[&str] = &[MANIFEST, PREDICTIONS, QUESTIONS];
/// The files that are read in an exercise's folder. The first one is required.
pub const EXERCISE_FILES: &[&str] = &[EXERCISE, SETUP, CLEANUP];

pub const MAX_EXERCISES: usize = 100;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CourseFiles(BTreeMap<String, String>);

pub fn in_exercise(folder: &str, file: &str) -> String {
    format!("{EXERCISES}/{folder}/{file}")
}

impl<P: Into<String>, T: AsRef<str>> FromIterator<(P, T)> for CourseFiles {
    /// Converts CRLF to LF, because a shell would treat the carriage return as part of a command.
    fn from_iter<I: IntoIterator<Item = (P, T)>>(files: I) -> Self {
        let files = files.into_iter();
        Self(files.map(|(path, text)| (path.into(), text.as_ref().replace("\r\n", "\n"))).collect())
    }
}

impl CourseFiles {
    pub fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.0.iter().map(|(path, text)| (path.as_str(), text.as_str()))
    }

    /// A missing file is empty.
    pub(super) fn text(&self, path: &str) -> &str {
        self.0.get(path).map_or("", String::as_str)
    }

    /// The names of the exercises' folders, ordered by their leading numbers.
    pub(super) fn exercise_folders(&self) -> Vec<&str> {
        let paths =
            self.0.keys().filter_map(|path| path.strip_prefix(EXERCISES)?.strip_prefix('/'));
        let mut folders: Vec<_> =
            paths.filter_map(|path| path.strip_suffix(EXERCISE)?.strip_suffix('/')).collect();
        folders.sort_by_key(|folder| {
            folder.split('-').next().and_then(|number| number.parse().ok()).unwrap_or(u64::MAX)
        });
        folders
    }

    pub(super) fn digest(&self) -> Digest {
        let framed = self.iter().map(|(path, text)| format!("{path}\0{}\0{text}", text.len()));
        Digest::of(framed.collect::<String>().as_bytes())
    }
}
