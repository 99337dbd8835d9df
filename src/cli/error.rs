//! User errors and their exit codes.

use std::path::Path;

use color_eyre::eyre::Report;

use crate::{cli::exit::Exit, cluster::file::FileError, runtime::practice::Error as MachinesError};

/// A user error and its exit code.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
struct CliError {
    message: String,
    exit: Exit,
    /// The line of the cluster file that has the problem, from 1.
    line: Option<usize>,
}

/// Returns the exit code of the first user error in the chain, or [`Exit::Incomplete`].
#[must_use]
pub fn exit_code_for(error: &Report) -> Exit {
    let exit = |error: &(dyn std::error::Error + 'static)| {
        let practice_error = error.downcast_ref().filter(|error: &&MachinesError| error.is_usage());
        let user_exit = error.downcast_ref::<CliError>().map(|user_exit| user_exit.exit);
        user_exit.or(practice_error.map(|_| Exit::Usage))
    };
    error.chain().find_map(exit).unwrap_or(Exit::Incomplete)
}

/// An error in the command line or the cluster file (exit code 2).
pub(super) fn usage_error(message: impl Into<String>) -> Report {
    CliError { message: message.into(), exit: Exit::Usage, line: None }.into()
}

/// A problem in the cluster file at `path` (exit code 2).
pub(super) fn file_error(path: &Path, error: &FileError) -> Report {
    let message = format!("{}, {error}", path.display());
    CliError { message, exit: Exit::Usage, line: error.line }.into()
}

/// The line that a [`file_error`] in the chain names.
pub(super) fn file_line(error: &Report) -> Option<usize> {
    error.chain().find_map(|error| error.downcast_ref::<CliError>()?.line)
}

/// An error that stops a command before its first change (exit code 3).
pub(super) fn refusal_error(message: impl Into<String>) -> Report {
    CliError { message: message.into(), exit: Exit::Refused, line: None }.into()
}
