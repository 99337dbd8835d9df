//! The note that a restore leaves on each node. A restore changes the cluster ID, so without the
//! note, an interrupted one would look like two unrelated clusters.

use std::collections::{BTreeMap, BTreeSet};

use super::snapshot::Snapshot;
use crate::{
    cluster::{Cluster, ClusterId, EtcdVersion, Identity, Member, MemberName, Token},
    logic::{
        script::{Script, ScriptBuilder, layout::STATE_DIR},
        steps::{SurveyedNode, files::DURABLE},
        survey::{Facts, records::RestoreRecord},
    },
};

type Surveys = BTreeMap<MemberName, SurveyedNode>;

/// The revision bump that etcd's documentation recommends.
const MIN_BUMP: u64 = 1_000_000_000;
/// A restore continues from the Unix time, multiplied by this. Few clusters write faster, so that
/// is ahead of every earlier restore, even if all disks are lost.
const REVISIONS_PER_SECOND: u64 = 10_000;
/// Lua, and so APISIX, prints only 14 digits of a number. The clock stays below this until 2286.
const MAX_PORTABLE_REVISION: u64 = 100_000_000_000_000;
/// Earlier versions of quorate continued from the time in microseconds.
const LEGACY_REVISIONS_PER_SECOND: u64 = 1_000_000;
/// Keeps the record within one line of a survey.
const MAX_PREDECESSORS: usize = 32;

impl RestoreRecord {
    /// The latest restore of the file's cluster. `locked` is the ID in `cluster.lock`.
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
    pub fn new(
        members: &[&Member],
        surveys: &Surveys,
        lineage: &[ClusterId],
        snapshot: Option<&Snapshot>,
        now_unix: i64,
    ) -> Option<Self> {
        let records = surveys.values().filter_map(|node| node.facts.restored.as_ref());
        let serial =
            records.map(|r| r.serial.saturating_add(1)).fold(now_unix.unsigned_abs(), u64::max);
        let token: Token = format!("restore-{serial}").parse().ok()?;

        let highest = highest_revision(surveys, lineage)
            .max(recorded_revision(surveys, lineage, snapshot))
            .max(snapshot.map(|snapshot| snapshot.content.revision));
        Some(Self {
            serial,
            cluster: Identity::of(&token, members.iter().map(|m| (m.name.clone(), m.address)))
                .cluster,
            token,
            replaces: lineage.iter().copied().take(MAX_PREDECESSORS).collect(),
            revision: next_revision(serial, highest),
            pending: None,
            superseded: BTreeSet::new(),
            rejoining: BTreeSet::new(),
        })
    }

    fn descends_from(&self, id: ClusterId) -> bool {
        self.cluster == id || self.replaces.contains(&id)
    }

    /// Whether the restored cluster is the file's cluster now. A node that was away may bring back
    /// an obsolete record, which must not outrank the cluster that the other nodes have.
    pub fn is_current(&self, cluster: &Cluster, surveys: &Surveys) -> bool {
        let nodes = || surveys.values().map(|node| &node.facts);
        let is_replaced =
            |facts: &&Facts| facts.owner().is_some_and(|(_, id)| self.replaces.contains(&id));
        let rivals = nodes().filter(is_replaced).filter(|facts| !self.supersedes(facts));
        nodes().any(|facts| self.is_applied(facts))
            && (self.pending.is_some() || rivals.count() < cluster.quorum())
    }

    /// Whether the node serves the result of a recovery, and a member of the file has yet to vote there.
    pub fn awaits_members(&self, cluster: &Cluster, facts: &Facts) -> bool {
        let Some(etcd) = facts.running().filter(|etcd| etcd.cluster == self.cluster) else {
            return false;
        };
        let votes = |name: &MemberName| {
            etcd.members.iter().any(|entry| entry.name == name.as_str() && !entry.learner)
        };
        self.rejoining.iter().any(|name| cluster.member(name).is_some() && !votes(name))
    }

    /// Whether the node has the restored data.
    pub fn is_applied(&self, facts: &Facts) -> bool {
        facts.owner().is_some_and(|(_, id)| id == self.cluster)
    }

    /// Whether the node's data may be moved aside without asking again.
    pub fn supersedes(&self, facts: &Facts) -> bool {
        let serves = facts.has_quorum();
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
        variables.include(DURABLE).include(include_str!("record_restore.sh"))
    }

    pub(super) fn probe_script(&self) -> String {
        format!(
            "grep -qsxF '{}' {STATE_DIR}/restored || {{ echo 'the restore is not recorded yet'; exit 1; }}\n",
            self.to_line().trim_end()
        )
    }
}

/// The revision from which a restored cluster continues. `highest` is the highest revision that the
/// cluster is known to have reached before.
fn next_revision(serial: u64, highest: Option<u64>) -> u64 {
    let is_legacy = highest.is_some_and(|revision| revision >= MAX_PORTABLE_REVISION);
    let rate = if is_legacy { LEGACY_REVISIONS_PER_SECOND } else { REVISIONS_PER_SECOND };
    let clock = serial.saturating_mul(rate);
    let ahead = highest.filter(|revision| *revision >= clock);
    ahead.map_or(clock, |revision| revision.saturating_add(MIN_BUMP))
}

/// The highest revision in the restore records of clusters that have no data left. A record has a
/// revision even if its etcd could not bump to it, so actual data is preferred as evidence.
fn recorded_revision(
    surveys: &Surveys,
    lineage: &[ClusterId],
    snapshot: Option<&Snapshot>,
) -> Option<u64> {
    let may_bump = |facts: &&Facts| facts.installed.is_none_or(EtcdVersion::can_bump_revision);
    let has_data = |id| {
        highest_revision(surveys, &[id]).is_some()
            || snapshot.is_some_and(|s| s.cluster == Some(id))
    };
    let nodes = surveys.values().map(|node| &node.facts).filter(may_bump);
    nodes
        .filter_map(|facts| facts.restored.as_ref())
        .filter(|record| lineage.contains(&record.cluster) && !has_data(record.cluster))
        .map(|record| record.revision)
        .max()
}

/// The highest known revision on nodes with data of one of these clusters.
pub fn highest_revision(surveys: &Surveys, clusters: &[ClusterId]) -> Option<u64> {
    let nodes = surveys.values().map(|node| &node.facts);
    nodes
        .filter(|facts| facts.owner().is_some_and(|(_, id)| clusters.contains(&id)))
        .filter_map(Facts::revision)
        .max()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        cluster::{Digest, MemberId},
        logic::{script::LocalFile, steps::backup::snapshot::SnapshotContent, survey::facts::Data},
    };

    const NOW: i64 = 1_800_000_000;
    const CLUSTER: ClusterId = ClusterId(7);
    /// A restore by an earlier version, an hour ago.
    const LEGACY: u64 = 1_799_996_400_000_000;

    fn restored_revision(facts: Facts, snapshot_revision: u64) -> u64 {
        let node = SurveyedNode::from(facts);
        let digest = Digest::of(b"");
        let file = LocalFile { path: "a.db".into(), name: String::new(), bytes: 1, digest };
        let revision = snapshot_revision;
        let members = Vec::new();
        let alarms = BTreeSet::new();
        let content = SnapshotContent { revision, version: None, members, alarms };
        let snapshot =
            Snapshot { file, content, authentication: None, cluster: None, taken_unix: None };
        let surveys = [("n1".parse().unwrap(), node)].into();
        RestoreRecord::new(&[], &surveys, &[CLUSTER], Some(&snapshot), NOW).unwrap().revision
    }

    fn with_data(revision: u64, mut facts: Facts) -> Facts {
        facts.data = Some(Data::Member(MemberId(1), CLUSTER));
        facts.queries.inspection.revision = Some(revision);
        facts
    }

    fn with_legacy_record() -> Facts {
        let record = RestoreRecord::new(&[], &Surveys::new(), &[], None, NOW - 3600).unwrap();
        let record = RestoreRecord { cluster: CLUSTER, revision: LEGACY, ..record };
        Facts { restored: Some(record), ..Facts::default() }
    }

    #[test]
    fn a_restored_revision_has_at_most_14_digits() {
        let package = Some(EtcdVersion::new(3, 4, 23));
        let check = |facts| assert_eq!(restored_revision(facts, 5), 18_000_000_000_000);
        check(Facts::default());
        check(with_data(9, Facts::default()));
        // These records had no effect.
        check(with_data(9, with_legacy_record()));
        check(Facts { installed: package, ..with_legacy_record() });
    }

    #[test]
    fn a_revision_that_is_already_higher_only_goes_up() {
        for (facts, snapshot) in [
            (with_data(LEGACY, Facts::default()), 5),
            (with_legacy_record(), 5),
            (Facts::default(), LEGACY),
        ] {
            assert_eq!(restored_revision(facts, snapshot), 1_800_000_000_000_000);
        }
        for ahead in [20_000_000_000_000, 2 * LEGACY] {
            assert_eq!(restored_revision(with_data(ahead, Facts::default()), 5), ahead + MIN_BUMP);
            assert_eq!(restored_revision(Facts::default(), ahead), ahead + MIN_BUMP);
        }
    }
}
