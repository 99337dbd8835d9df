//! The checklist of a shell that was opened to repair a member.

use crate::{
    cluster::MemberName,
    screen::{Context, Effect, Job},
    training::faults::InjectedFault,
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RepairShell {
    node: MemberName,
    /// The fault injected on this node, once the user knows it. It stays after the repair.
    fault: Option<InjectedFault>,
    /// The result of each of the fault's checks; empty until they have run.
    passed: Vec<bool>,
    probe_pending: bool,
}

/// A row of the checklist.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Check {
    pub goal: &'static str,
    /// `None` until it was checked.
    pub passed: Option<bool>,
    /// What is wrong, as a lower-case clause; can be empty.
    pub problem: String,
    /// The command that reaches the goal.
    pub fix: Option<&'static str>,
}

impl RepairShell {
    pub(crate) fn new(node: MemberName) -> Self {
        Self { node, fault: None, passed: Vec::new(), probe_pending: false }
    }
}

/// Runs the fault's checks on the node, unless the last ones are still running.
pub(crate) fn probe(cx: &mut Context) -> Option<Effect> {
    let shell = cx.live.shell.as_mut().filter(|shell| !shell.probe_pending)?;
    let exercise = cx.live.exercise.as_ref();
    let exercise = exercise.filter(|e| e.is_revealed() && e.nodes.contains(&shell.node))?;
    (shell.fault, shell.probe_pending) = (Some(exercise.fault), true);
    Some(Effect::Job(Job::ProbeFault { fault: exercise.fault, node: shell.node.clone() }))
}

pub(crate) fn on_probed(cx: &mut Context, node: &MemberName, passed: Vec<bool>) {
    if let Some(shell) = cx.live.shell.as_mut().filter(|shell| shell.node == *node) {
        (shell.passed, shell.probe_pending) = (passed, false);
    }
}

/// The fault's own checks, followed by those that every member has to pass.
#[must_use]
pub fn checklist(cx: &Context) -> Vec<Check> {
    let Some(shell) = &cx.live.shell else { return Vec::new() };
    let member = super::member(cx, shell.node.as_str());
    let is_up = member.map(super::MemberStatus::is_up);
    let own = shell.fault.map(InjectedFault::checks).unwrap_or_default();
    let own = own.iter().enumerate().map(|(index, check)| Check {
        goal: check.goal,
        // There are other ways to a member that serves, and each of them counts.
        passed: is_up.filter(|is_up| *is_up).or(shell.passed.get(index).copied()),
        problem: String::new(),
        fix: check.fix,
    });
    let answers = member.map(|member| member.response.is_ok());
    let problem = member.and_then(|member| super::describe_problem(cx, member)).unwrap_or_default();
    let (unanswered, isolated) =
        if answers == Some(true) { (String::new(), problem) } else { (problem, String::new()) };
    let common = [
        Check { goal: "answers clients", passed: answers, problem: unanswered, fix: None },
        Check { goal: "is part of the quorum", passed: is_up, problem: isolated, fix: None },
    ];
    own.chain(common).collect()
}

/// The command for the first check that fails.
#[must_use]
pub fn next_command(cx: &Context) -> Option<&'static str> {
    checklist(cx)
        .into_iter()
        .find(|check| check.passed != Some(true))
        .filter(|c| c.passed.is_some())?
        .fix
}

/// Whether the shell's member is up.
#[must_use]
pub fn is_done(cx: &Context) -> bool {
    cx.live.shell.is_some() && checklist(cx).iter().all(|check| check.passed == Some(true))
}
