//! The output of `quorate status --json`. Scripts depend on it: add fields, and never rename one.

use serde::Serialize;
use serde_json::{Map, Value, json};

use super::Summary;
use crate::{
    app::status::StatusReport,
    cluster::{Address, ClusterName, MemberName, application::Application},
    logic::{
        connect::Client,
        findings::Diagnosis,
        status::MemberStatus,
        steps::backup::status::{BackupEntry, BackupStatus},
        survey::MemberAnswer,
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
    Answered(Map<String, Value>),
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
        warnings: backups.warnings.iter().map(|warning| warning.finding().headline).collect(),
        not_asked: backups.unreachable.iter().map(|(node, _)| node).collect(),
    }
}

fn application<'a>(client: &'a Client, state: &'a str) -> ApplicationJson<'a> {
    ApplicationJson { kind: client.kind, name: client.name.as_ref(), state }
}

fn member(member: &MemberStatus) -> MemberJson<'_> {
    let response = match &member.response {
        Ok(answer) => ResponseJson::Answered(answer_fields(answer, member.quota_bytes)),
        Err(error) => ResponseJson::Failed {
            error: error.to_string(),
            cause: member.cause.as_ref().map(|cause| cause.message.as_str()),
        },
    };
    MemberJson { name: &member.name, address: member.address, up: member.is_up(), response }
}

/// Every field of the answer, so that a new one needs no code here.
fn answer_fields(answer: &MemberAnswer, quota_bytes: Option<u64>) -> Map<String, Value> {
    let Value::Object(mut fields) = json!(answer) else { return Map::new() };
    // The output already has these, as `name`, `up` and `members`.
    for repeated in ["node", "reads", "knows"] {
        fields.remove(repeated);
    }
    fields.insert("leader".to_owned(), json!(answer.leader == Some(answer.id)));
    fields.insert("quota_bytes".to_owned(), json!(quota_bytes));
    fields
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::{status::tests::status, survey::member_answer::Stall};

    #[test]
    fn a_member_has_its_promised_fields_and_each_fact_of_its_answer() {
        let mut status = status(&[Ok(true), Ok(true)]);
        status.members[0].quota_bytes = Some(1000);
        status.members[0].response.as_mut().unwrap().stall = Some(Stall::Unexplained);
        let [leader, follower] = [0, 1].map(|index| json!(member(&status.members[index])));

        let expected = json!({
            "name": "n1", "address": "10.0.0.1", "up": true, "id": "1", "leader": true,
            "version": "3.6.17", "db_bytes": 0, "quota_bytes": 1000, "took_us": 0, "errors": [],
            "stall": "unexplained", "term": 2,
        });
        for (name, value) in expected.as_object().unwrap() {
            assert_eq!(leader.get(name), Some(value), "{name}");
        }
        assert_eq!((&follower["leader"], &follower["stall"]), (&json!(false), &Value::Null));
        assert_eq!(leader.get("knows"), None);
    }
}
