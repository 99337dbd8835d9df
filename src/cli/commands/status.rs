//! `quorate status`: reports a cluster's current health to users, scripts and monitoring.

use std::io::{self, Write};

use clap::Args;
use color_eyre::eyre::Result;
use serde_json::json;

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
        plain_run::{load_cluster, plain_connector},
    },
    event::observation::MemberSeen,
    logic::{
        connect::Client,
        findings::Diagnosis,
        status::{Health, MemberStatus, Status},
        steps::backup::status::BackupStatus,
    },
    ui::{
        plain::{lines::Paint, prometheus},
        screen::widgets::text::bytes_of,
    },
};

#[derive(Debug, Args)]
pub(crate) struct StatusArgs {
    #[command(flatten)]
    pub target: Target,
    /// Print metrics for the textfile collector of Prometheus, and exit with 0 whatever they say
    #[arg(long, conflicts_with = "json")]
    pub prometheus: bool,
}

pub(crate) fn status(global: &GlobalArgs, args: &StatusArgs) -> Result<Exit> {
    let loaded = load_cluster(global, &args.target)?;
    let depth = match (args.prometheus, global.quiet) {
        (true, _) => Depth::Metrics,
        (_, true) => Depth::Verdict,
        _ => Depth::Causes,
    };
    let report = app::status::query(&loaded, plain_connector(global, &loaded, false), depth)?;
    let StatusReport { status, backups, notes, now_unix, .. } = &report;
    if args.prometheus {
        // The cluster's health matters more than an unreadable list of its clients.
        let clients = match client_expiry::list(&loaded) {
            Ok(clients) => Some(clients.into_iter().map(|client| (client.label, client.end_unix))),
            Err(error) => writeln!(io::stderr(), "quorate: {error}").map(|()| None)?,
        };
        let timing = prometheus::Timing {
            now: *now_unix,
            certificate_end: certificate_end(&loaded)?,
            client_certificates: clients.map(Iterator::collect),
        };
        let metrics = prometheus::format(&loaded.cluster.name, status, backups, &timing);
        io::stdout().write_all(metrics.as_bytes())?;
        return Ok(Exit::Success);
    }
    let warnings = report.warnings.iter().map(Diagnosis::finding);
    let warnings: Vec<_> =
        warnings.map(|found| format!("{} {}", found.says, found.remedy)).collect();
    let mut message = status.headline();
    if report.is_switched_off {
        message = format!(
            "The practice machines are switched off. Start them with {}.",
            restart_command(&loaded)
        );
    }
    if report.is_in_exam() {
        "An exam is in progress, so the cluster is stopped on purpose.".clone_into(&mut message);
    }
    let out = if global.json {
        let backups = backups_as_json(backups, *now_unix);
        let notes: Vec<_> = notes.iter().chain(&warnings).map(String::as_str).collect();
        format!("{:#}\n", as_json(&loaded, &report, &message, &notes, &backups))
    } else {
        let paint = Paint(global.output_options().color);
        let mark = match status.health() {
            Health::Healthy => paint.green("✓"),
            Health::Degraded => paint.yellow("!"),
            Health::NoWrites | Health::Unknown => paint.red("✗"),
        };
        let expiry = report
            .certificate_warning
            .as_ref()
            .map(|message| format!("\n{} The {message}.\n", paint.yellow("!")));
        let notes: String = notes.iter().map(|note| format!("\n{note}\n")).collect();
        let details = if global.quiet {
            String::new()
        } else {
            let backups = backup_lines(backups, *now_unix, paint);
            let warnings =
                warnings.iter().map(|warning| format!("\n{} {warning}\n", paint.yellow("!")));
            table(status)
                + &application_line(&report.applications)
                + &warnings.collect::<String>()
                + &backups
                + &notes
                + &expiry.unwrap_or_default()
        };
        format!("{mark} {}: {message}\n{details}", loaded.cluster.name)
    };
    io::stdout().write_all(out.as_bytes())?;
    Ok(report.exit())
}

/// Formats one row per member: aligned columns, or the error if the member did not respond.
fn table(status: &Status) -> String {
    let rows = status.members.iter().map(|member| match &member.response {
        Ok(report) => (member.name.as_str(), Ok(cells(report, member))),
        Err(error) => {
            let cause = member.cause.as_ref().map(|cause| format!(": {}", cause.message));
            (member.name.as_str(), Err(format!("{error}{}", cause.unwrap_or_default())))
        }
    });
    let rows: Vec<_> = rows.collect();
    let widest = |cells: &mut dyn Iterator<Item = &str>| {
        cells.map(|cell| cell.chars().count()).max().unwrap_or_default()
    };
    let name = widest(&mut rows.iter().map(|(name, _)| *name));
    let answers = || rows.iter().filter_map(|(_, cells)| cells.as_ref().ok());
    let widths = [0, 1, 2, 3].map(|column| {
        widest(&mut answers().filter_map(|cells| cells.get(column)).map(String::as_str))
    });
    let line = |(member, cells): &(&str, Result<[String; 4], String>)| {
        let cells = match cells {
            Ok(cells) => {
                let cells = cells.iter().zip(widths);
                cells.map(|(cell, width)| format!("{cell:width$}")).collect::<Vec<_>>().join("   ")
            }
            Err(error) => error.clone(),
        };
        format!("  {member:name$}   {}\n", cells.trim_end())
    };
    format!("\n{}", rows.iter().map(line).collect::<String>())
}

fn application_line(applications: &[(Client, &str)]) -> String {
    let all = applications.iter().map(|(client, state)| format!("{client}: {state}"));
    let all = all.collect::<Vec<_>>().join("; ");
    if all.is_empty() { all } else { format!("\nApplications: {all}.\n") }
}

fn backup_lines(backups: &BackupStatus, now_unix: i64, paint: Paint) -> String {
    let warnings =
        backups.warnings.iter().map(|w| format!("{} {}\n", paint.yellow("!"), w.finding().says));
    format!("\n{}\n{}", backups.headline(now_unix), warnings.collect::<String>())
}

fn backups_as_json(backups: &BackupStatus, now_unix: i64) -> serde_json::Value {
    json!({
        "last_good": backups.last_good(),
        "age_s": backups.last_good().map(|backup| now_unix.saturating_sub(backup.taken_unix)),
        "warnings": backups.warnings.iter().map(|warning| warning.finding().says).collect::<Vec<_>>(),
        "not_asked": backups.unreachable.iter().map(|(node, _)| node).collect::<Vec<_>>(),
    })
}

fn cells(report: &MemberSeen, member: &MemberStatus) -> [String; 4] {
    let role = match report.leader {
        Some(leader) if leader == report.id => "leader",
        None => "no leader",
        Some(_) if member.is_learner() => "learner",
        Some(_) if !report.reads => "no quorum",
        Some(_) => "",
    };
    let latency = format!("{} ms", report.took_us.div_ceil(1000));
    [
        format!("etcd {}", report.version),
        bytes_of(report.db_bytes, member.quota_bytes),
        latency,
        role.to_owned(),
    ]
}

fn as_json(
    loaded: &LoadedCluster,
    StatusReport { status, applications, .. }: &StatusReport,
    message: &str,
    notes: &[&str],
    backups: &serde_json::Value,
) -> serde_json::Value {
    let member = |member: &MemberStatus| {
        let mut value = json!({
            "name": member.name,
            "address": member.address,
            "up": member.is_up(),
        });
        let details = match &member.response {
            Ok(report) => json!({
                "id": report.id,
                "leader": report.leader == Some(report.id),
                "version": report.version,
                "db_bytes": report.db_bytes,
                "quota_bytes": member.quota_bytes,
                "took_us": report.took_us,
                "errors": report.errors,
            }),
            Err(error) => match &member.cause {
                Some(cause) => json!({ "error": error.to_string(), "cause": cause.message }),
                None => json!({ "error": error.to_string() }),
            },
        };
        if let (Some(value), serde_json::Value::Object(details)) = (value.as_object_mut(), details)
        {
            value.extend(details);
        }
        value
    };
    let application = |(client, state): &(Client, &str)| json!({ "kind": client.kind, "name": client.name, "state": state });
    json!({
        "cluster": loaded.cluster.name,
        "health": status.health().id(),
        "says": message,
        "notes": notes,
        "backups": backups,
        "applications": applications.iter().map(application).collect::<Vec<_>>(),
        "can_lose": status.spare_voters(),
        "members": status.members.iter().map(member).collect::<Vec<_>>(),
    })
}
