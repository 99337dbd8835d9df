//! What the polls have found since the run's verdict. The report and the farewell end on it.

use super::RunView;
use crate::{
    event::Ended,
    logic::status::{Health, Status},
};

/// Covers only the polls that could tell the cluster's health.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Aftermath {
    first_health: Option<Health>,
    latest: Option<Status>,
}

impl Aftermath {
    pub(super) fn add_poll(&mut self, status: &Status) {
        if status.health() != Health::Unknown {
            self.first_health.get_or_insert(status.health());
            self.latest = Some(status.clone());
        }
    }
}

impl RunView {
    /// The last known state of the cluster, if the verdict no longer describes it.
    pub fn change_since_verdict(&self) -> Option<&Status> {
        let at_verdict = match self.ended? {
            Ended::Well | Ended::WithFindings => Health::Healthy,
            // A run can fail on a healthy cluster, for a reason that no poll sees.
            _ => self.aftermath.first_health?,
        };
        self.aftermath.latest.as_ref().filter(|status| status.health() != at_verdict)
    }

    /// Whether the run found the cluster unhealthy, and all members were up when last seen.
    pub fn has_recovered(&self) -> bool {
        self.change_since_verdict().is_some_and(|status| status.health() == Health::Healthy)
    }
}
