//! The results of verification that the run log does not store.

use std::collections::BTreeMap;

use super::{
    PathFault,
    history::Revisions,
    stall::Position,
    strain::{NodeOverload, OverloadMetrics},
};
use crate::{
    cluster::MemberName,
    logic::{
        findings::{Diagnosis, Key, found, values},
        survey::{observation::KnownMember, response::DataHash},
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Measurement {
    pub failure: Option<FailedRequest>,
    pub quota_bytes: Option<u64>,
    pub revisions: Option<Revisions>,
    pub position: Option<Position>,
    pub strain: Option<NodeOverload>,
    pub strain_metrics: Option<OverloadMetrics>,
    /// When etcd started, in Unix milliseconds on this computer.
    pub started_ms: Option<i64>,
    /// The number of automatic restarts, if etcd is in a restart loop.
    pub recent_restarts: Option<u32>,
    /// The hash of another member, fetched while testing the path to it.
    pub peer_hash: Option<(MemberName, DataHash)>,
    /// The members that this one cannot reach.
    pub path_faults: BTreeMap<MemberName, PathFault>,
}

impl Measurement {
    /// Replaces this measurement with a later one, but keeps the known path faults. The measurement
    /// after a failed test write has not tested the paths.
    pub fn replace(&mut self, later: Self) {
        let mut path_faults = std::mem::take(&mut self.path_faults);
        path_faults.extend(later.path_faults);
        *self = Self { path_faults, ..later };
    }
}

pub type Measurements = BTreeMap<MemberName, Measurement>;

/// A request that a member did not answer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FailedRequest {
    Expired {
        local_copy_too: bool,
    },
    /// The member's certificate lacks its address.
    OtherAddress,
    /// One side refuses the other's certificate, with this error. Either may have the wrong files.
    CertificateMismatch(String),
    /// The error, as a lower-case clause.
    Other(String),
}

/// The share of the quota in use, in percent, if it is more than 80.
pub fn nearly_full(db_bytes: u64, quota_bytes: Option<u64>) -> Option<u64> {
    let percent = db_bytes.saturating_mul(100).checked_div(quota_bytes?)?;
    (percent > 80).then_some(percent)
}

/// Whether the database has reached its quota. etcd raises its alarm only at the next write.
pub fn is_at_quota(db_bytes: u64, quota_bytes: Option<u64>) -> bool {
    nearly_full(db_bytes, quota_bytes) >= Some(100)
}

pub fn nearly_full_finding(percent: u64) -> Diagnosis {
    found(Key::DATABASE_NEARLY_FULL, None, values!(percent = percent))
}

/// The finding for a learner that was added, but has never run.
pub fn unstarted_learner(learner: &KnownMember) -> Diagnosis {
    let url = learner.peer_urls.join(", ");
    found(Key::LEARNER_NEVER_STARTED, None, values!(url = url, id = learner.id))
}
