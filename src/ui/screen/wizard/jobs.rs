//! The wizard's slow work, and where its results go.

use std::path::PathBuf;

use super::{
    Answers, Effect,
    answers::{
        access, certificates,
        nodes::{
            self,
            login::{LoginResult, SshRoute},
        },
    },
    pages::{
        Pages,
        import::job::{ImportJob, ImportReport},
    },
    save,
};
use crate::{
    app::{
        certificates::sorting::{FolderContents, FolderRequest},
        known_clusters::ClusterSummary,
        new_cluster::{NewCluster, SaveError},
    },
    cluster::{Address, Cluster, MemberName},
    logic::machine_list::Machine,
    runtime::{
        fetch::search::{SearchRequest, SearchResult},
        practice::Check,
    },
    ui::screen::frame::{Context, JobError},
};

pub enum WizardJob {
    /// Find the known clusters; reports each as [`WizardProgress::ClusterFound`].
    Scan {
        /// Also check the prerequisites for practice machines; responds with
        /// [`WizardResult::HostChecked`].
        check_host: bool,
    },
    /// Resolve a node's address, then log in and survey it. Reports [`WizardProgress::RouteResolved`]
    /// and, if there is an address, responds with [`WizardResult::LoginFinished`].
    TryLogin(LoginRequest),
    /// Write the cluster file; responds with [`WizardResult::Saved`].
    Save {
        answers: Box<NewCluster>,
        /// An existing file may be moved aside.
        move_aside: bool,
    },
    /// Read a folder of certificates; responds with [`WizardResult::FolderRead`].
    ReadFolder(Box<FolderRequest>),
    /// Read only the files directly in a folder, without a prompt; responds with
    /// [`WizardResult::CurrentFolderRead`].
    ReadCurrentFolder(Box<FolderRequest>),
    /// Look for certificates on the nodes; responds with [`WizardResult::NodesSearched`].
    SearchNodes(Box<SearchRequest>),
    /// Write keys and signing requests for a CA; responds with [`WizardResult::CsrsWritten`].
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
    /// Find or save a running cluster; responds with [`WizardResult::Import`].
    Import(ImportJob),
}

pub enum WizardProgress {
    /// One of the user's clusters, with its status.
    ClusterFound(ClusterSummary),
    /// A node's SSH route, resolved from the SSH config.
    RouteResolved { machine: Box<Machine>, route: SshRoute },
}

pub enum WizardResult {
    /// The results of checking whether this computer can run practice machines.
    HostChecked(Vec<Check>),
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
    /// The contents are `None` unless the folder has a certificate for one of the members.
    CurrentFolderRead {
        request: Box<FolderRequest>,
        contents: Option<Box<FolderContents>>,
    },
    NodesSearched {
        request: Box<SearchRequest>,
        result: SearchResult,
    },
    /// The folder that the signing requests were written to.
    CsrsWritten(Result<PathBuf, JobError>),
    Import(ImportReport),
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

pub(crate) fn on_progress(
    cx: &Context,
    answers: &mut Answers,
    pages: &mut Pages,
    progress: WizardProgress,
) -> Vec<Effect> {
    match progress {
        WizardProgress::ClusterFound(known) => {
            pages.welcome.on_cluster_found(known);
            Vec::new()
        }
        WizardProgress::RouteResolved { machine, route } => {
            nodes::on_route_resolved(cx, answers, &machine, &route)
        }
    }
}

pub(crate) fn on_done(
    cx: &mut Context,
    answers: &mut Answers,
    pages: &mut Pages,
    result: WizardResult,
) -> Vec<Effect> {
    match result {
        WizardResult::HostChecked(checks) => {
            return pages.welcome.on_host_checked(cx, answers, checks);
        }
        WizardResult::LoginFinished { address, login } => {
            nodes::learn_host_name(answers, address, &login);
            let mut effects = access::on_login_result(cx, answers, address, login);
            effects.extend(certificates::on_nodes::advance(cx, answers));
            return effects;
        }
        WizardResult::FolderRead { request, result } => {
            return certificates::on_folder_read(
                cx,
                answers,
                *request,
                result.map(|contents| *contents),
            );
        }
        WizardResult::CurrentFolderRead { request, contents } => {
            return pages.certificates.on_current_folder_read(cx, answers, request, contents);
        }
        WizardResult::NodesSearched { request, result } => {
            return pages.certificates.on_searched(cx, answers, request, result);
        }
        WizardResult::CsrsWritten(result) => certificates::on_csrs_written(cx, answers, result),
        WizardResult::Saved(result) => return save::on_saved(cx, answers, result),
        WizardResult::Import(report) => return pages.import.on_report(cx, answers, report),
    }
    Vec::new()
}
