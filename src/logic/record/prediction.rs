//! A student's prediction. The log has the question's text, so that a replay and a report do not
//! depend on the questions of the version that reads it.

use serde::{Deserialize, Serialize};

use super::Event;
use crate::logic::script::Step;

/// Each event after the first is about the question that was asked last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum PredictionEvent {
    Asked(AskedQuestion),
    Predicted {
        answer: String,
    },
    /// The user has begun the step by hand, which none of its tasks reports.
    Begun,
    Observed(ObservedAnswer),
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AskedQuestion {
    pub step: Step,
    /// In a drill, the number of members that the stop leaves down. A split leaves none down.
    #[serde(default)]
    pub down: usize,
    pub text: String,
    pub answers: Vec<String>,
}

impl AskedQuestion {
    pub fn is_about_split(&self) -> bool {
        self.step == Step::Drill && self.down == 0
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ObservedAnswer {
    /// `None` if the cluster could not be observed.
    pub answer: Option<String>,
    /// What was observed, or why nothing could be: a sentence without its final period.
    pub evidence: String,
}

impl From<PredictionEvent> for Event {
    fn from(event: PredictionEvent) -> Self {
        Self::Prediction(event)
    }
}
