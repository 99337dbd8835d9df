//! Finds the stretches of a run in which nothing changes. Pure.
//!
//! A log is rarely silent: clients count their writes, and polls and probes repeat their results.
//! Such records change no state, so they do not end a gap.

use std::{
    collections::HashMap,
    hash::Hash,
    mem::{Discriminant, discriminant},
};

use crate::{
    cluster::{MemberId, MemberName},
    logic::{
        record::{
            Event, Observation, Record,
            drill::{
                DrillEvent,
                split::{Replies, Reply, SplitEvent},
            },
        },
        script::TaskId,
        status::Status,
    },
};

/// No viewer notices a shorter one.
const MIN_GAP_MS: u64 = 100;

/// The time between two changes of state.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Gap {
    /// The time of the preceding change, relative to the start of the run.
    pub ms: u64,
    pub duration_ms: u64,
    /// The user worked in a shell meanwhile, and did not record it.
    pub is_unrecorded: bool,
}

impl Gap {
    pub fn end_ms(&self) -> u64 {
        self.ms + self.duration_ms
    }
}

/// The gaps of a log that is in memory.
pub fn gaps(records: &[Record]) -> Vec<Gap> {
    let mut finder = GapFinder::default();
    for record in records {
        finder.apply(record.ms, &record.event);
    }
    finder.all
}

/// The kind of each latest reply to one of a split's clients, without the counts.
type ReplyKinds = [Option<Discriminant<Reply>>; 3];

/// Collects gaps from a stream of events. The last gap can still grow.
#[derive(Debug, Default)]
pub(super) struct GapFinder {
    pub(super) all: Vec<Gap>,
    changed_ms: Option<u64>,
    is_drilling: bool,
    is_in_shell: bool,
    is_recording: bool,
    latest: Latest,
}

/// The latest result of everything that a run asks repeatedly.
#[derive(Debug, Default)]
struct Latest {
    status: Option<Status>,
    probes: HashMap<(MemberName, TaskId), (bool, Vec<String>)>,
    /// What a node is doing or waiting for.
    activities: HashMap<MemberName, String>,
    /// Whether a member is up, and which leader it names.
    members: HashMap<MemberName, (bool, Option<MemberId>)>,
    replies: Option<[ReplyKinds; 2]>,
}

impl GapFinder {
    pub(super) fn apply(&mut self, ms: u64, event: &Event) {
        let is_change = self.is_change(event);
        self.advance(ms, is_change);

        match event {
            Event::RunStarted(_) => {
                self.latest = Latest::default();
                (self.is_drilling, self.is_in_shell) = (false, false);
            }
            Event::Drill { what: DrillEvent::Began { .. } } => self.is_drilling = true,
            Event::Drill { what: DrillEvent::Ended } => self.is_drilling = false,
            Event::Viewed(view) => self.is_in_shell = view.by_hand,
            Event::Judged { .. } => self.is_in_shell = false,
            Event::ShellScreen(screen) => self.is_recording = !screen.rows.is_empty(),
            _ => {}
        }
    }

    /// Applies a node's output, for a reader that skips its text.
    pub(super) fn apply_output(&mut self, ms: u64) {
        self.advance(ms, !self.is_drilling);
    }

    fn advance(&mut self, ms: u64, is_change: bool) {
        let changed_ms = *self.changed_ms.get_or_insert(ms);
        let duration_ms = ms.saturating_sub(changed_ms);
        if duration_ms > MIN_GAP_MS {
            self.all.pop_if(|last| last.ms == changed_ms);
            let is_unrecorded = self.is_in_shell && !self.is_recording;
            self.all.push(Gap { ms: changed_ms, duration_ms, is_unrecorded });
        }
        if is_change {
            self.changed_ms = Some(ms.max(changed_ms));
        }
    }

    fn is_change(&mut self, event: &Event) -> bool {
        let Latest { status, probes, activities, members, .. } = &mut self.latest;
        match event {
            Event::Drill { what } => self.latest.is_drill_change(what),
            // A drill reports its own changes. The rest is upkeep, such as renewing the timers.
            Event::TaskStarted { .. }
            | Event::TaskEnded { .. }
            | Event::Output { .. }
            | Event::Probed { .. }
            | Event::StatusPolled(_)
                if self.is_drilling =>
            {
                false
            }

            Event::StatusPolled(now) => {
                !status.replace(now.clone()).is_some_and(|earlier| now.has_same_state(&earlier))
            }
            Event::Probed { node, task, passed, differences } => {
                update(probes, (node.clone(), task.clone()), (*passed, differences.clone()))
            }
            Event::Watched { mistakes, .. } => mistakes.is_some(),
            Event::Seen { what: Observation::Member(seen) } => {
                update(members, seen.node.clone(), (seen.serves_reads, seen.leader))
            }
            Event::Progress { node, activity, .. }
            | Event::Waiting { node, activity }
            | Event::Lost { node, reason: activity, .. } => {
                update(activities, node.clone(), activity.clone())
            }
            Event::Connected { node, .. } => {
                activities.remove(node);
                true
            }
            Event::Hinted { .. } => self.is_in_shell,
            // These are for the report and for diagnoses, and hardly show in a replay.
            Event::Exercise(_)
            | Event::CommandTyped { .. }
            | Event::MistakeCaught(_)
            | Event::Connecting { .. }
            | Event::Seen { what: Observation::Fsync { .. } | Observation::Flush { .. } }
            | Event::Unknown => false,
            _ => true,
        }
    }
}

impl Latest {
    fn is_drill_change(&mut self, event: &DrillEvent) -> bool {
        match event {
            // Members without a quorum can raise their terms all the time.
            DrillEvent::Member { node, up, leader, .. } => {
                update(&mut self.members, node.clone(), (*up, *leader))
            }
            DrillEvent::Split(SplitEvent::Clients { majority, minority }) => {
                let kinds = [majority, minority].map(reply_kinds);
                self.replies.replace(kinds) != Some(kinds)
            }
            DrillEvent::Pulse(_)
            | DrillEvent::Committed { .. }
            | DrillEvent::Gap { .. }
            | DrillEvent::Unknown => false,
            _ => true,
        }
    }
}

fn reply_kinds(Replies { write, read, local_read }: &Replies) -> ReplyKinds {
    [write, read, local_read].map(|reply| reply.as_ref().map(discriminant))
}

/// Stores `value`, and returns whether it is new.
fn update<K: Eq + Hash, V: PartialEq>(latest: &mut HashMap<K, V>, key: K, value: V) -> bool {
    let is_new = latest.get(&key) != Some(&value);
    latest.insert(key, value);
    is_new
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    /// Whether the last event ends a gap.
    fn ends_gap(events: &[&Value]) -> bool {
        let end = json!({"is": "ready"});
        let events = events.iter().copied().chain([&end]);
        let record = |(second, event): (u64, &Value)| {
            Record::new(second * 1000, serde_json::from_value::<Event>(event.clone()).unwrap())
        };
        let records: Vec<_> = (0..).zip(events).map(record).collect();
        gaps(&records).last().unwrap().duration_ms == 1000
    }

    fn drill(what: &Value) -> Value {
        json!({"is": "drill", "what": what})
    }

    #[test]
    fn a_repeated_result_is_no_change_and_a_new_one_is() {
        let member = |leader: Option<&str>, term| {
            drill(
                &json!({"kind": "member", "node": "n1", "up": true, "leader": leader, "term": term}),
            )
        };
        let clients = |count, read| {
            let majority = json!({"write": {"count": count}});
            let minority = json!({"read": read});
            drill(&json!({
                "kind": "split", "stage": "clients", "majority": majority, "minority": minority
            }))
        };
        let probe = |says| json!({"is": "probed", "node": "n1", "task": "install.a", "holds": false, "says": [says]});
        let progress = |percent, doing| json!({"is": "progress", "node": "n1", "task": "install.a", "percent": percent, "doing": doing});
        let watched =
            |wrong| json!({"is": "watched", "node": "n1", "step": "start", "wrong": wrong});

        let log = include_str!("../../../tests/fixtures/screens/exercises.ndjson");
        let polls = log.lines().filter(|line| line.contains(r#""is":"status_polled""#));
        let mut polls =
            polls.map(|line| serde_json::from_str::<Value>(line).unwrap()["event"].take());
        let (poll, other_poll) = (polls.next().unwrap(), polls.next().unwrap());

        for [first, same, different] in [
            [member(None, 2), member(None, 3), member(Some("13fe4f6f5ee9ed35"), 3)],
            [clients(1, "waiting"), clients(2, "waiting"), clients(2, "timed_out")],
            [probe("a"), probe("a"), probe("b")],
            [progress(1, "a"), progress(2, "a"), progress(2, "b")],
            [watched(json!([])), watched(Value::Null), watched(json!([]))],
            [poll.clone(), poll, other_poll],
        ] {
            assert!(!ends_gap(&[&first, &same]), "{same}");
            assert!(ends_gap(&[&first, &different]), "{different}");
        }
    }

    #[test]
    fn output_is_a_change_except_during_a_drill() {
        let began =
            json!({"kind": "began", "writer": "n1", "reader": "n2", "prefix": "p", "back_s": 60});
        let [began, ended] = [began, json!({"kind": "ended"})].map(|what| drill(&what));
        let output = json!({"is": "output", "node": "n1", "task": "drill.stop", "lines": ["a"]});

        assert!(!ends_gap(&[&began, &output]));
        assert!(ends_gap(&[&began, &ended, &output]));
    }
}
