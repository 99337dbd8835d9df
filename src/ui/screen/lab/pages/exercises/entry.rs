//! The rows of the course's list, and how far the student is with each.

use itertools::Itertools;

use crate::{
    logic::{
        script::Step,
        training::{course::Course, exercise::Exercise},
    },
    runtime::history::exercises::ExerciseRecord,
    ui::screen::{
        frame::Context,
        lab::{
            LabState,
            exercise::{self, Attempt},
        },
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Entry {
    Setup(Step),
    Predictions,
    Drill,
    Exercise(&'static Exercise),
    Surprise,
    Report,
}

/// The sections of the list, in their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Section {
    Setup,
    Tutorials,
    Faults,
    Finish,
}

pub(super) fn entries(cx: &Context, lab: &LabState) -> Vec<Entry> {
    let steps = Step::BOOTSTRAP.into_iter().filter(|step| *step != Step::Preflight);
    let mut entries: Vec<_> = steps.map(Entry::Setup).collect();
    if Entry::Predictions.is_required(cx) {
        entries.push(Entry::Predictions);
    }
    if cx.capabilities.drill && cx.run.nodes.len() > 2 {
        entries.push(Entry::Drill);
    }
    entries.extend(exercise::offered(cx, lab).map(Entry::Exercise));
    if cx.machines().may_break() && exercise::offered(cx, lab).any(Exercise::is_fault) {
        entries.push(Entry::Surprise);
    }
    entries.push(Entry::Report);

    // Without a course, nobody has asked for the locked exercises.
    if cx.inputs.course.syllabus.digest == Course::handout().syllabus.digest {
        entries.retain(|entry| !entry.needs_disposable(cx));
    }
    entries.sort_by_key(|entry| entry.section());
    entries
}

/// The exercise in progress, or else the first open entry that can be done from here. What the
/// course requires comes first.
pub(super) fn next(cx: &Context, lab: &LabState) -> Entry {
    if let Some(attempt) = &lab.exercise {
        return Entry::of(attempt);
    }
    if lab.awaits_check {
        return Entry::Report;
    }

    let is_open = |entry: &Entry| {
        matches!(entry, Entry::Predictions | Entry::Drill | Entry::Exercise(_))
            && !entry.is_done(cx, lab)
            && !entry.needs_disposable(cx)
    };
    let rank = |entry: &Entry| (!entry.is_required(cx), *entry == Entry::Predictions);
    // Sorting first saves calls of `is_done`, which may add up the whole lab.
    entries(cx, lab).into_iter().sorted_by_key(rank).find(is_open).unwrap_or(Entry::Report)
}

impl Entry {
    fn of(attempt: &Attempt) -> Self {
        if attempt.record.id.is_surprise {
            Self::Surprise
        } else {
            Self::Exercise(attempt.exercise)
        }
    }

    pub(super) fn exercise(self) -> Option<&'static Exercise> {
        if let Self::Exercise(exercise) = self { Some(exercise) } else { None }
    }

    /// Whether this exercise breaks things, and these machines must not be broken.
    pub(super) fn needs_disposable(self, cx: &Context) -> bool {
        self.exercise().is_some_and(|exercise| exercise.is_locked_on(cx.machines()))
    }

    pub(super) fn section(self) -> Section {
        match self {
            Self::Setup(_) | Self::Predictions => Section::Setup,
            Self::Exercise(exercise) if exercise.is_fault() => Section::Faults,
            Self::Exercise(exercise) if exercise.is_exam() => Section::Finish,
            Self::Drill | Self::Exercise(_) => Section::Tutorials,
            Self::Surprise => Section::Faults,
            Self::Report => Section::Finish,
        }
    }

    pub(super) fn attempt(self, lab: &LabState) -> Option<&Attempt> {
        lab.exercise.as_ref().filter(|attempt| Self::of(attempt) == self)
    }

    /// The latest attempt that succeeded.
    pub(super) fn result(self, lab: &LabState) -> Option<&ExerciseRecord> {
        let name = self.exercise()?.name;
        lab.history.iter().rfind(|record| record.id.name == name && record.is_done())
    }

    /// Whether the course requires this entry. For a setup step, that means doing it by hand.
    pub(super) fn is_required(self, cx: &Context) -> bool {
        let required = &cx.inputs.course.syllabus.required;
        match self {
            Self::Setup(step) => required.by_hand.contains(&step),
            Self::Predictions => required.predictions > 0,
            Self::Exercise(exercise) => {
                required.exercises.iter().any(|listed| listed.name == exercise.name)
                    && !self.needs_disposable(cx)
            }
            Self::Report => required.questions,
            Self::Drill | Self::Surprise => false,
        }
    }

    /// A report is never done: quorate does not see the answers in its file.
    pub(super) fn is_done(self, cx: &Context, lab: &LabState) -> bool {
        match self {
            Self::Setup(step) => !self.is_required(cx) || cx.lab_work().has_step(step),
            Self::Predictions => {
                cx.lab_work().predictions.len() >= cx.inputs.course.syllabus.required.predictions
            }
            Self::Drill => cx.lab_work().has_drilled,
            Self::Exercise(_) => self.result(lab).is_some(),
            Self::Surprise | Self::Report => false,
        }
    }
}
