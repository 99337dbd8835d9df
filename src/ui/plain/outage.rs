//! Reduces a run's lost connections and new logins to one line for each outage, and one for its end.

use std::{collections::BTreeSet, mem};

use crate::{cluster::MemberName, logic::record::Event};

#[derive(Debug, Default)]
pub(super) struct Outage {
    logged_in: BTreeSet<MemberName>,
    /// The nodes that the run is reconnecting to.
    lost: BTreeSet<MemberName>,
    /// The nodes that are back, while others are still lost.
    returned: BTreeSet<MemberName>,
    /// The nodes that were idle when the outage began. They notice it only with their next job.
    idle: BTreeSet<MemberName>,
}

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Report {
    /// The event gets its usual lines.
    Event,
    Nothing,
    /// The outage is over for these nodes.
    Return(Vec<MemberName>),
}

impl Outage {
    pub(super) fn apply(&mut self, event: &Event) -> Report {
        match event {
            Event::RunStarted(_) => *self = Self::default(),
            Event::Lost { node, will_retry: true, .. } => return self.on_lost(node),
            Event::Lost { node, will_retry: false, .. } => {
                self.logged_in.remove(node);
                self.lost.remove(node);
            }
            Event::Connected { node, .. } if !self.logged_in.insert(node.clone()) => {
                return self.on_reconnected(node);
            }
            _ => {}
        }
        Report::Event
    }

    fn on_lost(&mut self, node: &MemberName) -> Report {
        let was_idle = self.idle.remove(node);
        if !self.lost.is_empty() {
            self.lost.insert(node.clone());
            return Report::Nothing;
        }
        // If the new login fails too, that is reported as another outage.
        if was_idle {
            return Report::Nothing;
        }

        self.lost.insert(node.clone());
        self.returned.clear();
        self.idle = &self.logged_in - &self.lost;
        Report::Event
    }

    fn on_reconnected(&mut self, node: &MemberName) -> Report {
        self.idle.remove(node);
        if !self.lost.remove(node) {
            return Report::Nothing;
        }
        self.returned.insert(node.clone());
        if self.lost.is_empty() {
            Report::Return(mem::take(&mut self.returned).into_iter().collect())
        } else {
            Report::Nothing
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// `+1`: node 1 logs in; `-1`: it is lost; `x1`: it is given up; `=12`: nodes 1 and 2 are back.
    fn reported(events: &str) -> String {
        let mut outage = Outage::default();
        let mut report = |word: &str| {
            let node = format!("n{}", &word[1..]).parse().unwrap();
            let text = String::new;
            let event = if word.starts_with('+') {
                Event::Connected { node, user: text(), root: text(), host: text(), took_ms: 0 }
            } else {
                Event::Lost { node, reason: text(), will_retry: word.starts_with('-') }
            };
            match outage.apply(&event) {
                Report::Event => Some(word.to_owned()),
                Report::Nothing => None,
                Report::Return(nodes) => {
                    Some(nodes.iter().fold("=".to_owned(), |all, node| all + &node.as_str()[1..]))
                }
            }
        };
        assert_eq!(["+1", "+2", "+3"].into_iter().filter_map(&mut report).count(), 3);
        events.split(' ').filter_map(report).collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn an_outage_takes_one_line_for_the_loss_and_one_for_the_return() {
        for (events, expected) in [
            ("-1 -2 -3 -1 -2 -3 +2 -1 +3 +1", "-1 =123"),
            ("-2 -2 +2 -1 +1 +3", "-2 =2"),
            ("-1 +1 -1 +1", "-1 =1 -1 =1"),
            ("-1 +1 -2 -2 +2", "-1 =1 -2 =2"),
            ("-1 -2 +2 -1 x1 +1", "-1 x1 +1"),
            ("-1 -2 -1 -2 x1 x2", "-1 x1 x2"),
        ] {
            assert_eq!(reported(events), expected, "{events}");
        }
    }
}
