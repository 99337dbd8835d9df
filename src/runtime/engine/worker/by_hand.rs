//! Checks a step that the user does by hand, and reports the mistakes.

use std::{collections::BTreeMap, time::Instant};

use super::{Worker, rest::Rest};
use crate::{
    logic::{
        diagnose,
        findings::Diagnosis,
        record::Event,
        script::{Script, Step, Task, TaskId, task::probe_passed},
        training::{feedback::Feedback, handout, manual},
    },
    runtime::{
        engine::{exec::output_lines, job::JobResult},
        ssh::HostError,
    },
};

impl Worker {
    pub(super) fn find_open_steps(
        &mut self,
        tasks: &[Task],
        only_if_changed: bool,
    ) -> Result<JobResult, HostError> {
        let output = self.take_fingerprint(&manual::fingerprint(&self.config.cluster))?;
        if !self.last_probe.update_fingerprint(output) && only_if_changed {
            return Ok(JobResult::OpenSteps(None));
        }

        let probes: Vec<_> = tasks.iter().map(|task| &task.probe).collect();
        let answers = self.run(&probes, &mut |_, _, _| {})?;
        let open = tasks.iter().zip(answers).filter(|(_, answer)| !probe_passed(answer.status));
        Ok(JobResult::OpenSteps(Some(open.map(|(task, _)| task.id.step).collect())))
    }

    fn take_fingerprint(&mut self, script: &Script) -> Result<String, HostError> {
        let answers = self.run(&[script], &mut |_, _, _| {})?;
        Ok(answers.into_iter().map(|answer| answer.stdout).collect())
    }

    /// Checks what the user has done, unless the node is at rest.
    pub(super) fn check_manual_step(
        &mut self,
        step: Step,
        tasks: &[Task],
        fingerprint: Option<&Script>,
    ) -> Result<JobResult, HostError> {
        let fingerprint = fingerprint.map(|script| self.take_fingerprint(script)).transpose()?;
        if self.last_probe.rest.needs_check(tasks, fingerprint, Instant::now()) {
            // A check that breaks off must not count.
            let rest = std::mem::take(&mut self.last_probe.rest);
            self.probe_manual_step(step, tasks)?;
            self.last_probe.rest = rest;
        } else {
            self.emit(Event::Watched { node: self.member.name.clone(), step, mistakes: None });
        }

        let first_open = tasks.iter().find(|task| !self.last_probe.has_passed(&task.id));
        Ok(JobResult::ManualStepChecked(first_open.map(|task| task.id.clone())))
    }

    /// Runs all probes, and reports what has changed since the last check.
    fn probe_manual_step(&mut self, step: Step, tasks: &[Task]) -> Result<(), HostError> {
        let mistake_probe = diagnose::common_mistakes::probe(step);
        let scripts: Vec<_> = tasks.iter().map(|task| &task.probe).chain(&mistake_probe).collect();
        let answers = self.run(&scripts, &mut |_, _, _| {})?;

        let mut output = Vec::new();
        for (task, answer) in tasks.iter().zip(&answers) {
            let probe_output = output_lines(answer);
            self.report_manual_task(task, answer.status == 0, &probe_output);
            output.extend(probe_output);
        }

        let mistake_output = answers.get(tasks.len()).map_or_default(output_lines);
        self.report_common_mistakes(step, &output, &mistake_output);
        Ok(())
    }

    /// Reports a probe's result, if it has changed since the last check.
    fn report_manual_task(&mut self, task: &Task, passed: bool, output: &[String]) {
        let earlier_mistakes = Feedback(self.last_probe.output(&task.id)).mistakes();
        if !self.last_probe.update_task(&task.id, passed, output) {
            return;
        }

        let node = &self.member.name;
        self.emit(Event::Probed {
            node: node.clone(),
            task: task.id.clone(),
            passed,
            differences: output.to_vec(),
        });

        for mistake in handout::probed_mistakes(node, &task.id, Feedback(output), &earlier_mistakes)
        {
            self.emit(mistake);
        }
    }

    /// Ends a check of a manual step. The event lists the mistakes only if they have changed.
    fn report_common_mistakes(
        &mut self,
        step: Step,
        probe_output: &[String],
        mistake_output: &[String],
    ) {
        let cluster = &self.config.cluster;
        let mistakes =
            diagnose::common_mistakes::find(cluster, &self.member, probe_output, mistake_output);
        let mistakes = mistakes.into_iter().map(|found| found.for_cluster(&self.config.argument));
        let mistakes = self.last_probe.update_findings(step, mistakes.collect());

        let node = self.member.name.clone();
        // In the other steps, the probes themselves tell a mistake from a task that is still open.
        if step == Step::Start {
            let blockers = mistakes.iter().flatten().filter(|found| found.is_blocker());
            for mistake in
                blockers.filter_map(|found| handout::diagnosed_mistake(&node, step, found))
            {
                self.emit(mistake);
            }
        }

        let wrong = mistakes.map(|all| all.iter().map(Diagnosis::finding).collect());
        self.emit(Event::Watched { node, step, mistakes: wrong });
    }
}

/// The last probe results, kept so that only changes are reported.
#[derive(Debug, Default)]
pub(super) struct LastProbe {
    tasks: BTreeMap<TaskId, (bool, Vec<String>)>,
    findings: Option<(Step, Vec<Diagnosis>)>,
    fingerprint: Option<String>,
    rest: Rest,
}

impl LastProbe {
    /// Makes the next check run all probes.
    pub(super) fn wake(&mut self) {
        self.rest = Rest::default();
    }

    fn has_passed(&self, task: &TaskId) -> bool {
        self.tasks.get(task).is_some_and(|(passed, _)| *passed)
    }

    /// Records the output of [`manual::fingerprint`], and returns whether it has changed.
    fn update_fingerprint(&mut self, output: String) -> bool {
        self.fingerprint.replace(output) != self.fingerprint
    }

    /// What a task's probe has printed last.
    fn output(&self, task: &TaskId) -> &[String] {
        self.tasks.get(task).map_or(&[], |(_, output)| output)
    }

    /// Records a task's probe result, and returns whether it has changed.
    fn update_task(&mut self, task: &TaskId, passed: bool, output: &[String]) -> bool {
        let current = (passed, output.to_vec());
        self.tasks.insert(task.clone(), current.clone()) != Some(current)
    }

    /// Records the mistakes found in a step, and returns them if they have changed.
    fn update_findings(&mut self, step: Step, mistakes: Vec<Diagnosis>) -> Option<Vec<Diagnosis>> {
        let current = Some((step, mistakes.clone()));
        (std::mem::replace(&mut self.findings, current.clone()) != current).then_some(mistakes)
    }
}
