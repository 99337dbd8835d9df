//! `quorate status`: reports a cluster's current health to users, scripts and monitoring.

mod json;
pub(super) mod text;

use std::io::Write;

use clap::Args;
use color_eyre::eyre::Result;

use crate::{
    app::{
        self, Exit,
        certificates::client_expiry,
        cluster_file::LoadedCluster,
        keys::{application, previous, require_way_in},
        machines::restart_command,
        status::{Depth, StatusReport},
    },
    cli::{
        args::{GlobalArgs, Target},
        keys::{self, Need},
        output::terminal_width,
        plain_run::{load_cluster, plain_connector},
        stream,
    },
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
    let outdated_key = if args.target.copy_keys {
        let need = if args.prometheus { Need::None } else { Need::Any };
        keys::obtain(global, &args.target, &mut loaded, &connector, need)?;
        None
    } else {
        application::borrow(&mut loaded);
        let outdated_key = previous::fall_back(&mut loaded);
        // Without a way in, the metrics say that the status is unknown, so that an alert can fire.
        if !args.prometheus {
            require_way_in(&loaded).map_err(app::Error::from)?;
        }
        outdated_key
    };
    previous::save_current(&loaded);

    let depth = if args.prometheus || global.quiet { Depth::Verdict } else { Depth::Causes };
    let mut report = app::status::query(&loaded, connector, depth)?;
    report.add(outdated_key);
    if args.prometheus {
        stream::stdout().write_all(metrics(&loaded, &report)?.as_bytes())?;
        return Ok(Exit::Success);
    }

    let tunnel_note = if global.json || global.verbose {
        report.status.tunnel_note(report.port)
    } else {
        report.status.unexpected_tunnel_note(report.port)
    };
    report.notes.splice(..0, tunnel_note);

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
            let unchecked = if global.verbose { text::unchecked(&report) } else { String::new() };
            text::details(&report, paint) + &unchecked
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
    Summary { headline, warnings: warnings.collect() }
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
        certificate_end: report.certificate_end_unix,
        client_certificates: clients.map(Iterator::collect),
    };
    let name = &loaded.cluster.name;
    let facts = prometheus::format(name, &report.status, &report.backups, &timing);
    Ok(facts + &prometheus::findings(name, report.problems()))
}
