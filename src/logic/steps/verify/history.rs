//! Detects a cluster that never compacts its history, so that its database only grows.

use super::measurement::Measurement;
use crate::{
    cluster::defaults::{COMPACTION_FLAG, COMPACTION_HOURS},
    logic::{
        findings::{Diagnosis, Key, found, values},
        survey::Facts,
    },
};

/// From this revision on, a history that was never compacted is reported. Kubernetes compacts every
/// five minutes, usually long before that.
const LONG_HISTORY: u64 = 10_000;

/// The revisions that a member reports in its metrics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Revisions {
    pub current: u64,
    pub is_compacted: bool,
}

impl Revisions {
    /// `None` before etcd 3.4, which lacks these metrics (`mvcc/metrics.go`).
    pub fn from_metrics(metrics: &str) -> Option<Self> {
        let gauge = |name| super::gauge(metrics, name);
        let current = gauge("etcd_debugging_mvcc_current_revision")?;
        // Without a compaction, the gauge is -1.
        let is_compacted = gauge("etcd_debugging_mvcc_compact_revision")? > 0;
        Some(Self { current, is_compacted })
    }
}

/// Reports a long history, unless a member has compacted it or is set to.
pub fn never_compacted<'a>(
    measurements: impl Iterator<Item = &'a Measurement>,
    mut nodes: impl Iterator<Item = &'a Facts>,
) -> Option<Diagnosis> {
    let revisions: Vec<_> = measurements.filter_map(|measured| measured.revisions).collect();
    let revision = revisions.iter().map(|revisions| revisions.current).max()?;
    let will_compact = nodes.any(|facts| {
        let process = facts.process.as_ref();
        let retention = process.and_then(|etcd| etcd.setting("ETCD_AUTO_COMPACTION_RETENTION"));
        retention.is_some_and(|retention| retention.contains(|c| ('1'..='9').contains(&c)))
    });
    let is_compacted = revisions.iter().any(|revisions| revisions.is_compacted);
    if revision < LONG_HISTORY || is_compacted || will_compact {
        return None;
    }

    let line = format!("{COMPACTION_FLAG} = \"{COMPACTION_HOURS}\"");
    Some(found(Key::NEVER_COMPACTED, None, values!(revision = revision, line = line)))
}
