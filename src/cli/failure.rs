//! The reason for a failure under `--json`: the field `error` of the last value on standard output.
//!
//! Scripts depend on it: add fields, and never rename one.

use std::io::Write;

use color_eyre::eyre::{Report, Result, WrapErr};
use serde::Serialize;
use serde_json::json;

use super::{
    error::{self, Cause},
    stream,
};
use crate::{
    app::Exit,
    cluster::url_login,
    logic::{
        findings::{Diagnosis, Finding, FindingSummary},
        record::{Record, RunOutcome},
        run_view::{RunView, verdict::RunVerdict},
    },
    ui::plain::summary,
};

#[derive(Debug, Serialize)]
pub(super) struct Failure {
    kind: Cause,
    exit: u8,
    text: String,
    findings: Vec<FindingSummary>,
}

impl Failure {
    pub(super) fn new(kind: Cause, exit: Exit, text: &str) -> Self {
        Self { kind, exit: exit.code(), text: text.to_owned(), findings: Vec::new() }
    }

    pub(super) fn with_findings(self, findings: impl IntoIterator<Item = Finding>) -> Self {
        Self { findings: findings.into_iter().map(FindingSummary::from).collect(), ..self }
    }

    fn of_error(report: &Report) -> Self {
        let findings = error::findings_of(report).iter().map(Diagnosis::finding);
        Self::new(error::cause_of(report), error::exit_code_for(report), &format!("{report:#}"))
            .with_findings(findings)
    }

    /// `None` if the run has done its work, even with warnings.
    fn of_run(run: &RunView, ended: RunOutcome) -> Option<Self> {
        let kind = match ended {
            RunOutcome::Succeeded | RunOutcome::WithWarnings => return None,
            RunOutcome::Refused => Cause::Refused,
            RunOutcome::Incomplete => Cause::Incomplete,
            RunOutcome::Stopped => Cause::Stopped,
        };
        let text = summary::describe(run, RunVerdict::new(run, ended));
        Some(Self::new(kind, ended.into(), &text).with_findings(run.findings.iter().cloned()))
    }

    /// Prints the failure of a command that has no other output. The line is also a record, so it
    /// suits both a reader of events and a reader of one value.
    pub(super) fn print(self) {
        // The exit code and standard error still report the failure.
        let _ = print_line(&json!({ "ms": 0, "event": { "is": "failed" } }), Some(self));
    }
}

/// Prints the error of any command, unless the command's JSON already has it.
pub(super) fn print_error(report: &Report) {
    if !error::is_in_json(report) {
        Failure::of_error(report).print();
    }
}

/// Prints a run's last record, with the reason if the run has failed. Returns the run's `result`.
pub(super) fn end_run(
    last: &Record,
    run: &RunView,
    result: Result<RunOutcome>,
) -> Result<RunOutcome> {
    let failure = match &result {
        Ok(ended) => Failure::of_run(run, *ended),
        Err(report) => Some(Failure::of_error(report)),
    };
    let printed = print_line(last, failure).wrap_err("failed to write to standard output");
    let ended = result.map_err(|report| error::already_in_json(&report))?;
    printed.map(|()| ended)
}

fn print_line(record: &impl Serialize, error: Option<Failure>) -> Result<()> {
    #[derive(Serialize)]
    struct Line<T> {
        #[serde(flatten)]
        record: T,
        #[serde(skip_serializing_if = "Option::is_none")]
        error: Option<Failure>,
    }

    let line = serde_json::to_string(&Line { record, error })?;
    let mut out = stream::stdout();
    writeln!(out, "{}", url_login::hide(&line))?;
    Ok(out.flush()?)
}
