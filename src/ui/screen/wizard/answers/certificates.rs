//! State of the wizard's Certificates page, which reads a folder of certificates, sorts the files
//! by content, and checks each certificate against every requirement. Without a folder, quorate
//! offers those in the current folder or on the nodes, or creates new ones.

pub mod here;
pub mod on_nodes;

use std::path::PathBuf;

use self::on_nodes::NamedFolder;
use super::nodes::LoginResult;
use crate::{
    app::{
        certificates::sorting::{FolderContents, FolderRequest},
        new_cluster::Source,
    },
    cluster::{Address, TlsPaths},
    pki::{Check, Need, Verdict, sort::Column},
    ui::screen::{
        frame::{Context, JobError},
        kit::Field,
        wizard::{Answers, Effect, WizardJob},
    },
};

/// The table's rows, in order.
pub const CHECKS: [Check; 8] = [
    Check::Chain,
    Check::Key,
    Check::Dates,
    Check::Address,
    Check::Loopback,
    Check::Server,
    Check::Client,
    Check::Strength,
];

/// The progress of reading the folder.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Folder {
    /// No folder given: quorate creates the certificates.
    #[default]
    Unset,
    Reading(Box<FolderRequest>),
    Read(Box<FolderRequest>, Box<FolderContents>),
    Failed(Box<FolderRequest>, JobError),
}

/// Where the user wants the certificates to come from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    NewCa,
    Files,
    CompanyCa,
    Nodes,
    /// The folder in which quorate was started.
    Here,
}

/// What the page shows.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum View {
    /// The list of each [`Origin`].
    #[default]
    Origins,
    /// The field for a folder, and the checks of its files.
    Folder,
    /// The certificates that are on the nodes.
    Found,
    /// The certificates that are in the current folder.
    Here,
}

#[derive(Clone, Debug)]
pub struct State {
    pub view: View,
    /// `None` until the user moves the selection.
    pub origin: Option<Origin>,
    pub folder_field: Field,
    pub folder: Folder,
    /// Where the signing requests were saved.
    pub requests: Option<PathBuf>,
    pub on_nodes: on_nodes::State,
    pub here: here::Look,
}

impl Default for State {
    fn default() -> Self {
        Self {
            view: View::default(),
            origin: None,
            folder_field: Field::new("").path(),
            folder: Folder::default(),
            requests: None,
            on_nodes: on_nodes::State::default(),
            here: here::Look::default(),
        }
    }
}

impl State {
    /// The folder as typed; empty if the user has chosen other certificates since.
    pub fn chosen_folder(&self) -> &str {
        let is_chosen = match self.origin {
            Some(Origin::Files | Origin::CompanyCa | Origin::Here) => true,
            Some(Origin::Nodes) => self.on_nodes.named.is_some(),
            Some(Origin::NewCa) | None => false,
        };
        if is_chosen { self.folder_field.text() } else { "" }
    }

    /// The view with the best of what has been found.
    pub(crate) fn first_view(&self) -> View {
        if self.here.has_verdict() {
            View::Here
        } else if self.on_nodes.has_found_any {
            View::Found
        } else {
            View::Origins
        }
    }

    /// Whether the current folder or the nodes may still turn out to have certificates.
    pub(crate) fn is_searching(&self) -> bool {
        self.here.is_running() || self.on_nodes.is_searching()
    }

    pub(crate) fn restore_folder(&mut self, folder: &str) {
        self.folder_field.set(folder);
        if !folder.is_empty() {
            self.origin = Some(Origin::Files);
            self.view = View::Folder;
        }
    }

    fn fail(&mut self, request: Box<FolderRequest>, error: JobError) {
        self.folder_field.error = Some(error.to_string());
        self.folder = Folder::Failed(request, error);
    }
}

/// The folder's contents, once it has been read.
pub fn folder_contents(answers: &Answers) -> Option<&FolderContents> {
    match &answers.certificates.folder {
        Folder::Read(_, contents) => Some(contents),
        _ => None,
    }
}

/// The number of failed cells and of warnings. A member without a certificate fails every check.
pub fn count_problems(contents: &FolderContents) -> (usize, usize) {
    let cells = |column: &Column, verdict| {
        let matching = column.rows.iter().filter(|row| row.verdict == verdict).count();
        let missing = column.rows.is_empty() && verdict == Verdict::Wrong;
        if missing { CHECKS.len() } else { matching }
    };
    let total = |verdict| contents.columns.iter().map(|column| cells(column, verdict)).sum();
    (total(Verdict::Wrong), total(Verdict::Warning))
}

/// The address of a member that the certificates on the page leave out, although they fit another.
pub(crate) fn uncertified_address(answers: &Answers) -> Option<Address> {
    let state = &answers.certificates;
    let verdicts = |contents: &FolderContents| -> Vec<_> {
        let verdict = |column: &Column| column.cell(Check::Address).map(|cell| cell.verdict);
        contents.columns.iter().map(verdict).collect()
    };
    let verdicts = match state.view {
        View::Folder => verdicts(folder_contents(answers)?),
        View::Origins | View::Here => verdicts(state.here.contents()?),
        View::Found => {
            state.on_nodes.offer()?.pairs.iter().map(|pair| pair.verdict(Check::Address)).collect()
        }
    };

    let fits = |verdict: &Option<Verdict>| verdict.is_some_and(|verdict| verdict != Verdict::Wrong);
    let index = verdicts.iter().position(|verdict| !fits(verdict))?;
    let (_, address) = answers.nodes.valid_members().into_iter().nth(index)?;
    verdicts.iter().any(fits).then_some(address)
}

/// Whether the user has chosen existing certificates, and not a new CA.
pub(crate) fn are_own(answers: &Answers) -> bool {
    source(answers) != Ok(Source::Generated)
}

/// Whether the chosen certificates are the lab's three files. With a new CA, it is enough that
/// quorate has found those, since a student can replace faulty ones.
pub(crate) fn has_lab_files(answers: &Answers) -> bool {
    let State { here, on_nodes, .. } = &answers.certificates;
    if let Some(offer) = on_nodes.accepted() {
        on_nodes.is_from_lab(offer)
    } else if let Some(contents) = folder_contents(answers) {
        contents.is_from_lab()
    } else {
        here.contents().is_some_and(FolderContents::is_from_lab)
            || on_nodes.offers().iter().any(|offer| on_nodes.is_from_lab(offer))
    }
}

/// Where the cluster's certificates come from.
///
/// # Errors
/// A sentence saying why the wizard cannot continue yet.
pub fn source(answers: &Answers) -> Result<Source, String> {
    if let Some(offer) = answers.certificates.on_nodes.accepted() {
        return Ok(Source::OnNodes(Box::new(offer.clone())));
    }
    match &answers.certificates.folder {
        Folder::Unset => Ok(Source::Generated),
        Folder::Reading(_) => Err("The folder is being read.".to_owned()),
        Folder::Failed(_, error) => Err(error.to_string()),
        Folder::Read(_, contents) => match count_problems(contents) {
            (0, _) => Ok(match &contents.in_place {
                Some(paths) => Source::InPlace(paths.clone()),
                None => Source::Imported(contents.saved_paths.clone()),
            }),
            (failures, _) => {
                Err(format!("{failures} ✗ to fix first. The cluster would not run like this."))
            }
        },
    }
}

/// The paths as written in the cluster file; bare names are files next to it.
pub fn paths(source: &Source) -> TlsPaths {
    match source {
        Source::InPlace(paths) | Source::Imported(paths) => paths.clone(),
        Source::OnNodes(offer) => offer.paths.clone(),
        Source::Generated => TlsPaths {
            ca: "ca.pem".into(),
            cert: "kubernetes.pem".into(),
            key: "kubernetes-key.pem".into(),
        },
    }
}

/// Called when the page opens: reads the named folder, or else looks in the current one and on the
/// nodes, unless that was done for the same members.
pub(crate) fn on_open(cx: &Context, answers: &mut Answers) -> Vec<Effect> {
    if answers.certificates.view == View::Folder {
        read_if_changed(cx, answers)
    } else {
        let mut effects = here::refresh(cx, answers);
        effects.extend(on_nodes::refresh(cx, answers));
        effects
    }
}

/// Reads the folder, unless its contents are known or on their way.
pub(crate) fn read_if_changed(cx: &Context, answers: &mut Answers) -> Vec<Effect> {
    match &answers.certificates.folder {
        Folder::Reading(last) | Folder::Read(last, _)
            if folder_request(answers).as_ref() == Some(last) =>
        {
            Vec::new()
        }
        _ => read(cx, answers),
    }
}

/// Reads the folder, if one is given.
pub(crate) fn read(cx: &Context, answers: &mut Answers) -> Vec<Effect> {
    answers.certificates.on_nodes.turn_off();
    let Some(request) = folder_request(answers) else {
        answers.certificates.folder = Folder::Unset;
        return Vec::new();
    };
    answers.certificates.folder = Folder::Reading(Box::new(request.clone()));
    answers.certificates.folder_field.error = None;

    match NamedFolder::parse(answers, &request.folder) {
        Some(named) => on_nodes::start(cx, answers, Some(named)),
        None => vec![Effect::Job(WizardJob::ReadFolder(Box::new(request)))],
    }
}

pub(crate) fn folder_request(answers: &Answers) -> Option<FolderRequest> {
    let folder = answers.certificates.folder_field.text();
    (!folder.is_empty()).then(|| request_for(answers, folder))
}

fn request_for(answers: &Answers, folder: &str) -> FolderRequest {
    let members = answers.nodes.members().unwrap_or_default();
    let needs = members.into_iter().map(|(name, address)| {
        let clock_ahead_s = match answers.nodes.logins.get(&address) {
            Some(LoginResult::LoggedIn { facts: Some(facts), .. }) => facts.ahead_ms / 1000,
            _ => 0,
        };
        (Need::member(name, address.ip()), clock_ahead_s)
    });
    let cluster_dir = answers.etcd.folder().to_owned();
    FolderRequest { folder: folder.to_owned(), cluster_dir, needs: needs.collect() }
}

/// Takes the result of reading a folder, unless a newer request has replaced it. If this computer
/// has no certificates there, the user may mean a folder on the nodes.
pub(crate) fn on_folder_read(
    cx: &Context,
    answers: &mut Answers,
    request: FolderRequest,
    result: Result<FolderContents, JobError>,
) -> Vec<Effect> {
    let state = &mut answers.certificates;
    if !matches!(&state.folder, Folder::Reading(pending) if **pending == request) {
        return Vec::new();
    }

    let named = NamedFolder { node: None, path: request.folder.clone() };
    let has_any = result.as_ref().is_ok_and(|contents| contents.counts.leaves > 0);
    match result {
        Ok(contents) => {
            state.folder = Folder::Read(Box::new(request), Box::new(contents));
        }
        Err(error) => state.fail(Box::new(request), error),
    }

    if has_any { Vec::new() } else { on_nodes::start(cx, answers, Some(named)) }
}

/// Reports where the signing requests were saved, or why they were not.
pub(crate) fn on_csrs_written(
    cx: &mut Context,
    answers: &mut Answers,
    result: Result<PathBuf, JobError>,
) {
    match result {
        Ok(folder) => answers.certificates.requests = Some(folder),
        Err(error) => cx.notice = Some(format!("Cannot write the requests: {error}.")),
    }
}
