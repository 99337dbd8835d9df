//! The slow work that the screen asks its front end for, and the results.

use std::path::PathBuf;

use super::{
    answers::nodes::{LoginResult, SshRoute},
    backups::{BackupJob, BackupReport},
    importing::{ImportJob, ImportReport},
    live::{
        exercise::{ExerciseJob, ExerciseReport},
        repair_options::RepairOptions,
    },
};
use crate::{
    app::{
        certificates::sorting::{FolderContents, FolderRequest},
        edits::{EditJob, EditReport},
        known_clusters::ClusterSummary,
        new_cluster::{Answers, SaveError},
        report_file::SavedReport,
        user_files::completion::Completion,
    },
    cluster::{Address, Cluster, MemberName},
    logic::{
        connect::{Client, Connection, client_status::ClientStatus, outcome::Outcome},
        script::Script,
        status::Status,
        survey::{firewall_survey::FirewallSurvey, journal::JournalTail},
    },
    runtime::practice::Check,
};

/// Work that can block on a file or the network. Each job runs on its own thread.
pub enum Job {
    /// Find the known clusters; reports each as [`JobProgress::ClusterFound`].
    Scan {
        /// Also check the prerequisites for practice machines; responds with
        /// [`JobResult::HostChecked`].
        check_host: bool,
    },
    /// Resolve a node's address, then log in and survey it. Reports [`JobProgress::RouteResolved`]
    /// and, if there is an address, responds with [`JobResult::LoginFinished`].
    TryLogin(LoginRequest),
    /// Write the cluster file; responds with [`JobResult::Saved`].
    Save {
        answers: Box<Answers>,
        /// An existing file may be moved aside.
        move_aside: bool,
    },
    /// Read a folder of certificates; responds with [`JobResult::FolderRead`].
    ReadFolder(Box<FolderRequest>),
    /// Complete a path; responds with [`JobResult::PathCompleted`].
    CompletePath {
        /// The path, up to the cursor.
        prefix: String,
    },
    /// Write keys and signing requests for a CA; responds with [`JobResult::CsrsWritten`].
    WriteCsrs {
        /// The cluster as entered so far.
        cluster: Box<Cluster>,
        /// The folder of the cluster file.
        folder: String,
        /// The members that need a certificate; empty means all.
        members: Vec<MemberName>,
        /// Descriptions of the existing certificates' problems.
        problems: Vec<String>,
    },
    /// Find or save a running cluster; responds with [`JobResult::Import`].
    Import(ImportJob),
    /// Save an artifact; responds with [`JobResult::ArtifactSaved`].
    SaveArtifact(Artifact),
    /// Set up, check or clean up an exercise; responds with [`JobResult::Exercise`].
    Exercise(ExerciseJob),
    /// Ask all members for their status; responds with [`JobResult::Refreshed`].
    Refresh,
    /// Read etcd's journal on a node, unless it still ends at `cursor`; responds with
    /// [`JobResult::JournalRead`].
    ReadJournal { node: MemberName, cursor: String },
    /// Run a read-only script that answers a prediction; responds with [`JobResult::Observed`].
    Observe { node: MemberName, script: Script },
    /// Check the cluster in the background; responds with [`JobResult::RepairChecked`].
    CheckRepair,
    /// Work with backups. Reports [`JobProgress::Transfer`], and responds with
    /// [`JobResult::Backup`].
    Backup(BackupJob),
    /// Read or change local files; responds with [`JobResult::Edit`].
    Edit(EditJob),
    /// Read each node's firewall; responds with [`JobResult::FirewallsRead`].
    ReadFirewalls,
    /// Read which applications have their files; responds with [`JobResult::ConnectionsListed`].
    ListConnections,
    /// Compare the applications' files with the cluster file; responds with
    /// [`JobResult::ApplicationsChecked`].
    CheckApplications,
    /// Test and write an application's files; responds with [`JobResult::Connected`].
    Connect(Client),
    /// Write a report of this run; responds with [`JobResult::ReportWritten`].
    Report,
}

/// News from a job that is still running.
pub enum JobProgress {
    /// A cluster known from an earlier run, with its status.
    ClusterFound(ClusterSummary),
    /// A node's SSH route, resolved from the SSH config.
    RouteResolved { name: MemberName, route: SshRoute },
    /// How much of a backup has been transferred.
    Transfer { bytes: u64, total: u64 },
    /// Progress of building the practice machines.
    Build { percent: u8, task: String },
}

/// The result of a job. Errors are full sentences for display, unless noted otherwise.
pub enum JobResult {
    /// The results of checking whether this computer can run practice machines.
    HostChecked(Vec<Check>),
    /// The practice machines are built; the error can have several lines.
    BuildFinished(Result<(), String>),
    LoginFinished {
        address: Address,
        login: LoginResult,
    },
    /// The path of the saved cluster file.
    Saved(Result<PathBuf, SaveError>),
    FolderRead {
        request: Box<FolderRequest>,
        result: Result<Box<FolderContents>, String>,
    },
    PathCompleted {
        /// The path, up to the cursor.
        prefix: String,
        completion: Completion,
    },
    /// The folder that the signing requests were written to.
    CsrsWritten(Result<PathBuf, String>),
    Import(ImportReport),
    /// The path of a saved artifact. The error is a lower-case clause.
    ArtifactSaved {
        artifact: Artifact,
        result: Result<String, String>,
    },
    Exercise(ExerciseReport),
    Refreshed(Box<Status>),
    /// The tail is `None` if nothing is new. The error is a lower-case clause.
    JournalRead {
        node: MemberName,
        tail: Result<Option<JournalTail>, String>,
    },
    /// The script's output. The error is a lower-case clause.
    Observed(Result<String, String>),
    RepairChecked(RepairOptions),
    Backup(Box<BackupReport>),
    Edit(EditReport),
    /// One entry per member. The errors are lower-case clauses.
    FirewallsRead(Vec<Result<FirewallSurvey, String>>),
    /// The error is a lower-case clause.
    ConnectionsListed(Result<Vec<Connection>, String>),
    /// `None` if `cluster.clients` cannot be read.
    ApplicationsChecked(Option<Vec<ClientStatus>>),
    /// The error is a lower-case clause, and can have more lines.
    Connected(Result<Box<Outcome>, String>),
    /// The path of the saved report.
    ReportWritten(Result<SavedReport, String>),
}

/// A node to log in to, as entered in the wizard.
pub struct LoginRequest {
    pub name: MemberName,
    /// The host alias to look up in the SSH config.
    pub alias: String,
    pub address: Option<Address>,
    /// The cluster as entered so far.
    pub cluster: Box<Cluster>,
}

/// Files that the user can save from a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Artifact {
    /// The plan as text, to attach to a change ticket.
    Plan {
        /// The value for `quorate up --plan`.
        number: String,
        text: String,
    },
    /// A support bundle.
    Bundle,
    /// New certificates, which are written once their plan starts.
    Certificates,
}
