//! The checklist of a shell that was opened to repair a member, or to do an exercise.

use super::exercise::{self, ExerciseJob};
use crate::{
    cluster::MemberName,
    event::state::NodeState,
    logic::{
        record::shell::ShellProgress,
        training::exercise::{Exercise, ExerciseStep, Progress, Repair},
    },
    ui::screen::{
        cluster::live::{self, MemberStatus},
        frame::{Context, Effect},
        model::job::Job,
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
            Some(name) => Some(cx.course.exercise(&name)?),
            None => None,
        };
        Some(Self { exercise, passed, finding, ..Self::new(node) })
    }
}

/// Runs the exercise's checks on the node, unless the last ones are still running.
pub(crate) fn probe(cx: &mut Context) -> Option<Effect> {
    let shell = cx.live.shell.as_mut().filter(|shell| !shell.probe_pending)?;
    let attempt = cx.live.exercise.as_ref();
    let attempt = attempt.filter(|a| !a.hides_cause() && a.record.nodes.contains(&shell.node))?;

    shell.exercise = Some(attempt.exercise);
    // An exam is checked only when it is handed in.
    if attempt.exercise.is_exam() {
        return None;
    }

    shell.probe_pending = true;
    Some(Effect::Job(Job::Exercise(ExerciseJob::Check(attempt.clone(), shell.node.clone()))))
}

/// Returns false if the result is for a shell that has been closed.
pub(super) fn on_probed(
    cx: &mut Context,
    exercise: &Exercise,
    node: &MemberName,
    progress: Option<&Progress>,
) -> bool {
    let shell = cx.live.shell.as_mut();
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
pub fn finding(cx: &Context) -> Option<&str> {
    cx.live.shell.as_ref()?.finding.as_deref()
}

/// The tutorial or the exam that is done in this shell.
pub fn tutorial(cx: &Context) -> Option<&'static Exercise> {
    cx.live.shell.as_ref()?.exercise.filter(|exercise| !exercise.is_fault())
}

/// The guided repair for this shell's fault, once the user knows the cause.
pub fn guided_repair(cx: &Context) -> Option<Repair> {
    cx.live.shell.as_ref()?.exercise?.guided_repair()
}

/// The command that points etcdctl to a member that is up, if the member on the shell's node does
/// not answer.
pub fn redirect_etcdctl(cx: &Context) -> Option<String> {
    let member = live::member(cx, cx.live.shell.as_ref()?.node.as_str())?;
    let is_up = |node: &&NodeState| {
        live::member(cx, node.plan.name.as_str()).is_some_and(MemberStatus::is_up)
    };
    let url = cx.run.nodes.iter().find(is_up)?.plan.address.client_url();
    let is_needed = cx.machines().may_break() && tutorial(cx).is_none() && member.response.is_err();
    is_needed.then(|| format!("export ETCDCTL_ENDPOINTS={url}  # a member that is up"))
}

/// The steps of a tutorial; or else those of a fault, and then the checks that every member has to
/// pass.
pub fn checklist(cx: &Context) -> Vec<Check> {
    let Some(shell) = &cx.live.shell else { return Vec::new() };
    if tutorial(cx).is_some() {
        return step_checks(shell, shell.passed);
    }

    let member = live::member(cx, shell.node.as_str());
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

    let problem = member.and_then(|member| live::describe_problem(cx, member)).unwrap_or_default();
    if responds == Some(true) {
        quorum.problem = problem;
    } else {
        connection.problem = problem;
    }
    [connection, quorum]
}

/// The first step of the exercise that fails its check, with its index.
pub fn open_step(cx: &Context) -> Option<(usize, &'static ExerciseStep)> {
    if is_done(cx) {
        return None;
    }
    let shell = cx.live.shell.as_ref()?;
    let index = shell.passed?;
    Some((index, shell.exercise?.steps.get(index)?))
}

/// Fills in the names and addresses for this shell.
pub fn fill(cx: &Context, text: &str) -> Option<String> {
    Some(exercise::fill(cx, &cx.live.shell.as_ref()?.node, text))
}

/// The command for the open step.
pub fn next_command(cx: &Context) -> Option<String> {
    fill(cx, open_step(cx)?.1.command.as_ref()?)
}

/// Whether the tutorial is done, or else whether the shell's member is up.
pub fn is_done(cx: &Context) -> bool {
    cx.live.shell.is_some() && checklist(cx).iter().all(|check| check.passed == Some(true))
}
