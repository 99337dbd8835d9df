//! What the polls have found since the run's verdict. The report and the farewell end on it.

use super::{RunView, cluster::ClusterHealth};
use crate::{
    event::Ended,
    logic::status::{Health, Status},
};

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Aftermath {
    /// The health at the verdict, or else at the first poll that could tell.
    first_health: ClusterHealth,
    latest_health: ClusterHealth,
    /// The latest poll that could tell the cluster's health.
    latest_poll: Option<Status>,
}

impl Aftermath {
    pub(super) fn after_verdict(health: ClusterHealth) -> Self {
        Self { first_health: health, latest_health: health, latest_poll: None }
    }

    pub(super) fn add_poll(&mut self, health: ClusterHealth, status: &Status) {
        if health == ClusterHealth::Unknown {
            return;
        }

        if self.first_health == ClusterHealth::Unknown {
            self.first_health = health;
        }
        self.latest_health = health;
        self.latest_poll = Some(status.clone());
    }
}

impl RunView {
    /// The last known state of the cluster, if the verdict no longer describes it.
    pub fn change_since_verdict(&self) -> Option<&Status> {
        let Aftermath { first_health, latest_health, latest_poll } = &self.aftermath;
        let has_changed = match self.ended? {
            Ended::Well | Ended::WithFindings => *latest_health != ClusterHealth::Healthy,
            _ => latest_health != first_health,
        };
        if has_changed { latest_poll.as_ref() } else { None }
    }

    /// Whether the run found the cluster unhealthy, and all members were up when last seen.
    pub fn has_recovered(&self) -> bool {
        self.change_since_verdict().is_some_and(|status| status.health() == Health::Healthy)
    }
}
