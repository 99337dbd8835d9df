//! The output of `quorate status` for people.

use itertools::Itertools;

use super::Summary;
use crate::{
    app::{Exit, status::StatusReport},
    base::columns::Columns,
    cluster::ClusterName,
    logic::{
        connect::Expiry,
        findings::{FindingId, Key},
        status::{MemberStatus, Status},
        survey::MemberAnswer,
    },
    ui::{plain::lines::Paint, screen::kit::text::bytes_of},
};

/// The first line. Its mark matches the exit code.
pub(super) fn verdict(name: &ClusterName, exit: Exit, summary: &Summary, paint: Paint) -> String {
    let mark = match exit {
        Exit::Success => paint.green("✓"),
        Exit::NeedsAttention => paint.warning("!"),
        Exit::Refused => paint.warning("?"),
        _ => paint.red("✗"),
    };
    format!("{mark} {name}: {}\n", summary.headline)
}

/// What `--quiet` prints below the verdict: the warnings that count for the exit code.
pub(super) fn reasons(report: &StatusReport, paint: Paint) -> String {
    let mark = paint.warning("!");
    report.problems().map(|problem| format!("{mark} {}\n", problem.with_remedy())).collect()
}

/// The lines below the verdict.
pub(super) fn details(report: &StatusReport, paint: Paint) -> String {
    let mut parts = vec![table(&report.status)];
    let advises_newer_folder =
        report.problems().any(|problem| problem.has_remedy_of(Key::OLDER_FOLDER));
    for finding in report.findings() {
        let line = match finding.id() == FindingId::OlderFolder {
            true if advises_newer_folder => format!("Note: {}", finding.finding().headline),
            true => format!("Note: {}", finding.with_remedy()),
            false => format!("{} {}", paint.warning("!"), finding.with_remedy()),
        };
        parts.push(format!("\n{line}\n"));
    }
    parts.push(fact_lines(report));
    parts.extend(report.notes.iter().map(|note| format!("\n{note}\n")));
    parts.concat()
}

/// What `--verbose` adds.
pub(super) fn unchecked(report: &StatusReport) -> String {
    let always =
        "Only `quorate check` compares the members' data, and every file with this folder.";
    let sentences = report.unchecked.iter().map(String::as_str).chain([always]);
    sentences.map(|sentence| format!("\n{sentence}\n")).collect()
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

fn cells(report: &MemberAnswer, member: &MemberStatus) -> [String; 4] {
    let role = match report.leader {
        Some(leader) if leader == report.id => "leader",
        None if report.serves_reads => "",
        None => "no leader",
        Some(_) if member.is_learner() => "learner",
        Some(_) if !report.serves_reads => "no quorum",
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

/// The certificates, the applications and the last backup, after a blank line.
pub(crate) fn fact_lines(report: &StatusReport) -> String {
    let now_unix = report.now_unix;
    let mut lines = Vec::new();
    if let Some(end_unix) = report.certificate_end_unix {
        lines.push(format!("Certificates in use: the first {}.", Expiry { end_unix, now_unix }));
    }

    // quorate knows only the files that it has written, and not those on an application's machines.
    let applications = report
        .applications
        .iter()
        .map(|(client, state)| format!("for {client}: {state}"))
        .join("; ");
    if !applications.is_empty() {
        lines.push(format!("Connection files {applications} (as recorded in this folder)."));
    }

    lines.push(report.backups.headline(now_unix));
    format!("\n{}\n", lines.join("\n"))
}
