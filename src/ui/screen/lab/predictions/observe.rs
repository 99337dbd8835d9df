//! Gets the cluster's answer to a question: from a script on a node, or from the run's records.

use super::{State, record};
use crate::{
    base::{
        units::seconds,
        words::{count, number},
    },
    logic::{
        record::{
            drill::split::Reply,
            prediction::{AskedQuestion, ObservedAnswer, PredictionEvent},
        },
        run_view::{
            cluster::{ClusterHealth, MemberState},
            drill::{DrillState, split::SplitStage},
            node::NodeState,
        },
        script::Step,
        training::predictions::{Source, Watch, script},
    },
    ui::screen::{
        frame::{Context, JobError},
        lab::{Effect, LabJob, LabState},
        run::widgets::step_panels::manual_watch,
    },
};

/// How long members must stay without a leader before the observed answer is "no": three election
/// timeouts.
const STALL_MS: u64 = 3000;

const YES: &str = "yes";
const OVERTAKEN: &str = "The next step began before quorate could check the node";

fn pending(cx: &Context) -> Option<&AskedQuestion> {
    cx.run.predictions.all().last().filter(|last| last.is_pending()).map(|last| &last.question)
}

/// Starts the question's script, or records the answer, as soon as that is possible.
pub(super) fn advance(cx: &Context, lab: &mut LabState) -> Option<Effect> {
    let asked = pending(cx)?;
    let observed = match &cx.inputs.course.prediction(asked.step, asked.down)?.source {
        Source::Script(text) => match node_to_observe(cx, asked.step) {
            Some(node) => {
                let node = node.plan.name.clone();
                let script = script(text, cx.run.nodes.len());
                lab.predicting = State::Observing;
                return Some(Effect::Job(LabJob::Observe { node, script: Box::new(script) }));
            }
            None if has_later_step_begun(cx, asked.step) => unobserved(OVERTAKEN),
            None if cx.running() => return None,
            None => unobserved("The run ended before a node had finished this step"),
        },
        Source::Watch(Watch::FirstMember) => observe_first_member(cx)?,
        Source::Watch(Watch::InstantTakeover) => observe_takeover(cx, asked.down)?,
        Source::Watch(Watch::OldLeaderWrite) => observe_old_leader(cx)?,
        Source::Watch(Watch::TestValue) => observe_test_value(cx)?,
        Source::Watch(Watch::Writes) => observe_writes(cx, cx.run.drill.as_ref(), asked.down)?,
    };
    Some(record(lab, PredictionEvent::Observed(observed)))
}

/// The node to run the question's script on: one that has finished `step`, preferably by hand, and
/// that no later step has changed.
fn node_to_observe(cx: &Context, step: Step) -> Option<&NodeState> {
    let done =
        cx.run.nodes.iter().filter(|node| node.is_past(step) && !has_moved_on(cx, node, step));
    done.min_by_key(|node| !node.by_hand.contains(&step))
}

/// Whether a later step may have changed what the question is about, wherever `step` is done.
fn has_later_step_begun(cx: &Context, step: Step) -> bool {
    node_to_observe(cx, step).is_none()
        && cx.run.nodes.iter().any(|node| has_moved_on(cx, node, step))
}

/// The files that quorate supplies for the user's next step do not count.
fn has_moved_on(cx: &Context, node: &NodeState, step: Step) -> bool {
    let is_with_user =
        |later| manual_watch(node, later).is_some() && cx.run.is_followed && !node.is_past(later);
    let mut begun = node.tasks.iter().filter(|task| task.running || task.outcome.is_some());
    begun.any(|task| task.plan.id.step > step && !is_with_user(task.plan.id.step))
}

/// Takes in the output of a question's script.
pub(crate) fn on_script_ended(
    cx: &Context,
    lab: &mut LabState,
    output: &Result<String, JobError>,
) -> Option<Effect> {
    lab.predicting = State::Idle;
    let asked = pending(cx)?;
    let observed = match output.as_ref().map(|output| output.trim().split_once('\n')) {
        _ if has_later_step_begun(cx, asked.step) => unobserved(OVERTAKEN),
        Ok(Some((answer, evidence))) if asked.answers.iter().any(|offered| offered == answer) => {
            let question = cx.inputs.course.prediction(asked.step, asked.down)?;
            match question.ungraded.get(answer) {
                Some(reason) => unobserved(reason),
                None => ObservedAnswer {
                    answer: Some(answer.to_owned()),
                    evidence: evidence.replace('\n', " "),
                },
            }
        }
        Ok(_) => unobserved("The node gave none of the answers"),
        Err(error) => unobserved(&format!("The check failed: {error}")),
    };
    Some(record(lab, PredictionEvent::Observed(observed)))
}

/// Observes whether members get a leader while too few of them run; `None` until that is clear.
fn observe_first_member(cx: &Context) -> Option<ObservedAnswer> {
    let cluster = cx.cluster();
    let waiting = cluster.count(MemberState::Waiting);
    let answering = waiting + cluster.count(MemberState::Up);
    let started = cx.run.started_members().max(answering + cluster.count(MemberState::Starting));
    if started >= cluster.needed() {
        return Some(unobserved("The others started too soon for quorate to see one member alone"));
    }
    if !cx.running() {
        return Some(unobserved("The run ended before a member had answered"));
    }

    let is_steady = answering > 0 && cx.run.ms >= cluster.seen_ms?.saturating_add(STALL_MS);
    let leader = if waiting > 0 { "no leader" } else { "a leader" };
    let evidence = format!("With only {} up, there was {leader}", number(answering));
    is_steady.then(|| yes_or_no(waiting == 0, evidence))
}

/// Observes whether writes had to wait for the next leader; `None` until that is clear.
fn observe_takeover(cx: &Context, down: usize) -> Option<ObservedAnswer> {
    let drill = cx.run.drill.as_ref();
    let writes = observe_writes(cx, drill, down)?;
    if writes.answer.as_deref() != Some(YES) {
        return Some(writes);
    }

    let (leader, ..) = drill?.leads.as_ref()?;
    Some(match drill?.gap {
        Some((ms, ..)) => yes_or_no(false, format!("Writes waited {} for {leader}", seconds(ms))),
        None => yes_or_no(true, format!("{leader} took over, and no write had to wait")),
    })
}

/// Observes whether the leader that is cut off acknowledges a write; `None` until it has answered.
fn observe_old_leader(cx: &Context) -> Option<ObservedAnswer> {
    let split = cx.run.drill.as_ref().filter(|drill| !drill.ended).and_then(|d| d.split.as_ref());
    let Some(split) = split.filter(|split| split.stage <= SplitStage::Cut) else {
        return Some(unobserved("The split ended before the write had its answer"));
    };
    let leader = &split.sides.leader;
    Some(match split.old_write?.reply? {
        Reply::Acknowledged => yes_or_no(true, format!("{leader} acknowledged a write")),
        Reply::TimedOut => yes_or_no(false, format!("A write to {leader} timed out")),
        _ => unobserved(&format!("The client could not use {leader}")),
    })
}

fn observe_test_value(cx: &Context) -> Option<ObservedAnswer> {
    match (&cx.run.written_by, &cx.run.read_by) {
        (Some(writer), Some((reader, is_same))) if writer != reader => {
            let value = if *is_same { "the value" } else { "another value" };
            let evidence = format!("{reader} returned {value}");
            Some(yes_or_no(*is_same, evidence))
        }
        _ => (!cx.running()).then(|| unobserved("The test value was not read back")),
    }
}

/// Observes whether writes still work with `down` members stopped; `None` until that is clear. Only
/// writes under a new leader count, because some succeed while the old leader is stopping.
fn observe_writes(cx: &Context, drill: Option<&DrillState>, down: usize) -> Option<ObservedAnswer> {
    let is_down = |drill: &&DrillState| {
        !drill.ended && drill.stopped().filter(|member| !member.starting).count() == down
    };
    let Some(drill) = drill.filter(is_down) else {
        return Some(unobserved("The drill ended before the result was clear"));
    };

    let stop_ms = drill.stop_ms?;
    let (now_ms, latest) = drill.pulses.back()?;
    let written_after = |from_ms: u64| -> u64 {
        let pulses = drill.pulses.iter().filter(|(ms, _)| *ms > from_ms);
        pulses.map(|(_, pulse)| pulse.written).sum()
    };

    let elected = drill.leads.as_ref().filter(|(_, ms, ..)| *ms > stop_ms);
    if let Some((leader, ..)) = elected.filter(|(_, ms, ..)| written_after(*ms) > 0) {
        return Some(yes_or_no(true, format!("{leader} took over, and writes work")));
    }

    let since_ms = now_ms.checked_sub(STALL_MS).filter(|ms| *ms > stop_ms)?;
    let is_stalled = cx.cluster().health == ClusterHealth::NoQuorum && written_after(since_ms) == 0;
    let waiting = count(usize::try_from(latest.waiting).ok()?, "write");
    is_stalled.then(|| yes_or_no(false, format!("{waiting} waited for a quorum")))
}

fn yes_or_no(is_yes: bool, evidence: String) -> ObservedAnswer {
    ObservedAnswer { answer: Some(if is_yes { YES } else { "no" }.to_owned()), evidence }
}

fn unobserved(reason: &str) -> ObservedAnswer {
    ObservedAnswer { answer: None, evidence: reason.to_owned() }
}
