//! Captions for a drill that splits the network.

use super::{
    List, Topic,
    drill::{describe_check, describe_losses},
};
use crate::{
    base::words::{self, number},
    cluster::MemberName,
    logic::record::drill::{
        DrillEvent,
        split::{Examination, Reply, Sides, SplitEvent},
    },
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Stage {
    Whole,
    Cut,
    Healing,
    Examined,
}

/// What the captions of one split need to know of its earlier events.
#[derive(Debug)]
pub(super) struct Split {
    sides: Sides,
    stage: Stage,
    leader: Option<(MemberName, u64)>,
    has_sent_write: bool,
}

impl Split {
    /// Turns the drill that has just begun into a split.
    pub(super) fn begin(sides: &Sides, list: &mut List) -> Self {
        if list.ends_with(Topic::Drill)
            && let Some(drill) = list.0.pop()
        {
            let caption = format!("{} leads. The network is about to split.", sides.leader);
            list.push(drill.ms, Topic::Split, caption);
        }
        Self { sides: sides.clone(), stage: Stage::Whole, leader: None, has_sent_write: false }
    }

    pub(super) fn apply(&mut self, ms: u64, event: &DrillEvent, list: &mut List) {
        match event {
            DrillEvent::Split(event) => self.apply_stage(ms, event, list),
            DrillEvent::Leads { node, term, .. } => self.follow_leader(ms, node, *term, list),
            // The last check is news only if it finds a loss, or if there was no other.
            DrillEvent::Checked { by, written, lost, .. }
                if *lost > 0 || self.stage != Stage::Examined =>
            {
                list.push(ms, Topic::SplitResult, describe_check(by, *written, *lost));
            }
            _ => {}
        }
    }

    fn apply_stage(&mut self, ms: u64, event: &SplitEvent, list: &mut List) {
        let Sides { leader, majority, minority } = &self.sides;
        let are = if minority.len() == 1 { "is" } else { "are" };
        let smaller_side = || format!("{} {are}", words::list(minority));

        match event {
            SplitEvent::Cutting => {
                self.stage = Stage::Cut;
                let others = number(majority.len());
                let caption = format!("{} cut off from the other {others}.", smaller_side());
                list.push(ms, Topic::Cut, caption);
            }
            SplitEvent::WriteSent { .. } => self.has_sent_write = true,
            SplitEvent::WriteEnded { reply } => {
                let outcome = match reply {
                    Reply::Acknowledged | Reply::Count(_) => "is acknowledged",
                    Reply::Waiting => "gets no answer",
                    Reply::TimedOut => "times out",
                    Reply::Failed => "fails",
                };
                let caption = format!("The write that {leader} was sent after the cut {outcome}.");
                list.push(ms, Topic::OldWrite, caption);
            }
            SplitEvent::Healing { .. } => {
                self.stage = Stage::Healing;
                list.push(ms, Topic::Healing, "The cut is being removed.".to_owned());
            }
            SplitEvent::Healed => {
                let caption = format!("The split ends: {} no longer cut off.", smaller_side());
                list.reword(Topic::Healing, caption);
            }
            SplitEvent::Examined(Examination { has_old_write, written, lost }) => {
                self.stage = Stage::Examined;
                let losses = describe_losses(*written, *lost);
                let caption = match (self.has_sent_write, has_old_write) {
                    (true, true) => format!("The write to {leader} was applied. {losses}"),
                    (true, false) => format!("The write to {leader} is gone. {losses}"),
                    (false, _) => describe_check(leader, *written, *lost),
                };
                list.push(ms, Topic::SplitResult, caption);
            }
            SplitEvent::Preparing(_) | SplitEvent::Clients { .. } | SplitEvent::Unknown => {}
        }
    }

    fn follow_leader(&mut self, ms: u64, node: &MemberName, term: u64, list: &mut List) {
        let is_election = match self.leader.replace((node.clone(), term)) {
            Some(earlier) => earlier != (node.clone(), term),
            None => *node != self.sides.leader,
        };
        if !is_election {
            return;
        }

        let caption = if self.stage == Stage::Cut && self.sides.majority.contains(node) {
            format!("The larger side is a quorum, and elects {node} in term {term}.")
        } else {
            format!("{node} is elected leader in term {term}.")
        };
        list.push(ms, Topic::SplitElection, caption);
    }
}
