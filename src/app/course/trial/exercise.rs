//! Does one exercise as its solution says, and watches its checks before and after each command.

use std::sync::{Arc, mpsc};

use super::{Trial, Verdict, eventually, shell::StudentShell};
use crate::{
    app::{
        backups,
        connector::network,
        exercises::{Attempt, PracticeMachines},
    },
    cluster::{EtcdVersion, Member},
    logic::{
        record::exercise::ExerciseId,
        status::Health,
        steps::{Operation, Request},
        training::{
            course::{
                CourseError, Location,
                files::{CLEANUP, SETUP},
            },
            exercise::{Exam, Exercise, Placeholders, Repair},
        },
    },
    runtime::{backup, engine::Node, history::exercises::ExerciseRecord, ssh::network::Network},
};

type TestResult<T = ()> = Result<T, CourseError>;

/// One exercise under test.
struct Test<'a> {
    trial: &'a Trial,
    exercise: &'static Exercise,
    /// The nodes that it is set up on.
    members: &'a [Member],
    record: ExerciseRecord,
    machines: PracticeMachines,
    version: Option<EtcdVersion>,
}

impl Trial {
    /// Reports the results, and returns whether the machines are fit for the next exercise.
    pub(super) fn test_exercise(&self, exercise: &'static Exercise) -> bool {
        let status = self.status.poll_and_diagnose();
        let version = status
            .members
            .iter()
            .filter_map(|member| Some(member.response.as_ref().ok()?.version))
            .min();
        if !exercise.works_with(network(&self.loaded) == Network::Host, version) {
            let reason = if exercise.works_with(true, version) {
                "it needs machines with root"
            } else {
                "it needs a newer etcd; choose another --release"
            };
            self.report(exercise.name, Verdict::Skipped(reason));
            return true;
        }

        let all = &self.loaded.cluster.members;
        let members = all.get(..exercise.node_count()).unwrap_or(all);
        let name = exercise.name.to_owned();
        let is_tutorial = !exercise.is_fault();
        let id = ExerciseId { name, is_surprise: false, is_tutorial };
        let nodes = members.iter().map(|member| member.name.clone()).collect();
        let record = ExerciseRecord::new(id, exercise.title.clone(), nodes, jiff::Timestamp::now());
        // No run logs this attempt.
        let machines =
            PracticeMachines::new(&self.loaded, Arc::clone(&self.connector), mpsc::channel().0);
        let test = Test { trial: self, exercise, members, record, machines, version };

        let result = match &exercise.exam {
            Some(exam) => test.exam(exam),
            None if exercise.is_fault() => test.fault(),
            None => test.tutorial(),
        };
        result.map_err(|error| self.report(exercise.name, Verdict::Failed(error))).is_ok()
    }
}

impl Test<'_> {
    fn tutorial(&self) -> TestResult {
        self.set_up()?;
        self.members.iter().try_for_each(|member| self.type_commands(member, &[]))?;
        self.clean_up()
    }

    /// An exam is graded as a whole. On bare nodes, a check such as "no port is open" passes.
    fn exam(&self, exam: &Exam) -> TestResult {
        self.set_up()?;
        let cluster = &self.trial.loaded.cluster;
        let steps = self.exercise.steps.len();
        let grade = || {
            let progress = self.machines.grade(self.attempt());
            progress
                .map_err(|error| self.error("exam", format!("the checks do not finish: {error}")))
        };

        if grade()?.passed == steps {
            return Err(
                self.check_error(0, "all checks pass on the bare nodes; make one fail there")
            );
        }
        self.pass("the bare nodes fail the exam".to_owned());

        if let Some(first) = self.members.first() {
            Node::connect(&*self.trial.connector, first)
                .and_then(|mut node| node.run(&exam.solution_script(cluster, first)))
                .map_err(|error| {
                    self.error("exam.solution", format!("the solution fails {error}"))
                })?;
        }

        let progress = grade()?;
        if progress.passed < steps {
            let finding = progress.finding.map(|(node, finding)| format!("; on {node}: {finding}"));
            let problem =
                format!("the check fails after the solution{}", finding.unwrap_or_default());
            return Err(self.check_error(progress.passed, problem));
        }
        self.pass("the solution passes every check".to_owned());
        self.clean_up()
    }

    fn fault(&self) -> TestResult {
        let has_commands = self.exercise.steps.iter().all(|step| step.command.is_some());
        if has_commands {
            self.repair_with_commands()?;
        }
        match self.exercise.repair() {
            Some(repair) => self.repair_with_quorate(repair, has_commands),
            None => Ok(()),
        }
    }

    fn repair_with_commands(&self) -> TestResult {
        let failing = self.cause_fault()?;
        self.pass("the setup takes a member down".to_owned());

        for (member, failing) in self.members.iter().zip(failing) {
            self.type_commands(member, &failing)?;
        }
        self.require_healthy("fault", "after the commands; add the step that is missing")?;
        self.pass("the commands make the cluster healthy".to_owned());
        self.clean_up()
    }

    /// With `has_commands`, the setup and the checks have been tested already.
    fn repair_with_quorate(&self, repair: Repair, has_commands: bool) -> TestResult {
        let request = match repair {
            Repair::Up => Request::default(),
            Repair::Restore => self
                .restore_request()
                .map_err(|error| self.error("fault.repair", error.to_string()))?,
        };

        let failing = self.cause_fault()?;
        if !has_commands {
            self.pass("the setup takes a member down".to_owned());
            let never_fails = |index: &usize| failing.iter().any(|steps| !steps.contains(index));
            if let Some(index) = (0..self.exercise.steps.len()).find(never_fails) {
                return Err(self.passes_early(index));
            }
        }

        self.trial.run(request, &[]).map_err(|reason| {
            self.error("fault.repair", format!("quorate cannot repair this fault: {reason}"))
        })?;
        self.require_healthy("fault.repair", "after quorate's repair; remove `repair`")?;
        // Commands can leave other traces than a repair does, such as a file in another place.
        if !has_commands {
            self.require_steps_after_repair()?;
        }
        self.pass("quorate's repair makes the cluster healthy".to_owned());
        self.clean_up()
    }

    fn require_steps_after_repair(&self) -> TestResult {
        for index in 0..self.exercise.steps.len() {
            for member in self.members {
                if !eventually(|| self.passes(member, index).unwrap_or(false)) {
                    let problem = "the check still fails after quorate's repair";
                    return Err(self.check_error(index, problem));
                }
            }
            self.pass_step(index, "the repair");
        }
        Ok(())
    }

    fn restore_request(&self) -> crate::app::Result<Request> {
        let loaded = &self.trial.loaded;
        let nodes = backups::nodes(loaded, Arc::clone(&self.trial.connector))?;
        let saved = backups::save(loaded, &nodes, &backup::default_dir(&loaded.file), &mut drop)?;
        Ok(Operation::Restore(backup::open(&saved.path)?).into())
    }

    /// Returns the steps whose checks fail on each node, once the fault shows.
    fn cause_fault(&self) -> TestResult<Vec<Vec<usize>>> {
        self.set_up()?;
        let health = || self.trial.status.poll_and_diagnose().health();
        if !eventually(|| matches!(health(), Health::Degraded | Health::NoWrites)) {
            return Err(self.script_error(
                SETUP,
                "the cluster stays healthy; a fault has to take a member down",
            ));
        }

        let failing_on = |member| {
            let steps = 0..self.exercise.steps.len();
            let results = steps.map(|index| Ok((!self.passes(member, index)?).then_some(index)));
            results.filter_map(Result::transpose).collect()
        };
        self.members.iter().map(failing_on).collect()
    }

    /// Enters each step's command. Its check has to fail just before, unless it `has_failed` since
    /// the setup: systemd can restart a failed etcd as soon as the cause is gone.
    fn type_commands(&self, member: &Member, has_failed: &[usize]) -> TestResult {
        let shell = StudentShell::open(&self.trial.connector, member)
            .map_err(|error| self.error("step.0", format!("cannot open a shell: {error}")))?;
        let all = &self.trial.loaded.cluster.members;
        let all: Vec<_> = all.iter().map(|member| (&member.name, member.address)).collect();
        let placeholders = Placeholders::new(&member.name, &all, self.version);

        for (index, step) in self.exercise.steps.iter().enumerate() {
            if !has_failed.contains(&index) && self.passes(member, index)? {
                return Err(self.passes_early(index));
            }

            shell.enter(&placeholders.fill(step.command.as_deref().unwrap_or_default()));
            if !eventually(|| self.passes(member, index).unwrap_or(false)) {
                let evidence = match self.failure(member, index)?.filter(|line| !line.is_empty()) {
                    Some(line) => format!("it prints: {line}"),
                    None => format!("the shell's last line is: {}", shell.last_line()),
                };
                let problem =
                    format!("the check still fails a minute after its command; {evidence}");
                return Err(self.check_error(index, problem));
            }

            self.require_earlier_steps(member, index)?;
            if self.members.last().is_some_and(|last| last.name == member.name) {
                self.pass_step(index, "its command");
            }
        }
        Ok(())
    }

    /// The screen counts a step only while the checks before it pass, except those that count once.
    fn require_earlier_steps(&self, member: &Member, current: usize) -> TestResult {
        let repeated = self.exercise.checks(&self.trial.loaded.cluster, member, current);
        for (index, _) in repeated.into_iter().filter(|(index, _)| *index < current) {
            if !eventually(|| self.passes(member, index).unwrap_or(false)) {
                let problem = format!(
                    "the check fails again after step {}; if that is intended, add once = true",
                    current + 1
                );
                return Err(self.check_error(index, problem));
            }
        }
        Ok(())
    }

    fn passes(&self, member: &Member, index: usize) -> TestResult<bool> {
        Ok(self.failure(member, index)?.is_none())
    }

    /// The last line that a check prints if it fails; `None` if it passes.
    fn failure(&self, member: &Member, index: usize) -> TestResult<Option<String>> {
        let checks = self.exercise.checks(&self.trial.loaded.cluster, member, 0);
        let Some((_, check)) = checks.get(index) else { return Ok(Some(String::new())) };
        let output =
            Node::connect(&*self.trial.connector, member).and_then(|mut node| node.output(check));
        let output = output.map_err(|error| {
            self.check_error(index, format!("the check does not finish {error}"))
        })?;
        let last_line = || output.last_line().unwrap_or_default().to_owned();
        Ok((output.status != 0).then(last_line))
    }

    fn attempt(&self) -> Attempt<'_> {
        Attempt { exercise: self.exercise, record: &self.record }
    }

    fn set_up(&self) -> TestResult {
        let result = self.machines.set_up(self.attempt());
        result.map_err(|error| self.script_error(SETUP, format!("the setup fails: {error}")))
    }

    fn clean_up(&self) -> TestResult {
        let result = self.machines.clean_up(self.attempt());
        result
            .map_err(|error| self.script_error(CLEANUP, format!("the cleanup fails: {error}")))?;
        if self.trial.becomes_healthy() {
            return Ok(());
        }
        Err(self.script_error(
            CLEANUP,
            "the cluster is not healthy after the exercise; undo its changes here",
        ))
    }

    /// `when` completes the error.
    fn require_healthy(&self, key: &str, when: &str) -> TestResult {
        if self.trial.becomes_healthy() {
            return Ok(());
        }
        Err(self.error(key, format!("the cluster is not healthy {when}")))
    }

    fn pass(&self, proved: String) {
        self.trial.report(self.exercise.name, Verdict::Passed(proved));
    }

    fn pass_step(&self, index: usize, solution: &str) {
        self.pass(format!("step {} fails before {solution}, and passes after it", index + 1));
    }

    fn passes_early(&self, index: usize) -> CourseError {
        self.check_error(index, "the check passes before the step is done; make it fail until then")
    }

    fn check_error(&self, index: usize, problem: impl AsRef<str>) -> CourseError {
        self.error(&format!("step.{index}.check"), problem)
    }

    fn error(&self, key: &str, problem: impl AsRef<str>) -> CourseError {
        self.trial.course.locate_in_exercise(self.exercise, key).error(problem)
    }

    fn script_error(&self, file: &str, problem: impl AsRef<str>) -> CourseError {
        Location::whole(&self.trial.course.exercise_file(self.exercise, file)).error(problem)
    }
}
