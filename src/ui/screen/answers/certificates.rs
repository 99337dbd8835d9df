//! State of the wizard's Certificates page, which reads a folder of certificates, sorts the files
//! by content, and checks each certificate against every requirement. Without a folder, quorate
//! offers those that the nodes have, or creates new ones.

pub mod on_nodes;

use std::path::PathBuf;

use self::on_nodes::NamedFolder;
use super::nodes::{self, LoginResult};
use crate::{
    app::{
        certificates::sorting::{FolderContents, FolderRequest},
        new_cluster::Source,
    },
    cluster::{MemberName, TlsPaths},
    pki::{Check, Need, Requirement, Verdict, sort::Column},
    ui::screen::{
        Context, Effect, Job, JobError,
        input::old_form::{Field, Form},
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

/// The choices below the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Choice {
    /// Write keys, signing requests, and an email to the CA team.
    Request,
    /// Read the folder again.
    Reload,
    /// Enter another folder.
    OtherFolder,
    /// Create new certificates, whatever the folder contains.
    Generate,
}

/// The selected item.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Focus {
    Folder,
    /// A table cell: this is its row, and [`State::column`] its column.
    Row(usize),
    Choice(Choice),
    /// Continue.
    Button,
}

#[derive(Clone, Debug)]
pub struct State {
    /// One field: the folder.
    pub form: Form,
    pub folder: Folder,
    /// Index of the selected item in [`focus_order`].
    pub focus_index: usize,
    /// Index of the selected member.
    pub column: usize,
    pub on_nodes: on_nodes::State,
}

impl Default for State {
    fn default() -> Self {
        Self {
            form: Form::new(1, vec![Field::path("Folder", "")]),
            folder: Folder::default(),
            focus_index: 0,
            column: 0,
            on_nodes: on_nodes::State::default(),
        }
    }
}

/// Everything that can be selected, from top to bottom.
pub fn focus_order(cx: &Context) -> Vec<Focus> {
    let mut items = vec![Focus::Folder];
    if let Folder::Read(..) = &cx.answers.certificates.folder {
        items.extend((0..CHECKS.len()).map(Focus::Row));
    }
    let choices: &[Choice] = match &cx.answers.certificates.folder {
        Folder::Read(..) => {
            &[Choice::Request, Choice::Reload, Choice::OtherFolder, Choice::Generate]
        }
        Folder::Failed(..) => &[Choice::Reload, Choice::OtherFolder, Choice::Generate],
        // A network folder can be slow, so offer a way out while it is being read.
        Folder::Reading(_) => &[Choice::OtherFolder, Choice::Generate],
        Folder::Unset => &[Choice::Request],
    };
    items.extend(choices.iter().copied().map(Focus::Choice));
    items.push(Focus::Button);
    items
}

/// The selected item.
pub fn current_focus(cx: &Context) -> Focus {
    focus_order(cx).get(cx.answers.certificates.focus_index).copied().unwrap_or(Focus::Button)
}

/// The folder's contents, once it has been read.
pub fn folder_contents(cx: &Context) -> Option<&FolderContents> {
    match &cx.answers.certificates.folder {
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
    (total(Verdict::Wrong), total(Verdict::Look))
}

/// Whether every member's certificate has `localhost` and 127.0.0.1, as generated ones do.
pub fn have_loopback_names(cx: &Context) -> bool {
    if let Some(offer) = cx.answers.certificates.on_nodes.accepted() {
        return offer.pairs.iter().all(|pair| pair.verdict(Check::Loopback) == Some(Verdict::Ok));
    }

    let has_them = |column: &Column| {
        column.cell(Check::Loopback).is_some_and(|cell| cell.verdict == Verdict::Ok)
    };
    match &cx.answers.certificates.folder {
        Folder::Unset => true,
        Folder::Read(_, contents) => contents.columns.iter().all(has_them),
        Folder::Reading(_) | Folder::Failed(..) => false,
    }
}

/// The cell explained on the page: the selected one, or else the worst.
pub fn explained_cell(cx: &Context) -> Option<(&Column, Option<&Requirement>)> {
    let contents = folder_contents(cx)?;
    if let Focus::Row(row) = current_focus(cx) {
        let column = contents.columns.get(cx.answers.certificates.column)?;
        return Some((column, CHECKS.get(row).and_then(|check| column.cell(*check))));
    }
    if let Some(empty) = contents.columns.iter().find(|column| column.rows.is_empty()) {
        return Some((empty, None));
    }

    let cells =
        contents.columns.iter().flat_map(|column| column.rows.iter().map(move |row| (column, row)));
    // On a tie, take the first.
    let (column, worst) = cells.rev().max_by_key(|(_, row)| row.verdict)?;
    (worst.verdict != Verdict::Ok).then_some((column, Some(worst)))
}

/// Where the cluster's certificates come from.
///
/// # Errors
/// A sentence saying why the wizard cannot continue yet.
pub fn source(cx: &Context) -> Result<Source, String> {
    if let Some(offer) = cx.answers.certificates.on_nodes.accepted() {
        return Ok(Source::OnNodes(Box::new(offer.clone())));
    }
    match &cx.answers.certificates.folder {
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

/// Called when the page opens: reads the folder again if it or the members have changed. Without a
/// folder, looks on the nodes.
pub(crate) fn on_open(cx: &mut Context) -> Vec<Effect> {
    let request = folder_request(cx);
    if request.is_none() {
        clear_folder(cx);
        return on_nodes::start(cx, None);
    }

    let last_request = match &cx.answers.certificates.folder {
        Folder::Unset => None,
        Folder::Reading(previous) | Folder::Read(previous, _) | Folder::Failed(previous, _) => {
            Some(&**previous)
        }
    };
    let is_local = cx.answers.certificates.on_nodes.named.is_none();
    if is_local && request.as_ref() == last_request { Vec::new() } else { read(cx) }
}

/// Forgets the folder, and selects Continue, so that pressing Enter is enough.
pub(crate) fn clear_folder(cx: &mut Context) {
    cx.answers.certificates.form.set(0, "");
    cx.answers.certificates.folder = Folder::Unset;
    cx.answers.certificates.focus_index = focus_order(cx).len() - 1;
    cx.answers.certificates.form.focus = 1;
}

/// Reads the folder, if one is given.
pub(crate) fn read(cx: &mut Context) -> Vec<Effect> {
    cx.answers.certificates.on_nodes.turn_off();
    let Some(request) = folder_request(cx) else {
        cx.answers.certificates.folder = Folder::Unset;
        return Vec::new();
    };
    cx.answers.certificates.folder = Folder::Reading(Box::new(request.clone()));
    cx.answers.certificates.focus_index = 0;
    cx.answers.certificates.form.focus = 0;

    match NamedFolder::parse(cx, &request.folder) {
        Some(named) => on_nodes::start(cx, Some(named)),
        None => vec![Effect::Job(Job::ReadFolder(Box::new(request)))],
    }
}

pub(crate) fn folder_request(cx: &Context) -> Option<FolderRequest> {
    let folder = cx.answers.certificates.form.text(0).to_owned();
    if folder.is_empty() {
        return None;
    }

    let members = nodes::members(&cx.answers.nodes.form).unwrap_or_default();
    let needs = members.into_iter().map(|(name, address)| {
        let clock_ahead_s = match cx.answers.nodes.logins.get(&address) {
            Some(LoginResult::LoggedIn { facts: Some(facts), .. }) => facts.ahead_ms / 1000,
            _ => 0,
        };
        (Need::member(name, address.ip()), clock_ahead_s)
    });
    let cluster_dir = cx.answers.etcd.folder().to_owned();
    Some(FolderRequest { folder, cluster_dir, needs: needs.collect() })
}

/// Takes the result of reading a folder, unless a newer request has replaced it. If this computer
/// has no certificates there, the user may mean a folder on the nodes.
pub(crate) fn on_folder_read(
    cx: &mut Context,
    request: FolderRequest,
    result: Result<FolderContents, JobError>,
) -> Vec<Effect> {
    let state = &mut cx.answers.certificates;
    if !matches!(&state.folder, Folder::Reading(pending) if **pending == request) {
        return Vec::new();
    }

    let named = NamedFolder { node: None, path: request.folder.clone() };
    let has_any = result.as_ref().is_ok_and(|contents| contents.counts.leaves > 0);
    match result {
        Ok(contents) => {
            state.folder = Folder::Read(Box::new(request), Box::new(contents));
            select_worst_failure(cx);
        }
        // Most likely the path is wrong, so its field stays selected.
        Err(error) => state.folder = Folder::Failed(Box::new(request), error),
    }

    if has_any { Vec::new() } else { on_nodes::start(cx, Some(named)) }
}

/// Selects Continue if nothing has failed.
fn select_worst_failure(cx: &mut Context) {
    let (column, focus_index) = match worst_failure(cx) {
        // The folder's field comes before the table's rows.
        Some((column, row)) => (column, row + 1),
        None => (0, focus_order(cx).len().saturating_sub(1)),
    };

    let state = &mut cx.answers.certificates;
    state.column = column;
    state.focus_index = focus_index;
    state.form.focus = 1;
}

/// The column and row of the explained cell, if it is a failure or its certificate is missing.
fn worst_failure(cx: &Context) -> Option<(usize, usize)> {
    let (column, cell) = explained_cell(cx)?;
    if cell.is_some_and(|cell| cell.verdict != Verdict::Wrong) {
        return None;
    }
    let row = cell.and_then(|cell| CHECKS.iter().position(|check| *check == cell.check));
    Some((column_of(cx, &column.member)?, row.unwrap_or_default()))
}

pub(crate) fn column_of(cx: &Context, member: &MemberName) -> Option<usize> {
    folder_contents(cx)?.columns.iter().position(|column| column.member == *member)
}

/// Reports where the signing requests were saved, or why they were not.
pub(crate) fn on_csrs_written(cx: &mut Context, result: Result<PathBuf, JobError>) {
    cx.notice = Some(match result {
        Ok(folder) => {
            format!("Saved in {}. Leave the keys there; quorate finds them.", folder.display())
        }
        Err(error) => format!("Cannot write the requests: {error}."),
    });
}
