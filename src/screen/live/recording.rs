//! Logs the polled status whenever it changes, and restores it in a replay.
//!
//! A member's problem is logged as the result of watching the drill step on its node.

use super::{Exercise, MemberStatus, State, Status};
use crate::{
    cluster::CLIENT_PORT,
    diagnose::why_down::DownCause,
    engine::etcd::RequestError,
    event::{
        Finding, RunEvent, RunState, Step,
        observation::MemberSeen,
        state::{NodeState, WatchState},
    },
    findings,
    screen::Context,
    ssh::https::TlsFault,
};

/// The remedy of a member that only needs to be started.
const START: &str = "Start etcd.";

/// The events that bring the log up to date with `status`.
pub(super) fn changes(run: &RunState, status: &Status) -> Vec<RunEvent> {
    // etcd's log grows with every start attempt. That alone does not need a new record.
    let summary = |f: &Finding| (f.id.clone(), f.says.clone(), f.cause.clone());
    let mut events = Vec::new();
    for (node, member) in run.nodes.iter().zip(&status.members) {
        let problem = describe_problem(node, member);
        if problem.as_ref().map(summary) != recorded_problem(node).map(summary) {
            let (node, step) = (node.plan.name.clone(), Step::Drill);
            events.push(RunEvent::Watching { node: node.clone(), step, look: None });
            events.push(RunEvent::Watched { node, step, wrong: Some(Vec::from_iter(problem)) });
        }
    }
    events
}

fn describe_problem(node: &NodeState, member: &MemberStatus) -> Option<Finding> {
    let name = Some(&node.plan.name);
    match &member.response {
        Ok(seen) => (!seen.reads).then(|| findings::found("no-read", name, &[])),
        Err(error @ RequestError::Certificate { reason, .. }) if error.has_expired() => {
            Some(Finding { evidence: vec![reason.clone()], ..expired(node) })
        }
        Err(error) => {
            let DownCause { message, can_start, log } = member.cause.clone().unwrap_or_default();
            let finding = findings::found("no-answer", name, &[("reason", error)]);
            let remedy = if can_start { START.to_owned() } else { finding.remedy.clone() };
            Some(Finding { cause: message, evidence: log, remedy, ..finding })
        }
    }
}

fn expired(node: &NodeState) -> Finding {
    findings::found("no-answer/expired", Some(&node.plan.name), &[])
}

fn last_poll(node: &NodeState) -> Option<&WatchState> {
    node.watch.as_ref().filter(|watch| watch.step == Step::Drill)
}

fn recorded_problem(node: &NodeState) -> Option<&Finding> {
    last_poll(node)?.wrong.first()
}

/// Restores the status and the exercise from the state of a recorded run.
pub(crate) fn restore(cx: &mut Context) {
    let run = &cx.run;
    let polled_ms = run.nodes.iter().filter_map(|node| last_poll(node)?.looked_ms).max();
    let members: Option<_> = run.nodes.iter().map(|node| restore_member(run, node)).collect();
    let last = polled_ms.zip(members.map(|members| Status { members }));
    let exercise = last.as_ref().and_then(|_| Exercise::recorded(run));
    let was_unhealthy = last.is_some();
    cx.live = State { last, was_unhealthy, is_recorded: true, exercise, ..State::default() };
}

fn restore_member(run: &RunState, node: &NodeState) -> Option<MemberStatus> {
    let (response, cause) = match recorded_problem(node) {
        Some(problem) if problem.id == "no-answer" => {
            let (error, cause) = restore_error(node, problem);
            (Err(error), cause)
        }
        problem => {
            // The run has no report from a member that was down then.
            let any = || run.nodes.iter().find_map(|other| other.member.as_ref());
            let seen = node.member.as_ref().or_else(any)?.clone();
            let id = node.member.as_ref().map_or(node.plan.id, |own| own.id);
            (
                Ok(MemberSeen {
                    node: node.plan.name.clone(),
                    id,
                    reads: problem.is_none(),
                    ..seen
                }),
                None,
            )
        }
    };
    let (name, address) = (node.plan.name.to_string(), node.plan.address);
    Some(MemberStatus { name, address, response, quota_bytes: None, cause })
}

fn restore_error(node: &NodeState, problem: &Finding) -> (RequestError, Option<DownCause>) {
    if problem.says == expired(node).says {
        let (fault, reason) = (TlsFault::Expired, problem.evidence.concat());
        return (RequestError::Certificate { by_member: false, fault, reason }, None);
    }
    let reason =
        problem.says.split_once(": ").map_or("", |(_, reason)| reason.trim_end_matches('.'));
    let refused = Some(RequestError::NotListening(CLIENT_PORT)).filter(|e| e.to_string() == reason);
    let cause = (!problem.cause.is_empty()).then(|| DownCause {
        message: problem.cause.clone(),
        can_start: problem.remedy == START,
        log: problem.evidence.clone(),
    });
    (refused.unwrap_or_else(|| RequestError::Unusable(reason.to_owned())), cause)
}
