//! What the polls have found since the run's verdict. The report and the farewell end on it.

use super::{
    RunView,
    cluster::{ClusterHealth, MemberState},
};
use crate::logic::{
    findings::Key,
    record::{Intent, RunOutcome},
    status::{Health, Status},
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
    /// Whether the cluster exists, and none of its nodes has answered this run's logins.
    pub fn has_reached_no_node(&self) -> bool {
        let key: Key = Key::NO_WAY_IN_ALL;
        self.diagnoses().iter().any(|found| found.remedy_key.as_deref() == Some(key.as_str()))
    }

    /// Whether this is a failed check that leaves the cluster's state to a poll. A check sees a
    /// member only through a login, while a poll asks as a client does.
    pub fn needs_poll(&self) -> bool {
        if !self.has_intent(Intent::Check)
            || self.ended != Some(RunOutcome::Incomplete)
            || self.has_no_cluster()
        {
            return false;
        }

        // While the practice network is gone, its addresses may route to other hosts.
        let diagnoses = self.diagnoses();
        let switched_off = diagnoses.iter().filter(|found| found.is(Key::NO_WAY_IN_SWITCHED_OFF));
        if switched_off.count() == self.nodes.len() {
            return false;
        }

        let cluster = self.cluster(None);
        let is_plain = match cluster.health {
            ClusterHealth::NotStarted => true,
            ClusterHealth::Degraded | ClusterHealth::NoWrites => {
                cluster.count(MemberState::Unknown) == 0
            }
            _ => cluster.members.iter().all(|member| member.state == MemberState::Down),
        };
        !is_plain || self.status.is_some()
    }

    /// The last known state of the cluster, if the verdict no longer describes it.
    pub fn change_since_verdict(&self) -> Option<&Status> {
        let at_verdict = match self.ended? {
            RunOutcome::Succeeded | RunOutcome::WithWarnings => Health::Healthy,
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
