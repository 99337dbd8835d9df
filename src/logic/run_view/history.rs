//! How the cluster's state has changed during the runs of one visit. A log has every change, so a
//! replay has the same history as the live screen.

use std::collections::{BTreeMap, VecDeque};

use jiff::{SignedDuration, Timestamp};

use super::cluster::{ClusterHealth, ClusterState, MemberState};
use crate::logic::record::{Intent, RunStarted};

/// The length of the history. Beyond it, the oldest moment is dropped.
pub const MAX_MOMENTS: usize = 100;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    /// Oldest first.
    moments: VecDeque<Moment>,
    /// When a run has proved that writes work, oldest first.
    test_writes_ms: Vec<u64>,
    /// The start of the first run. All times in the history count from here.
    origin: Option<Timestamp>,
    offset_ms: u64,
    /// A later run has begun, and does not know the cluster's health yet.
    is_resuming: bool,
    is_of_reset: bool,
}

/// The cluster from `ms` on, until the next moment.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Moment {
    pub ms: u64,
    pub members: Vec<(String, MemberState)>,
    pub leader: Option<String>,
    /// The leader's Raft term at `ms`.
    pub term: Option<u64>,
    pub health: ClusterHealth,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Transition<'a> {
    Member(&'a str, MemberState),
    Leader(&'a str),
    Health(ClusterHealth),
}

impl Moment {
    /// Whether the cluster has changed. A new term alone does not count.
    fn differs_from(&self, earlier: &Self) -> bool {
        self.members != earlier.members
            || self.leader != earlier.leader
            || self.health != earlier.health
    }

    fn has_any_member_run(&self) -> bool {
        let mut states = self.members.iter().map(|(_, state)| state);
        states.any(|state| !matches!(state, MemberState::Unknown | MemberState::NotStarted))
    }
}

impl History {
    /// Continues the history in the next run. A reset begins a new one, and so does the run after it.
    pub(super) fn begin_run(&mut self, started: &RunStarted) {
        let is_of_reset = started.intent == Intent::Reset;
        let at = started.at.parse::<Timestamp>().ok();
        match (self.origin, at) {
            (Some(origin), Some(at)) if !is_of_reset && !self.is_of_reset => {
                self.offset_ms =
                    (at.as_millisecond() - origin.as_millisecond()).max(0).unsigned_abs();
                self.is_resuming = !self.moments.is_empty();
            }
            _ => *self = Self { origin: at, is_of_reset, ..Self::default() },
        }
    }

    /// How far the history's clock is ahead of the current run's. Each live run counts from zero,
    /// while the runs in a log share one clock.
    pub fn offset_ms(&self) -> u64 {
        self.offset_ms
    }

    /// The date and time of `ms` on the history's clock.
    pub fn timestamp(&self, ms: u64) -> Option<Timestamp> {
        self.origin?.checked_add(SignedDuration::from_millis(ms.try_into().ok()?)).ok()
    }

    /// The time for a new entry. A run's start is known only to the second, which must not put the
    /// entry before an older one.
    fn next_ms(&self, run_ms: u64) -> u64 {
        let ms = run_ms.saturating_add(self.offset_ms);
        self.moments.back().map_or(ms, |last| last.ms.max(ms))
    }

    pub(super) fn add_test_write(&mut self, run_ms: u64) {
        if self.test_writes_ms.len() == MAX_MOMENTS {
            self.test_writes_ms.remove(0);
        }
        self.test_writes_ms.push(self.next_ms(run_ms));
    }

    pub fn test_writes_ms(&self) -> &[u64] {
        &self.test_writes_ms
    }

    /// Adds a moment if the cluster has changed. The history begins once a member has run.
    pub(super) fn observe(&mut self, run_ms: u64, cluster: ClusterState) {
        self.is_resuming &= cluster.health == ClusterHealth::Unknown;
        if self.is_resuming {
            return;
        }

        let leader = cluster.leader().and_then(|index| cluster.members.get(index));
        let moment = Moment {
            ms: self.next_ms(run_ms),
            leader: leader.map(|member| member.name.clone()),
            members: cluster.members.into_iter().map(|m| (m.name, m.state)).collect(),
            term: cluster.term,
            health: cluster.health,
        };

        let is_new = match self.moments.back() {
            Some(last) => moment.differs_from(last),
            None => moment.has_any_member_run(),
        };
        if is_new {
            if self.moments.len() == MAX_MOMENTS {
                self.moments.pop_front();
            }
            self.moments.push_back(moment);
        }
    }

    pub fn moments(&self) -> &VecDeque<Moment> {
        &self.moments
    }

    /// What has changed, oldest first. A value that was unknown for a while has not changed.
    pub fn transitions(&self) -> Vec<(u64, Transition<'_>)> {
        let mut states = BTreeMap::new();
        let mut leader = None;
        let mut health = None;
        let mut transitions = Vec::new();

        for moment in &self.moments {
            let mut add = |transition| transitions.push((moment.ms, transition));
            for (name, seen) in &moment.members {
                let state = match seen {
                    MemberState::Unknown | MemberState::NotStarted => continue,
                    MemberState::Outside if !states.contains_key(name) => continue,
                    // A unit that keeps restarting alternates between `NoAnswer` and `Down`, which
                    // is not worth a transition.
                    MemberState::NoAnswer => MemberState::Down,
                    state => *state,
                };
                if states.insert(name, state) != Some(state) {
                    add(Transition::Member(name, *seen));
                    // Forget a leader that is no longer up. If it leads again later, it has won
                    // another election, which is a new transition.
                    leader.take_if(|leader| *leader == name && state != MemberState::Up);
                }
            }

            if let Some(name) = &moment.leader
                && leader.replace(name) != Some(name)
            {
                add(Transition::Leader(name));
            }

            let is_known = moment.health != ClusterHealth::Unknown;
            if is_known && health.replace(moment.health) != Some(moment.health) {
                add(Transition::Health(moment.health));
            }
        }
        transitions
    }
}
