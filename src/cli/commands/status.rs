//! `quorate status`: reports a cluster's current health to users, scripts and monitoring.

mod prometheus;

use std::{
    io::{self, Write},
    sync::Arc,
    thread,
    time::Duration,
};

use clap::Args;
use color_eyre::eyre::{Result, eyre};
use serde_json::json;

use crate::{
    cli::{
        args::{GlobalArgs, Target},
        exit::Exit,
        support::{
            backups, client_expiry,
            find::LoadedCluster,
            known_clusters,
            launch::{load_cluster, open_vault, plain_connector},
            lock_file,
            machines::{network, options_if_all_off, restart_command, switched_off},
        },
    },
    cluster::{Identity, Member},
    event::observation::MemberSeen,
    logic::{
        findings::Diagnosis,
        reconcile::{unfinished_restore, unfinished_upgrade},
        status::{Health, MemberStatus, NoAnswer, NoAnswerKind, Readings, Status},
        steps::{backup::status::BackupStatus, verify::measurement::nearly_full_finding},
        survey::endpoint::{Endpoint, Port},
    },
    pki::{Bundle, Verdict},
    runtime::engine::{connector::ssh::SshConnector, status::StatusReader},
    ui::{plain::lines::Paint, screen::widgets::text::bytes_of},
};

/// The longest wait for a login and a look at etcd's unit, on a node whose member is down.
const DIAGNOSIS_WAIT: Duration = Duration::from_secs(2);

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
    let off = options_if_all_off(&loaded).is_some();
    let (queried, backups) = thread::scope(|scope| {
        let backups =
            scope.spawn(|| backups::status(&loaded, &plain_connector(global, &loaded, false)));
        let queried = if off {
            Ok((switched_off_status(&loaded), Vec::new(), Vec::new()))
        } else {
            query_status(global, &loaded, args.prometheus)
        };
        (queried, backups.join())
    });
    let (status, notes, unfinished) = queried?;
    let backups = backups.map_err(|_| eyre!("internal error in listing backups; report it"))?;
    let now = jiff::Timestamp::now();
    if args.prometheus {
        // The cluster's health matters more than an unreadable list of its clients.
        let clients = match client_expiry::list(&loaded) {
            Ok(clients) => Some(clients.into_iter().map(|client| (client.label, client.end_unix))),
            Err(error) => writeln!(io::stderr(), "quorate: {error}").map(|()| None)?,
        };
        let timing = prometheus::Timing {
            now: now.as_second(),
            certificate_end: certificate_end(&loaded)?,
            client_certificates: clients.map(Iterator::collect),
        };
        let metrics = prometheus::format(&loaded.cluster.name, &status, &backups, &timing);
        io::stdout().write_all(metrics.as_bytes())?;
        return Ok(Exit::Success);
    }
    let space = status.nearly_full().map(|used| nearly_full_finding(&loaded.cluster.name, used));
    let certificates = known_clusters::certificate_warning(&loaded, now);
    let clients = client_expiry::warnings(&loaded, now.as_second(), certificates.is_some());
    let warnings = unfinished.iter().chain(&space).chain(&clients).map(Diagnosis::finding);
    let warnings: Vec<_> =
        warnings.map(|found| format!("{} {}", found.says, found.remedy)).collect();
    let mut message = status.headline();
    if off {
        message = format!(
            "The practice machines are switched off. Start them with {}.",
            restart_command(&loaded)
        );
    }
    let out = if global.json {
        let backups = backups_as_json(&backups, now.as_second());
        let notes: Vec<_> =
            notes.iter().copied().chain(warnings.iter().map(String::as_str)).collect();
        format!("{:#}\n", as_json(&loaded, &status, &message, &notes, &backups))
    } else {
        let paint = Paint(global.output_options().color);
        let mark = match status.health() {
            Health::Healthy => paint.green("✓"),
            Health::Degraded => paint.yellow("!"),
            Health::NoWrites | Health::Unknown => paint.red("✗"),
        };
        let expiry_warning = certificates
            .as_ref()
            .map(|(_, message)| format!("\n{} The {message}.\n", paint.yellow("!")));
        let notes: String = notes.iter().map(|note| format!("\n{note}\n")).collect();
        let details = if global.quiet {
            String::new()
        } else {
            let backups = backup_lines(&backups, now.as_second(), paint);
            let warnings =
                warnings.iter().map(|warning| format!("\n{} {warning}\n", paint.yellow("!")));
            table(&status)
                + &warnings.collect::<String>()
                + &backups
                + &notes
                + &expiry_warning.unwrap_or_default()
        };
        format!("{mark} {}: {message}\n{details}", loaded.cluster.name)
    };
    io::stdout().write_all(out.as_bytes())?;
    Ok(match status.health() {
        Health::Healthy if certificates.is_some_and(|(verdict, _)| verdict != Verdict::Ok) => {
            Exit::NeedsAttention
        }
        Health::Healthy if !warnings.is_empty() || !backups.warnings.is_empty() => {
            Exit::NeedsAttention
        }
        Health::Healthy => Exit::Success,
        Health::Degraded => Exit::NeedsAttention,
        Health::NoWrites => Exit::Incomplete,
        Health::Unknown if off => Exit::Incomplete,
        Health::Unknown => Exit::Refused,
    })
}

/// When the first of the members' certificates expires, in Unix seconds.
fn certificate_end(loaded: &LoadedCluster) -> Result<Option<i64>> {
    let vault = open_vault(loaded)?;
    let ends = loaded.cluster.members.iter().filter_map(|member| {
        let (files, key) = vault.tls(&member.name)?;
        Bundle::read(files.ca.as_bytes(), files.cert.as_bytes(), key).ok()?.ends()
    });
    Ok(ends.min())
}

/// Reports all members as down without contacting them: while the practice network is gone, their
/// addresses may route to other hosts.
fn switched_off_status(loaded: &LoadedCluster) -> Status {
    let member = |member: &Member| MemberStatus {
        name: member.name.to_string(),
        address: member.address,
        response: Err(NoAnswer::new(NoAnswerKind::Other, "the machine is switched off")),
        quota_bytes: None,
        cause: None,
        readings: Readings::default(),
    };
    Status { members: loaded.cluster.members.iter().map(member).collect() }
}

/// Queries the members. Returns their status, any caveats, and the operations that are unfinished.
fn query_status(
    global: &GlobalArgs,
    loaded: &LoadedCluster,
    is_for_metrics: bool,
) -> Result<(Status, Vec<&'static str>, Vec<Diagnosis>)> {
    let with_causes = !is_for_metrics && !global.quiet;
    let (ssh, vault) = (plain_connector(global, loaded, false), open_vault(loaded)?);
    let can_log_in = switched_off(loaded).is_empty();
    let reader_with = |ssh: SshConnector| {
        let (cluster, vault) = (Arc::clone(&loaded.cluster), Arc::clone(&vault));
        Arc::new(StatusReader::new(
            cluster,
            vault,
            network(loaded),
            can_log_in.then(|| Arc::new(ssh) as _),
        ))
    };
    // A cause is not worth a prompt, or the wait for a machine that is off.
    let (diagnoser, reader) = (reader_with(ssh.non_interactive()), reader_with(ssh));
    let mut status = reader.poll();
    let is_refused = |member: &MemberStatus| member.fails_with(NoAnswerKind::NotListening);
    diagnoser.add_causes(&mut status, DIAGNOSIS_WAIT, |member| with_causes && is_refused(member));
    // The lock gets the ID of a restored cluster only once the restore is finished.
    let lock = lock_file::open(loaded).ok().flatten().and_then(|lock| lock.read());
    let known =
        lock.map_or_else(|| Identity::predict(&loaded.cluster).cluster, |lock| lock.cluster);
    let may_be_restored = |member: &MemberStatus| match &member.response {
        Ok(report) => report.cluster != known && !is_for_metrics,
        Err(_) => with_causes && is_refused(member),
    };
    let (name, is_healthy) = (&loaded.cluster.name, status.health() == Health::Healthy);
    let restore = diagnoser.has_unfinished_restore(&status, DIAGNOSIS_WAIT, may_be_restored);
    let restore = restore.then(|| unfinished_restore(name, is_healthy));
    let versions = status.members.iter().filter_map(|m| Some(m.response.as_ref().ok()?.version));
    let unfinished =
        restore.into_iter().chain(unfinished_upgrade(name, loaded.etcd.version, versions));
    let unfinished = unfinished.collect();
    let tunneled = reader.is_tunneled().then_some(
        "Port 2379 cannot be reached from this computer, so quorate asked over SSH. \
         `quorate check` tests that port between the nodes.",
    );
    let authentication = status.has_authentication().then_some(
        "Authentication is enabled. quorate can confirm the quorum, but cannot read keys.",
    );
    let is_plain = |member| !Endpoint::listed(member, Port::Client, vault.listed_members()).has_tls;
    let plain = loaded.cluster.members.iter().any(is_plain).then_some(
        "The cluster has no TLS: anyone who can reach it can read and write its data, unless \
         authentication is on. `quorate enable-tls` shows the way to TLS.",
    );
    Ok((status, [tunneled, authentication, plain].into_iter().flatten().collect(), unfinished))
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
    status: &Status,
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
    json!({
        "cluster": loaded.cluster.name,
        "health": status.health().id(),
        "says": message,
        "notes": notes,
        "backups": backups,
        "can_lose": status.spare_voters(),
        "members": status.members.iter().map(member).collect::<Vec<_>>(),
    })
}
