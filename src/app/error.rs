//! Why a request has failed, and the exit code for it.

use std::{error, io};

use super::{
    Exit, applications::ApplicationError, artifacts::ArtifactError, backups::BackupRequestError,
    certificates::CertificateError, cluster_file::ClusterFileError,
    confirmation::ConfirmationError, copied_folder::CopiedFolder, course::CourseRequestError,
    edits::EditError, keys::KeyError, launch::LaunchError, machines::MachinesError,
    plan::PlanError, recordings::RecordingError, releases::NoReleaseFolder, shell::ShellError,
};
use crate::{
    logic::findings::Diagnosis,
    runtime::{backup::BackupError, import::ImportError, practice},
};

pub(crate) type Result<T, E = Error> = std::result::Result<T, E>;

/// The message is a lower-case clause that includes its cause.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    #[error(transparent)]
    Application(#[from] ApplicationError),
    #[error(transparent)]
    Artifact(#[from] ArtifactError),
    #[error(transparent)]
    Backup(#[from] BackupRequestError),
    #[error(transparent)]
    Certificate(#[from] CertificateError),
    #[error(transparent)]
    ClusterFile(#[from] ClusterFileError),
    #[error(transparent)]
    Confirmation(#[from] ConfirmationError),
    #[error(transparent)]
    CopiedFolder(#[from] CopiedFolder),
    #[error(transparent)]
    Course(#[from] CourseRequestError),
    #[error(transparent)]
    Edit(#[from] EditError),
    #[error(transparent)]
    Key(#[from] KeyError),
    #[error(transparent)]
    Launch(#[from] LaunchError),
    #[error(transparent)]
    Machines(#[from] MachinesError),
    #[error(transparent)]
    Plan(#[from] PlanError),
    #[error(transparent)]
    Recording(#[from] RecordingError),
    #[error(transparent)]
    Release(#[from] NoReleaseFolder),
    #[error(transparent)]
    Shell(#[from] ShellError),
    #[error("failed to import the cluster: {0}")]
    Import(ImportError),
    /// The survey of the nodes rules out the request. A front end lists the findings below the message.
    #[error("{summary}")]
    Findings { summary: &'static str, findings: Vec<Diagnosis> },
    /// A lower layer has failed, and the request has nothing to add but what it was doing.
    #[error("{}{cause}", action.as_ref().map_or_else(String::new, |action| format!("failed to {action}: ")))]
    Failed { action: Option<String>, cause: Box<dyn error::Error + Send + Sync> },
}

impl Error {
    pub(crate) fn exit(&self) -> Exit {
        match self {
            Self::Application(error) => error.exit(),
            Self::Backup(error) => error.exit(),
            Self::Certificate(error) => error.exit(),
            Self::Course(error) => error.exit(),
            Self::Key(error) => error.exit,
            Self::Launch(error) => error.exit(),
            Self::ClusterFile(_)
            | Self::Import(ImportError::Login(_))
            | Self::Recording(_)
            | Self::Release(_)
            | Self::Shell(_) => Exit::Usage,
            Self::Artifact(_)
            | Self::Confirmation(_)
            | Self::CopiedFolder(_)
            | Self::Findings { .. }
            | Self::Import(_)
            | Self::Machines(_)
            | Self::Plan(_) => Exit::Refused,
            Self::Failed { cause, .. }
                if cause.downcast_ref().is_some_and(practice::Error::is_usage) =>
            {
                Exit::Usage
            }
            Self::Edit(_) | Self::Failed { .. } => Exit::Incomplete,
        }
    }

    /// The line of the cluster file that has the problem, from 1.
    pub(crate) fn file_line(&self) -> Option<usize> {
        match self {
            Self::ClusterFile(ClusterFileError::Invalid { error, .. }) => error.line,
            _ => None,
        }
    }

    pub(crate) fn other(cause: impl Into<Box<dyn error::Error + Send + Sync>>) -> Self {
        Self::Failed { action: None, cause: cause.into() }
    }
}

impl From<ImportError> for Error {
    fn from(error: ImportError) -> Self {
        Self::Import(error)
    }
}

impl From<io::Error> for Error {
    fn from(error: io::Error) -> Self {
        Self::other(error)
    }
}

impl From<BackupError> for Error {
    fn from(error: BackupError) -> Self {
        Self::other(error)
    }
}

impl From<practice::Error> for Error {
    fn from(error: practice::Error) -> Self {
        Self::other(error)
    }
}

/// Adds what was being done to the error of a lower layer.
pub(crate) trait FailedTo<T> {
    /// `action` completes "failed to …", as in `write cluster.toml`.
    fn failed_to(self, action: impl Into<String>) -> Result<T>;
}

impl<T, E: error::Error + Send + Sync + 'static> FailedTo<T> for Result<T, E> {
    fn failed_to(self, action: impl Into<String>) -> Result<T> {
        self.map_err(|cause| Error::Failed { action: Some(action.into()), cause: cause.into() })
    }
}
