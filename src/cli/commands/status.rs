//! `quorate status`: reports a cluster's current health to users, scripts and monitoring.

mod json;
mod text;

use std::io::Write;

use clap::Args;
use color_eyre::eyre::Result;

use crate::{
    app::{
        self, Exit,
        certificates::client_expiry,
        cluster_file::LoadedCluster,
        machines::restart_command,
        status::{Depth, StatusReport, certificate_end},
    },
    cli::{
        args::{GlobalArgs, Target},
        keys::{self, Need},
        output::terminal_width,
        plain_run::{load_cluster, plain_connector},
        stream,
    },
    event::words::capitalize,
    logic::findings::Diagnosis,
    ui::plain::{lines::Paint, prometheus, wrap::wrap},
};

#[derive(Debug, Args)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    pub target: Target,
    /// Print metrics for the textfile collector of Prometheus, and exit with 0 whatever they say
    #[arg(long, conflicts_with = "json")]
    pub prometheus: bool,
}

/// The sentences that the text and the JSON share.
struct Summary {
    headline: String,
    /// Each with its remedy.
    warnings: Vec<String>,
}

pub(crate) fn status(global: &GlobalArgs, args: &StatusArgs) -> Result<Exit> {
    let mut loaded = load_cluster(global, &args.target)?;
    let connector = plain_connector(global, &loaded, false);
    keys::obtain(global, &args.target, &mut loaded, &connector, Need::Any)?;

    let depth = match (args.prometheus, global.quiet) {
        (true, _) => Depth::Metrics,
        (_, true) => Depth::Verdict,
        _ => Depth::Causes,
    };
    let report = app::status::query(&loaded, connector, depth)?;
    if args.prometheus {
        stream::stdout().write_all(metrics(&loaded, &report)?.as_bytes())?;
        return Ok(Exit::Success);
    }

    let name = &loaded.cluster.name;
    let summary = summarize(&loaded, &report);
    let out = if global.json {
        json::format(name, &report, &summary)?
    } else {
        let paint = Paint(global.output_options().color);
        let verdict = text::verdict(name, report.exit(), &summary, paint);
        let rest = if global.quiet {
            text::reasons(&report, paint)
        } else {
            text::details(&report, &summary, paint)
        };
        wrap(&(verdict + &rest), terminal_width())
    };
    stream::stdout().write_all(out.as_bytes())?;
    Ok(report.exit())
}

fn summarize(loaded: &LoadedCluster, report: &StatusReport) -> Summary {
    let headline = if report.is_in_exam() {
        "An exam is in progress, so the cluster is stopped on purpose.".to_owned()
    } else if report.is_switched_off {
        let command = restart_command(loaded);
        format!("The practice machines are switched off. Start them with {command}.")
    } else {
        report.status.headline()
    };
    let warnings = report.warnings.iter().map(Diagnosis::with_remedy);
    Summary { headline, warnings: warnings.chain(certificate_warning(report)).collect() }
}

fn certificate_warning(report: &StatusReport) -> Option<String> {
    let clause = report.certificate_warning.as_ref()?;
    Some(format!("{}.", capitalize(clause)))
}

fn metrics(loaded: &LoadedCluster, report: &StatusReport) -> Result<String> {
    // The cluster's health matters more than an unreadable list of its clients.
    let clients = match client_expiry::list(loaded) {
        Ok(clients) => Some(clients.into_iter().map(|client| (client.label, client.end_unix))),
        Err(error) => {
            writeln!(stream::stderr(), "quorate: {error}")?;
            None
        }
    };
    let timing = prometheus::Timing {
        now: report.now_unix,
        certificate_end: certificate_end(loaded)?,
        client_certificates: clients.map(Iterator::collect),
    };
    Ok(prometheus::format(&loaded.cluster.name, &report.status, &report.backups, &timing))
}
