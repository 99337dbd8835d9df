//! The checklist of a shell that was opened to repair a member, or to do an exercise.

use super::{
    Effect, LabJob, LabState,
    exercise::{self, ExerciseJob},
};
use crate::{
    cluster::MemberName,
    logic::{
        findings::Finding,
        record::shell::ShellProgress,
        run_view::node::NodeState,
        status::MemberStatus,
        training::exercise::{Exercise, ExerciseStep, Progress, Repair},
    },
    ui::screen::{
        cluster::{
            Live,
            live::{findings, health::shows_failure},
        },
        frame::Context,
        run::{polls, widgets::lesson},
    },
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RepairShell {
    node: MemberName,
    /// The exercise on this node; `None` while the cause of its fault is hidden. It stays set after
    /// the exercise has ended, so that the checklist remains visible.
    exercise: Option<&'static Exercise>,
    /// How many of its steps pass before the first that fails; `None` if that is not known.
    passed: Option<usize>,
    /// The problem that the first failing check has reported.
    finding: Option<String>,
    /// The furthest step of a tutorial so far, and what its check printed before any attempt.
    first_result: Option<(usize, Option<String>)>,
    probe_pending: bool,
    /// The cluster's current blockers, whose remedies the shell shows.
    pub(super) faults: Vec<Finding>,
}

/// A row of the checklist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Check {
    pub goal: &'static str,
    /// `None` until it was checked.
    pub passed: Option<bool>,
    /// What is wrong, in a few words; can be empty.
    pub problem: String,
}

impl RepairShell {
    pub(crate) fn new(node: MemberName) -> Self {
        Self {
            node,
            exercise: None,
            passed: None,
            finding: None,
            first_result: None,
            probe_pending: false,
            faults: Vec::new(),
        }
    }

    /// The state of the checklist, for the log.
    pub(crate) fn progress(&self) -> ShellProgress {
        let exercise = self.exercise.map(|exercise| exercise.name.to_owned());
        ShellProgress { exercise, passed: self.passed, finding: self.finding.clone() }
    }

    /// The checklist of a recorded shell; `None` if its exercise is from another course.
    pub(crate) fn recorded(
        cx: &Context,
        node: MemberName,
        progress: ShellProgress,
    ) -> Option<Self> {
        let ShellProgress { exercise, passed, finding } = progress;
        let exercise = match exercise {
            Some(name) => Some(cx.inputs.course.exercise(&name)?),
            None => None,
        };
        Some(Self { exercise, passed, finding, ..Self::new(node) })
    }
}

/// Whether a shell opened now is for a repair or an exercise, and not for a step of the run.
pub(crate) fn is_needed(cx: &Context, live: &Live, lab: &LabState) -> bool {
    let needs_repair =
        polls::if_unhealthy(cx).is_some() && (!shows_failure(cx, live) || lab.fault().is_some());
    needs_repair || exercise::has_tutorial_on_selected(cx, lab)
}

/// Hands the cluster's current blockers to an open shell.
pub(crate) fn follow_findings(cx: &Context, live: &Live, lab: &mut LabState) {
    let Some(shell) = &mut lab.shell else { return };
    let blockers =
        findings::current(cx, live).into_iter().filter(|found| found.diagnosis.is_blocker());
    shell.faults = blockers.collect();
}

/// Runs the exercise's checks on the node, unless the last ones are still running.
pub(crate) fn probe(lab: &mut LabState) -> Option<Effect> {
    let shell = lab.shell.as_mut().filter(|shell| !shell.probe_pending)?;
    let attempt = lab.exercise.as_ref();
    let attempt = attempt.filter(|a| !a.hides_cause() && a.record.nodes.contains(&shell.node))?;

    shell.exercise = Some(attempt.exercise);
    // An exam is checked only when it is handed in.
    if attempt.exercise.is_exam() {
        return None;
    }

    shell.probe_pending = true;
    Some(Effect::Job(LabJob::Exercise(Box::new(ExerciseJob::Check(
        attempt.clone(),
        shell.node.clone(),
    )))))
}

/// Returns false if the result is for a shell that has been closed.
pub(super) fn on_probed(
    lab: &mut LabState,
    exercise: &Exercise,
    node: &MemberName,
    progress: Option<&Progress>,
) -> bool {
    let shell = lab.shell.as_mut();
    let Some(shell) = shell.filter(|shell| shell.node == *node && shell.exercise == Some(exercise))
    else {
        return false;
    };

    shell.passed = progress.map(|progress| progress.passed);
    shell.probe_pending = false;
    shell.finding = progress.and_then(|progress| Some(progress.finding.as_ref()?.1.clone()));
    if exercise.is_tutorial()
        && let Some(step) = shell.passed
    {
        shell.first_result.take_if(|(furthest, _)| *furthest < step);
        let (furthest, first_finding) =
            shell.first_result.get_or_insert((step, shell.finding.clone()));
        // A check's first result only describes what is still to do, so it is not a mistake.
        if *furthest == step && *first_finding == shell.finding {
            shell.finding = None;
        }
    }
    true
}

/// The problem that the check of the current step has reported.
pub fn finding(lab: &LabState) -> Option<&str> {
    lab.shell.as_ref()?.finding.as_deref()
}

/// The tutorial or the exam that is done in this shell.
pub fn tutorial(lab: &LabState) -> Option<&'static Exercise> {
    lab.shell.as_ref()?.exercise.filter(|exercise| !exercise.is_fault())
}

/// The guided repair for this shell's fault, once the user knows the cause.
pub fn guided_repair(lab: &LabState) -> Option<Repair> {
    lab.shell.as_ref()?.exercise?.guided_repair()
}

/// The command that points etcdctl to a member that is up, if the member on the shell's node does
/// not answer.
pub fn redirect_etcdctl(cx: &Context, lab: &LabState) -> Option<String> {
    let member = polls::member(cx, lab.shell.as_ref()?.node.as_str())?;
    let is_up = |node: &&NodeState| {
        polls::member(cx, node.plan.name.as_str()).is_some_and(MemberStatus::is_up)
    };
    let url = cx.run.nodes.iter().find(is_up)?.plan.address.client_url();
    let is_needed =
        cx.machines().may_break() && tutorial(lab).is_none() && member.response.is_err();
    is_needed.then(|| format!("export ETCDCTL_ENDPOINTS={url}  # a member that is up"))
}

/// The steps of a tutorial; or else those of a fault, and then the checks that every member has to
/// pass.
pub fn checklist(cx: &Context, lab: &LabState) -> Vec<Check> {
    let Some(shell) = &lab.shell else { return Vec::new() };
    if tutorial(lab).is_some() {
        return step_checks(shell, shell.passed);
    }

    let member = polls::member(cx, shell.node.as_str());
    // Once the member is up, all repair steps count as passed, even if the user fixed it another
    // way.
    let is_up = member.is_some_and(MemberStatus::is_up);
    let mut checks = step_checks(shell, if is_up { Some(usize::MAX) } else { shell.passed });
    checks.extend(member_checks(cx, member));
    checks
}

/// One check for each step of the shell's exercise. `passed` steps come before the first failure.
fn step_checks(shell: &RepairShell, passed: Option<usize>) -> Vec<Check> {
    let steps = shell.exercise.iter().flat_map(|exercise| &exercise.steps);
    let checks = steps.enumerate().map(|(index, step)| {
        let finding = if passed == Some(index) { shell.finding.clone() } else { None };
        Check {
            goal: &step.goal,
            passed: passed.filter(|passed| index <= *passed).map(|passed| index < passed),
            problem: finding.unwrap_or_default(),
        }
    });
    checks.collect()
}

/// The checks that every member has to pass.
fn member_checks(cx: &Context, member: Option<&MemberStatus>) -> [Check; 2] {
    let responds = member.map(|member| member.response.is_ok());
    let is_up = member.map(MemberStatus::is_up);
    let mut connection =
        Check { goal: "accepts connections", passed: responds, problem: String::new() };
    let mut quorum = Check { goal: "is part of the quorum", passed: is_up, problem: String::new() };

    let problem = member.and_then(|member| polls::describe_problem(cx, member)).unwrap_or_default();
    if responds == Some(true) {
        quorum.problem = problem;
    } else {
        connection.problem = problem;
    }
    [connection, quorum]
}

/// The first step of the exercise that fails its check, with its index.
pub fn open_step(cx: &Context, lab: &LabState) -> Option<(usize, &'static ExerciseStep)> {
    if is_done(cx, lab) {
        return None;
    }
    let shell = lab.shell.as_ref()?;
    let index = shell.passed?;
    Some((index, shell.exercise?.steps.get(index)?))
}

/// Fills in the names and addresses for this shell.
pub fn fill(cx: &Context, lab: &LabState, text: &str) -> Option<String> {
    Some(lesson::fill_in(cx, &lab.shell.as_ref()?.node, text))
}

/// The command for the open step.
pub fn next_command(cx: &Context, lab: &LabState) -> Option<String> {
    fill(cx, lab, open_step(cx, lab)?.1.command.as_ref()?)
}

/// Whether the tutorial is done, or else whether the shell's member is up.
pub fn is_done(cx: &Context, lab: &LabState) -> bool {
    lab.shell.is_some() && checklist(cx, lab).iter().all(|check| check.passed == Some(true))
}
