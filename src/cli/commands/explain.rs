//! `quorate explain`: what a finding means, and how to fix it.

use std::io::Write;

use clap::Args;
use color_eyre::eyre::Result;

use crate::{app::Exit, cli::error::usage_error, cli::stream, logic::findings};

#[derive(Debug, Args)]
pub(crate) struct ExplainArgs {
    /// The name shown with the problem; without it, lists all names
    pub finding: Option<String>,
}

pub(crate) fn explain(args: &ExplainArgs) -> Result<Exit> {
    let mut out = stream::stdout();
    let Some(id) = args.finding.as_deref() else {
        for id in findings::ids() {
            writeln!(out, "{id}")?;
        }
        return Ok(Exit::Success);
    };

    let Some(entry) = findings::explain(id) else {
        let hint = match findings::nearest(id) {
            Some(near) => format!("did you mean {near}?"),
            None => "`quorate explain` lists them all".to_owned(),
        };
        return Err(usage_error(format!("no finding named {id:?}; {hint}")));
    };

    writeln!(out, "{}\n", entry.id)?;
    writeln!(out, "Problem  {}", entry.headline)?;
    writeln!(out, "Cause    {}", entry.cause)?;
    writeln!(out, "Effect   {}", entry.means)?;
    let label = if findings::is_fault(id, entry.severity) { "To fix" } else { "Advice" };
    writeln!(out, "{label}   {}", entry.remedy)?;
    Ok(Exit::Success)
}
