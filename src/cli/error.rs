//! The message and the exit code of a command that has failed.

use std::slice;

use color_eyre::eyre::Report;
use serde::Serialize;

use super::{
    hint::{self, Hint},
    output::for_stderr,
    parse::typed_words,
};
use crate::{
    app::{
        self, Exit,
        cluster_file::{CLUSTER_FILE, ClusterFileError},
        cluster_list,
    },
    logic::findings::Diagnosis,
    runtime::{import::ImportError, practice},
    ui::plain::lines::{Paint, format_finding},
};

/// An error with its exit code, which the command line has found or worded itself.
#[derive(Debug, thiserror::Error)]
#[error("{message}")]
struct CliError {
    message: String,
    exit: Exit,
    cause: Cause,
    /// The command's own JSON has the reason, and no other value may follow it.
    is_in_json: bool,
}

impl CliError {
    fn new(message: impl Into<String>, exit: Exit, cause: Cause) -> Self {
        Self { message: message.into(), exit, cause, is_in_json: false }
    }
}

/// The kind of a failure, for programs. The names in JSON never change.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Cause {
    ClusterFile,
    MissingKey,
    NotConfirmed,
    // The others have only the meaning of their exit code.
    Usage,
    Refused,
    Incomplete,
    Stopped,
}

pub(super) fn cause_of(report: &Report) -> Cause {
    if let Some(error) = report.downcast_ref::<CliError>() {
        return error.cause;
    }
    match (report.downcast_ref(), exit_code_for(report)) {
        (Some(app::Error::ClusterFile(_)), _) => Cause::ClusterFile,
        (Some(app::Error::Key(_)), _) => Cause::MissingKey,
        (Some(app::Error::Confirmation(_)), _) => Cause::NotConfirmed,
        (_, Exit::Usage) => Cause::Usage,
        (_, Exit::Refused) => Cause::Refused,
        (_, Exit::Stopped) => Cause::Stopped,
        (_, Exit::Incomplete | Exit::NeedsAttention | Exit::Success) => Cause::Incomplete,
    }
}

pub(super) fn findings_of(report: &Report) -> &[Diagnosis] {
    match report.downcast_ref() {
        Some(app::Error::Findings { findings, .. }) => findings,
        Some(app::Error::Import(ImportError::NeedsRepair(repair))) => slice::from_ref(repair),
        _ => &[],
    }
}

/// Marks an error whose reason the command has printed in its own JSON.
pub(super) fn already_in_json(report: &Report) -> Report {
    let error = CliError::new(format!("{report:#}"), exit_code_for(report), cause_of(report));
    CliError { is_in_json: true, ..error }.into()
}

pub(super) fn is_in_json(report: &Report) -> bool {
    report.downcast_ref::<CliError>().is_some_and(|error| error.is_in_json)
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

/// The error as it is printed.
pub fn message_for(error: &Report) -> String {
    let repair = error.chain().find_map(|error| match error.downcast_ref() {
        Some(app::Error::Import(ImportError::NeedsRepair(repair))) => Some(&**repair),
        _ => None,
    });
    for_stderr(&format!("quorate: {error:#}"), repair)
}

/// A mistake in the command line (exit code 2).
pub(super) fn usage_error(message: impl Into<String>) -> Report {
    CliError::new(message, Exit::Usage, Cause::Usage).into()
}

/// Adds an error's findings to its message, if it has any.
pub(super) fn with_findings(report: Report) -> Report {
    let Some(error @ app::Error::Findings { findings, .. }) = report.downcast_ref() else {
        return report;
    };
    let message = format!("{error}\n{}", finding_lines(findings).join("\n"));
    CliError::new(message, error.exit(), cause_of(&report)).into()
}

/// Adds the right line, or the clusters to choose from, if the command has found no cluster.
pub(super) fn with_hint(report: Report) -> Report {
    let Some(app::Error::ClusterFile(error)) = report.downcast_ref() else { return report };
    let words = typed_words();
    let hint = || Hint::find(&words).map(|hint| hint.to_string());

    let message = match error {
        ClusterFileError::NoDefault => hint().or_else(|| {
            let lines = hint::for_each_cluster(&words)?;
            Some(format!("no ./{CLUSTER_FILE}; name one of your clusters:\n{lines}"))
        }),
        ClusterFileError::UnknownName(_) => hint().or_else(|| {
            let clusters = cluster_list::arguments().join(", ");
            (!clusters.is_empty()).then(|| format!("{error}\nYour clusters: {clusters}"))
        }),
        ClusterFileError::Missing(_) | ClusterFileError::Misnamed { .. } => hint(),
        ClusterFileError::NotAMember { .. } => hint().map(|hint| format!("{error}; {hint}")),
        _ => None,
    };
    message.map_or(report, |message| CliError::new(message, Exit::Usage, Cause::ClusterFile).into())
}

/// The findings in full, without color.
pub(super) fn finding_lines(findings: &[Diagnosis]) -> Vec<String> {
    let format = |found: &Diagnosis| {
        for_stderr(&format_finding(&found.finding(), Paint(false)).join("\n"), [found])
    };
    findings.iter().map(format).collect()
}
