//! The answers that a dialog can offer.

use crate::{logic::training::exercise::Exercise, ui::screen::lab::exercise::exam::ExamChoice};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Choice {
    KeepGoing,
    /// Stop after the current change.
    Stop,
    /// Stop now, in the middle of a change.
    StopNow,

    Cancel,

    Undo,
    StartRun,
    /// Leave required work to quorate.
    Skip,
    /// Accept the host key.
    Accept,
    /// Install the packages.
    Install,
    /// Choose another folder.
    OtherFolder,
    /// Rename the old file, with the date added.
    MoveAside,
    /// Write the file that a remedy proposes.
    Write,
    /// Fetch the certificates that are on the nodes.
    UseCertificates,
    CreateCa,
    Connect,
    Rehearse,
    Restore,
    /// Stop members one by one, until there is no quorum.
    StopOneByOne,
    InjectFault(&'static Exercise),
    /// Inject a fault without saying which.
    Surprise,
    Exam(ExamChoice),
    /// Take the pasted list with this index.
    List(usize),
    /// Submit the text input.
    Submit,
}

impl Choice {
    /// As many as fit into a dialog.
    pub(crate) const LISTS: &[Self] = &[
        Self::List(0),
        Self::List(1),
        Self::List(2),
        Self::List(3),
        Self::List(4),
        Self::List(5),
        Self::List(6),
    ];

    pub fn title(self) -> &'static str {
        match self {
            Self::KeepGoing => "Keep going",
            Self::Stop => "Stop after this change",
            Self::StopNow => "Stop now",
            Self::Cancel => "Cancel",
            Self::Undo => "Undo it",
            Self::StartRun => "Change them",
            Self::Skip => "Skip it",
            Self::Accept => "Accept this key",
            Self::Install => "Build them",
            Self::OtherFolder => "Choose another folder",
            Self::MoveAside => "Rename the old file, and save mine",
            Self::Write => "Write it and try again",
            Self::UseCertificates => "Use them",
            Self::Connect => "Connect it",
            Self::Rehearse => "Rehearse",
            Self::Restore => "Restore",
            Self::CreateCa => "Create it",
            Self::StopOneByOne => "Stop members one by one",
            Self::InjectFault(fault) => &fault.title,
            Self::Surprise => "Surprise me",
            Self::Exam(choice) => choice.title(),
            Self::List(_) => "This list",
            Self::Submit => "Continue",
        }
    }
}
