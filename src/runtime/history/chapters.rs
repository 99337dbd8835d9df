//! Splits a run log into chapters for navigation.

use std::collections::HashSet;

use crate::event::{Ended, RunEvent, Step, drill::Drilled};

const MAX_FINDING_CHAPTERS: usize = 20;

/// A point in a run that replay can jump to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Chapter {
    /// The start time, relative to the start of the run.
    pub ms: u64,
    pub title: String,
    /// The key that narration refers to: a step ID, `ready`, a finding ID, a mark's text, `drill`,
    /// `drill-restart` or `end`.
    pub key: String,
    /// The presenter's text, from a narration.
    pub caption: Option<String>,
}

/// Collects chapters from a stream of events.
#[derive(Debug, Default)]
pub(super) struct ChapterBuilder {
    pub(super) all: Vec<Chapter>,
    seen_steps: HashSet<Step>,
    seen_findings: HashSet<String>,
    /// The current run has announced its verdict.
    judged: bool,
}

impl ChapterBuilder {
    /// Adds a chapter if `event` starts one.
    pub(super) fn apply(&mut self, ms: u64, event: &RunEvent) {
        // A run that was left long after its verdict has no second result.
        if matches!(event, RunEvent::RunEnded { .. }) && std::mem::take(&mut self.judged) {
            return;
        }
        self.judged |= matches!(event, RunEvent::Judged { .. });
        self.judged &= !matches!(event, RunEvent::Retried { .. });
        match event {
            // Connecting to the nodes counts as part of the first step.
            RunEvent::RunStarted(started) => {
                let first = started.steps.first().copied().unwrap_or(Step::Preflight);
                self.start_step(ms, first);
            }
            RunEvent::StepStarted { step, .. } => self.start_step(ms, *step),
            // In a guided run, the chapter starts with the step's lesson, before any task runs.
            RunEvent::Looked(looked) if looked.guided => self.start_step(ms, looked.step),
            RunEvent::Ready => self.push(ms, "Review", "ready"),
            RunEvent::Drill { what: Drilled::Began { .. } } => self.push(ms, "Drill", "drill"),
            // Members that are restarted together share a chapter.
            RunEvent::Drill { what: Drilled::Starting { .. } }
                if self.all.last().is_some_and(|last| last.key == "drill") =>
            {
                self.push(ms, "Drill: the restart", "drill-restart");
            }
            RunEvent::Marked { text } => self.push(ms, text, text),
            RunEvent::Found { finding }
                if self.seen_findings.len() < MAX_FINDING_CHAPTERS && self.seen_findings.insert(finding.id.clone()) =>
            {
                self.push(ms, &finding.says, &finding.id);
            }
            RunEvent::Judged { ended } | RunEvent::RunEnded { ended }
                // An end that follows a drill belongs to the drill's chapter.
                if self.all.last().is_none_or(|last| !matches!(last.key.as_str(), "end" | "drill" | "drill-restart")) =>
            {
                let title = match ended {
                    Ended::Well | Ended::WithFindings => "Result",
                    Ended::Incomplete | Ended::Refused => "What went wrong",
                    Ended::Stopped => "Stopped",
                };
                self.push(ms, title, "end");
            }
            _ => {}
        }
    }

    fn start_step(&mut self, ms: u64, step: Step) {
        if self.seen_steps.insert(step) {
            self.push(ms, step.title(), step.id());
        }
    }

    fn push(&mut self, ms: u64, title: &str, key: &str) {
        self.all.push(Chapter { ms, title: title.to_owned(), key: key.to_owned(), caption: None });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drill_is_a_chapter_without_a_second_end() {
        let mut chapters = ChapterBuilder::default();
        let began = Drilled::Began {
            writer: "n1".parse().unwrap(),
            reader: "n2".parse().unwrap(),
            prefix: "p/".to_owned(),
            back_s: 60,
        };
        for (ms, event) in [
            (10, RunEvent::Ready),
            (20, RunEvent::Judged { ended: Ended::Well }),
            (30, RunEvent::Drill { what: began }),
            (40, RunEvent::Drill { what: Drilled::Ended }),
            (50, RunEvent::RunEnded { ended: Ended::Well }),
        ] {
            chapters.apply(ms, &event);
        }
        let keys: Vec<_> = chapters.all.iter().map(|c| (c.ms, c.key.as_str())).collect();
        assert_eq!(keys, [(10, "ready"), (20, "end"), (30, "drill")]);
    }
}
