//! `quorate members`: prints the member table.

use std::io::{self, Write};

use color_eyre::eyre::{Result, bail};

use crate::{
    cli::{
        args::{GlobalArgs, Target},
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

pub(crate) fn members(global: &GlobalArgs, target: &Target) -> Result<Exit> {
    let loaded = opened(global, target)?;
    let config = planned(&loaded, Intent::Members)?;
    let manner = Manner { verbosity: Verbosity::Quiet, ..global.manner() };
    let mut reporter = Reporter::new(io::sink(), manner);
    let ended = run_engine(global, &loaded, config, false, &mut reporter)?;
    let responder = reporter.state().nodes.iter().find_map(|node| node.member.as_ref());
    let mut out = io::stdout();
    match responder {
        Some(member) if global.json => {
            serde_json::to_writer_pretty(&mut out, &member.knows)?;
            writeln!(out)?;
        }
        Some(member) => {
            let table = member_table(&member.knows, member.version.knows_learners());
            writeln!(out, "{table}")?;
        }
        None => {}
    }
    if ended != Ended::Well {
        let findings = reporter.state().findings.iter();
        let lines: Vec<_> = findings.flat_map(|finding| told(finding, Paint(false))).collect();
        bail!("{}\n{}", summary::checked(reporter.state(), ended), lines.join("\n"));
    }
    Ok(Exit::Success)
}
