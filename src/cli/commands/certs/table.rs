//! The table of certificate checks that `certs inspect` and `certs sort` print.

use std::io::{self, Write};

use crate::{
    pki::{Requirement, Verdict},
    ui::plain::lines::Paint,
};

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
