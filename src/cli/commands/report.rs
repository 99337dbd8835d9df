//! `quorate report`: writes the report about a lab, or verifies one.

use std::{
    io::{self, Write},
    path::{Path, PathBuf},
};

use clap::Args;
use color_eyre::eyre::Result;

use super::export::{Recording, anonymize_events, write_and_announce};
use crate::{
    app::{
        Exit,
        recordings::{self, check_output_path, find_log, lab_events},
    },
    cli::{args::GlobalArgs, error::usage_error},
    ui::export::{
        report::{self, Detail},
        start_event,
    },
};

#[derive(Debug, Args)]
pub(crate) struct ReportArgs {
    /// The lab's last run: "last", "demo" or a day (2026-11-22); or a file, for only its runs
    #[arg(default_value = "last")]
    pub log: String,
    /// Add every command that ran
    #[arg(long)]
    pub commands: bool,
    /// Write to this file instead of standard output
    #[arg(short, long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Replace the names and addresses of machines, people and the cluster
    #[arg(long)]
    pub anonymous: bool,
    /// Replace an existing file
    #[arg(long)]
    pub force: bool,
    /// Check a report's IDs, name and checksums
    #[arg(long, value_name = "FILE", conflicts_with_all = ["log", "commands", "out", "anonymous", "force"])]
    pub verify: Option<PathBuf>,
}

pub(crate) fn report(global: &GlobalArgs, args: &ReportArgs) -> Result<Exit> {
    if let Some(file) = &args.verify {
        let text = recordings::read_file(file)?;
        let demo = Recording::open(true, "demo")?.events;
        let demo = start_event(&demo).ok_or_else(|| usage_error("the demo has no run"))?;
        let verdict = report::verify::verify(&text, demo).map_err(|error| {
            usage_error(format!("failed to verify {}: {error}", file.display()))
        })?;
        io::stdout().write_all(verdict.to_string().as_bytes())?;
        return Ok(if verdict.has_passed() { Exit::Success } else { Exit::Incomplete });
    }
    if let Some(out) = &args.out {
        check_output_path(out, args.force)?;
    }
    let mut events = Recording::open(global.quiet, &args.log)?.events;
    if let Some(log) = find_log(&args.log).ok().filter(|log| *log != Path::new(&args.log)) {
        events = lab_events(&log);
    }
    if args.anonymous {
        events = anonymize_events(&events, &mut [])?;
    }
    let text =
        report::markdown(&events, if args.commands { Detail::Commands } else { Detail::Summary });
    if let Some(out) = &args.out {
        return write_and_announce(global, out, text.as_bytes(), args.force);
    }
    io::stdout().write_all(text.as_bytes())?;
    Ok(Exit::Success)
}
