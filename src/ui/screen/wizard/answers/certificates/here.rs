//! The look for certificates in the folder in which quorate was started.

use super::{Folder, Origin, View, count_problems, on_nodes, request_for};
use crate::{
    app::certificates::sorting::{FolderContents, FolderRequest},
    ui::screen::{
        frame::{Context, Destination, PageId},
        kit::Field,
        wizard::{Answers, Effect, WizardJob, answers::etcd::purpose},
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

    if !state.here.fits() {
        if state.view == View::Here {
            state.view = state.first_view();
        }
    } else if state.view == View::Origins && state.origin.is_none() {
        state.view = View::Here;
    }

    let has_lab_files =
        state.here.fits() && state.here.contents().is_some_and(FolderContents::has_lab_names);
    if has_lab_files && cx.page == PageId::CERTIFICATES {
        purpose::propose_lab(&mut answers.etcd);
    }
    on_nodes::continue_if_none(cx, answers)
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
