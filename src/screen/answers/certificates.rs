//! Page 4: reads a folder of certificates, sorts the files by content, and checks each certificate
//! against every requirement. Without a folder, quorate creates the certificates.

use std::{collections::BTreeMap, path::PathBuf};

use super::nodes::{self, Tried};
use crate::{
    cluster::{MemberName, TlsPaths},
    pki::{
        Check, Need, Requirement, Verdict,
        sort::{Column, Counts},
    },
    screen::{
        Context, Effect,
        input::form::{Field, Form},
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

/// A request to read a folder.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wanted {
    /// The path as typed.
    pub folder: String,
    /// The cluster file's folder, which also has the signing requests and their keys.
    pub beside: String,
    /// What each member needs, and how many seconds its clock is ahead.
    pub needs: Vec<(Need, i64)>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FolderContents {
    pub counts: Counts,
    /// One column per member.
    pub columns: Vec<Column>,
    /// Keys found where quorate created the signing requests.
    pub requested: Vec<PathBuf>,
    /// Files that are unusable or need attention, each with the reason as a clause.
    pub troubles: Vec<(String, String)>,
    /// The files' current paths, if the cluster can use them as they are.
    pub in_place: Option<TlsPaths>,
    /// Their paths relative to the cluster file, once they are saved next to it.
    pub beside: TlsPaths,
}

/// The progress of reading the folder.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Folder {
    /// No folder given: quorate creates the certificates.
    #[default]
    Unnamed,
    Reading(Box<Wanted>),
    Read(Box<Wanted>, Box<FolderContents>),
    /// Reading failed; the text says why.
    Unread(Box<Wanted>, String),
}

/// Where the cluster's certificates come from.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// quorate creates a CA and one certificate for all members.
    Made,
    /// The files are used where they are.
    InPlace(TlsPaths),
    /// The files are saved next to the cluster file, in the format etcd reads.
    Written(TlsPaths),
}

/// The choices below the table.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Choice {
    /// Write keys, signing requests, and an email to the CA team.
    Request,
    /// Read the folder again.
    Again,
    /// Enter another folder.
    Other,
    /// Create new certificates, whatever the folder contains.
    Make,
}

/// The selected item.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum At {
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
    /// Index of the selected item in [`places`].
    pub place: usize,
    /// Index of the selected member.
    pub column: usize,
}

impl Default for State {
    fn default() -> Self {
        Self {
            form: Form::new(1, vec![Field::path("Folder", "")]),
            folder: Folder::default(),
            place: 0,
            column: 0,
        }
    }
}

/// Everything that can be selected, from top to bottom.
#[must_use]
pub fn places(cx: &Context) -> Vec<At> {
    let mut items = vec![At::Folder];
    if let Folder::Read(..) = &cx.certificates.folder {
        items.extend((0..CHECKS.len()).map(At::Row));
    }
    let choices: &[Choice] = match &cx.certificates.folder {
        Folder::Read(..) => &[Choice::Request, Choice::Again, Choice::Other, Choice::Make],
        Folder::Unread(..) => &[Choice::Again, Choice::Other, Choice::Make],
        // A network folder can be slow, so offer a way out while it is being read.
        Folder::Reading(_) => &[Choice::Other, Choice::Make],
        Folder::Unnamed => &[Choice::Request],
    };
    items.extend(choices.iter().copied().map(At::Choice));
    items.push(At::Button);
    items
}

/// The selected item.
#[must_use]
pub fn at(cx: &Context) -> At {
    places(cx).get(cx.certificates.place).copied().unwrap_or(At::Button)
}

/// The folder's contents, once it has been read.
#[must_use]
pub fn looked(cx: &Context) -> Option<&FolderContents> {
    match &cx.certificates.folder {
        Folder::Read(_, contents) => Some(contents),
        _ => None,
    }
}

/// The number of failed cells and of warnings. A member without a certificate fails every check.
#[must_use]
pub fn count(contents: &FolderContents) -> (usize, usize) {
    let cells = |column: &Column, verdict| {
        let matching = column.rows.iter().filter(|row| row.verdict == verdict).count();
        let missing = column.rows.is_empty() && verdict == Verdict::Wrong;
        if missing { CHECKS.len() } else { matching }
    };
    let total = |verdict| contents.columns.iter().map(|column| cells(column, verdict)).sum();
    (total(Verdict::Wrong), total(Verdict::Look))
}

/// The cell explained on the page: the selected one, or else the worst.
#[must_use]
pub fn spoken(cx: &Context) -> Option<(&Column, Option<&Requirement>)> {
    let contents = looked(cx)?;
    if let At::Row(row) = at(cx) {
        let column = contents.columns.get(cx.certificates.column)?;
        return Some((column, CHECKS.get(row).and_then(|check| column.cell(*check))));
    }
    let empty = contents.columns.iter().find(|column| column.rows.is_empty());
    let worst =
        contents.columns.iter().flat_map(|column| column.rows.iter().map(move |r| (column, r)));
    // On a tie, take the first.
    let worst =
        worst.rev().max_by_key(|(_, row)| row.verdict).filter(|(_, r)| r.verdict != Verdict::Ok);
    empty.map(|column| (column, None)).or(worst.map(|(column, row)| (column, Some(row))))
}

/// The cell's result, as a clause that names its member.
#[must_use]
pub fn told(column: &Column, cell: &Requirement) -> String {
    if cell.says.starts_with(column.member.as_str()) {
        cell.says.clone()
    } else {
        format!("{}: {}", column.member, cell.says)
    }
}

/// Where the cluster's certificates come from.
///
/// # Errors
/// A sentence saying why the wizard cannot continue yet.
pub fn source(cx: &Context) -> Result<Source, String> {
    match &cx.certificates.folder {
        Folder::Unnamed => Ok(Source::Made),
        Folder::Reading(_) => Err("The folder is being read.".to_owned()),
        Folder::Unread(_, message) => Err(message.clone()),
        Folder::Read(_, contents) => match count(contents) {
            (0, _) => Ok(contents
                .in_place
                .clone()
                .map_or_else(|| Source::Written(contents.beside.clone()), Source::InPlace)),
            (failures, _) => {
                Err(format!("{failures} ✗ to fix first. The cluster would not run like this."))
            }
        },
    }
}

/// The paths as written in the cluster file; bare names are files next to it.
#[must_use]
pub fn paths(source: &Source) -> TlsPaths {
    match source {
        Source::InPlace(paths) | Source::Written(paths) => paths.clone(),
        Source::Made => TlsPaths {
            ca: "ca.pem".into(),
            cert: "kubernetes.pem".into(),
            key: "kubernetes-key.pem".into(),
        },
    }
}

/// Called when the page opens: reads the folder again if it or the members have changed.
pub(crate) fn opened(cx: &mut Context) -> Vec<Effect> {
    let request = wanted(cx);
    if request.is_none() {
        // Select Continue, so that pressing Enter is enough.
        (cx.certificates.place, cx.certificates.form.at) = (places(cx).len() - 1, 1);
    }
    let last_request = match &cx.certificates.folder {
        Folder::Unnamed => None,
        Folder::Reading(previous) | Folder::Read(previous, _) | Folder::Unread(previous, _) => {
            Some(&**previous)
        }
    };
    if request.as_ref() == last_request { Vec::new() } else { read(cx) }
}

/// Reads the folder, if one is given.
pub(crate) fn read(cx: &mut Context) -> Vec<Effect> {
    let Some(request) = wanted(cx) else {
        cx.certificates.folder = Folder::Unnamed;
        return Vec::new();
    };
    cx.certificates.folder = Folder::Reading(Box::new(request.clone()));
    (cx.certificates.place, cx.certificates.form.at) = (0, 0);
    vec![Effect::Sort(Box::new(request))]
}

pub(crate) fn wanted(cx: &Context) -> Option<Wanted> {
    let folder = cx.certificates.form.text(0).to_owned();
    let members = nodes::members(&cx.nodes.form).unwrap_or_default();
    let clock_offsets: BTreeMap<_, _> = cx
        .nodes
        .tried
        .iter()
        .filter_map(|(address, login)| match login {
            Tried::In { facts: Some(facts), .. } => Some((*address, facts.ahead_ms / 1000)),
            _ => None,
        })
        .collect();
    let needs = members.into_iter().map(|(name, address)| {
        (Need::member(name, address.ip()), clock_offsets.get(&address).copied().unwrap_or_default())
    });
    let cluster_dir = cx.etcd.folder().to_owned();
    (!folder.is_empty()).then(|| Wanted { folder, beside: cluster_dir, needs: needs.collect() })
}

/// Takes the result of reading a folder, unless a newer request has replaced it.
pub(crate) fn sorted(cx: &mut Context, request: Wanted, result: Result<FolderContents, String>) {
    let state = &mut cx.certificates;
    if !matches!(&state.folder, Folder::Reading(pending) if **pending == request) {
        return;
    }
    let request = Box::new(request);
    match result {
        Ok(contents) => state.folder = Folder::Read(request, Box::new(contents)),
        Err(message) => {
            // Most likely the path is wrong, so its field stays selected.
            state.folder = Folder::Unread(request, message);
            return;
        }
    }
    // Select the worst failure, or Continue if there is none.
    let worst = spoken(cx).and_then(|(column, cell)| {
        let row = CHECKS.iter().position(|check| cell.is_some_and(|cell| cell.check == *check));
        cell.is_none_or(|cell| cell.verdict == Verdict::Wrong)
            .then(|| (column.member.clone(), row.unwrap_or_default()))
    });
    let last = places(cx).len().saturating_sub(1);
    let position = worst.and_then(|(member, row)| Some((place_of(cx, &member)?, row)));
    let state = &mut cx.certificates;
    (state.column, state.place) = position.map_or((0, last), |(column, row)| (column, row + 1));
    state.form.at = 1;
}

pub(crate) fn place_of(cx: &Context, member: &MemberName) -> Option<usize> {
    looked(cx)?.columns.iter().position(|column| column.member == *member)
}

/// Says where the signing requests were saved, or why they were not.
pub(crate) fn requested(cx: &mut Context, result: Result<PathBuf, String>) {
    cx.said = Some(match result {
        Ok(folder) => {
            format!("Saved in {}. Leave the keys there; quorate finds them.", folder.display())
        }
        Err(message) => message,
    });
}
