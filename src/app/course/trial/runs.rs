//! The runs of a course's test, which are neither shown nor logged: the setup, and repairs.

use std::sync::Arc;

use super::{Trial, Verdict};
use crate::{
    app::{Error, FailedTo, Result, launch::configure, run::Run},
    logic::{
        findings::Finding,
        record::RunOutcome,
        run_view::RunView,
        script::Step,
        steps::Request,
        training::predictions::{Question, Source, script},
    },
    runtime::engine::{Node, NodeError, RunCommand},
};

/// Why a run has not brought the cluster into the requested state.
#[derive(Debug, thiserror::Error)]
pub(super) enum RunError {
    #[error(transparent)]
    NotStarted(#[from] Error),
    /// The run's last finding.
    #[error("{}", .0.headline)]
    Found(Box<Finding>),
    #[error("the run did not finish")]
    Unfinished,
}

/// Why a prediction's script gives no answer.
#[derive(Debug, thiserror::Error)]
enum PredictionError {
    #[error("there is no script to run")]
    NoScript,
    #[error("the script fails {0}")]
    Failed(NodeError),
    #[error("the script prints {answer:?}; its first line has to be one of {answers:?}")]
    UnknownAnswer { answer: String, answers: Vec<String> },
    #[error("the script prints only the answer; add a line of evidence")]
    NoEvidence,
}

impl Trial {
    /// Sets up the cluster. With `has_predictions`, pauses after each step for its prediction.
    pub(super) fn set_up_cluster(&self, has_predictions: bool) -> Result<()> {
        let has_script = |step: &Step| {
            let question = self.course.prediction(*step, 0);
            question.is_some_and(|question| matches!(question.source, Source::Script(_)))
        };
        let steps = Step::BOOTSTRAP.into_iter();
        let pauses: Vec<_> = steps.filter(|step| has_predictions && has_script(step)).collect();
        self.run(Request::default(), &pauses).failed_to("set up a cluster")
    }

    /// Carries out `request`, and tests the prediction of each step in `pauses`.
    pub(super) fn run(&self, request: Request, mut pauses: &[Step]) -> Result<(), RunError> {
        let (loaded, config) = configure(self.loaded.clone(), request)?;
        let (run, records) =
            Run::start_unlogged(&loaded, config, Arc::clone(&self.connector) as _)?;
        let nodes: Vec<_> =
            self.loaded.cluster.members.iter().map(|member| member.name.clone()).collect();

        let mut view = RunView::default();
        for record in records {
            view.apply(&record);
            let is_done = |step: &&Step| {
                view.is_confirmed() && view.nodes.iter().all(|node| node.is_past(**step))
            };
            if let Some(step) = pauses.first().filter(is_done) {
                self.test_prediction(*step);
                pauses.split_off_first();
            } else if !run.waits_after(&record) {
                continue;
            }
            let until = |step: &Step| RunCommand::RunUntil { nodes: nodes.clone(), step: *step };
            run.send(pauses.first().map_or(RunCommand::Go, until));
        }

        match (run.finish()?.ended, view.findings.last()) {
            (RunOutcome::Succeeded | RunOutcome::WithWarnings, _) => Ok(()),
            (_, Some(finding)) => Err(RunError::Found(Box::new(finding.clone()))),
            (_, None) => Err(RunError::Unfinished),
        }
    }

    fn test_prediction(&self, step: Step) {
        let mut questions = self.course.predictions.iter().enumerate();
        let Some((index, question)) = questions.find(|(_, question)| question.before == step)
        else {
            return;
        };
        let verdict = match self.observe(question) {
            Ok(answer) => {
                Verdict::Passed(format!("after {}, the script answers {answer:?}", step.id()))
            }
            Err(problem) => Verdict::Failed(
                self.course.locate_in_prediction(index, "source.script").error(problem.to_string()),
            ),
        };
        self.report("predictions", verdict);
    }

    fn observe(&self, question: &Question) -> Result<String, PredictionError> {
        let members = &self.loaded.cluster.members;
        let (Source::Script(text), Some(member)) = (&question.source, members.first()) else {
            return Err(PredictionError::NoScript);
        };
        let output = Node::connect(&*self.connector, member)
            .and_then(|mut node| node.run(&script(text, members.len())))
            .map_err(PredictionError::Failed)?;

        let mut lines = output.trim().lines();
        let answer = lines.next().unwrap_or_default().to_owned();
        if !question.answers.contains(&answer) {
            return Err(PredictionError::UnknownAnswer {
                answer,
                answers: question.answers.clone(),
            });
        }
        if lines.next().is_none() {
            return Err(PredictionError::NoEvidence);
        }
        Ok(answer)
    }
}
