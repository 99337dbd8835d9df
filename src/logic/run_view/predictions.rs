//! The questions of a run, what the student predicted, and what the cluster did.

use crate::logic::{
    record::{
        Event,
        drill::{DrillEvent, split::SplitEvent},
        prediction::{AskedQuestion, ObservedAnswer, PredictionEvent},
    },
    script::{Step, task_name},
};

/// Oldest first. Only the last one can be open.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Predictions(Vec<Prediction>);

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Prediction {
    pub question: AskedQuestion,
    /// `None` if the student has skipped the question, or not answered it yet.
    pub predicted: Option<String>,
    /// The step has begun, so it is too late to predict.
    pub has_begun: bool,
    pub observed: Option<ObservedAnswer>,
    /// When the answer was observed, in milliseconds since the run began.
    pub observed_ms: Option<u64>,
}

impl Prediction {
    /// `None` without a prediction, or without the cluster's answer.
    pub fn is_right(&self) -> Option<bool> {
        Some(self.predicted.as_ref()? == self.observed.as_ref()?.answer.as_ref()?)
    }

    /// Whether the student has neither answered nor skipped the question.
    pub fn is_open(&self) -> bool {
        self.predicted.is_none() && !self.has_begun
    }

    /// Whether the cluster's answer is still to be observed.
    pub fn is_pending(&self) -> bool {
        self.has_begun && self.predicted.is_some() && self.observed.is_none()
    }
}

impl Predictions {
    pub fn all(&self) -> &[Prediction] {
        &self.0
    }

    pub(super) fn apply(&mut self, ms: u64, event: &Event) {
        let step = match event {
            Event::Prediction(event) => return self.record(ms, event),
            Event::TaskStarted { task, .. }
                if task.step != Step::Drill && !task.name.ends_with(task_name::STARTER_SUFFIX) =>
            {
                task.step
            }
            Event::StepEnded { step, .. } if *step != Step::Drill => *step,
            Event::Drill {
                what: DrillEvent::Stopping { .. } | DrillEvent::Split(SplitEvent::Preparing(_)),
            } => Step::Drill,
            _ => return,
        };
        if let Some(last) = self.0.last_mut().filter(|last| last.question.step == step) {
            last.has_begun = true;
        }
    }

    fn record(&mut self, ms: u64, event: &PredictionEvent) {
        match (event, self.0.last_mut()) {
            (PredictionEvent::Asked(question), _) => {
                // Drop the previous question if its step never began: the student did something
                // else.
                self.0.pop_if(|last| !last.has_begun);
                let question = question.clone();
                self.0.push(Prediction {
                    question,
                    predicted: None,
                    has_begun: false,
                    observed: None,
                    observed_ms: None,
                });
            }
            (PredictionEvent::Predicted { answer }, Some(last)) if !last.has_begun => {
                last.predicted = Some(answer.clone());
            }
            (PredictionEvent::Begun, Some(last)) => last.has_begun = true,
            (PredictionEvent::Observed(observed), Some(last))
                if last.predicted.is_some() && last.observed.is_none() =>
            {
                // A question that is answered afterwards has no step that could begin.
                last.has_begun = true;
                last.observed = Some(observed.clone());
                last.observed_ms = Some(ms);
            }
            _ => {}
        }
    }
}
