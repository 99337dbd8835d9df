//! The runs of a course's test, which are neither shown nor logged: the setup, and repairs.

use std::sync::Arc;

use super::{Trial, Verdict};
use crate::{
    app::{Error, Result, launch::configure},
    event::{Ended, RunEvent, Step},
    logic::{
        run_view::RunView,
        steps::Request,
        training::predictions::{Question, Source, script},
    },
    runtime::engine::{self, Node, RunCommand},
};

impl Trial {
    /// Sets up the cluster. With `has_predictions`, pauses after each step for its prediction.
    pub(super) fn set_up_cluster(&self, has_predictions: bool) -> Result<bool> {
        let has_script = |step: &Step| {
            let question = self.course.prediction(*step, 0).filter(|_| has_predictions);
            question.is_some_and(|question| matches!(question.source, Source::Script(_)))
        };
        let pauses: Vec<_> = Step::BOOTSTRAP.into_iter().filter(has_script).collect();
        let result = self.run(Request::default(), &pauses);
        result.map_err(|reason| Error::other(format!("failed to set up a cluster: {reason}")))?;
        Ok(true)
    }

    /// Carries out `request`, and tests the prediction of each step in `pauses`. The error is the
    /// run's last finding.
    pub(super) fn run(&self, request: Request, mut pauses: &[Step]) -> Result<(), String> {
        let (_, config) = configure(self.loaded.clone(), request).map_err(|e| e.to_string())?;
        let run =
            engine::start(config, Arc::clone(&self.connector) as _).map_err(|e| e.to_string())?;
        let nodes: Vec<_> =
            self.loaded.cluster.members.iter().map(|own| own.name.clone()).collect();
        let mut view = RunView::default();
        for record in &run.events {
            view.apply(&record);
            let is_done =
                |step: &&Step| view.went && view.nodes.iter().all(|node| node.is_past(**step));
            if let Some(step) = pauses.first().filter(is_done) {
                self.test_prediction(*step);
                pauses.split_off_first();
            } else if record.event != RunEvent::Ready {
                continue;
            }
            let until = |step: &Step| RunCommand::RunUntil { nodes: nodes.clone(), step: *step };
            // The send fails if the run has already ended.
            let _ = run.commands.send(pauses.first().map_or(RunCommand::Go, until));
        }
        run.join();
        match (view.ended, view.findings.last()) {
            (Some(Ended::Well | Ended::WithFindings), _) => Ok(()),
            (_, Some(finding)) => Err(finding.says.clone()),
            (_, None) => Err("the run did not finish".to_owned()),
        }
    }

    fn test_prediction(&self, step: Step) {
        let mut questions = self.course.predictions.iter().enumerate();
        let Some((index, question)) = questions.find(|(_, own)| own.before == step) else { return };
        let verdict = match self.observe(question) {
            Ok(answer) => {
                Verdict::Passed(format!("after {}, the script answers {answer:?}", step.id()))
            }
            Err(problem) => Verdict::Failed(
                self.course.locate_in_prediction(index, "source.script").error(problem),
            ),
        };
        self.report("predictions", verdict);
    }

    fn observe(&self, question: &Question) -> Result<String, String> {
        let members = &self.loaded.cluster.members;
        let (Source::Script(text), Some(member)) = (&question.source, members.first()) else {
            return Err("there is no script to run".to_owned());
        };
        let output = Node::connect(&*self.connector, member)
            .and_then(|mut node| node.run(&script(text, members.len())))
            .map_err(|error| format!("the script fails {error}"))?;
        let mut lines = output.trim().lines();
        match (lines.next().unwrap_or_default(), lines.next()) {
            (answer, _) if !question.answers.iter().any(|own| own == answer) => Err(format!(
                "the script prints {answer:?}; its first line has to be one of {:?}",
                question.answers
            )),
            (_, None) => {
                Err("the script prints only the answer; add a line of evidence".to_owned())
            }
            (answer, Some(_)) => Ok(answer.to_owned()),
        }
    }
}
