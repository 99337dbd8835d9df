//! The changes a plan can consist of, and the actions of each.

use serde::{Deserialize, Serialize};

use super::{
    ca_rotation::CaStage,
    observed::{MemberEntry, NodeIndex},
};
use crate::cluster::{EtcdVersion, MemberId};

/// One change to the cluster: a phase of the plan.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    pub kind: ChangeKind,
    /// The affected nodes, changed in parallel. Membership requests run on a healthy member
    /// instead.
    pub nodes: Vec<NodeIndex>,
    /// The member to remove or move. A joining member has no ID yet.
    pub about: Option<MemberId>,
    /// The release to install. `None`: the nodes keep their etcd, or get the package.
    pub version: Option<EtcdVersion>,
    pub ca_stage: CaStage,
    /// Whether writes pause during the change, as they do with only one or two voters.
    pub pauses_writes: bool,
    /// The members keep their certificates only because of a restriction on names, and have one CA.
    pub lifts_restriction: bool,
}

/// What a change does. Run logs store the variants' names, so they must not change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ChangeKind {
    SetUp,
    /// Before a setup, stop an etcd that no client has written to, and rename its data.
    EndAttempt,
    /// The same for an etcd that may have keys. It takes a stronger confirmation.
    EndUsedCluster,
    /// Start exactly a quorum of a stopped cluster, or let its members reach each other again.
    StartQuorum,
    /// Start one member that has its data.
    Start,
    RenewCertificates,
    /// Replace the expired certificates of someone else's members, under their own paths. A new CA
    /// also takes a restart of their own units.
    RenewInPlace,
    /// Mark members as joined in their settings, so that etcd refuses to start if their data is
    /// lost. Otherwise, such a member would vote with an empty log.
    ProtectVotes,
    /// Force a new cluster from the member with the newest data, after most disks were lost.
    ContinueAlone,
    /// Start a member that was added and has never run.
    FinishJoin,
    JoinAsLearner,
    /// For etcd before 3.4, which has no learners.
    JoinAsVoter,
    Promote,
    Remove,
    /// Write a member's new peer URL into the member list, and restart it there.
    MoveAddress,
    /// Restart a member to apply changed settings.
    Restart,
    Upgrade,
    /// Restart a member with its data in another directory.
    MoveData,
    /// Move a member that someone else set up to quorate's unit and files.
    TakeOver,
    /// Fix differences that need no restart, and delete files that a switch has made obsolete.
    Repair,
    /// Clear the NOSPACE alarm.
    Disarm,
    /// Clear the CORRUPT alarm, once all members have the same data.
    ClearCorruptAlarm,
    /// Give the change's first node its old address as a second one, and restart the others, which
    /// still dial that address.
    BringBackAddress,
    /// Two members swapped their addresses: one gives up its URL first.
    FreeAddress,
    /// Save a snapshot on the node, before a change that cannot be undone.
    BackUp,
    /// Replace the data of all nodes with a snapshot, and start them as a new cluster.
    Restore,
    /// Move aside the data of members that an interrupted restore has left serving.
    StopOldCluster,
    /// Clear the alarms that came with the snapshot, and record that the restore is complete.
    FinishRestore,
    /// Discard all revisions but the current one.
    Compact,
    Defragment,
    /// Add the firewall rules that a member or a client lacks.
    OpenFirewall,
    /// Remove the firewall rules of former members and clients.
    CloseFirewall,
    /// Give the members of a cluster without TLS their etcd and certificates, while they serve.
    PrepareTls,
    /// Stop all members, restore the newest data on every node, and start them with TLS.
    MoveToTls,
    /// Stop the new members, to see whether they have stored a write.
    HaltTlsMove,
    /// Bring the old units and data back.
    RollBackTlsMove,
    /// Make the new cluster final.
    FinishTlsMove,
}

/// One operation of a change. Runs on each of its nodes, or on one healthy member if it is a
/// request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Put back the files of a switch that was interrupted, if etcd has failed since.
    RollBack,
    /// Write the CA files. A member that serves gets them only in [`Self::Switch`].
    WriteCaFiles,
    WriteCertificates,
    /// Unpack a release beside the one in use.
    Download,
    Install,
    /// Stop etcd, and rename a data directory that no member needs.
    MoveAside,
    /// Note where an earlier attempt has its data, and stop its etcd for good.
    StopAttempt,
    /// Rename that attempt's data and settings.
    MoveAttemptAside,
    /// Let etcd use its key and its data directory.
    SetPermissions,
    /// Create the directory that a takeover moves the data to.
    CreateDataDir,
    ConfigureEtcdctl,
    /// Stage the new files, and start the target etcd with the target settings on scratch data.
    Rehearse,
    WriteBootstrapSettings,
    WriteJoinSettings,
    WriteMemberSettings,
    /// Change only the settings that etcd reads if it has no data.
    MarkJoined,
    /// Start etcd, or restart one that does not serve, then [`Self::MarkJoined`].
    Start,
    /// Start etcd with `--force-new-cluster`, which drops all other members.
    StartAlone,
    /// Check the others' quorum, restart with the staged files, and roll back unless the member
    /// serves.
    Switch,
    /// Start etcd at boot.
    Enable,
    AddLearner,
    AddVoter,
    Promote,
    Remove,
    UpdateAddress,
    Disarm,
    AddSecondAddress,
    /// Give a member an unused peer URL.
    UpdateToPlaceholder,
    /// Install or remove the timer for scheduled backups.
    ScheduleBackups,
    /// Delete the copies of the data that an interrupted restore or move has left.
    RemoveLeftovers,
    SaveSnapshot,
    /// Make the target version's tools available, without affecting a running etcd.
    InstallTools,
    /// Upload the snapshot, and restore it beside the data in use.
    StageRestore,
    /// Record the restore, stop etcd, and exchange its data for the staged data.
    ReplaceData,
    FinishRestore,
    Compact,
    Defragment,
    AddFirewallRules,
    RemoveFirewallRules,
    /// Record what a rollback needs, stop the member, and record its last revision.
    StopOldMember,
    /// Copy the stopped member's database to this computer.
    FetchData,
    /// Upload that copy, and restore it beside the old data.
    StageData,
    /// Exchange the old member's data, unit and files for the staged ones.
    ExchangeMember,
    StartNewMember,
    HaltNewMember,
    RestoreOldMember,
    /// Complete the exchange, start the member, and delete the record.
    KeepNewMember,
}

impl Action {
    /// Whether the action is a request to the cluster, sent from any healthy member.
    pub fn is_request(self) -> bool {
        matches!(
            self,
            Self::AddLearner
                | Self::AddVoter
                | Self::Promote
                | Self::Remove
                | Self::UpdateAddress
                | Self::UpdateToPlaceholder
                | Self::Disarm
                | Self::Compact
        )
    }

    /// Whether etcd's authentication allows the action only to the role `root`.
    pub(super) fn needs_root_role(self) -> bool {
        self.is_request() || matches!(self, Self::SaveSnapshot | Self::Defragment)
    }
}

impl ChangeKind {
    /// Whether the change turns its node into a running member.
    pub fn joins(self) -> bool {
        matches!(self, Self::JoinAsLearner | Self::JoinAsVoter | Self::FinishJoin)
    }

    /// Whether the change ends an earlier attempt.
    pub fn starts_over(self) -> bool {
        matches!(self, Self::EndAttempt | Self::EndUsedCluster)
    }

    /// Whether the change affects only the firewall.
    pub fn is_firewall(self) -> bool {
        matches!(self, Self::OpenFirewall | Self::CloseFirewall)
    }

    /// Whether the change starts members that have their data.
    pub fn starts(self) -> bool {
        matches!(self, Self::Start | Self::StartQuorum)
    }

    /// Whether the change restarts a member that may be serving.
    pub fn switches(self) -> bool {
        self.actions().any(|action| action == Action::Switch)
    }

    /// Whether the change is a part of the move to TLS.
    pub fn moves_to_tls(self) -> bool {
        matches!(self, Self::PrepareTls | Self::MoveToTls) || self.settles_tls_move()
    }

    /// Whether the change is part of finishing or rolling back a move to TLS that has already
    /// stopped members.
    pub fn settles_tls_move(self) -> bool {
        matches!(self, Self::HaltTlsMove | Self::RollBackTlsMove | Self::FinishTlsMove)
    }

    /// Whether the change gives someone else's member quorate's unit and files.
    pub fn takes_over(self) -> bool {
        self == Self::TakeOver || self.moves_to_tls()
    }

    /// Whether the member starts in the file's data directory afterwards, wherever its data was.
    pub fn moves_data(self) -> bool {
        self == Self::MoveData || self.takes_over()
    }

    /// Whether the change stages a member's new files, and puts them in place while etcd is down.
    pub fn stages_files(self) -> bool {
        self.switches() || self.moves_to_tls()
    }

    pub fn actions(self) -> impl Iterator<Item = Action> {
        self.rounds().iter().flat_map(|round| round.iter().copied())
    }

    /// The actions in order. The cluster is observed again between two rounds.
    pub fn rounds(self) -> &'static [&'static [Action]] {
        use Action::{
            AddLearner, AddSecondAddress, AddVoter, Compact, ConfigureEtcdctl, Defragment, Disarm,
            Download, Enable, FinishRestore, Install, InstallTools, MarkJoined, MoveAside, Promote,
            Rehearse, Remove, RemoveLeftovers, ReplaceData, RollBack, SaveSnapshot,
            ScheduleBackups, SetPermissions, StageRestore, Start, StartAlone, Switch,
            UpdateAddress, UpdateToPlaceholder, WriteBootstrapSettings, WriteCaFiles,
            WriteCertificates, WriteJoinSettings, WriteMemberSettings,
        };
        const PREPARE_JOIN: &[Action] = &[
            WriteCaFiles,
            WriteCertificates,
            Install,
            MoveAside,
            SetPermissions,
            ConfigureEtcdctl,
            Rehearse,
        ];
        const JOIN: &[Action] = &[WriteJoinSettings, Start];
        const RESTART: &[Action] = &[
            WriteCertificates,
            Install,
            SetPermissions,
            ConfigureEtcdctl,
            Rehearse,
            Switch,
            Enable,
        ];

        #[rustfmt::skip]
        let rounds: &[&[Action]] = match self {
            Self::SetUp => &[&[
                WriteCaFiles, WriteCertificates, Install, SetPermissions, WriteBootstrapSettings, ConfigureEtcdctl, Start,
            ]],
            // Only the data of a stopped etcd proves that no client has written.
            Self::EndAttempt | Self::EndUsedCluster => &[&[Action::StopAttempt], &[Action::MoveAttemptAside]],
            Self::StartQuorum | Self::Start => &[&[
                RollBack, WriteCaFiles, WriteCertificates, Install, SetPermissions, ConfigureEtcdctl, Rehearse,
                WriteMemberSettings, Start,
            ]],
            Self::ContinueAlone => &[&[
                WriteCaFiles, WriteCertificates, Install, SetPermissions, ConfigureEtcdctl, Rehearse,
                WriteMemberSettings, StartAlone, Start,
            ]],
            Self::BringBackAddress => &[&[
                AddSecondAddress, WriteCaFiles, WriteCertificates, Install, SetPermissions, ConfigureEtcdctl,
                Rehearse, WriteMemberSettings, Start,
            ]],
            Self::Repair => &[&[
                WriteCaFiles, WriteCertificates, Install, SetPermissions, ConfigureEtcdctl, WriteMemberSettings,
                ScheduleBackups, RemoveLeftovers, Enable,
            ]],
            Self::RenewCertificates | Self::RenewInPlace => &[&[WriteCertificates]],
            Self::ProtectVotes => &[&[MarkJoined]],
            Self::FinishJoin => &[PREPARE_JOIN, JOIN],
            Self::JoinAsLearner => &[PREPARE_JOIN, &[AddLearner], JOIN],
            Self::JoinAsVoter => &[PREPARE_JOIN, &[AddVoter], JOIN],
            Self::Promote => &[&[Promote]],
            Self::Remove => &[&[Remove]],
            // Until the member restarts, peers may still dial its old address and need its old
            // certificate.
            Self::MoveAddress => &[&[UpdateAddress], RESTART],
            Self::FreeAddress => &[&[UpdateToPlaceholder]],
            Self::Restart => &[RESTART],
            Self::Upgrade => &[&[Download], &[SetPermissions, Rehearse, Switch]],
            // The backup script contains the data directory's path, so it is written again.
            Self::MoveData => &[&[SetPermissions, Rehearse, Switch], &[ScheduleBackups]],
            Self::TakeOver => &[&[Download], &[WriteCaFiles, WriteCertificates, Action::CreateDataDir, Rehearse, Switch]],
            Self::Disarm | Self::ClearCorruptAlarm => &[&[Disarm]],
            Self::BackUp => &[&[SaveSnapshot]],
            // No member stops until every node has the restored data.
            Self::Restore => &[&[InstallTools], &[Rehearse, StageRestore], &[ReplaceData], &[
                WriteCaFiles, WriteCertificates, Install, SetPermissions, ConfigureEtcdctl, WriteMemberSettings, Start,
            ]],
            Self::StopOldCluster => &[&[MoveAside]],
            Self::FinishRestore => &[&[FinishRestore]],
            Self::Compact => &[&[Compact]],
            Self::Defragment => &[&[Defragment]],
            Self::OpenFirewall => &[&[Action::AddFirewallRules]],
            Self::CloseFirewall => &[&[Action::RemoveFirewallRules]],
            Self::PrepareTls => &[&[Download], &[WriteCaFiles, WriteCertificates, Action::CreateDataDir, Rehearse]],
            // No node loses its old data until every node has the new data.
            Self::MoveToTls => &[
                &[Action::StopOldMember], &[Action::FetchData], &[Action::StageData],
                &[Action::ExchangeMember, Action::StartNewMember],
            ],
            Self::HaltTlsMove => &[&[Action::HaltNewMember]],
            Self::RollBackTlsMove => &[&[Action::RestoreOldMember]],
            Self::FinishTlsMove => &[&[Action::KeepNewMember]],
        };
        rounds
    }
}

impl Change {
    pub fn for_nodes(kind: ChangeKind, nodes: Vec<NodeIndex>) -> Self {
        Self {
            kind,
            nodes,
            about: None,
            version: None,
            ca_stage: CaStage::OnlyNew,
            pauses_writes: false,
            lifts_restriction: false,
        }
    }

    /// Whether a node takes part in an action. The node that gets its old address back keeps its
    /// files, which are valid for that address.
    pub fn applies(&self, action: Action, node: NodeIndex) -> bool {
        let gets_old_address =
            self.kind == ChangeKind::BringBackAddress && self.nodes.first() == Some(&node);
        action == Action::Start || gets_old_address == (action == Action::AddSecondAddress)
    }

    /// How many running members the change restarts.
    pub fn restarts(&self) -> usize {
        if self.kind == ChangeKind::RenewInPlace && self.ca_stage != CaStage::OnlyNew {
            self.nodes.len()
        } else {
            usize::from(self.kind.switches())
        }
    }

    pub(super) fn for_member(kind: ChangeKind, member: &MemberEntry) -> Self {
        let nodes = member.node.into_iter().collect();
        Self::for_nodes(kind, nodes).with_member(member.id)
    }

    pub(super) fn with_member(self, id: MemberId) -> Self {
        Self { about: Some(id), ..self }
    }

    pub(super) fn with_version(self, version: Option<EtcdVersion>) -> Self {
        Self { version, ..self }
    }
}
