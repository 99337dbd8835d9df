//! The slow work that the screen asks its front end for, and the results.

use std::path::PathBuf;

use crate::{
    app::{
        certificates::sorting::{FolderContents, FolderRequest},
        edits::{EditJob, EditReport},
        known_clusters::ClusterSummary,
        new_cluster::{NewCluster, SaveError},
        report_file::SavedReport,
        user_files::completion::Completion,
    },
    cluster::{Address, Cluster, MemberName},
    logic::{
        connect::{Client, Connection, client_status::ClientStatus, outcome::Outcome},
        machine_list::Machine,
        script::Script,
        status::Status,
        student::Student,
        survey::{firewall_survey::FirewallSurvey, journal::JournalTail},
    },
    runtime::{
        fetch::{
            offer::Offer,
            search::{SearchRequest, SearchResult},
        },
        practice::Check,
    },
    ui::screen::{
        cluster::{
            edits::{NewMember, NewMemberError},
            live::{
                backups::{BackupJob, BackupReport},
                findings::StatusFindings,
                repair_options::RepairOptions,
            },
        },
        frame::JobError,
        lab::exercise::{ExerciseJob, ExerciseReport},
        wizard::{
            answers::nodes::{LoginResult, SshRoute},
            pages::import::job::{ImportJob, ImportReport},
        },
    },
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
        answers: Box<NewCluster>,
        /// An existing file may be moved aside.
        move_aside: bool,
    },
    /// Read a folder of certificates; responds with [`JobResult::FolderRead`].
    ReadFolder(Box<FolderRequest>),
    /// Look for certificates on the nodes; responds with [`JobResult::NodesSearched`].
    SearchNodes(Box<SearchRequest>),
    /// Compare a node's CA with the cluster's; responds with [`JobResult::OtherCaFound`] if they
    /// differ.
    FindOtherCa(MemberName),
    /// Make these the cluster's certificates; responds with [`JobResult::CertificatesAdopted`].
    AdoptCertificates(Box<Offer>),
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
    /// Log in to the machines of new members; responds with [`JobResult::MembersFound`].
    FindMembers(Vec<Machine>),
    /// Read each node's firewall; responds with [`JobResult::FirewallsRead`].
    ReadFirewalls,
    /// Read which applications have their files; responds with [`JobResult::ConnectionsListed`].
    ListConnections,
    /// Compare the applications' files with the cluster file; responds with
    /// [`JobResult::ApplicationsChecked`].
    CheckApplications,
    /// Find what `quorate status` would report; responds with [`JobResult::StatusChecked`].
    CheckStatus,
    /// Look for changes in the cluster's folder; responds with [`JobResult::FolderWatched`].
    WatchFolder,
    /// Test and write an application's files; responds with [`JobResult::Connected`].
    Connect(Client),
    /// Write a report of this run; responds with [`JobResult::ReportWritten`].
    Report,
    /// Put the name into a saved report; responds with [`JobResult::ReportWritten`].
    SignReport { path: PathBuf, student: Student },
}

/// An update from a job that is still running.
pub enum JobProgress {
    /// One of the user's clusters, with its status.
    ClusterFound(ClusterSummary),
    /// A node's SSH route, resolved from the SSH config.
    RouteResolved { machine: Box<Machine>, route: SshRoute },
    /// How much of a backup has been transferred.
    Transfer { bytes: u64, total: u64 },
    /// A sentence about why a backup is not being transferred.
    TransferNotice(String),
    /// Progress of building the practice machines.
    Build { percent: u8, task: String },
}

/// The result of a job.
pub enum JobResult {
    /// The results of checking whether this computer can run practice machines.
    HostChecked(Vec<Check>),
    /// The practice machines are built. The page shows an error as it is, below its own headline.
    BuildFinished(Result<(), JobError>),
    LoginFinished {
        address: Address,
        login: LoginResult,
    },
    /// The path of the saved cluster file.
    Saved(Result<PathBuf, SaveError>),
    /// The page shows an error as it is, because `app` words it for that page.
    FolderRead {
        request: Box<FolderRequest>,
        result: Result<Box<FolderContents>, JobError>,
    },
    NodesSearched {
        request: Box<SearchRequest>,
        result: SearchResult,
    },
    /// The work for which the page was shown is done.
    PageWorkFinished,
    OtherCaFound(Box<Offer>),
    CertificatesAdopted(Result<(), JobError>),
    PathCompleted {
        /// The path, up to the cursor.
        prefix: String,
        completion: Completion,
    },
    /// The folder that the signing requests were written to.
    CsrsWritten(Result<PathBuf, JobError>),
    Import(ImportReport),
    /// The path of a saved artifact.
    ArtifactSaved {
        artifact: Artifact,
        result: Result<String, JobError>,
    },
    Exercise(ExerciseReport),
    Refreshed(Box<Status>),
    /// The tail is `None` if nothing is new.
    JournalRead {
        node: MemberName,
        tail: Result<Option<JournalTail>, JobError>,
    },
    /// The script's output.
    Observed(Result<String, JobError>),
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
    Connected(Result<Box<Outcome>, JobError>),
    /// The path of the saved report.
    ReportWritten(Result<SavedReport, JobError>),
}

/// A node to log in to, as entered in the wizard.
pub struct LoginRequest {
    pub name: MemberName,
    pub machine: Box<Machine>,
    /// The address that is known so far.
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
