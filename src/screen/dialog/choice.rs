//! The answers that a dialog can offer.

use crate::steps::training::faults::Mishap;

/// An answer in a dialog.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Choice {
    GoOn,
    /// Stop after the current change.
    Stop,
    /// Stop now, in the middle of a change.
    StopAtOnce,

    NotYet,

    TakeBack,
    /// Change the machines.
    Go,
    /// Accept the host key.
    Accept,
    /// Install the packages.
    Install,
    /// Choose another folder.
    Other,
    /// Rename the old file, with the date added.
    Aside,
    /// Write the file.
    Write,
    /// Stop members one by one, until there is no quorum.
    OneByOne,
    /// Cause this fault.
    Break(Mishap),
    /// Send what was typed.
    Give,
}

impl Choice {
    #[must_use]
    pub fn title(self) -> &'static str {
        match self {
            Self::GoOn => "Keep going",
            Self::Stop => "Stop after this change",
            Self::StopAtOnce => "Stop now",
            Self::NotYet => "Cancel",
            Self::TakeBack => "Undo it",
            Self::Go => "Change them",
            Self::Accept => "Accept this key",
            Self::Install => "Build them",
            Self::Other => "Choose another folder",
            Self::Aside => "Rename the old file, and save mine",
            Self::Write => "Write it and try again",
            Self::OneByOne => "Stop members one by one",
            Self::Break(fault) => fault.title(),
            Self::Give => "Continue",
        }
    }
}
