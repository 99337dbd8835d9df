//! The output of `quorate status --json`. Scripts depend on it: add fields, and never rename one.

use serde::Serialize;

use super::Summary;
use crate::{
    app::status::StatusReport,
    cluster::{Address, ClusterName, EtcdVersion, MemberId, MemberName, application::Application},
    logic::{
        connect::Client,
        findings::Diagnosis,
        status::MemberStatus,
        steps::backup::status::{BackupEntry, BackupStatus},
    },
};

#[derive(Serialize)]
struct StatusJson<'a> {
    cluster: &'a ClusterName,
    health: &'static str,
    says: &'a str,
    /// The caveats, and then the warnings.
    notes: Vec<&'a String>,
    backups: BackupsJson<'a>,
    applications: Vec<ApplicationJson<'a>>,
    /// The IDs of the findings that count for the exit code.
    findings: Vec<&'a str>,
    certificate_expires_unix: Option<i64>,
    can_lose: usize,
    members: Vec<MemberJson<'a>>,
}

#[derive(Serialize)]
struct BackupsJson<'a> {
    last_good: Option<&'a BackupEntry>,
    age_s: Option<i64>,
    warnings: Vec<String>,
    not_asked: Vec<&'a MemberName>,
}

#[derive(Serialize)]
struct ApplicationJson<'a> {
    kind: Application,
    name: Option<&'a ClusterName>,
    state: &'a str,
}

#[derive(Serialize)]
struct MemberJson<'a> {
    name: &'a str,
    address: Address,
    up: bool,
    #[serde(flatten)]
    response: ResponseJson<'a>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum ResponseJson<'a> {
    Answered {
        id: MemberId,
        leader: bool,
        version: EtcdVersion,
        db_bytes: u64,
        quota_bytes: Option<u64>,
        took_us: u64,
        errors: &'a [String],
    },
    Failed {
        error: String,
        #[serde(skip_serializing_if = "Option::is_none")]
        cause: Option<&'a str>,
    },
}

pub(super) fn format(
    cluster: &ClusterName,
    report: &StatusReport,
    summary: &Summary,
) -> serde_json::Result<String> {
    let json = StatusJson {
        cluster,
        health: report.status.health().id(),
        says: &summary.headline,
        notes: report.notes.iter().chain(&summary.warnings).collect(),
        backups: backups(&report.backups, report.now_unix),
        applications: report
            .applications
            .iter()
            .map(|(client, state)| application(client, state))
            .collect(),
        findings: report.problems().map(Diagnosis::id).collect(),
        certificate_expires_unix: report.certificate_end_unix,
        can_lose: report.status.spare_voters(),
        members: report.status.members.iter().map(member).collect(),
    };
    // A `Value` sorts the keys.
    Ok(format!("{:#}\n", serde_json::to_value(json)?))
}

fn backups(backups: &BackupStatus, now_unix: i64) -> BackupsJson<'_> {
    BackupsJson {
        last_good: backups.last_good(),
        age_s: backups.last_good().map(|backup| now_unix.saturating_sub(backup.taken_unix)),
        warnings: backups.warnings.iter().map(|warning| warning.finding().says).collect(),
        not_asked: backups.unreachable.iter().map(|(node, _)| node).collect(),
    }
}

fn application<'a>(client: &'a Client, state: &'a str) -> ApplicationJson<'a> {
    ApplicationJson { kind: client.kind, name: client.name.as_ref(), state }
}

fn member(member: &MemberStatus) -> MemberJson<'_> {
    let response = match &member.response {
        Ok(seen) => ResponseJson::Answered {
            id: seen.id,
            leader: seen.leader == Some(seen.id),
            version: seen.version,
            db_bytes: seen.db_bytes,
            quota_bytes: member.quota_bytes,
            took_us: seen.took_us,
            errors: &seen.errors,
        },
        Err(error) => ResponseJson::Failed {
            error: error.to_string(),
            cause: member.cause.as_ref().map(|cause| cause.message.as_str()),
        },
    };
    MemberJson { name: &member.name, address: member.address, up: member.is_up(), response }
}
