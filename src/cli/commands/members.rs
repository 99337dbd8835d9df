//! `quorate members`: prints the member table.

use std::io::{self, Write};

use color_eyre::eyre::{Result, bail};

use crate::{
    app::{Exit, launch::run_config},
    cli::{
        args::{GlobalArgs, Target},
        keys::{self, Need},
        output::terminal_table,
        plain_run::{load_cluster, plain_connector, run_engine},
        stream,
    },
    logic::{
        record::{Intent, RunOutcome},
        run_view::verdict::RunVerdict,
    },
    ui::plain::{
        OutputOptions, Reporter, Verbosity,
        lines::{Paint, format_finding},
        summary,
    },
};

pub(crate) fn members(global: &GlobalArgs, target: &Target) -> Result<Exit> {
    let mut loaded = load_cluster(global, target)?;
    let connector = plain_connector(global, &loaded, false);
    keys::obtain(global, target, &mut loaded, &connector, Need::All)?;

    let config = run_config(&loaded, Intent::Members)?;
    let options = OutputOptions { verbosity: Verbosity::Quiet, ..global.output_options() };
    let mut reporter = Reporter::new(io::sink(), options);
    let ended = run_engine(global, &loaded, config, connector.into(), &mut reporter)?;

    let responder = reporter.state().nodes.iter().find_map(|node| node.member.as_ref());
    let mut out = stream::stdout();
    match responder {
        Some(member) if global.json => {
            serde_json::to_writer_pretty(&mut out, &member.members)?;
            writeln!(out)?;
        }
        Some(_) => writeln!(out, "{}", terminal_table(reporter.state()))?,
        None => {}
    }

    if ended != RunOutcome::Succeeded {
        let findings = reporter.state().findings.iter();
        let lines: Vec<_> =
            findings.flat_map(|finding| format_finding(finding, Paint(false))).collect();
        let verdict = RunVerdict::new(reporter.state(), ended);
        bail!("{}\n{}", summary::describe(reporter.state(), verdict), lines.join("\n"));
    }
    Ok(Exit::Success)
}
