//! The lines of a run log and of `--json`: one JSON object for each event, with its time. Pure.

pub mod change;
pub(crate) mod checksum;
pub mod drill;
mod event;
pub mod exercise;
pub mod guidance;
pub mod mistake;
mod observation;
mod outcome;
mod plan;
pub mod prediction;
pub mod release_note;
pub mod shell;
pub mod syllabus;
pub mod wizard;

use std::borrow::Cow;

use serde::{Deserialize, Serialize};

pub use self::{
    event::{Event, UploadProgress},
    observation::Observation,
    outcome::{By, Hint, RunOutcome, StepOutcome, TaskOutcome},
    plan::{FileChange, Intent, PageView, RunStarted},
};
use crate::cluster::url_login;

/// The version of the run log that this program writes.
pub const FORMAT: u32 = 2;

/// One line of a run log.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Record {
    /// Milliseconds since the run began.
    pub ms: u64,
    pub event: Event,
}

impl Record {
    pub fn new(ms: u64, event: impl Into<Event>) -> Self {
        Self { ms, event: event.into() }
    }

    /// Hides the logins in free text, such as a node's output or a setting's value.
    #[must_use]
    pub(crate) fn without_url_logins(mut self) -> Self {
        // Only these come in floods. The others are searched as JSON, which misses no new field.
        let texts = match &mut self.event {
            Event::Output { lines, .. } | Event::Probed { differences: lines, .. } => {
                lines.as_mut_slice()
            }
            Event::Progress { activity, .. } => std::slice::from_mut(activity),
            _ => return self.hidden_as_json().unwrap_or(self),
        };
        for text in texts {
            if let Cow::Owned(hidden) = url_login::hide(text) {
                *text = hidden;
            }
        }
        self
    }

    /// `None` if there is nothing to hide.
    fn hidden_as_json(&self) -> Option<Self> {
        let json = serde_json::to_string(self).ok()?;
        let Cow::Owned(hidden) = url_login::hide(&json) else { return None };
        serde_json::from_str(&hidden).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn promise_6_every_kind_of_record_loses_a_urls_login() {
        let records = |url: &str| {
            let node = || "n1".parse().unwrap();
            let task = || serde_json::from_str(r#""install.unpack""#).unwrap();
            let lines = vec![url.to_owned()];
            [
                Event::Output { node: node(), task: task(), lines, left_out: 0 },
                Event::Progress {
                    node: node(),
                    task: task(),
                    percent: 1,
                    activity: url.into(),
                    upload: None,
                },
                Event::Marked { text: url.into() },
            ]
            .map(|event| Record::new(1, event))
        };
        assert_eq!(
            records("http://jo:pw@m").map(Record::without_url_logins),
            records("http://…@m")
        );
    }
}
