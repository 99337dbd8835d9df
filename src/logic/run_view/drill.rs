//! The state of a drill, folded from its events.

pub mod split;

use std::collections::VecDeque;

use self::split::{SplitStage, SplitState};
use crate::{
    cluster::{MemberId, MemberName},
    logic::record::drill::{DrillEvent, Pulse, split::SplitEvent},
};

/// A member's observed state during a drill.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Seen {
    pub node: MemberName,
    pub up: bool,
    pub term: u64,
    /// The commit index at the member's last answer. Older logs have none.
    pub committed: Option<u64>,
    /// The leader that the member has named in its last answer.
    pub leader: Option<MemberId>,
    /// When the member was stopped, in milliseconds since the run began, and whether it was the
    /// leader.
    pub stopped: Option<(u64, bool)>,
    pub starting: bool,
    /// Set once the member is back up; `true` if the restart timer started it.
    pub back: Option<bool>,
    pub caught_up: bool,
}

/// The state of a drill, accumulated from its events.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DrillState {
    /// The prefix of the keys that the drill writes.
    pub prefix: String,
    /// Seconds until a timer restarts a stopped member.
    pub back_s: u64,
    pub members: Vec<Seen>,
    /// Set if the drill splits the network, and so stops no member.
    pub split: Option<SplitState>,
    /// The leader, the time it took over in milliseconds, its term and its followers.
    pub leads: Option<(MemberName, u64, u64, Vec<MemberName>)>,
    /// Recent pulses, with their timestamps in milliseconds.
    pub pulses: VecDeque<(u64, Pulse)>,
    /// The highest number of members that were stopped at once.
    pub most: usize,
    /// When the last member was stopped, in milliseconds since the run began.
    pub stop_ms: Option<u64>,
    /// The longest write stall since `stop_ms`: its duration, the number of delayed writes and its
    /// end time.
    pub gap: Option<(u64, u64, u64)>,
    /// The sum of all pulses.
    pub total: Pulse,
    /// Reads served without a quorum since the last member stopped; `None` while that member is
    /// stopping.
    pub plain: Option<u64>,
    /// The message of the latest refusal or failure.
    pub trouble: Option<String>,
    /// The number of acknowledged writes verified at the end, and the number lost.
    pub checked: Option<(u64, u64)>,
    pub ended: bool,
}

impl DrillState {
    /// The maximum number of pulses to keep.
    pub const KEPT: usize = 600;

    /// The members that are currently stopped.
    pub fn stopped(&self) -> impl Iterator<Item = &Seen> {
        self.members.iter().filter(|member| member.stopped.is_some())
    }

    #[must_use]
    pub fn member(&self, node: &MemberName) -> Option<&Seen> {
        self.members.iter().find(|member| &member.node == node)
    }

    /// The member whose journal tells most: the leader, which has collected the votes, or another
    /// survivor until there is one. After a split, it is the old leader, whose log is corrected.
    pub fn witness(&self) -> Option<&MemberName> {
        if let Some(split) = self.split.as_ref().filter(|split| split.stage > SplitStage::Cut) {
            return Some(&split.sides.leader);
        }
        let running = || self.members.iter().filter(|member| member.stopped.is_none());
        let is_leader = |member: &&Seen| self.leads.as_ref().is_some_and(|l| l.0 == member.node);
        running().find(is_leader).or_else(|| running().next()).map(|member| &member.node)
    }

    /// The index of the oldest pulse that is not near the last stop or the end of its stall.
    fn pulse_to_evict(&self) -> usize {
        let Some(center_ms) = self.gap.map(|(.., ms)| ms).or(self.stop_ms) else { return 0 };
        let protected = center_ms.saturating_sub(10_000)..center_ms + 10_000;
        self.pulses.iter().position(|(ms, _)| !protected.contains(ms)).unwrap_or_default()
    }

    fn member_or_insert(&mut self, node: &MemberName) -> Option<&mut Seen> {
        if self.member(node).is_none() {
            self.members.push(Seen {
                node: node.clone(),
                up: true,
                term: 0,
                committed: None,
                leader: None,
                stopped: None,
                starting: false,
                back: None,
                caught_up: false,
            });
        }
        self.members.iter_mut().find(|member| &member.node == node)
    }

    fn update_member(&mut self, node: &MemberName, change: impl FnOnce(&mut Seen)) {
        if let Some(seen) = self.member_or_insert(node) {
            change(seen);
        }
    }

    /// Updates the state with an event that occurred at `ms`.
    pub fn apply(&mut self, ms: u64, event: &DrillEvent) {
        if let Some(split) = &mut self.split {
            split.apply(ms, event);
        }

        match event {
            DrillEvent::Began { prefix, back_s, .. } => {
                *self = Self { prefix: prefix.clone(), back_s: *back_s, ..Self::default() };
            }
            DrillEvent::Refused { reason: error } | DrillEvent::Failed { error } => {
                self.trouble = Some(error.clone());
            }
            DrillEvent::Stopping { node, led } => self.begin_stop(ms, node, *led),
            DrillEvent::Member { node, up, term, leader } => self.update_member(node, |member| {
                member.up = *up;
                // A member that is down keeps its last known term.
                if *up {
                    member.term = *term;
                    member.leader = *leader;
                }
            }),
            DrillEvent::Committed { indexes } => {
                for (node, index) in indexes {
                    self.update_member(node, |member| member.committed = Some(*index));
                }
            }
            DrillEvent::Split(SplitEvent::Preparing(sides)) => {
                self.split = Some(SplitState::new(sides.clone()));
            }
            DrillEvent::Leads { node, term, followers } => {
                self.leads = Some((node.clone(), ms, *term, followers.clone()));
            }
            DrillEvent::Pulse(pulse) => self.add_pulse(ms, pulse),
            DrillEvent::Gap { ms: took, waited } => {
                // Keep only the longest stall.
                let longest = self.gap.is_none_or(|(before, ..)| before < *took);
                if self.stop_ms.is_some() && longest {
                    self.gap = Some((*took, *waited, ms));
                }
            }
            DrillEvent::Starting { node } => {
                self.update_member(node, |member| member.starting = true);
            }
            DrillEvent::Back { node, by_timer } => self.update_member(node, |member| {
                member.stopped = None;
                member.starting = false;
                member.back = Some(*by_timer);
            }),
            DrillEvent::CaughtUp { node, .. } => {
                self.update_member(node, |member| member.caught_up = true);
            }
            DrillEvent::Checked { written, lost, .. } => self.checked = Some((*written, *lost)),
            DrillEvent::Ended => self.ended = true,
            DrillEvent::Stopped { .. } => self.plain = Some(0),
            DrillEvent::Split(_) | DrillEvent::Unknown => {}
        }
    }

    fn begin_stop(&mut self, ms: u64, node: &MemberName, was_leader: bool) {
        self.stop_ms = Some(ms);
        self.gap = None;
        self.plain = None;
        self.trouble = None;

        self.update_member(node, |member| {
            member.stopped = Some((ms, was_leader));
            member.back = None;
            member.caught_up = false;
            member.starting = false;
        });
        self.most = self.most.max(self.stopped().count());
    }

    fn add_pulse(&mut self, ms: u64, pulse: &Pulse) {
        self.total.then(pulse);
        self.plain = self.plain.map(|plain| plain.saturating_add(pulse.plain));

        if self.pulses.len() == Self::KEPT {
            self.pulses.remove(self.pulse_to_evict());
        }
        self.pulses.push_back((ms, *pulse));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_gap_that_counts_is_the_longest_after_the_stop() {
        let node: MemberName = "icc-etcd-1".parse().unwrap();
        let mut drill = DrillState::default();
        let pulse = Pulse { written: 1, read: 1, ..Pulse::default() };
        for (ms, event) in [
            (0, DrillEvent::Gap { ms: 900, waited: 9 }),
            (100, DrillEvent::Pulse(pulse)),
            (200, DrillEvent::Member { node: node.clone(), up: true, leader: None, term: 2 }),
            (1_000, DrillEvent::Stopping { node: node.clone(), led: true }),
            (1_100, DrillEvent::Member { node: node.clone(), up: false, leader: None, term: 0 }),
            (2_300, DrillEvent::Gap { ms: 1_300, waited: 13 }),
            (2_800, DrillEvent::Gap { ms: 250, waited: 2 }),
        ] {
            drill.apply(ms, &event);
        }

        assert_eq!((drill.stop_ms, drill.gap), (Some(1_000), Some((1_300, 13, 2_300))));
        let seen = drill.member(&node).unwrap();
        assert_eq!((seen.term, seen.up, seen.stopped), (2, false, Some((1_000, true))));

        drill.apply(3_000, &DrillEvent::Back { node: node.clone(), by_timer: true });
        assert_eq!((drill.stopped().count(), drill.total.written), (0, 1));

        drill.apply(4_000, &DrillEvent::Checked { by: node, written: 9, lost: 0, cleaned: true });
        assert_eq!(drill.checked, Some((9, 0)));
    }

    #[test]
    fn plain_reads_count_from_when_the_last_one_is_stopped() {
        let node: MemberName = "icc-etcd-1".parse().unwrap();
        let mut drill = DrillState::default();
        let mut apply = |event| {
            drill.apply(0, &event);
            drill.plain
        };
        let pulse = DrillEvent::Pulse(Pulse { plain: 2, ..Pulse::default() });
        let stopping = DrillEvent::Stopping { node: node.clone(), led: true };
        let stopped = DrillEvent::Stopped { node };

        let events = [&pulse, &stopping, &pulse, &stopped, &pulse, &pulse, &stopping, &pulse];
        let want = [None, None, None, Some(0), Some(2), Some(4), None, None];
        assert_eq!(events.map(|event| apply(event.clone())), want);
    }

    #[test]
    fn a_long_drill_keeps_the_stop_and_the_newest_pulses() {
        let node: MemberName = "icc-etcd-1".parse().unwrap();
        let mut drill = DrillState::default();
        drill.apply(900, &DrillEvent::Stopping { node, led: true });
        drill.apply(2_000, &DrillEvent::Gap { ms: 1_100, waited: 11 });
        for n in 0..5_000 {
            drill.apply(n * 100, &DrillEvent::Pulse(Pulse::default()));
        }

        let all: Vec<_> = drill.pulses.iter().map(|(ms, _)| *ms).collect();
        assert_eq!((all.len(), all.first(), all.last()), (600, Some(&0), Some(&499_900)));
        assert!(all.contains(&900) && all.contains(&2_000) && all.is_sorted());
    }

    #[test]
    fn an_event_of_a_newer_drill_is_read_and_ignored() {
        let newer: DrillEvent = serde_json::from_str(r#"{"kind":"danced","node":"x"}"#).unwrap();
        assert_eq!(newer, DrillEvent::Unknown);
    }
}
