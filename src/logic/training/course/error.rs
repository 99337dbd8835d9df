//! A mistake in a course, and its place.

use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Location {
    /// The path from the course's folder.
    pub file: String,
    /// From 1. `None` for the file or folder as a whole.
    pub line: Option<usize>,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{location}: {problem}")]
pub struct CourseError {
    pub location: Location,
    /// What is wrong, and what would be right.
    pub problem: String,
}

impl Location {
    pub fn whole(file: &str) -> Self {
        Self { file: file.to_owned(), line: None }
    }

    pub(super) fn line(file: &str, line: usize) -> Self {
        Self { file: file.to_owned(), line: Some(line) }
    }

    /// `problem` can quote the course, so it is sanitized, as is the file's name.
    pub fn error(self, problem: impl AsRef<str>) -> CourseError {
        let clean = |text| crate::base::sanitize::truncated_line(text, 400);
        let location = Self { file: clean(&self.file), line: self.line };
        CourseError { location, problem: clean(problem.as_ref()) }
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.file)?;
        self.line.map_or(Ok(()), |line| write!(f, ", line {line}"))
    }
}
