//! Sets the lab's cluster aside for an exam, checks the student's, and brings the lab's back.

use std::time::Instant;

use super::{Attempt, ExerciseError, PracticeMachines, run_check};
use crate::{
    base::parallel::in_parallel,
    cluster::Member,
    logic::{
        script::Script,
        training::exercise::{Exam, Progress},
    },
    runtime::engine::{Node, NodeError},
};

impl PracticeMachines {
    /// Runs each script on its member, all at once, and returns the outputs.
    fn run_on_all<'m>(
        &self,
        scripts: impl IntoIterator<Item = (&'m Member, Script)>,
    ) -> Result<Vec<(&'m Member, String)>, ExerciseError> {
        let results = in_parallel(scripts, |(member, script)| {
            let output =
                Node::connect(&*self.connector, member).and_then(|mut node| node.run(&script));
            output.map(|output| (member, output)).map_err(ExerciseError::ExamNode)
        });
        results.into_iter().map(|result| result.unwrap_or(Err(ExerciseError::Panic))).collect()
    }

    pub(super) fn set_up_exam(
        &self,
        exam: &Exam,
        attempt: Attempt<'_>,
    ) -> Result<(), ExerciseError> {
        let cluster = &self.loaded.cluster;
        let started_at = Instant::now();
        if cluster.members.len() < exam.members {
            return Err(ExerciseError::TooFewMachines(exam.members));
        }

        let scripts = cluster
            .members
            .iter()
            .map(|member| Ok((member, self.announce_setup(member, attempt)?)));
        let scripts = scripts.collect::<Result<Vec<_>, ExerciseError>>()?;
        let result = self.run_on_all(scripts).and_then(|mut outputs| {
            outputs.truncate(exam.members);
            let connect = Exam::connect_script(&outputs);
            self.run_on_all(exam.nodes(cluster).iter().map(|member| (member, connect.clone())))
        });

        if result.is_err() {
            // The first error is the cause. A node that stays set aside is reported by the next run.
            drop(self.bring_lab_back(attempt));
        }
        for member in &cluster.members {
            self.record_setup(member, attempt, result.as_ref().err(), started_at);
        }
        result.map(drop)
    }

    pub(super) fn bring_lab_back(&self, attempt: Attempt<'_>) -> Result<(), ExerciseError> {
        let cluster = &self.loaded.cluster;
        let script = |member| Some((member, attempt.exercise.cleanup_script(cluster, member)?));
        self.run_on_all(cluster.members.iter().filter_map(script)).map(drop)
    }

    /// Checks each step of an exam on one node after the other, up to the first that fails.
    pub(crate) fn grade(&self, attempt: Attempt<'_>) -> Result<Progress, ExerciseError> {
        self.ensure_allowed(attempt)?;
        let _turn = self.turn.lock();
        self.first_failure(attempt).map_err(ExerciseError::ExamNode)
    }

    fn first_failure(&self, Attempt { exercise, .. }: Attempt<'_>) -> Result<Progress, NodeError> {
        let cluster = &self.loaded.cluster;
        let mut nodes = Vec::new();
        for member in exercise.exam.iter().flat_map(|exam| exam.nodes(cluster)) {
            let checks = exercise.checks(cluster, member, 0);
            nodes.push((Node::connect(&*self.connector, member)?, checks));
        }

        for (index, step) in exercise.steps.iter().enumerate() {
            if let Some(failure) = check_step(&mut nodes, index, step.any_node)? {
                return Ok(failure);
            }
        }
        Ok(Progress { passed: exercise.steps.len(), finding: None })
    }
}

/// Runs the check of one step on the `nodes`, each with its checks. With `any_node`, one node that
/// passes is enough. `None` if the step passes.
fn check_step(
    nodes: &mut [(Node, Vec<(usize, Script)>)],
    index: usize,
    any_node: bool,
) -> Result<Option<Progress>, NodeError> {
    let mut failures = Vec::new();
    for (node, checks) in nodes {
        let Some((_, check)) = checks.get(index) else { continue };
        match run_check(node, index, check)? {
            Some(failure) if any_node => failures.push(failure),
            Some(failure) => return Ok(Some(failure)),
            None if any_node => return Ok(None),
            None => {}
        }
    }
    // Prefer a failure that gives its reason.
    Ok(failures.into_iter().min_by_key(|failure| failure.finding.is_none()))
}
