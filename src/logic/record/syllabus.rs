//! The part of a course that a run log keeps, so that a report needs no course folder.

use serde::{Deserialize, Serialize};

use crate::{cluster::Digest, logic::script::Step};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Syllabus {
    pub title: String,
    /// The digest of the course's files. It does not depend on their encoding or line endings.
    pub digest: Digest,
    /// The digest of only its requirements and checks. `None` if it is not known.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub criteria: Option<Digest>,
    /// The report's questions, in their order.
    pub questions: Vec<ReportQuestion>,
    pub required: Requirements,
    /// The exercises that the course would require, but that must not run on these machines.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub waived: Vec<RequiredExercise>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportQuestion {
    /// A report has the question only if the lab has this step.
    pub step: Step,
    /// One line of Markdown.
    pub text: String,
}

/// What a student has to do.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Requirements {
    /// The steps to do by hand, in the order of a setup.
    pub by_hand: Vec<Step>,
    /// How many predictions have to be answered, right or wrong.
    pub predictions: usize,
    pub exercises: Vec<RequiredExercise>,
    /// Whether the report's questions have to be answered.
    pub questions: bool,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequiredExercise {
    /// As in [`ExerciseId`](super::exercise::ExerciseId).
    pub name: String,
    /// A title that gives no fault away.
    pub title: String,
}
