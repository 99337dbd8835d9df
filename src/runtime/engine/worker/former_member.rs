//! Runs a task on the machine of a member that has left, which has no worker of its own.

use std::time::Instant;

use super::{Worker, millis};
use crate::{
    cluster::Member,
    logic::{
        findings::{Key, found, values},
        record::{Event, TaskOutcome},
        script::Task,
        steps::private_keys,
    },
    runtime::engine::{
        exec::{output_lines, root_call},
        job::JobResult,
    },
};

impl Worker {
    /// The member has left either way, so a failure is only a warning.
    pub(super) fn apply_on_former_member(&self, task: &Task, former: &Member) -> JobResult {
        let node = self.member.name.clone();
        let id = task.id.clone();
        let started_at = Instant::now();
        self.emit(Event::TaskStarted { node: node.clone(), task: id.clone() });

        let (outcome, findings) = match self.run_on(former, task) {
            Ok(probe_output) => {
                let mut findings = private_keys::kept(former.name.as_str(), &probe_output);
                findings.insert(0, found(Key::FORMER_MEMBER, None, values!(member = former.name)));
                (TaskOutcome::Changed, findings)
            }
            Err(reason) => (
                TaskOutcome::Differs { differences: vec![reason.clone()] },
                vec![found(
                    Key::FORMER_MEMBER_ENABLED,
                    None,
                    values!(member = former.name, reason = reason),
                )],
            ),
        };

        let took_ms = millis(started_at.elapsed());
        self.emit(Event::TaskEnded { node, task: id, outcome: outcome.clone(), took_ms });
        for finding in findings {
            self.emit(finding);
        }
        JobResult::Applied(outcome)
    }

    /// Returns the output of the probe. The error is a lower-case clause.
    fn run_on(&self, former: &Member, task: &Task) -> Result<Vec<String>, String> {
        let connection = self.connector.connect(former, &self.cancel);
        let mut host = connection.map_err(|failure| failure.reason)?.host;
        let calls = [root_call(&task.change), root_call(&task.probe)];
        let answers = host.run(&calls, &mut |_, _, _| {}).map_err(|error| error.to_string())?;

        let Some(failed) = answers.iter().find(|answer| answer.status != 0) else {
            return Ok(answers.last().map_or_default(output_lines));
        };
        tracing::info!(node = %former.name, task = %task.id, exit_code = failed.status, "task: failed");
        Err(output_lines(failed).pop().unwrap_or_else(|| format!("status {}", failed.status)))
    }
}
