//! Batches task output, so that the screen redraws at most 30 times a second.
//!
//! Long output is truncated to its first and last lines, with a count of those omitted.

use std::{
    collections::{BTreeMap, VecDeque},
    time::{Duration, Instant},
};

use crate::{
    cluster::MemberName,
    event::{RunEvent, TaskId},
};

const BATCH_INTERVAL: Duration = Duration::from_millis(33);
/// How many lines are kept from the beginning of a task, and from its end.
const MAX_KEPT_LINES: usize = 500;

/// Buffered output, by node.
#[derive(Debug, Default)]
pub(super) struct OutputBatcher(BTreeMap<MemberName, TaskOutput>);

#[derive(Debug)]
struct TaskOutput {
    task: TaskId,
    pending: Vec<String>,
    pending_since: Option<Instant>,
    head_len: usize,
    tail: VecDeque<String>,
    omitted: u64,
}

impl OutputBatcher {
    pub(super) fn push_line(
        &mut self,
        node: &MemberName,
        task: &TaskId,
        line: String,
        now: Instant,
    ) {
        let output = self.0.entry(node.clone()).or_insert_with(|| TaskOutput {
            task: task.clone(),
            pending: Vec::new(),
            pending_since: None,
            head_len: 0,
            tail: VecDeque::new(),
            omitted: 0,
        });
        if output.head_len < MAX_KEPT_LINES {
            output.head_len += 1;
            output.pending.push(line);
            output.pending_since.get_or_insert(now);
            return;
        }
        if output.tail.len() == MAX_KEPT_LINES {
            output.tail.pop_front();
            output.omitted += 1;
        }
        output.tail.push_back(line);
    }

    /// When the next batch is due.
    #[must_use]
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.0.values().filter_map(|o| o.pending_since).min().map(|since| since + BATCH_INTERVAL)
    }

    pub(super) fn take_due(&mut self, now: Instant) -> Vec<RunEvent> {
        let due = |o: &&mut TaskOutput| {
            o.pending_since.is_some_and(|since| since + BATCH_INTERVAL <= now)
        };
        let mut events = Vec::new();
        for (node, output) in &mut self.0 {
            if let Some(output) = Some(output).filter(due) {
                output.pending_since = None;
                let (task, lines) = (output.task.clone(), std::mem::take(&mut output.pending));
                events.push(RunEvent::Output { node: node.clone(), task, lines, left_out: 0 });
            }
        }
        events
    }

    /// Flushes a node's remaining output when its task ends.
    pub(super) fn flush(&mut self, node: &MemberName) -> Vec<RunEvent> {
        let Some(output) = self.0.remove(node) else { return Vec::new() };
        let event = |lines, left_out| RunEvent::Output {
            node: node.clone(),
            task: output.task.clone(),
            lines,
            left_out,
        };
        let mut events = Vec::new();
        if !output.pending.is_empty() {
            events.push(event(output.pending, 0));
        }
        if !output.tail.is_empty() {
            events.push(event(output.tail.into(), output.omitted));
        }
        events
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::event::Step;

    #[test]
    fn long_output_keeps_its_head_and_tail() {
        let (node, task) = ("n1".parse().unwrap(), TaskId::new(Step::Install, "packages"));
        let (mut outputs, start) = (OutputBatcher::default(), Instant::now());
        for n in 0..3_000 {
            outputs.push_line(&node, &task, n.to_string(), start);
        }
        assert!(outputs.take_due(start).is_empty());
        let first = outputs.take_due(start + BATCH_INTERVAL);
        let last = outputs.flush(&node);
        let [RunEvent::Output { lines: head, .. }] = first.as_slice() else { panic!("{first:?}") };
        let [RunEvent::Output { lines: tail, left_out, .. }] = last.as_slice() else {
            panic!("{last:?}")
        };
        assert_eq!((head.len(), tail.len(), *left_out), (500, 500, 2_000));
        assert_eq!((head[0].as_str(), tail[499].as_str()), ("0", "2999"));
    }
}
