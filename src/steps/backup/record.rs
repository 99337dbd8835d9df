//! The note that a restore leaves on each node. A restore changes the cluster ID, so without the
//! note, an interrupted one would look like two unrelated clusters.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    cluster::{Cluster, ClusterId, Identity, Member, MemberName, Token},
    script::{Script, ScriptBuilder, layout::STATE_DIR},
    steps::SurveyedNode,
    survey::{Facts, records::RestoreRecord},
};

type Surveys = BTreeMap<MemberName, SurveyedNode>;

/// The revision bump that etcd's documentation recommends.
const MIN_BUMP: u64 = 1_000_000_000;
/// Keeps the record within one line of a survey.
const MAX_PREDECESSORS: usize = 32;

impl RestoreRecord {
    /// The latest restore of the file's cluster. `locked` is the ID in `cluster.lock`.
    #[must_use]
    pub fn latest<'a>(
        cluster: &Cluster,
        surveys: &'a Surveys,
        locked: Option<ClusterId>,
    ) -> Option<&'a Self> {
        let records = || surveys.values().filter_map(|node| node.facts.restored.as_ref());
        let is_ours = |record: &&Self| match locked {
            Some(id) => record.descends_from(id),
            None => {
                record.descends_from(Identity::predict(cluster).cluster)
                    || records().filter(|r| r.cluster == record.cluster).count() >= cluster.quorum()
            }
        };
        records().filter(is_ours).max_by_key(|record| (record.serial, record.pending.is_none()))
    }

    /// The record for a new cluster of `members`, which replaces those in `lineage`.
    #[must_use]
    pub fn new(
        members: &[&Member],
        surveys: &Surveys,
        lineage: &[ClusterId],
        now_unix: i64,
    ) -> Option<Self> {
        let records = surveys.values().filter_map(|node| node.facts.restored.as_ref());
        let serial =
            records.map(|r| r.serial.saturating_add(1)).fold(now_unix.unsigned_abs(), u64::max);
        let token: Token = format!("restore-{serial}").parse().ok()?;
        // The clock in microseconds is ahead of every earlier restore, even if all disks are lost.
        let clock = serial.saturating_mul(1_000_000);
        let highest = highest_revision(surveys, lineage).filter(|revision| *revision >= clock);
        Some(Self {
            serial,
            cluster: Identity::of(&token, members.iter().map(|m| (m.name.clone(), m.address)))
                .cluster,
            token,
            replaces: lineage.iter().copied().take(MAX_PREDECESSORS).collect(),
            revision: highest.map_or(clock, |revision| revision.saturating_add(MIN_BUMP)),
            pending: None,
            superseded: BTreeSet::new(),
        })
    }

    fn descends_from(&self, id: ClusterId) -> bool {
        self.cluster == id || self.replaces.contains(&id)
    }

    /// Whether the restored cluster is the file's cluster now. A node that was away may bring back
    /// an obsolete record, which must not outrank the cluster that the other nodes have.
    #[must_use]
    pub fn is_current(&self, cluster: &Cluster, surveys: &Surveys) -> bool {
        let nodes = || surveys.values().map(|node| &node.facts);
        let is_replaced =
            |facts: &&Facts| facts.owner().is_some_and(|(_, id)| self.replaces.contains(&id));
        let rivals = nodes().filter(is_replaced).filter(|facts| !self.supersedes(facts));
        nodes().any(|facts| self.is_applied(facts))
            && (self.pending.is_some() || rivals.count() < cluster.quorum())
    }

    /// Whether the node has the restored data.
    #[must_use]
    pub fn is_applied(&self, facts: &Facts) -> bool {
        facts.owner().is_some_and(|(_, id)| id == self.cluster)
    }

    /// Whether the node's data may be moved aside without asking again.
    #[must_use]
    pub fn supersedes(&self, facts: &Facts) -> bool {
        let serves = facts.running.as_ref().is_some_and(|etcd| etcd.quorum);
        let is_listed =
            |(member, id)| self.superseded.contains(&member) && self.replaces.contains(&id);
        !serves && facts.owner().is_some_and(is_listed)
    }

    fn to_line(&self) -> String {
        serde_json::to_string(self).unwrap_or_default() + "\n"
    }

    /// Defines the shell function `record_restore`.
    pub(super) fn write_function(&self) -> ScriptBuilder {
        let variables =
            Script::builder().var("state", STATE_DIR).var("record", self.to_line().trim_end());
        variables.include(include_str!("record_restore.sh"))
    }

    pub(super) fn probe_script(&self) -> String {
        format!(
            "grep -qsxF '{}' {STATE_DIR}/restored || {{ echo 'the restore is not recorded yet'; exit 1; }}\n",
            self.to_line().trim_end()
        )
    }
}

/// The highest known revision on nodes with data of one of these clusters.
#[must_use]
pub fn highest_revision(surveys: &Surveys, clusters: &[ClusterId]) -> Option<u64> {
    let nodes = surveys.values().map(|node| &node.facts);
    nodes
        .filter(|facts| facts.owner().is_some_and(|(_, id)| clusters.contains(&id)))
        .filter_map(Facts::revision)
        .max()
}
