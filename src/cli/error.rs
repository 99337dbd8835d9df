//! User errors and their exit codes.

use color_eyre::eyre::Report;

use crate::{exit::Exit, practice::Error as MachinesError};

/// A mistake of the person's, with the exit code that tells what it came to.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
struct Wrong {
    message: String,
    /// How the program ends.
    exit: Exit,
}

/// How the program ends after that.
#[must_use]
pub fn exit_of(error: &Report) -> Exit {
    let exit = |error: &(dyn std::error::Error + 'static)| {
        let machines = error.downcast_ref().filter(|error: &&MachinesError| error.is_usage());
        let wrong = error.downcast_ref::<Wrong>().map(|wrong| wrong.exit);
        wrong.or(machines.map(|_| Exit::Usage))
    };
    error.chain().find_map(exit).unwrap_or(Exit::Incomplete)
}

/// The command line or the cluster file is wrong; nothing was done.
pub(super) fn wrong(message: impl Into<String>) -> Report {
    Wrong { message: message.into(), exit: Exit::Usage }.into()
}

/// Refused, before anything was changed.
pub(super) fn refused(message: impl Into<String>) -> Report {
    Wrong { message: message.into(), exit: Exit::Refused }.into()
}
