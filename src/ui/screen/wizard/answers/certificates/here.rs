//! The look for certificates in the folder in which quorate was started.

use super::{Folder, Origin, View, count_problems, on_nodes, request_for};
use crate::{
    app::certificates::sorting::{FolderContents, FolderRequest},
    pki::{Check, Requirement, Verdict},
    ui::screen::{
        frame::{Context, Destination},
        kit::Field,
        wizard::{Answers, Effect, WizardJob},
    },
};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Look {
    #[default]
    NotBegun,
    Running(Box<FolderRequest>),
    /// The contents are `None` if the folder has no member's certificate, or cannot be read.
    Done(Box<FolderRequest>, Option<Box<FolderContents>>),
}

impl Look {
    pub(crate) fn is_running(&self) -> bool {
        matches!(self, Self::Running(_))
    }

    /// The folder's certificates, whether they fit or not.
    pub(crate) fn contents(&self) -> Option<&FolderContents> {
        if let Self::Done(_, contents) = self { contents.as_deref() } else { None }
    }

    /// Whether every member can use the files where they are, so that nothing has to be copied.
    pub(crate) fn fits(&self) -> bool {
        self.contents()
            .is_some_and(|contents| contents.in_place.is_some() && count_problems(contents).0 == 0)
    }

    /// Whether a certificate is wrong, or none names a member. A key or a CA that seems to be
    /// missing may only be encrypted, or in a subfolder, which this look leaves alone.
    pub(crate) fn is_faulty(&self) -> bool {
        let is_fault = |cell: &Requirement| {
            cell.verdict == Verdict::Wrong && !matches!(cell.check, Check::Chain | Check::Key)
        };
        let mut columns = self.contents().into_iter().flat_map(|contents| &contents.columns);
        columns.any(|column| column.rows.is_empty() || column.rows.iter().any(is_fault))
    }

    /// Whether the checks are worth showing unasked.
    pub(crate) fn has_verdict(&self) -> bool {
        self.fits() || self.is_faulty()
    }

    fn request(&self) -> Option<&FolderRequest> {
        match self {
            Self::NotBegun => None,
            Self::Running(request) | Self::Done(request, _) => Some(request),
        }
    }
}

/// Looks again, unless the last look was for the same members.
pub(super) fn refresh(cx: &Context, answers: &mut Answers) -> Vec<Effect> {
    let Some(folder) = cx.computer.current_dir.as_ref().and_then(|path| path.to_str()) else {
        return Vec::new();
    };
    let request = Box::new(request_for(answers, folder));
    let state = &mut answers.certificates;
    if state.here.request() == Some(&request) {
        return Vec::new();
    }

    // The user has agreed to these files for other members.
    if state.origin == Some(Origin::Here) {
        state.origin = None;
        state.folder = Folder::Unset;
    }
    state.here = Look::Running(request.clone());
    vec![Effect::Job(WizardJob::ReadCurrentFolder(request))]
}

/// Takes the result of a look, unless a newer one has replaced it.
pub(crate) fn on_read(
    cx: &Context,
    answers: &mut Answers,
    request: Box<FolderRequest>,
    contents: Option<Box<FolderContents>>,
) -> Vec<Effect> {
    let state = &mut answers.certificates;
    if state.here != Look::Running(request.clone()) {
        return Vec::new();
    }
    if contents.is_some() && state.folder_field.is_empty() {
        state.folder_field = Field::suggested(&request.folder).path();
    }
    state.here = Look::Done(request, contents);

    if !state.here.has_verdict() {
        if state.view == View::Here {
            state.view = state.first_view();
        }
    } else if state.view == View::Origins && state.origin.is_none() {
        state.view = View::Here;
    }

    on_nodes::continue_if_none(cx, answers)
}

/// Looks again, after the user has replaced files.
pub(crate) fn repeat(cx: &Context, answers: &mut Answers) -> Vec<Effect> {
    answers.certificates.here = Look::NotBegun;
    refresh(cx, answers)
}

/// Continues with the folder's files, unless they are being checked again.
pub(crate) fn accept(answers: &mut Answers) -> Vec<Effect> {
    let state = &mut answers.certificates;
    let Look::Done(request, Some(contents)) = &state.here else { return Vec::new() };
    state.folder = Folder::Read(request.clone(), contents.clone());
    state.folder_field.set(&request.folder);
    state.origin = Some(Origin::Here);
    state.on_nodes.is_accepted = false;
    vec![Effect::Open(Destination::Next)]
}
