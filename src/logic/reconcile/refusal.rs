//! The catalog entry for each reason why the planner stops.

use std::fmt::Display;

use crate::{
    base::words::count,
    cluster::{Cluster, EtcdVersion, MemberId, MemberName},
    logic::{
        findings::{Diagnosis, Key, found, values},
        plan::{NodeIndex, Reason},
    },
};

/// The filler for values that only the surveys have. [`super::reason`] has the surveys, and builds
/// the complete finding for such a reason.
const UNKNOWN: &str = "…";

/// Turns the planner's `reason` for a refusal into a diagnosis, without looking at the surveys.
#[expect(clippy::too_many_lines, reason = "one exhaustive table of all reasons")]
pub(super) fn refusal(cluster: &Cluster, reason: Reason) -> Diagnosis {
    let node_name = |index: NodeIndex| cluster.members.get(index).map(|member| &member.name);
    let subject = |index| node_name(index).map_or("a node", MemberName::as_str);
    let plain = |key| found(key, None, values!());
    let about = |key, node| found(key, None, values!(subject = subject(node)));
    let about_member = |key, member: MemberId| found(key, None, values!(member = member));
    let about_both = |key, node, member: MemberId| {
        found(key, None, values!(member = member, subject = subject(node)))
    };

    match reason {
        Reason::OlderFile => plain(Key::OLDER_FILE),
        Reason::NotMounted(node) => {
            found(Key::NOT_MOUNTED, node_name(node), values!(dir = UNKNOWN))
        }
        Reason::Damaged(node) => found(Key::DAMAGED_DATA, node_name(node), values!()),
        Reason::Corrupt => plain(Key::CORRUPT_ALARM),
        Reason::AccessDenied => plain(Key::ACCESS_DENIED),
        Reason::QuorumHasData => plain(Key::QUORUM_HAS_DATA),
        Reason::UnknownRevision(node) => about(Key::UNKNOWN_REVISION, node),
        Reason::NoMemberInFile => plain(Key::NO_MEMBER_IN_FILE),
        Reason::TooFewReached => plain(Key::TOO_FEW_REACHED),
        Reason::OldCa => plain(Key::CA_CHANGE_UNFINISHED),
        Reason::CaChangePending => plain(Key::CA_CHANGE_PENDING),
        Reason::NoCluster => plain(Key::NO_CLUSTER),
        Reason::NoSpace => plain(Key::NO_SPACE_FOR_CHANGES),
        Reason::ForeignData { node, cluster } => {
            let values = values!(cluster = cluster, subject = subject(node));
            found(Key::NODE_IN_OTHER_CLUSTER, None, values)
        }
        Reason::ConfirmCluster(id) => {
            found(Key::UNKNOWN_CLUSTER, None, values!(cluster = id, members = UNKNOWN))
        }
        Reason::EarlierAttempt => {
            found(Key::EARLIER_ATTEMPT_UNREADABLE, None, values!(nodes = UNKNOWN))
        }
        Reason::AttemptWritten => plain(Key::ATTEMPT_CHANGED),
        Reason::AttemptRestarted(node) => {
            found(Key::ATTEMPT_CHANGED_RESTARTED, node_name(node), values!())
        }
        Reason::DuplicateMember { node, other } => {
            let dir = cluster.data_dir.display();
            let values = values!(other = subject(other), id = UNKNOWN, dir = dir);
            found(Key::SAME_MEMBER_TWICE, node_name(node), values)
        }
        Reason::CopyOfRunning { node, member } => {
            let dir = cluster.data_dir.display();
            let values = values!(member = member, subject = subject(node), dir = dir);
            found(Key::COPY_OF_RUNNING_MEMBER, None, values)
        }
        Reason::ConflictingMemberLists => plain(Key::MEMBER_LISTS_DIFFER),
        Reason::Disconnected => plain(Key::MEMBERS_DISCONNECTED),
        Reason::DataUnknown(Some(node)) => about(Key::DATA_UNREAD, node),
        Reason::DataUnknown(None) => plain(Key::DATA_UNREAD_UNLISTED),
        Reason::QuorumDataLost => plain(Key::QUORUM_DATA_LOST),
        Reason::NoQuorum => plain(Key::NO_QUORUM_FOR_CHANGES),
        Reason::NotReached(node) => about(Key::NODE_NOT_REACHED, node),
        Reason::NotAnswering { node: Some(node), .. }
        | Reason::WaitsFor { node: Some(node), .. } => about(Key::MEMBER_NOT_ANSWERING, node),
        Reason::NotAnswering { member, node: None } | Reason::WaitsFor { member, node: None } => {
            about_member(Key::MEMBER_NOT_ANSWERING_UNLISTED, member)
        }
        Reason::TooFewHealthy { healthy, needed } => {
            let healthy = count(healthy, "healthy member");
            let values = values!(healthy = healthy, needed = needed);
            found(Key::TOO_FEW_HEALTHY, None, values)
        }
        Reason::DataInUse { node, member } => about_both(Key::DATA_IN_USE, node, member),
        Reason::NewerData { node, theirs, ours } => {
            let values = values!(theirs = theirs, ours = ours, subject = subject(node));
            found(Key::NEWER_DATA, None, values)
        }
        Reason::MovedAway { node, member } => about_both(Key::MEMBER_MOVED_AWAY, node, member),
        Reason::IncompatibleVersion(version) => {
            let remedy = "Put that version into the cluster file.";
            let values = values!(has = version, wanted = UNKNOWN, remedy = remedy);
            found(Key::OTHER_VERSION, None, values)
        }
        Reason::PatchFirst(patch) => {
            let release = patch.latest_patch().unwrap_or(patch);
            let values = values!(patch = patch, release = release);
            found(Key::PATCH_RELEASE_FIRST, None, values)
        }
        Reason::UpgradeWithAuth => plain(Key::UPGRADE_WITH_AUTHENTICATION),
        Reason::V2Keys(node) => about(Key::UPGRADE_WITH_V2_KEYS, node),
        Reason::NeedsVersion { node, cluster } => {
            needs_version(subject(node), cluster, &"another version")
        }
        Reason::UnknownVersion(node) => about(Key::UNKNOWN_VERSION, node),
        Reason::NeededForRestore(node) => about(Key::NEEDED_FOR_RESTORE, node),
        Reason::NotTakenOver(node) => about(Key::NOT_TAKEN_OVER, node),
        Reason::SnapshotVersion { node, version, snapshot } => {
            snapshot_version(subject(node), version, snapshot)
        }
        Reason::RestoreInterrupted => plain(Key::RESTORE_INTERRUPTED),
        Reason::NoTls => plain(Key::NO_TLS),
        Reason::TlsMoveUnfinished => plain(Key::TLS_SWITCH_UNFINISHED),
        Reason::NeededForTlsMove(node) => about(Key::CANNOT_ENABLE_TLS, node),
        Reason::LeftOutOfTlsMove(member) => about_member(Key::CANNOT_ENABLE_TLS_LEFT_OUT, member),
        Reason::AlarmBeforeTlsMove => plain(Key::CANNOT_ENABLE_TLS_ALARM),
        Reason::V2KeysBeforeTlsMove => plain(Key::CANNOT_ENABLE_TLS_V2_KEYS),
        Reason::NeededToSettle(node) => about(Key::TLS_SWITCH_UNFINISHED_UNREACHED, node),
        Reason::RolledBack => plain(Key::TLS_MOVE_ROLLED_BACK),
        Reason::RolledBackButDown => plain(Key::TLS_MOVE_ROLLED_BACK_DOWN),
        Reason::NotReviewed => plain(Key::NOT_REVIEWED),
        Reason::Cycle => plain(Key::PLAN_NEVER_ENDS),
    }
}

/// The cluster runs `version`, but `node` would get the etcd `gets`.
pub(super) fn needs_version(node: &str, version: EtcdVersion, gets: &dyn Display) -> Diagnosis {
    // A patch number of 0 may come from the database, which stores only the minor version. The
    // newest release of that series is suggested then.
    let release =
        if version.patch == 0 { version.latest_patch().unwrap_or(version) } else { version };
    let values = values!(subject = node, version = version, gets = gets, release = release);
    found(Key::NODE_NEEDS_VERSION, None, values)
}

/// `node` has etcd `version`, which cannot restore a snapshot of etcd `snapshot`.
fn snapshot_version(node: &str, version: EtcdVersion, snapshot: EtcdVersion) -> Diagnosis {
    let known = snapshot.latest_patch();
    let key = if known.is_some() { Key::SNAPSHOT_VERSION_KNOWN } else { Key::SNAPSHOT_VERSION };
    let values = values!(
        series = format!("{}.{}", snapshot.major, snapshot.minor),
        version = version,
        release = known.unwrap_or(snapshot),
        subject = node
    );
    found(key, None, values)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::{
        cluster::{ClusterId, file::tests::lab},
        logic::findings::explain,
    };

    #[test]
    fn every_refusal_has_its_own_entry_that_explain_knows() {
        use Reason::*;
        let node = 0;
        let member = MemberId(7);
        let cluster = ClusterId(8);
        let version = EtcdVersion::new(3, 5, 0);
        let reasons = [
            OlderFile,
            NotMounted(node),
            Damaged(node),
            Corrupt,
            AccessDenied,
            QuorumHasData,
            UnknownRevision(node),
            OldCa,
            CaChangePending,
            NoCluster,
            NoSpace,
            ForeignData { node, cluster },
            ConfirmCluster(cluster),
            DuplicateMember { node, other: 1 },
            CopyOfRunning { node, member },
            ConflictingMemberLists,
            Disconnected,
            DataUnknown(Some(node)),
            DataUnknown(None),
            QuorumDataLost,
            NoQuorum,
            NotReached(node),
            NotAnswering { member, node: Some(node) },
            WaitsFor { member, node: None },
            TooFewReached,
            NoMemberInFile,
            TooFewHealthy { healthy: 1, needed: 2 },
            DataInUse { node, member },
            NewerData { node, theirs: 2, ours: 1 },
            MovedAway { node, member },
            IncompatibleVersion(version),
            PatchFirst(version),
            UpgradeWithAuth,
            V2Keys(node),
            NeedsVersion { node, cluster: version },
            UnknownVersion(node),
            NeededForRestore(node),
            NotTakenOver(node),
            SnapshotVersion { node, version, snapshot: version },
            RestoreInterrupted,
            NoTls,
            TlsMoveUnfinished,
            NeededForTlsMove(node),
            LeftOutOfTlsMove(member),
            AlarmBeforeTlsMove,
            V2KeysBeforeTlsMove,
            NeededToSettle(node),
            RolledBack,
            RolledBackButDown,
            NotReviewed,
            Cycle,
        ];

        let diagnoses = reasons.map(|reason| refusal(&lab(), reason));
        for finding in diagnoses.iter().map(Diagnosis::finding) {
            assert!(explain(&finding.id).is_some() && !finding.remedy.is_empty(), "{finding:?}");
        }
        let keys: BTreeSet<_> = diagnoses.iter().map(|diagnosis| &diagnosis.key).collect();
        assert_eq!(keys.len(), reasons.len());
    }

    #[test]
    fn a_refusal_says_what_would_be_right() {
        let finding = refusal(&lab(), Reason::QuorumDataLost).finding();
        assert_eq!(finding.headline, "Too few members still have their data to form a quorum.");
        assert_eq!(
            finding.remedy,
            "Bring back the disks with the missing data, or run `quorate restore FILE CLUSTER`."
        );
    }
}
