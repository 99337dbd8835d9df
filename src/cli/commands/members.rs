//! `quorate members`: prints the member table.

use std::io::{self, Write};

use color_eyre::eyre::{Result, eyre};
use serde::Serialize;

use crate::{
    app::{Exit, launch::run_config},
    cli::{
        args::{GlobalArgs, Target},
        error::already_in_json,
        keys::{self, Need},
        output::terminal_table,
        plain_run::{load_cluster, plain_connector, run_engine},
        stream,
    },
    logic::{
        findings::{Finding, FindingSummary},
        record::{Intent, RunOutcome},
        run_view::verdict::RunVerdict,
        survey::observation::KnownMember,
    },
    ui::plain::{
        OutputOptions, Reporter, Verbosity,
        lines::{Paint, format_finding},
        summary,
    },
};

/// The JSON is a list, which has no place for `error`. So each member has its findings.
#[derive(Serialize)]
struct MemberJson<'a> {
    #[serde(flatten)]
    member: &'a KnownMember,
    findings: Vec<FindingSummary>,
}

impl<'a> MemberJson<'a> {
    /// A finding about the whole cluster concerns every member.
    fn new(member: &'a KnownMember, findings: &[Finding]) -> Self {
        let concerns = |finding: &&Finding| {
            finding.node.as_ref().is_none_or(|node| node.as_str() == member.name)
        };
        let findings = findings.iter().filter(concerns).cloned().map(FindingSummary::from);
        Self { member, findings: findings.collect() }
    }
}

pub(crate) fn members(global: &GlobalArgs, target: &Target) -> Result<Exit> {
    let mut loaded = load_cluster(global, target)?;
    let connector = plain_connector(global, &loaded, false);
    keys::obtain(global, target, &mut loaded, &connector, Need::All)?;

    let config = run_config(&loaded, Intent::Members)?;
    let options =
        OutputOptions { verbosity: Verbosity::Quiet, json: false, ..global.output_options() };
    let mut reporter = Reporter::new(io::sink(), options);
    let ended = run_engine(global, &loaded, config, connector.into(), &mut reporter)?;

    let responder = reporter.state().nodes.iter().find_map(|node| node.member.as_ref());
    let mut out = stream::stdout();
    match responder {
        Some(member) if global.json => {
            let findings = &reporter.state().findings;
            let list = member.members.iter().map(|member| MemberJson::new(member, findings));
            serde_json::to_writer_pretty(&mut out, &list.collect::<Vec<_>>())?;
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
        let error = eyre!("{}\n{}", summary::describe(reporter.state(), verdict), lines.join("\n"));
        return Err(if responder.is_some() { already_in_json(&error) } else { error });
    }
    Ok(Exit::Success)
}
