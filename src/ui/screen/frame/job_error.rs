//! The error of slow work that the front end has done for a page.

use std::fmt::Display;

use crate::base::{sanitize, words::capitalize};

/// Why a job has failed: a lower-case clause, which more lines may follow. The page that shows it
/// makes the sentence.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct JobError(String);

impl JobError {
    /// Sanitizes the message, which can quote a node or a file. Line breaks are kept.
    pub fn new(error: impl Display) -> Self {
        Self(sanitize::text(&error.to_string()))
    }

    pub(crate) fn as_str(&self) -> &str {
        &self.0
    }

    /// The clause with a capital letter and a period.
    pub(crate) fn to_sentence(&self) -> String {
        format!("{}.", capitalize(&self.0))
    }
}
