//! A caption for the start that gives a new cluster its quorum.

use std::collections::BTreeSet;

use super::{List, Topic};
use crate::{
    base::words::{capitalize, number},
    cluster::{MemberName, quorum},
    logic::record::{Event, Observation},
};

/// The members of one run, until they have a leader.
#[derive(Debug, Default)]
pub(super) struct Quorum {
    answering: BTreeSet<MemberName>,
    /// When a majority began to answer, and the member that completed it.
    majority: Option<(u64, MemberName)>,
    /// A member has been seen without a leader, so the cluster was not running before.
    has_waited: bool,
    has_leader: bool,
}

impl Quorum {
    pub(super) fn apply(&mut self, ms: u64, event: &Event, members: usize, list: &mut List) {
        let needed = quorum(members);
        // A majority that answers is no proof: members with different tokens never elect anyone.
        let has_leader = match event {
            _ if self.has_leader || needed == 1 => return,
            Event::Seen { what: Observation::Quorum { node, answers, decided } } => {
                if !answers {
                    self.answering.remove(node);
                } else if self.answering.insert(node.clone()) && self.answering.len() == needed {
                    self.majority = Some((ms, node.clone()));
                }
                self.has_waited |= !decided;
                *decided
            }
            Event::Seen { what: Observation::Member(seen) } => seen.leader.is_some(),
            _ => return,
        };

        self.has_leader = has_leader;
        if !has_leader || !self.has_waited {
            return;
        }
        let rule = capitalize(&format!("{} of {} make a quorum", number(needed), number(members)));
        match (&self.majority, event) {
            (Some((ms, node)), _) => {
                let caption = format!("{rule}: once {node} is up, they elect a leader.");
                list.push(*ms, Topic::Quorum, caption);
            }
            (None, Event::Seen { what: Observation::Quorum { .. } }) => {
                list.push(ms, Topic::Quorum, format!("{rule}, and they have elected a leader."));
            }
            // The start is over, and no poll has caught the moment.
            (None, _) => {}
        }
    }
}
