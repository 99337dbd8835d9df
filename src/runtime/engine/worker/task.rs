//! Probes, applies and undoes tasks.

use std::time::{Duration, Instant};

use super::{
    Worker, connection_lost, millis, not_connected, output::TaskOutput, progress::ProgressFilter,
};
use crate::{
    cluster::MemberName,
    logic::{
        diagnose,
        findings::{self, Key, values},
        record::{Event, TaskOutcome},
        script::{Step, Task, Transition, task::probe_passed, task_name},
        steps::{self, activity::Activity, start},
    },
    runtime::{
        engine::{exec::output_lines, job::JobResult, message::Message},
        ssh::{HostError, ScriptOutput},
    },
};

impl Worker {
    pub(super) fn probe(&mut self, tasks: &[Task]) -> Result<JobResult, HostError> {
        let tasks: Vec<_> = tasks.iter().filter(|task| task.former_member.is_none()).collect();
        let answers = self.run_probes(&tasks)?;

        let mut completed = Vec::new();
        let node = &self.member.name;
        let is_mutating = self.config.is_mutating();
        for (task, answer) in tasks.iter().zip(answers) {
            let passed = answer.status == 0 || (!is_mutating && probe_passed(answer.status));
            let task = task.id.clone();
            let probe_output = output_lines(&answer);
            self.emit(Event::Probed {
                node: node.clone(),
                task: task.clone(),
                passed,
                differences: probe_output.clone(),
            });

            if task.name == task_name::PRIVATE_KEYS {
                for finding in steps::private_keys::kept(node.as_str(), &probe_output) {
                    self.emit(finding);
                }
            }

            let outcome = if passed {
                completed.push(task.clone());
                TaskOutcome::Unchanged
            } else if is_mutating {
                continue;
            } else {
                TaskOutcome::Differs { differences: probe_output }
            };
            let took_ms = millis(answer.duration);
            self.emit(Event::TaskEnded { node: node.clone(), task, outcome, took_ms });
        }
        Ok(JobResult::Probed(completed))
    }

    /// Returns the output of each task's probe. Those that the survey has just run do not run again.
    fn run_probes(&mut self, tasks: &[&Task]) -> Result<Vec<ScriptOutput>, HostError> {
        let cached: Vec<_> =
            tasks.iter().map(|task| self.probes.as_ref()?.recent_output(task)).collect();

        let uncached = tasks.iter().zip(&cached).filter(|(_, answer)| answer.is_none());
        let scripts: Vec<_> = uncached.map(|(task, _)| &task.probe).collect();
        let fresh =
            if scripts.is_empty() { Vec::new() } else { self.run(&scripts, &mut |_, _, _| {})? };

        let mut fresh = fresh.into_iter();
        Ok(cached.into_iter().map_while(|answer| answer.or_else(|| fresh.next())).collect())
    }

    pub(super) fn apply(&mut self, task: &Task) -> Result<JobResult, HostError> {
        if let Some(former) = &task.former_member {
            return Ok(self.apply_on_former_member(task, former));
        }
        // A drill can follow a check, which has locked nothing.
        self.lock.required |= task.id.step == Step::Drill;
        if let Some(conflict) = self.ensure_locked()? {
            return Ok(conflict);
        }

        let node = self.member.name.clone();
        let id = task.id.clone();
        self.emit(Event::TaskStarted { node: node.clone(), task: id.clone() });
        let transition = |transition| Event::MemberTransition { node: node.clone(), transition };
        if let Some(begun @ (Transition::Starting | Transition::Stopping)) = task.transition {
            self.emit(transition(begun));
        }
        let started_at = Instant::now();
        let answers = self.run_task(task).and_then(|answers| self.reprobe_start(task, answers));

        let outcome = match answers.as_deref() {
            Ok([change, probe]) if change.status == 0 && probe.status == 0 => {
                self.fetch_snapshot(task)
            }
            Ok([change, probe]) => self.explain_failure(task, change, probe, started_at.elapsed()),
            Ok(_) => return Ok(connection_lost("an answer is missing".to_owned())),
            Err(error @ HostError::TimedOut { .. }) => {
                tracing::info!(%node, task = %id, "task: timed out");
                // A failed start is explained once all nodes can be compared.
                if !diagnose::case::is_start(&id) {
                    let values = values!(task = task.title);
                    self.emit(findings::found(Key::CONNECTION_LOST_TIMEOUT, Some(&node), values));
                }
                TaskOutcome::Failed { error: error.to_string(), tail: Vec::new() }
            }
            Err(HostError::UploadFailed(reason)) => {
                tracing::info!(%node, task = %id, "task: upload failed");
                TaskOutcome::Failed { error: reason.clone(), tail: Vec::new() }
            }
            Err(HostError::Cancelled) => TaskOutcome::Stopped,
            Err(error) => return Err(error.clone()),
        };

        if id.name == task_name::FIREWALL {
            self.firewall_changed_at = Some(Instant::now());
        }
        if task.transition == Some(Transition::Retired) && outcome == TaskOutcome::Changed {
            self.emit(transition(Transition::Retired));
        }
        let took_ms = millis(started_at.elapsed());
        self.emit(Event::TaskEnded { node, task: id, outcome: outcome.clone(), took_ms });
        Ok(JobResult::Applied(outcome))
    }

    /// Runs a task's change and its probe in one round trip, and reports the change's output.
    pub(super) fn run_task(&mut self, task: &Task) -> Result<Vec<ScriptOutput>, HostError> {
        self.upload(task)?;

        let node = self.member.name.clone();
        let reports = self.reports.clone();
        let mut filter = ProgressFilter::default();
        let mut output = TaskOutput::new(node.clone(), task.id.clone(), reports.clone());

        let mut last_activity = None;
        let answers = self.run(&[&task.change, &task.probe], &mut |index, _, line| {
            if let Some(activity) = Activity::parse(line) {
                // apt repeats its message every second.
                let previous = last_activity.replace(activity);
                if previous != Some(activity) || !activity.is_from_apt() {
                    let event = activity_event(&node, task, activity);
                    let _ = reports.send(Message::Event(event));
                }
                if !activity.is_from_apt() {
                    return;
                }
            }
            match steps::install::parse_progress(line) {
                _ if index != 0 => {}
                Some((percent, doing)) if filter.should_emit(percent, &doing) => {
                    let node = node.clone();
                    let event = Event::Progress {
                        node,
                        task: task.id.clone(),
                        percent,
                        activity: doing,
                        upload: None,
                    };
                    let _ = reports.send(Message::Event(event));
                }
                Some(_) => {}
                None => output.push(line),
            }
        });
        output.finish();
        answers
    }

    /// If etcd was started but its probe has failed, waits for the process and probes it again.
    fn reprobe_start(
        &mut self,
        task: &Task,
        mut answers: Vec<ScriptOutput>,
    ) -> Result<Vec<ScriptOutput>, HostError> {
        if let [change, probe] = answers.as_mut_slice()
            && change.status == 0
            && probe.status != 0
            && task.id.name == task_name::STARTED
        {
            let scripts = [&start::await_environment(), &task.probe];
            *probe = self.run(&scripts, &mut |_, _, _| {})?.pop().ok_or_else(not_connected)?;
        }
        Ok(answers)
    }

    /// Builds a failed task's outcome, and emits findings for any known errors in its output.
    fn explain_failure(
        &mut self,
        task: &Task,
        change: &ScriptOutput,
        probe: &ScriptOutput,
        took: Duration,
    ) -> TaskOutcome {
        tracing::info!(
            node = %self.member.name,
            task = %task.id,
            exit_code = change.status,
            probe_exit_code = probe.status,
            "task: failed"
        );

        let mut output = output_lines(change);
        output.retain(|line| Activity::parse(line).is_none_or(Activity::is_from_apt));
        steps::install::apt::drop_outlasted_locks(&task.change, took, &mut output);
        let error = if change.status == 0 {
            output.extend(output_lines(probe));
            "the command succeeded, but the check still fails".to_owned()
        } else {
            format!("the command failed with status {}", change.status)
        };

        if let Some(finding) = diagnose::task_output::announced_failure(&self.member.name, &output)
        {
            self.emit(finding);
            return TaskOutcome::Failed { error, tail: Vec::new() };
        }

        if task.id.step == Step::Start {
            let journal = diagnose::failed_start_log();
            if let Ok(answers) = self.run(&[&journal], &mut |_, _, _| {}) {
                // Only the last lines are shown. If the command has succeeded, the probe has the reason.
                let at = if change.status == 0 { 0 } else { output.len() };
                output.splice(at..at, answers.iter().flat_map(output_lines));
            }
        } else {
            // A failed start is explained later, once all nodes can be compared.
            let texts: Vec<_> = output.iter().map(String::as_str).collect();
            for finding in findings::journal(&self.member.name, &texts) {
                self.emit(finding);
            }
        }
        if task.id.step == Step::Install {
            self.resurvey();
        }

        // The diagnosis of a start reads its whole log.
        let kept = if task.id.step == Step::Start { 100 } else { 20 };
        let tail = output.split_off(output.len().saturating_sub(kept));
        TaskOutcome::Failed { error, tail }
    }

    pub(super) fn undo(&mut self, task: &Task) -> Result<JobResult, HostError> {
        let node = self.member.name.clone();
        let id = task.id.clone();
        let started_at = Instant::now();
        let Some(undo) = &task.undo else { return Ok(JobResult::Undone(TaskOutcome::Unchanged)) };
        if let Some(conflict) = self.ensure_locked()? {
            return Ok(conflict);
        }

        let mut output = TaskOutput::new(node.clone(), id.clone(), self.reports.clone());
        let answers = self.run(&[undo], &mut |_, _, line| output.push(line));
        output.finish();

        let answers = answers?;
        let answer = answers.first().ok_or_else(not_connected)?;
        let outcome = if answer.status == 0 {
            TaskOutcome::Changed
        } else {
            tracing::info!(%node, task = %id, exit_code = answer.status, "task: undo failed");
            let error = format!("undoing it failed with status {}", answer.status);
            TaskOutcome::Failed { error, tail: output_lines(answer) }
        };
        let reported = outcome.clone();
        let took_ms = millis(started_at.elapsed());
        self.emit(Event::TaskUndone { node, task: id, outcome: reported, took_ms });
        Ok(JobResult::Undone(outcome))
    }
}

fn activity_event(node: &MemberName, task: &Task, activity: Activity) -> Event {
    let (node, doing) = (node.clone(), activity.to_string());
    match activity {
        // The screen shows no activity that is complete.
        Activity::HasDatabaseLock => Event::Progress {
            node,
            task: task.id.clone(),
            percent: 100,
            activity: doing,
            upload: None,
        },
        _ => Event::Waiting { node, activity: doing },
    }
}
