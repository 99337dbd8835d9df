//! The output of `quorate status` for people.

use itertools::Itertools;

use super::{Summary, certificate_warning};
use crate::{
    app::{Exit, status::StatusReport},
    base::columns::Columns,
    cluster::ClusterName,
    event::observation::MemberSeen,
    logic::{
        connect::Client,
        findings::{Diagnosis, Tag},
        status::{MemberStatus, Status},
        steps::backup::status::BackupStatus,
    },
    ui::{plain::lines::Paint, screen::widgets::text::bytes_of},
};

/// The first line. Its mark matches the exit code.
pub(super) fn verdict(name: &ClusterName, exit: Exit, summary: &Summary, paint: Paint) -> String {
    let mark = match exit {
        Exit::Success => paint.green("✓"),
        Exit::NeedsAttention => paint.yellow("!"),
        Exit::Refused => paint.yellow("?"),
        _ => paint.red("✗"),
    };
    format!("{mark} {name}: {}\n", summary.headline)
}

/// What `--quiet` prints below the verdict: the warnings that count for the exit code.
pub(super) fn reasons(report: &StatusReport, paint: Paint) -> String {
    let warnings = report.warnings.iter().filter(|warning| !warning.has_tag(Tag::Informational));
    let warnings = warnings.chain(&report.backups.warnings).map(Diagnosis::with_remedy);
    let lines = warnings
        .chain(certificate_warning(report))
        .map(|warning| format!("{} {warning}\n", paint.yellow("!")));
    lines.collect()
}

/// The lines below the verdict.
pub(super) fn details(report: &StatusReport, summary: &Summary, paint: Paint) -> String {
    let mark = paint.yellow("!");
    let mut parts = vec![table(&report.status), application_line(&report.applications)];
    parts.extend(summary.warnings.iter().map(|warning| format!("\n{mark} {warning}\n")));
    parts.push(backup_lines(&report.backups, report.now_unix, paint));
    parts.extend(report.notes.iter().map(|note| format!("\n{note}\n")));
    parts.concat()
}

/// Formats one row per member: aligned columns, or the error if the member did not respond.
fn table(status: &Status) -> String {
    let mut columns = Columns::new(3);
    let mut rows = Vec::new();
    for member in &status.members {
        let mut row = vec![member.name.clone()];
        match &member.response {
            Ok(report) => {
                row.extend(cells(report, member));
                columns.fit(&row);
            }
            Err(error) => {
                // The error spans the other columns, so only the name counts for the widths.
                columns.fit(&row);
                let cause = member.cause.as_ref().map(|cause| format!(": {}", cause.message));
                row.push(format!("{error}{}", cause.unwrap_or_default()));
            }
        }
        rows.push(row);
    }

    let lines: String = rows.iter().map(|row| format!("  {}\n", columns.format(row))).collect();
    format!("\n{lines}")
}

fn cells(report: &MemberSeen, member: &MemberStatus) -> [String; 4] {
    let role = match report.leader {
        Some(leader) if leader == report.id => "leader",
        None if report.reads => "",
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

/// quorate knows only the files that it has written, and nothing about an application's health.
fn application_line(applications: &[(Client, &str)]) -> String {
    let all =
        applications.iter().map(|(client, state)| format!("for {client}: {state}")).join("; ");
    if all.is_empty() { all } else { format!("\nConnection files {all}.\n") }
}

fn backup_lines(backups: &BackupStatus, now_unix: i64, paint: Paint) -> String {
    let warnings = backups
        .warnings
        .iter()
        .map(|warning| format!("{} {}\n", paint.yellow("!"), warning.with_remedy()));
    format!("\n{}\n{}", backups.headline(now_unix), warnings.collect::<String>())
}
