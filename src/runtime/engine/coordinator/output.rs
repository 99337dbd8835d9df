//! Batches task output, so that the screen redraws at most 30 times a second.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use crate::{
    cluster::MemberName,
    logic::{record::Event, script::TaskId},
};

const BATCH_INTERVAL: Duration = Duration::from_millis(33);

/// Buffered output, by node.
#[derive(Debug, Default)]
pub(super) struct OutputBatcher(BTreeMap<MemberName, Batch>);

#[derive(Debug)]
struct Batch {
    task: TaskId,
    lines: Vec<String>,
    due: Instant,
}

impl OutputBatcher {
    pub(super) fn push_line(&mut self, node: MemberName, task: TaskId, line: String, now: Instant) {
        let batch = Batch { task, lines: Vec::new(), due: now + BATCH_INTERVAL };
        self.0.entry(node).or_insert(batch).lines.push(line);
    }

    /// When the next batch is due.
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.0.values().map(|batch| batch.due).min()
    }

    pub(super) fn take_due(&mut self, now: Instant) -> Vec<Event> {
        self.0.extract_if(.., |_, batch| batch.due <= now).map(event).collect()
    }

    /// Flushes a node's remaining output when its task ends.
    pub(super) fn flush(&mut self, node: &MemberName) -> Option<Event> {
        self.0.remove_entry(node).map(event)
    }
}

fn event((node, Batch { task, lines, .. }): (MemberName, Batch)) -> Event {
    Event::Output { node, task, lines, left_out: 0 }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::script::Step;

    #[test]
    fn lines_wait_until_their_batch_is_due() {
        let node: MemberName = "n1".parse().unwrap();
        let task = TaskId::new(Step::Install, "a");
        let mut outputs = OutputBatcher::default();
        let start = Instant::now();
        for line in ["a", "b"] {
            outputs.push_line(node.clone(), task.clone(), line.to_owned(), start);
        }
        assert!(outputs.take_due(start).is_empty());
        let due = outputs.take_due(start + BATCH_INTERVAL);
        assert!(matches!(due.as_slice(), [Event::Output { lines, .. }] if lines == &["a", "b"]));
        assert_eq!((outputs.next_deadline(), outputs.flush(&node)), (None, None));
    }
}
