//! `quorate explain`: what a finding means, and how to fix it.

use std::io::{self, Write};

use color_eyre::eyre::Result;

use crate::{cli::wrong, exit::Exit, findings};

pub(crate) fn explain(finding: Option<&str>) -> Result<Exit> {
    let mut out = io::stdout();
    let Some(id) = finding else {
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
        return Err(wrong(format!("no finding named {id:?}{near}")));
    };
    writeln!(out, "{}\n", known.id)?;
    writeln!(out, "Problem  {}", known.says)?;
    writeln!(out, "Cause    {}", known.cause)?;
    writeln!(out, "Effect   {}", known.means)?;
    writeln!(out, "To fix   {}", known.remedy)?;
    Ok(Exit::Success)
}
