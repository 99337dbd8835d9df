//! Finds the events that deserve a caption of their own, such as an election. Pure.
//!
//! A caption states only what the log has measured. A later record can add to it, such as the
//! length of the pause in writes.

mod changes;
mod drill;
mod quorum;
mod split;
#[cfg(test)]
mod tests;

use self::{changes::Changes, drill::Drill, quorum::Quorum};
use super::chapters::{Chapter, ChapterKind};
use crate::logic::record::{Event, drill::DrillEvent};

/// The kinds of highlights.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Topic {
    Quorum,
    Change,
    Drill,
    Stop,
    Election,
    NoQuorum,
    Return,
    DrillResult,
    Split,
    Cut,
    SplitElection,
    OldWrite,
    Healing,
    SplitResult,
}

impl Topic {
    /// Caption files name a highlight by its key, so that never changes.
    fn key_and_title(self) -> (&'static str, &'static str) {
        match self {
            Self::Quorum => ("start-quorum", "Start: the quorum"),
            Self::Change => ("change", "Change"),
            Self::Drill => ("drill", "Drill"),
            Self::Stop => ("drill-stop", "Drill: the stop"),
            Self::Election => ("drill-election", "Drill: the election"),
            Self::NoQuorum => ("drill-no-quorum", "Drill: no quorum"),
            Self::Return => ("drill-return", "Drill: the return"),
            Self::DrillResult => ("drill-result", "Drill: the result"),
            Self::Split => ("split", "Split"),
            Self::Cut => ("split-cut", "Split: the cut"),
            Self::SplitElection => ("split-election", "Split: the election"),
            Self::OldWrite => ("split-write", "Split: the write"),
            Self::Healing => ("split-healing", "Split: the healing"),
            Self::SplitResult => ("split-result", "Split: the result"),
        }
    }
}

/// The highlights so far, in the order of their times.
#[derive(Debug, Default)]
struct List(Vec<Chapter>);

impl List {
    fn push(&mut self, ms: u64, topic: Topic, caption: String) {
        let (key, title) = topic.key_and_title();
        self.0.push(Chapter {
            ms: self.0.last().map_or(ms, |last| last.ms.max(ms)),
            title: title.to_owned(),
            key: key.to_owned(),
            kind: ChapterKind::Highlight,
            caption: Some(caption),
            ..Chapter::default()
        });
    }

    /// Replaces the caption of the latest highlight about `topic`.
    fn reword(&mut self, topic: Topic, caption: String) {
        let (key, _) = topic.key_and_title();
        if let Some(highlight) = self.0.iter_mut().rfind(|highlight| highlight.key == key) {
            highlight.caption = Some(caption);
        }
    }

    fn ends_with(&self, topic: Topic) -> bool {
        self.0.last().is_some_and(|last| last.key == topic.key_and_title().0)
    }
}

/// Collects highlights from a stream of events.
#[derive(Debug, Default)]
pub(super) struct Highlights {
    list: List,
    /// The number of members in the current run's cluster file.
    members: usize,
    quorum: Quorum,
    changes: Changes,
    drill: Drill,
}

impl Highlights {
    pub(super) fn all(&self) -> &[Chapter] {
        &self.list.0
    }

    /// What a run is doing that changes an existing cluster; `None` in any other run.
    pub(super) fn change_caption(&self) -> Option<String> {
        self.changes.caption()
    }

    pub(super) fn apply(&mut self, ms: u64, event: &Event) {
        match event {
            Event::RunStarted(started) => {
                self.members = started.members.len();
                (self.quorum, self.changes) = Default::default();
            }
            Event::Drill { what } => {
                if matches!(what, DrillEvent::Began { .. }) {
                    self.drill = Drill::default();
                }
                self.drill.apply(ms, what, self.members, &mut self.list);
            }
            _ => {
                self.changes.apply(ms, event, &mut self.list);
                if self.changes.is_empty() {
                    self.quorum.apply(ms, event, self.members, &mut self.list);
                }
            }
        }
    }
}
