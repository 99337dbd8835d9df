//! Reports the first and last lines of a task's output, and counts those in between.
//!
//! A flood is cut on the node's own thread, so that it occupies one core and not the coordinator too.

use std::{collections::VecDeque, sync::mpsc::SyncSender};

use crate::{
    cluster::MemberName,
    logic::{record::Event, script::TaskId},
    runtime::engine::message::Message,
};

/// How many lines are kept from the beginning of a task, and from its end.
const MAX_KEPT_LINES: usize = 500;

pub(super) struct TaskOutput {
    node: MemberName,
    task: TaskId,
    reports: SyncSender<Message>,
    head_len: usize,
    tail: VecDeque<String>,
    left_out: u64,
}

impl TaskOutput {
    pub(super) fn new(node: MemberName, task: TaskId, reports: SyncSender<Message>) -> Self {
        Self { node, task, reports, head_len: 0, tail: VecDeque::new(), left_out: 0 }
    }

    pub(super) fn push(&mut self, line: &str) {
        if self.head_len < MAX_KEPT_LINES {
            self.head_len += 1;
            let line = Message::Line(self.node.clone(), self.task.clone(), line.to_owned());
            // The channel closes only during shutdown.
            return drop(self.reports.send(line));
        }
        if self.tail.len() == MAX_KEPT_LINES {
            self.tail.pop_front();
            self.left_out += 1;
        }
        self.tail.push_back(line.to_owned());
    }

    /// Reports the last lines.
    pub(super) fn finish(self) {
        let Self { node, task, reports, tail, left_out, .. } = self;
        if !tail.is_empty() {
            let event = Event::Output { node, task, lines: tail.into(), left_out };
            drop(reports.send(Message::Event(event)));
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::sync_channel;

    use super::*;
    use crate::logic::{record::Event, script::Step};

    #[test]
    fn long_output_keeps_its_head_and_tail() {
        let (reports, inbox) = sync_channel(3_000);
        let mut output =
            TaskOutput::new("n1".parse().unwrap(), TaskId::new(Step::Install, "a"), reports);
        (0..3_000).for_each(|n| output.push(&n.to_string()));
        output.finish();
        let messages: Vec<_> = inbox.iter().collect();
        let [Message::Line(.., first), .., Message::Event(event)] = &messages[..] else {
            panic!("{messages:?}")
        };
        let Event::Output { lines: tail, left_out, .. } = event else { panic!("{event:?}") };
        assert_eq!((messages.len(), tail.len(), *left_out), (501, 500, 2_000));
        assert_eq!((first.as_str(), tail[499].as_str()), ("0", "2999"));
    }
}
