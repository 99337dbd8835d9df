//! The table of certificate checks that `certs inspect` and `certs sort` print.

use std::io::{self, Write};

use color_eyre::eyre::{Result, bail};

use crate::{
    app::Exit,
    cli::{args::GlobalArgs, stream},
    pki::{Requirement, Verdict},
    ui::plain::lines::Paint,
};

/// Prints the `table` of a command that fails for this `reason`. With `--json`, standard output has
/// only the failure, so the table becomes a part of the reason.
pub(super) fn fail_with(global: &GlobalArgs, table: &[u8], reason: &str) -> Result<Exit> {
    if global.json {
        bail!("{reason}\n{}", String::from_utf8_lossy(table).trim_end());
    }
    stream::stdout().write_all(table)?;
    bail!("{reason}")
}

/// Prints one member's checks, with an explanation and remedy for each problem.
pub(super) fn print_checks(
    out: &mut dyn Write,
    paint: Paint,
    rows: &[Requirement],
) -> io::Result<()> {
    for row in rows {
        let sign = match row.verdict {
            Verdict::Ok => paint.green("✓"),
            Verdict::Warning => paint.warning("!"),
            Verdict::Wrong => paint.red("✗"),
        };
        writeln!(out, "  {sign} {:30} {}", row.check.title(), row.brief)?;
        if row.verdict != Verdict::Ok {
            let remedy = row.remedy.iter().map(|text| format!("\n      {text}"));
            let remedy = remedy.collect::<String>();
            writeln!(out, "      {}{remedy}", row.message)?;
        }
    }
    Ok(())
}
