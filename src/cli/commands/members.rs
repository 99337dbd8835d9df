//! `quorate members`: prints the member table.

use std::io::{self, Write};

use color_eyre::eyre::{Result, bail};

use crate::{
    cli::{
        args::{How, Target},
        support::launch::{opened, planned, run_engine},
    },
    event::{Ended, Intent, table::member_table},
    exit::Exit,
    plain::{
        Manner, Reporter, Verbosity,
        lines::{Paint, told},
        summary,
    },
};

pub(crate) fn members(how: &How, target: &Target) -> Result<Exit> {
    let found = opened(how, target)?;
    let config = planned(&found, Intent::Members)?;
    let manner = Manner { verbosity: Verbosity::Quiet, ..how.manner() };
    let mut reporter = Reporter::new(io::sink(), manner);
    let ended = run_engine(how, &found, config, false, &mut reporter)?;
    let asked = reporter.state().nodes.iter().find_map(|node| node.member.as_ref());
    let mut out = io::stdout();
    match asked {
        Some(seen) if how.json => {
            serde_json::to_writer_pretty(&mut out, &seen.knows)?;
            writeln!(out)?;
        }
        Some(seen) => {
            let table = member_table(&seen.knows, seen.version.knows_learners());
            writeln!(out, "{table}")?;
        }
        None => {}
    }
    if ended != Ended::Well {
        let findings = reporter.state().findings.iter();
        let told: Vec<_> = findings.flat_map(|finding| told(finding, Paint(false))).collect();
        bail!("{}\n{}", summary::checked(reporter.state(), ended), told.join("\n"));
    }
    Ok(Exit::Success)
}
