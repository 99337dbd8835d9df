//! The state of a network split, folded from the drill's events.

use crate::{
    cluster::MemberName,
    logic::record::drill::{
        DrillEvent,
        split::{Examination, Replies, Reply, Sides, SplitEvent},
    },
};

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SplitState {
    pub sides: Sides,
    pub stage: SplitStage,
    pub majority: Replies,
    pub minority: Replies,
    /// The number of writes that the larger side has acknowledged.
    pub written: u64,
    /// The first write that the old leader was sent after the cut.
    pub old_write: Option<OldWrite>,
    pub examination: Option<Examination>,
    /// Oldest first, each with the milliseconds since the run began. The first one is the cut.
    pub happenings: Vec<(u64, Happening)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum SplitStage {
    Preparing,
    Cut,
    Healing,
    /// The network is whole, and the smaller side is catching up.
    Healed,
    Examined,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OldWrite {
    /// Whether the member still called itself the leader.
    pub reached_leader: bool,
    /// `None` while the client waits.
    pub reply: Option<Reply>,
}

/// Something that was measured during a split.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Happening {
    Cut,
    WriteSent {
        to_leader: bool,
    },
    WriteEnded(Reply),
    Elected {
        node: MemberName,
        term: u64,
        /// Whether the larger side has acknowledged a write since, while the network was split.
        takes_writes: bool,
    },
    /// The old leader names no leader any more.
    SteppedDown,
    Healing {
        by_node: bool,
    },
    CaughtUp(Vec<MemberName>),
    Examined(Examination),
}

impl SplitState {
    pub(super) fn new(sides: Sides) -> Self {
        Self {
            sides,
            stage: SplitStage::Preparing,
            majority: Replies::default(),
            minority: Replies::default(),
            written: 0,
            old_write: None,
            examination: None,
            happenings: Vec::new(),
        }
    }

    /// When the network was cut, in milliseconds since the run began.
    pub fn cut_ms(&self) -> Option<u64> {
        self.happenings.first().map(|(ms, _)| *ms)
    }

    /// Whether the two sides cannot reach each other, or not all of their members can.
    pub fn is_cut(&self) -> bool {
        matches!(self.stage, SplitStage::Cut | SplitStage::Healing)
    }

    /// Whether the split keeps this member from the quorum.
    pub fn cuts_off(&self, name: &str) -> bool {
        self.is_cut() && self.sides.minority.iter().any(|node| node.as_str() == name)
    }

    /// Whether this member has been cut off, and has not caught up since.
    pub fn lags(&self, node: &MemberName) -> bool {
        let has_caught_up = |(_, what): &(u64, Happening)| matches!(what, Happening::CaughtUp(nodes) if nodes.contains(node));
        self.stage != SplitStage::Preparing
            && self.sides.minority.contains(node)
            && !self.happenings.iter().any(has_caught_up)
    }

    pub fn has_elected(&self) -> bool {
        self.happenings.iter().any(|(_, what)| matches!(what, Happening::Elected { .. }))
    }

    /// Whether the larger side has acknowledged a write under a leader of its own.
    pub fn has_majority_written(&self) -> bool {
        let mut happenings = self.happenings.iter();
        happenings.any(|(_, what)| matches!(what, Happening::Elected { takes_writes: true, .. }))
    }

    pub fn has_stepped_down(&self) -> bool {
        self.happenings.iter().any(|(_, what)| *what == Happening::SteppedDown)
    }

    pub(super) fn apply(&mut self, ms: u64, event: &DrillEvent) {
        match event {
            DrillEvent::Split(event) => self.apply_split_event(ms, event),
            _ if self.stage == SplitStage::Preparing => {}
            DrillEvent::Leads { node, term, .. } => {
                let (node, term) = (node.clone(), *term);
                self.happenings.push((ms, Happening::Elected { node, term, takes_writes: false }));
            }
            DrillEvent::Member { node, up: true, leader: None, .. }
                if *node == self.sides.leader && self.is_cut() && !self.has_stepped_down() =>
            {
                self.happenings.push((ms, Happening::SteppedDown));
            }
            DrillEvent::Pulse(pulse) if pulse.written > 0 && self.stage == SplitStage::Cut => {
                for (_, what) in &mut self.happenings {
                    if let Happening::Elected { takes_writes, .. } = what {
                        *takes_writes = true;
                    }
                }
            }
            DrillEvent::CaughtUp { node, .. } if self.lags(node) => {
                match self.happenings.last_mut() {
                    Some((_, Happening::CaughtUp(nodes))) => nodes.push(node.clone()),
                    _ => self.happenings.push((ms, Happening::CaughtUp(vec![node.clone()]))),
                }
            }
            _ => {}
        }
    }

    fn apply_split_event(&mut self, ms: u64, event: &SplitEvent) {
        let happening = match *event {
            SplitEvent::Cutting => {
                self.stage = SplitStage::Cut;
                Happening::Cut
            }
            // A split that has failed before its cut has only timers to remove.
            _ if self.stage == SplitStage::Preparing
                && !matches!(event, SplitEvent::Clients { .. }) =>
            {
                return;
            }
            // The healing has overtaken this write, so it shows nothing about the split.
            SplitEvent::WriteSent { .. } if self.stage != SplitStage::Cut => return,
            SplitEvent::WriteSent { to_leader } => {
                self.old_write = Some(OldWrite { reached_leader: to_leader, reply: None });
                Happening::WriteSent { to_leader }
            }
            SplitEvent::WriteEnded { reply } => {
                let Some(write) = &mut self.old_write else { return };
                write.reply = Some(reply);
                Happening::WriteEnded(reply)
            }
            SplitEvent::Healing { by_node } => {
                self.stage = SplitStage::Healing;
                Happening::Healing { by_node }
            }
            SplitEvent::Examined(examination) => {
                self.stage = SplitStage::Examined;
                self.examination = Some(examination);
                Happening::Examined(examination)
            }
            SplitEvent::Healed => return self.stage = SplitStage::Healed,
            SplitEvent::Clients { majority, minority } => {
                if let Some(Reply::Count(written)) = majority.write {
                    self.written = written;
                }
                return (self.majority, self.minority) = (majority, minority);
            }
            SplitEvent::Preparing(_) | SplitEvent::Unknown => return,
        };
        self.happenings.push((ms, happening));
    }
}
