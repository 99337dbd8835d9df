//! The catalog entry for each reason why the planner stops.

use std::fmt::Display;

use crate::{
    cluster::{Cluster, EtcdVersion, MemberName, kubeadm},
    event::words::count,
    logic::{
        findings::{Diagnosis, found},
        plan::{NodeIndex, Reason},
    },
};

/// Stands in for values that only the surveys have. [`super::reason`] has the surveys, and builds
/// the complete finding for such a reason.
const UNKNOWN: &str = "…";

/// Turns the planner's `reason` for a refusal into a diagnosis, without looking at the surveys.
pub(super) fn refusal(cluster: &Cluster, reason: Reason) -> Diagnosis {
    let node_name = |index: NodeIndex| cluster.members.get(index).map(|member| &member.name);
    let name = |index| node_name(index).map_or("a node", MemberName::as_str);
    let of = |key, node: Option<&MemberName>, values: &[(&str, &dyn Display)]| {
        found(key, node, &[values, &[("name", &cluster.name)]].concat())
    };
    let with = |key, values: &[(&str, &dyn Display)]| of(key, None, values);
    let plain = |key| with(key, &[]);
    let about = |key, node, values: &[(&str, &dyn Display)]| {
        with(key, &[values, &[("subject", &name(node))]].concat())
    };
    match reason {
        Reason::OlderFile => plain("older-file"),
        Reason::NotMounted(node) => of("not-mounted", node_name(node), &[("dir", &UNKNOWN)]),
        Reason::Damaged(node) => of("damaged-data", node_name(node), &[]),
        Reason::Corrupt => plain("corrupt-alarm"),
        Reason::AccessDenied => plain("access-denied"),
        Reason::QuorumHasData => plain("quorum-has-data"),
        Reason::UnknownRevision(node) => about("unknown-revision", node, &[]),
        Reason::NoMemberInFile => plain("no-member-in-file"),
        Reason::TooFewReached => plain("too-few-reached"),
        Reason::OldCa => plain("ca-change-unfinished"),
        Reason::CaChangePending => plain("ca-change-pending"),
        Reason::NoCluster => plain("no-cluster"),
        Reason::NoSpace => plain("no-space-for-changes"),
        Reason::ForeignData { node, cluster } => {
            about("node-in-other-cluster", node, &[("cluster", &cluster)])
        }
        Reason::ConfirmCluster(id) => {
            with("unknown-cluster", &[("cluster", &id), ("members", &UNKNOWN)])
        }
        Reason::DuplicateMember { node, other } => of(
            "same-member-twice",
            node_name(node),
            &[("other", &name(other)), ("id", &UNKNOWN), ("dir", &cluster.data_dir.display())],
        ),
        Reason::CopyOfRunning { node, member } => {
            about("copy-of-running-member", node, &[("member", &member)])
        }
        Reason::ConflictingMemberLists => plain("member-lists-differ"),
        Reason::Disconnected => plain("members-disconnected"),
        Reason::DataUnknown(Some(node)) => about("data-unread", node, &[]),
        Reason::DataUnknown(None) => plain("data-unread/unlisted"),
        Reason::QuorumDataLost => plain("quorum-data-lost"),
        Reason::NoQuorum => plain("no-quorum-for-changes"),
        Reason::NotReached(node) => about("node-not-reached", node, &[]),
        Reason::NotAnswering { node: Some(node), .. }
        | Reason::WaitsFor { node: Some(node), .. } => about("member-not-answering", node, &[]),
        Reason::NotAnswering { member, node: None } | Reason::WaitsFor { member, node: None } => {
            with("member-not-answering/unlisted", &[("member", &member)])
        }
        Reason::TooFewHealthy { healthy, needed } => with(
            "too-few-healthy",
            &[("healthy", &count(healthy, "healthy member")), ("needed", &needed)],
        ),
        Reason::DataInUse { node, member } => about("data-in-use", node, &[("member", &member)]),
        Reason::NewerData { node, theirs, ours } => {
            about("newer-data", node, &[("theirs", &theirs), ("ours", &ours)])
        }
        Reason::MovedAway { node, member } => {
            about("member-moved-away", node, &[("member", &member)])
        }
        Reason::IncompatibleVersion(version) => {
            let remedy = "Put that version into the cluster file.";
            with("other-version", &[("has", &version), ("wanted", &UNKNOWN), ("remedy", &remedy)])
        }
        Reason::PatchFirst(patch) => {
            let release = newest_release(patch).unwrap_or(patch);
            with("patch-release-first", &[("patch", &patch), ("release", &release)])
        }
        Reason::UpgradeWithAuth => plain("upgrade-with-authentication"),
        Reason::V2Keys(node) => about("upgrade-with-v2-keys", node, &[]),
        Reason::NeedsVersion { node, cluster } => {
            needs_version(name(node), cluster, &"another version")
        }
        Reason::NeededForRestore(node) => about("needed-for-restore", node, &[]),
        Reason::NotTakenOver(node) => about("not-taken-over", node, &[]),
        Reason::SnapshotVersion { node, version, snapshot } => {
            snapshot_version(cluster, name(node), version, snapshot)
        }
        Reason::RestoreInterrupted => plain("restore-interrupted"),
        Reason::NoTls => plain("no-tls"),
        Reason::TlsMoveUnfinished => plain("tls-switch-unfinished"),
        Reason::NeededForTlsMove(node) => about("cannot-enable-tls", node, &[]),
        Reason::LeftOutOfTlsMove(member) => {
            with("cannot-enable-tls/left-out", &[("member", &member)])
        }
        Reason::AlarmBeforeTlsMove => plain("cannot-enable-tls/alarm"),
        Reason::NeededToSettle(node) => about("tls-switch-unfinished/unreached", node, &[]),
        Reason::RolledBack => plain("tls-move-rolled-back"),
        Reason::RolledBackButDown => plain("tls-move-rolled-back/down"),
        Reason::NotReviewed => plain("not-reviewed"),
        Reason::Cycle => plain("plan-never-ends"),
    }
}

/// The cluster runs `version`, but `node` would get the etcd `gets`.
pub(super) fn needs_version(node: &str, version: EtcdVersion, gets: &dyn Display) -> Diagnosis {
    // A patch number of 0 may come from the database, which stores only the minor version. The
    // newest release of that series is suggested then.
    let release =
        if version.patch == 0 { newest_release(version).unwrap_or(version) } else { version };
    let values: [(_, &dyn Display); 4] =
        [("subject", &node), ("version", &version), ("gets", gets), ("release", &release)];
    found("node-needs-version", None, &values)
}

/// `node` has etcd `version`, which cannot restore a snapshot of etcd `snapshot`.
fn snapshot_version(
    cluster: &Cluster,
    node: &str,
    version: EtcdVersion,
    snapshot: EtcdVersion,
) -> Diagnosis {
    let known = newest_release(snapshot);
    let key = if known.is_some() { "snapshot-version/known" } else { "snapshot-version" };
    let values: [(_, &dyn Display); 5] = [
        ("series", &format!("{}.{}", snapshot.major, snapshot.minor)),
        ("version", &version),
        ("release", &known.unwrap_or(snapshot)),
        ("subject", &node),
        ("name", &cluster.name),
    ];
    found(key, None, &values)
}

pub(super) fn newest_release(series: EtcdVersion) -> Option<EtcdVersion> {
    kubeadm::RELEASES.into_iter().find(|release| release.minor == series.minor)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;
    use crate::{
        cluster::{ClusterId, MemberId, file::tests::lab},
        logic::findings::explain,
    };

    #[test]
    fn every_refusal_has_its_own_entry_that_explain_knows() {
        use Reason::*;
        let (node, member, cluster) = (0, MemberId(7), ClusterId(8));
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
            NeededForRestore(node),
            NotTakenOver(node),
            SnapshotVersion { node, version, snapshot: version },
            RestoreInterrupted,
            NoTls,
            TlsMoveUnfinished,
            NeededForTlsMove(node),
            LeftOutOfTlsMove(member),
            AlarmBeforeTlsMove,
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
        assert_eq!(finding.says, "Too few members still have their data for a quorum.");
        assert_eq!(
            finding.remedy,
            "Bring back their disks, or run `quorate restore FILE icc-etcd`."
        );
    }
}
