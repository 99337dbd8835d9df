//! Captions for a drill that stops members.

use std::collections::{BTreeMap, BTreeSet};

use super::{List, Topic, split::Split};
use crate::{
    base::{
        units::seconds,
        words::{self, capitalize, count, number},
    },
    cluster::{MemberName, quorum},
    logic::record::drill::{DrillEvent, split::SplitEvent},
};

/// What the captions of one drill need to know of its earlier events.
#[derive(Debug, Default)]
pub(super) struct Drill {
    leader: Option<(MemberName, u64)>,
    /// The members that answer, and whether each one names a leader.
    up: BTreeMap<MemberName, bool>,
    /// The members that the drill has stopped, and whether each one was the leader.
    stopped: BTreeMap<MemberName, bool>,
    lacks_quorum: bool,
    /// When a leader was elected after the latest stop.
    elected_ms: Option<u64>,
    /// The longest pause in writes between the latest stop and that election.
    pause_ms: Option<u64>,
    /// The members of the latest return, and those of them that have caught up.
    returning: Vec<MemberName>,
    caught_up: BTreeSet<MemberName>,
    /// Set if the drill splits the network instead.
    split: Option<Split>,
}

impl Drill {
    pub(super) fn apply(&mut self, ms: u64, event: &DrillEvent, members: usize, list: &mut List) {
        if let Some(split) = &mut self.split {
            return split.apply(ms, event, list);
        }

        match event {
            DrillEvent::Began { .. } => {
                list.push(ms, Topic::Drill, "A drill begins. A client keeps writing.".to_owned());
            }
            DrillEvent::Split(SplitEvent::Preparing(sides)) => {
                self.split = Some(Split::begin(sides, list));
            }
            DrillEvent::Stopping { node, led } => {
                self.stopped.insert(node.clone(), *led);
                (self.elected_ms, self.pause_ms) = (None, None);
                list.push(ms, Topic::Stop, format!("{} is being stopped.", self.subject(node)));
            }
            DrillEvent::Stopped { node } => {
                let left = members.saturating_sub(self.stopped.len());
                let are = if left == 1 { "is" } else { "are" };
                let left = format!("{} of {} {are} left.", number(left), number(members));
                let caption = format!("{} is stopped. {}", self.subject(node), capitalize(&left));
                list.reword(Topic::Stop, caption);
                self.notice_lost_quorum(ms, members, list);
            }
            DrillEvent::Member { node, up, leader, .. } => {
                self.up.remove(node);
                self.up.extend(up.then(|| (node.clone(), leader.is_some())));
                self.notice_lost_quorum(ms, members, list);
            }
            DrillEvent::Leads { node, term, .. } => self.follow_leader(ms, node, *term, list),
            DrillEvent::Gap { ms: pause_ms, .. } => self.add_pause(ms, *pause_ms, list),
            DrillEvent::Starting { node } => self.add_return(ms, node, list),
            DrillEvent::Back { node, by_timer } => {
                self.stopped.remove(node);
                if *by_timer {
                    self.returning.clear();
                    list.push(
                        ms,
                        Topic::Return,
                        format!("A timer on {node} has restarted its etcd."),
                    );
                }
            }
            DrillEvent::CaughtUp { node, .. } if self.returning.contains(node) => {
                self.caught_up.insert(node.clone());
                list.reword(Topic::Return, self.describe_return());
            }
            DrillEvent::Checked { by, written, lost, .. } => {
                list.push(ms, Topic::DrillResult, describe_check(by, *written, *lost));
            }
            _ => {}
        }
    }

    /// The name of a stopped member, with its role if that matters.
    fn subject(&self, node: &MemberName) -> String {
        let was_leader = self.stopped.get(node) == Some(&true);
        if was_leader { format!("{node}, the leader,") } else { node.to_string() }
    }

    /// The quorum is gone once the members that are left have noticed it.
    fn notice_lost_quorum(&mut self, ms: u64, members: usize, list: &mut List) {
        let are_too_few = members.saturating_sub(self.stopped.len()) < quorum(members)
            && self.up.len() < quorum(members);
        if self.lacks_quorum || !are_too_few || self.up.values().any(|has_leader| *has_leader) {
            return;
        }

        self.lacks_quorum = true;
        let caption = match Vec::from_iter(self.up.keys()).as_slice() {
            [] => "No quorum: no member answers.".to_owned(),
            [one] => format!("No quorum: only {one} is up, and it has no leader."),
            some => {
                format!("No quorum: only {} are up, and they have no leader.", words::list(some))
            }
        };
        list.push(ms, Topic::NoQuorum, caption);
    }

    fn follow_leader(&mut self, ms: u64, node: &MemberName, term: u64, list: &mut List) {
        self.lacks_quorum = false;
        let earlier = self.leader.replace((node.clone(), term));
        if earlier.is_none() && list.ends_with(Topic::Drill) {
            let caption = format!("A client keeps writing, while {node} leads in term {term}.");
            list.reword(Topic::Drill, caption);
        } else if earlier != self.leader {
            // Only the first election after a stop has ended its pause.
            if self.elected_ms.replace(ms).is_some() {
                self.pause_ms = None;
            }
            list.push(ms, Topic::Election, self.describe_election());
        }
    }

    /// Writes can resume shortly before a poll finds the new leader, or after it.
    fn add_pause(&mut self, ms: u64, pause_ms: u64, list: &mut List) {
        if self.elected_ms.is_some_and(|elected_ms| ms.saturating_sub(pause_ms) >= elected_ms) {
            return;
        }
        self.pause_ms = self.pause_ms.max(Some(pause_ms));
        if self.elected_ms.is_some() {
            list.reword(Topic::Election, self.describe_election());
        }
    }

    fn describe_election(&self) -> String {
        let pause =
            self.pause_ms.map_or_default(|ms| format!(" Writes paused for {}.", seconds(ms)));
        let leader = self.leader.as_ref();
        leader.map_or_default(|(node, term)| {
            format!("{node} is elected leader in term {term}.{pause}")
        })
    }

    /// Members that are restarted together share a caption.
    fn add_return(&mut self, ms: u64, node: &MemberName, list: &mut List) {
        let joins = list.ends_with(Topic::Return) && !self.returning.is_empty();
        if !joins {
            self.returning.clear();
            self.caught_up.clear();
            list.push(ms, Topic::Return, String::new());
        }
        self.returning.push(node.clone());
        list.reword(Topic::Return, self.describe_return());
    }

    fn describe_return(&self) -> String {
        let (are, catch) =
            if self.returning.len() == 1 { ("is", "catches") } else { ("are", "catch") };
        let names = words::list(&self.returning);
        if self.returning.iter().all(|node| self.caught_up.contains(node)) {
            format!("{names} {are} restarted, and {catch} up.")
        } else {
            format!("{names} {are} being restarted.")
        }
    }
}

/// The result of reading all acknowledged writes through the member `by`.
pub(super) fn describe_check(by: &MemberName, written: u64, lost: u64) -> String {
    format!("Read back through {by}: {}", describe_losses(written, lost))
}

pub(super) fn describe_losses(written: u64, lost: u64) -> String {
    let written = count(usize::try_from(written).unwrap_or(usize::MAX), "acknowledged write");
    if lost == 0 { format!("{written}, none lost.") } else { format!("{written}, {lost} lost.") }
}
