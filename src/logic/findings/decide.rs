//! Decides which findings apply, which explains which, and which are one.
//!
//! No other module removes a finding or changes its severity. Most rules are in the catalog. Those
//! that need more than two keys are functions in the submodule of their [`Occasion`].
//!
//! A hidden finding still explains others, so the order of the rules does not matter. Each rule
//! names its occasions, because the same key can be a symptom in Preflight, and news at the end of
//! the run.

mod merge;
mod preflight;
mod progress;
mod run;
mod screen;
#[cfg(test)]
mod tests;
mod verdict;

use std::ops::Deref;

pub use self::{
    preflight::{Obstacle, Preflight},
    progress::{Progress, resolve},
    screen::Screen,
    verdict::{LostQuorum, Verdict},
};
use super::{
    Diagnosis, Level,
    catalog::{self, Command, Scope, Stage},
};
use crate::logic::findings::Severity;

/// When findings are reported, with the facts that the rules for that moment need.
#[derive(Clone, Copy, Debug)]
pub enum Occasion<'a> {
    Preflight(Preflight),
    /// A plan's costs are shown for review.
    Review,
    /// A node's step has found a problem. `reported` has the run's findings so far.
    Step {
        reported: &'a [Diagnosis],
    },
    /// The end of a run.
    Verdict(Verdict<'a>),
    /// `quorate status`.
    Status,
    /// A run adds the findings of `status` to those that it has `reported`.
    StatusInRun {
        reported: &'a [Diagnosis],
    },
    /// The Cluster page, which has findings of different ages.
    Screen(Screen<'a>),
}

/// What has made a finding. On the screen, an earlier variant's finding stands for a later one's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Source {
    /// Any check that no rule has to tell from the others.
    Check,
    /// A check that has failed, so that the others did not run.
    Precondition,
    /// The reason why the plan ends early.
    Planner,
    /// The evidence from the nodes about a failure.
    Evidence,
    /// Preflight, which held the finding back as a possible cause of a failure.
    Deferred,
    /// The screen's check of the applications' files.
    Applications,
    /// The run, which has already reported the finding. The number is its index there.
    Run(usize),
    /// The screen's last poll of the members.
    Poll,
    /// The screen's last `status`.
    Status,
    /// The screen's last listing of the backups.
    Backups,
}

impl Source {
    /// Marks `findings` as coming from this source.
    pub fn of(self, findings: impl IntoIterator<Item = Diagnosis>) -> Vec<Detected> {
        findings.into_iter().map(|diagnosis| Detected::new(self, diagnosis)).collect()
    }
}

/// A finding before the decision. A plain [`Diagnosis`] converts to one from [`Source::Check`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Detected {
    source: Source,
    diagnosis: Diagnosis,
    /// The severity that the check has chosen.
    original_severity: Severity,
}

impl Detected {
    pub fn new(source: Source, diagnosis: Diagnosis) -> Self {
        Self { source, original_severity: diagnosis.severity, diagnosis }
    }

    fn is_from_run(&self) -> bool {
        matches!(self.source, Source::Run(_))
    }
}

impl From<Diagnosis> for Detected {
    fn from(diagnosis: Diagnosis) -> Self {
        Self::new(Source::Check, diagnosis)
    }
}

impl Deref for Detected {
    type Target = Diagnosis;

    fn deref(&self) -> &Diagnosis {
        &self.diagnosis
    }
}

/// The findings to report, in the order in which they were detected. It reads as a slice, and only
/// [`decide`] fills it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Findings {
    diagnoses: Vec<Diagnosis>,
    sources: Vec<Source>,
}

impl Findings {
    /// `None` if there are no findings.
    pub fn worst(&self) -> Option<Level> {
        self.iter().map(Diagnosis::level).max()
    }

    /// Whether there is more than notes.
    pub fn need_attention(&self) -> bool {
        self.worst() > Some(Level::Note)
    }

    pub fn with_sources(&self) -> impl Iterator<Item = (Source, &Diagnosis)> {
        self.sources.iter().copied().zip(&self.diagnoses)
    }

    /// Applies [`Diagnosis::for_cluster`] to each finding.
    #[must_use]
    pub fn for_cluster(self, argument: &str) -> Self {
        let named = self.diagnoses.into_iter().map(|finding| finding.for_cluster(argument));
        Self { diagnoses: named.collect(), ..self }
    }
}

impl Deref for Findings {
    type Target = [Diagnosis];

    fn deref(&self) -> &[Diagnosis] {
        &self.diagnoses
    }
}

impl IntoIterator for Findings {
    type Item = Diagnosis;
    type IntoIter = std::vec::IntoIter<Diagnosis>;

    fn into_iter(self) -> Self::IntoIter {
        self.diagnoses.into_iter()
    }
}

/// Turns what the checks have detected into the findings to report.
///
/// A finding is hidden only by one that is at least as severe. The order of `detected` decides only
/// the order of the result, and deciding again changes nothing.
pub fn decide(
    detected: impl IntoIterator<Item = impl Into<Detected>>,
    occasion: Occasion<'_>,
) -> Findings {
    let applicable = occasion.applicable(detected.into_iter().map(Into::into).collect());
    let combined = occasion.combine(hide_explained(applicable, occasion));
    // Two findings may say the same only now that one of them lists several nodes.
    let shown = hide_explained(merge::same_causes(combined), occasion);

    let (sources, diagnoses) = shown.into_iter().map(|one| (one.source, one.diagnosis)).unzip();
    Findings { diagnoses, sources }
}

/// A hidden finding still explains others, because its own cause then explains them too. Findings
/// that only explain each other all stay.
fn hide_explained(all: Vec<Detected>, occasion: Occasion<'_>) -> Vec<Detected> {
    let reported = occasion.reported().iter().cloned().enumerate();
    let reported: Vec<_> = reported.map(|(at, one)| Detected::new(Source::Run(at), one)).collect();
    let hides = |cause: &Detected, symptom: &Detected| {
        !std::ptr::eq(cause, symptom)
            && cause.level() >= symptom.level()
            && occasion.explains(cause, symptom, &all)
    };

    let is_root = |one: &&Detected| !reported.iter().chain(&all).any(|cause| hides(cause, one));
    let mut causes: Vec<_> = reported.iter().chain(all.iter().filter(is_root)).collect();
    let mut hidden = vec![false; all.len()];
    while let Some(cause) = causes.pop() {
        for (symptom, is_hidden) in all.iter().zip(&mut hidden) {
            if !*is_hidden && hides(cause, symptom) {
                *is_hidden = true;
                causes.push(symptom);
            }
        }
    }
    all.into_iter().zip(hidden).filter_map(|(one, is_hidden)| (!is_hidden).then_some(one)).collect()
}

impl<'a> Occasion<'a> {
    /// The findings that apply, each with the severity that it has on this occasion.
    fn applicable(self, mut all: Vec<Detected>) -> Vec<Detected> {
        all.retain(|finding| self.applies(finding));
        let severities: Vec<_> = all.iter().map(|finding| self.severity(finding, &all)).collect();
        for (finding, severity) in all.iter_mut().zip(severities) {
            finding.diagnosis.severity = severity;
        }
        all
    }

    fn applies(self, finding: &Detected) -> bool {
        match self {
            Self::Preflight(preflight) => preflight.applies(finding),
            Self::Status => catalog::applies_to(finding.id(), Command::Status),
            Self::Screen(screen) => screen.is_current(finding),
            Self::Review | Self::Step { .. } | Self::Verdict(_) | Self::StatusInRun { .. } => true,
        }
    }

    fn severity(self, finding: &Detected, all: &[Detected]) -> Severity {
        match self {
            Self::Preflight(preflight) => preflight.severity(finding, all),
            // The run has judged by itself whether the cluster works.
            Self::StatusInRun { .. } => Severity::Warning,
            _ => finding.severity,
        }
    }

    /// The findings that the user has already seen. They can explain new ones.
    fn reported(self) -> &'a [Diagnosis] {
        match self {
            Self::Step { reported }
            | Self::Verdict(Verdict { reported, .. })
            | Self::StatusInRun { reported } => reported,
            Self::Preflight(_) | Self::Review | Self::Status | Self::Screen(_) => &[],
        }
    }

    fn explains(self, cause: &Detected, symptom: &Detected, all: &[Detected]) -> bool {
        let in_catalog = |stage| explains_in_catalog(cause, symptom, stage);
        match self {
            Self::Preflight(preflight) => {
                in_catalog(Stage::Preflight) || preflight.explains(cause, symptom, all)
            }
            Self::Review => false,
            Self::Step { .. } => run::is_local_fault_again(cause, symptom),
            // What the evidence shows is a cause, whatever its key.
            Self::Verdict(verdict) => {
                (symptom.source != Source::Evidence && in_catalog(Stage::Verdict))
                    || verdict.explains(cause, symptom)
            }
            Self::Status => in_catalog(Stage::Status),
            // `status` has already decided among its own findings.
            Self::StatusInRun { .. } => {
                cause.is_from_run()
                    && (in_catalog(Stage::StatusInRun) || run::supersedes(cause, symptom))
            }
            Self::Screen(_) => screen::stands_for(cause, symptom),
        }
    }

    /// Joins findings with different keys, where one takes over what the other has to say.
    fn combine(self, all: Vec<Detected>) -> Vec<Detected> {
        match self {
            Self::Preflight(_) => preflight::join_consents(all),
            Self::Verdict(verdict) => verdict.combine(all),
            _ => all,
        }
    }
}

fn explains_in_catalog(cause: &Diagnosis, symptom: &Diagnosis, stage: Stage) -> bool {
    cause.key != symptom.key
        && catalog::explained_by(&cause.key).any(|rule| {
            rule.during.contains(&stage)
                && (rule.on == Scope::Cluster || cause.node == symptom.node)
                && rule.findings.iter().any(|key| symptom.has_key(key))
        })
}
