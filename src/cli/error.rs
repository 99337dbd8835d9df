//! The message and the exit code of a command that has failed.

use color_eyre::eyre::Report;

use crate::{
    app::{self, Exit},
    logic::findings::Diagnosis,
    runtime::practice,
    ui::plain::lines::{Paint, format_finding},
};

/// An error with its exit code, which the command line has found or worded itself.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
struct CliError {
    message: String,
    exit: Exit,
}

/// Returns the exit code of the first error in the chain that has one, or [`Exit::Incomplete`].
pub fn exit_code_for(error: &Report) -> Exit {
    let exit = |error: &(dyn std::error::Error + 'static)| {
        let is_usage = error.downcast_ref().is_some_and(practice::Error::is_usage);
        let of_cli = error.downcast_ref::<CliError>().map(|error| error.exit);
        of_cli
            .or_else(|| error.downcast_ref().map(app::Error::exit))
            .or(is_usage.then_some(Exit::Usage))
    };
    error.chain().find_map(exit).unwrap_or(Exit::Incomplete)
}

/// A mistake in the command line (exit code 2).
pub(super) fn usage_error(message: impl Into<String>) -> Report {
    CliError { message: message.into(), exit: Exit::Usage }.into()
}

/// Adds an error's findings to its message, if it has any.
pub(super) fn with_findings(report: Report) -> Report {
    let Some(error @ app::Error::Findings { findings, .. }) = report.downcast_ref() else {
        return report;
    };
    let message = format!("{error}\n{}", finding_lines(findings).join("\n"));
    CliError { message, exit: error.exit() }.into()
}

/// The findings in full, without color.
pub(super) fn finding_lines(findings: &[Diagnosis]) -> Vec<String> {
    findings.iter().flat_map(|found| format_finding(&found.finding(), Paint(false))).collect()
}
