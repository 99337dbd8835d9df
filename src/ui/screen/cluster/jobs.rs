//! The slow work of the pages about a running cluster, and where its results go.

use super::{
    Effect, Live,
    edits::{NewMember, NewMemberError},
    fixes,
    live::{
        applications,
        backups::{BackupJob, BackupReport},
        findings::StatusFindings,
        firewalls, folder, journal,
        repair_options::RepairOptions,
    },
    pages::{Pages, cluster},
};
use crate::{
    app::edits::{EditJob, EditReport},
    cluster::MemberName,
    logic::{
        connect::{Client, ClientKey, Connection, client_status::ClientStatus, outcome::Outcome},
        machine_list::Machine,
        record::Event,
        survey::{
            firewall_survey::FirewallSurvey,
            journal::{JournalTail, Topic},
        },
    },
    runtime::engine::RunCommand,
    ui::screen::frame::{Context, JobError},
};

pub enum ClusterJob {
    /// Save an artifact; responds with [`ClusterResult::ArtifactSaved`].
    SaveArtifact(Artifact),
    /// Ask all members for their status; responds with `JobResult::Refreshed`.
    Refresh,
    /// Read etcd's journal on a node, unless it still ends at `cursor`; responds with
    /// [`ClusterResult::JournalRead`].
    ReadJournal { node: MemberName, cursor: String, topic: Topic },
    /// Check the cluster in the background; responds with [`ClusterResult::RepairChecked`].
    CheckRepair,
    /// Work with backups. Reports [`ClusterProgress::Transfer`], and responds with
    /// [`ClusterResult::Backup`].
    Backup(BackupJob),
    /// Read or change local files; responds with [`ClusterResult::Edit`].
    Edit(EditJob),
    /// Log in to the machines of new members; responds with [`ClusterResult::MembersFound`].
    FindMembers(Vec<Machine>),
    /// Read each node's firewall; responds with [`ClusterResult::FirewallsRead`].
    ReadFirewalls,
    /// Read which applications have their files; responds with [`ClusterResult::ConnectionsListed`].
    ListConnections,
    /// Compare the applications' files with the cluster file; responds with
    /// [`ClusterResult::ApplicationsChecked`].
    CheckApplications,
    /// Find what `quorate status` would report; responds with [`ClusterResult::StatusChecked`].
    CheckStatus,
    /// Look for changes in the cluster's folder; responds with [`ClusterResult::FolderWatched`].
    WatchFolder,
    /// Find out which key an application would get; responds with
    /// [`ClusterResult::ConnectionPreviewed`].
    PreviewConnection(Client),
    /// Test and write an application's files; responds with [`ClusterResult::Connected`].
    Connect(Client, ClientKey),
}

pub enum ClusterProgress {
    /// How much of a backup has been transferred.
    Transfer { bytes: u64, total: u64 },
    /// A sentence about why a backup is not being transferred.
    TransferNotice(String),
}

pub enum ClusterResult {
    /// The path of a saved artifact.
    ArtifactSaved {
        artifact: Artifact,
        result: Result<String, JobError>,
    },
    /// The tail is `None` if nothing is new.
    JournalRead {
        node: MemberName,
        topic: Topic,
        tail: Result<Option<JournalTail>, JobError>,
    },
    RepairChecked(RepairOptions),
    Backup(Box<BackupReport>),
    Edit(Result<EditReport, JobError>),
    MembersFound {
        machines: Vec<Machine>,
        result: Result<Vec<NewMember>, NewMemberError>,
    },
    /// One entry per member.
    FirewallsRead(Vec<Result<FirewallSurvey, JobError>>),
    ConnectionsListed(Result<Vec<Connection>, JobError>),
    /// `None` if `cluster.clients` cannot be read.
    ApplicationsChecked(Option<Vec<ClientStatus>>),
    StatusChecked(StatusFindings),
    /// Whether the folder has changed since this run, or why its files cannot be used.
    FolderWatched(Result<bool, JobError>),
    ConnectionPreviewed(Result<ClientKey, JobError>),
    Connected(Result<Box<Outcome>, JobError>),
}

/// Files that the user can save from a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Artifact {
    /// A support bundle.
    Bundle,
    /// New certificates, which are written once their plan starts.
    Certificates,
    Files(CertificateFiles),
}

/// What a `quorate certs` command writes into the cluster's folder.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CertificateFiles {
    NewCa,
    RootUser,
    /// The pair that the nodes already have.
    RootUserOfNodes,
    /// The certificates that the folder lacks.
    Missing,
    /// Keys and signing requests for a CA team.
    Requests,
}

pub(crate) fn on_progress(pages: &mut Pages, progress: ClusterProgress) {
    match progress {
        ClusterProgress::Transfer { bytes, total } => pages.backups.on_progress(bytes, total),
        ClusterProgress::TransferNotice(sentence) => pages.backups.on_notice(sentence),
    }
}

pub(crate) fn on_done(
    cx: &mut Context,
    live: &mut Live,
    pages: &mut Pages,
    result: ClusterResult,
) -> Vec<Effect> {
    match result {
        ClusterResult::JournalRead { node, topic, tail } => {
            journal::on_read(cx, live, &node, topic, tail);
        }
        ClusterResult::RepairChecked(repair_options) => {
            let is_new_offer = repair_options.can_repair && !cx.run.is_repair_offered;
            pages.dashboard.on_repair_checked(cx, live, repair_options);
            if is_new_offer {
                return vec![Effect::Send(RunCommand::Record(vec![Event::RepairOffered]))];
            }
        }
        ClusterResult::Backup(report) => return pages.backups.on_report(cx, live, *report),
        ClusterResult::Edit(Ok(report)) => return pages.edit.on_report(cx, live, report),
        ClusterResult::Edit(Err(error)) => return pages.edit.on_error(&error),
        ClusterResult::MembersFound { machines, result } => {
            return pages.edit.on_found(cx, live, machines, result);
        }
        ClusterResult::FirewallsRead(nodes) => live.firewalls = firewalls::State::new(nodes),
        ClusterResult::FolderWatched(has_changed) => {
            return folder::on_watched(cx, live, has_changed);
        }
        ClusterResult::ConnectionsListed(result) => pages.connect.on_listed(cx, result),
        ClusterResult::StatusChecked(found) => applications::on_status_checked(live, found),
        ClusterResult::ApplicationsChecked(statuses) => applications::on_checked(live, statuses),
        ClusterResult::ConnectionPreviewed(key) => return pages.connect.on_previewed(cx, key),
        ClusterResult::Connected(result) => {
            if let Ok(outcome) = &result {
                applications::on_connected(live, &outcome.connection.client);
            }
            pages.connect.on_connected(cx, result);
        }
        ClusterResult::ArtifactSaved { artifact, result } => match artifact {
            Artifact::Certificates => return cluster::on_renewed(cx, live, result),
            Artifact::Files(files) => return fixes::on_files_written(cx, live, files, result),
            Artifact::Bundle => cluster::failure::on_bundle_saved(cx, result),
        },
    }
    Vec::new()
}
