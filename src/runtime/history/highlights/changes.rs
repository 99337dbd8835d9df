//! A caption for each change to an existing cluster.

use super::{List, Topic};
use crate::logic::record::{Event, Observation, change::PlannedChange};

/// The progress of one run through its plan.
#[derive(Debug, Default)]
pub(super) struct Changes {
    /// The current change comes first. `None` unless the run has planned a change.
    remaining: Option<Vec<PlannedChange>>,
    is_confirmed: bool,
    /// The serial numbers of the changes that have a highlight.
    begun: Vec<usize>,
}

impl Changes {
    pub(super) fn is_empty(&self) -> bool {
        self.remaining.is_none()
    }

    pub(super) fn caption(&self) -> Option<String> {
        let remaining = self.remaining.as_ref()?;
        let Some(current) = remaining.first() else {
            return Some("The changes are made. quorate checks every member again.".to_owned());
        };

        let earlier = self.begun.iter().filter(|serial| **serial != current.serial).count();
        Some(match earlier + remaining.len() {
            1 => format!("{}.", current.title),
            total => format!("Change {} of {total}: {}.", earlier + 1, current.title),
        })
    }

    pub(super) fn apply(&mut self, ms: u64, event: &Event, list: &mut List) {
        match event {
            Event::Confirmed => self.is_confirmed = true,
            Event::Seen { what: Observation::Changes { remaining, .. } }
                if !remaining.is_empty() || !self.is_empty() =>
            {
                self.remaining = Some(remaining.clone());
            }
            _ => return,
        }

        let current = self.remaining.iter().flatten().next().map(|change| change.serial);
        if let Some(serial) = current.filter(|serial| !self.begun.contains(serial))
            && self.is_confirmed
            && let Some(caption) = self.caption()
        {
            self.begun.push(serial);
            list.push(ms, Topic::Change, caption);
        }
    }
}
