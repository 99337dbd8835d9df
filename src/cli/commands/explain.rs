//! `quorate explain`: what a finding means, and how to fix it.

use std::io::{self, Write};

use clap::Args;
use color_eyre::eyre::Result;

use crate::{app::Exit, cli::error::usage_error, logic::findings};

#[derive(Debug, Args)]
pub(crate) struct ExplainArgs {
    /// The name shown with the problem; without it, lists all names
    pub finding: Option<String>,
}

pub(crate) fn explain(args: &ExplainArgs) -> Result<Exit> {
    let mut out = io::stdout();
    let Some(id) = args.finding.as_deref() else {
        for id in findings::ids() {
            writeln!(out, "{id}")?;
        }
        return Ok(Exit::Success);
    };
    let Some(known) = findings::explain(id) else {
        let near = findings::nearest(id);
        let near = near.map_or_else(
            || "; `quorate explain` lists them all".to_owned(),
            |near| format!("; did you mean {near}?"),
        );
        return Err(usage_error(format!("no finding named {id:?}{near}")));
    };
    writeln!(out, "{}\n", known.id)?;
    writeln!(out, "Problem  {}", known.says)?;
    writeln!(out, "Cause    {}", known.cause)?;
    writeln!(out, "Effect   {}", known.means)?;
    writeln!(out, "To fix   {}", known.remedy)?;
    Ok(Exit::Success)
}
