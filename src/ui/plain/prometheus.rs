//! Formats a cluster's status in Prometheus's text format, for `node_exporter`'s textfile collector.

use std::{
    collections::BTreeSet,
    fmt::{Display, Write},
};

use crate::{
    cluster::ClusterName,
    logic::{
        findings::Diagnosis,
        status::{Health, MemberStatus, Status},
        steps::backup::status::BackupStatus,
    },
};

/// Times in Unix seconds. `None`: unknown.
#[derive(Clone, Debug)]
pub(crate) struct Timing {
    pub now: i64,
    pub certificate_end: Option<i64>,
    /// Each client's label, and the end of its certificate.
    pub client_certificates: Option<Vec<(String, i64)>>,
}

/// A value that is unknown has no sample, so that it never reads as 0.
pub(crate) fn format(
    cluster: &ClusterName,
    status: &Status,
    backups: &BackupStatus,
    timing: &Timing,
) -> String {
    let mut metrics = Metrics { cluster, text: String::new() };
    metrics.health(status, timing.now);
    metrics.certificates(timing);
    metrics.backups(backups, timing.now);
    metrics.text
}

/// One sample for each kind of problem, and their number.
pub(crate) fn findings<'a>(
    cluster: &ClusterName,
    problems: impl Iterator<Item = &'a Diagnosis>,
) -> String {
    let ids: BTreeSet<_> = problems.map(Diagnosis::id).collect();
    let mut metrics = Metrics { cluster, text: String::new() };
    metrics.gauge("findings", "How many kinds of problem need attention.", single(Some(ids.len())));
    metrics.gauge(
        "finding",
        "A problem that needs attention, with its ID for quorate explain.",
        ids.into_iter().map(|id| labeled("id", id, 1)).collect(),
    );
    metrics.text
}

/// Further labels, each after a comma, and the value.
type Sample = (String, String);

struct Metrics<'a> {
    cluster: &'a ClusterName,
    text: String,
}

impl Metrics<'_> {
    fn gauge(&mut self, name: &str, help: &str, samples: Vec<Sample>) {
        let Self { cluster, text } = self;
        // Writing to a String cannot fail.
        if !samples.is_empty() {
            let _ = writeln!(text, "# HELP quorate_{name} {help}\n# TYPE quorate_{name} gauge");
        }
        for (labels, value) in samples {
            let _ = writeln!(text, "quorate_{name}{{cluster=\"{cluster}\"{labels}}} {value}");
        }
    }

    fn health(&mut self, status: &Status, now: i64) {
        let health = status.health();
        let known = (health != Health::Unknown).then_some(status);
        let per_member = |value: fn(&MemberStatus) -> Option<u64>| {
            let members = known.into_iter().flat_map(Status::established);
            members.filter_map(|m| Some(labeled("member", &m.name, value(m)?))).collect()
        };
        let writable = known.map(|_| u8::from(health != Health::NoWrites));
        let up = known.map(|status| status.members.iter().filter(|member| member.is_up()).count());

        self.gauge("status_timestamp_seconds", "When the members were asked.", single(Some(now)));
        self.gauge(
            "status_known",
            "Whether the cluster's health could be determined.",
            single(Some(u8::from(known.is_some()))),
        );
        self.gauge("writable", "Whether clients can write.", single(writable));
        self.gauge("members", "The number of members.", single(Some(status.established().count())));
        self.gauge("members_up", "The number of members that serve.", single(up));
        self.gauge(
            "failures_tolerated",
            "How many more members can fail before writes stop.",
            single(known.map(Status::spare_voters)),
        );

        self.gauge(
            "member_up",
            "Whether the member serves a linearizable read.",
            per_member(|member| (!member.is_unknown()).then(|| member.is_up().into())),
        );
        self.gauge(
            "database_size_bytes",
            "The size of the member's database.",
            per_member(|member| Some(member.response.as_ref().ok()?.db_bytes)),
        );
        self.gauge(
            "database_quota_bytes",
            "The size at which the cluster refuses writes.",
            per_member(|member| member.quota_bytes.filter(|bytes| *bytes > 0)),
        );
    }

    /// A moment stays true if the job that writes these metrics stops; a remaining time does not.
    fn certificates(&mut self, Timing { now, certificate_end, client_certificates }: &Timing) {
        self.gauge(
            "certificate_remaining_seconds",
            "The time until the first certificate that a member serves expires.",
            single(certificate_end.map(|end| end - now)),
        );
        self.gauge(
            "certificate_expiry_timestamp_seconds",
            "When the first certificate that a member serves expires.",
            single(*certificate_end),
        );
        self.gauge(
            "client_certificates_known",
            "Whether the list of client certificates could be read.",
            single(Some(u8::from(client_certificates.is_some()))),
        );
        self.gauge(
            "client_certificate_expiry_timestamp_seconds",
            "When the certificate that quorate last issued to the client expires, as recorded in the folder.",
            client_certificates
                .iter()
                .flatten()
                .map(|(client, end)| labeled("client", client, end))
                .collect(),
        );
    }

    fn backups(&mut self, backups: &BackupStatus, now: i64) {
        let taken = backups.last_good().map(|backup| backup.taken_unix);
        self.gauge(
            "backup_age_seconds",
            "The age of the last good backup.",
            single(taken.map(|taken| now.saturating_sub(taken))),
        );
        self.gauge(
            "backup_timestamp_seconds",
            "When the last good backup was taken.",
            single(taken),
        );

        let schedules = || backups.schedules.iter();
        let answered = schedules().map(|schedule| labeled("member", &schedule.node, 1));
        let silent = backups.unreachable.iter().map(|(node, _)| labeled("member", node, 0));
        self.gauge(
            "backup_known",
            "Whether the node could be asked about its scheduled backups.",
            answered.chain(silent).collect(),
        );

        let failed = schedules()
            .map(|schedule| labeled("member", &schedule.node, u8::from(schedule.has_failed)));
        self.gauge(
            "backup_failed",
            "Whether the node's last scheduled backup failed or is damaged, or its backups or its timer are missing.",
            failed.collect(),
        );
        self.gauge(
            "backup_due_timestamp_seconds",
            "When the node's next scheduled backup is due.",
            schedules()
                .filter_map(|schedule| Some(labeled("member", &schedule.node, schedule.due_unix?)))
                .collect(),
        );
    }
}

fn single(value: Option<impl ToString>) -> Vec<Sample> {
    value.into_iter().map(|value| (String::new(), value.to_string())).collect()
}

/// Names contain nothing that a label would have to escape.
fn labeled(label: &str, name: impl Display, value: impl Display) -> Sample {
    (format!(",{label}=\"{name}\""), value.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::{
        status::{
            NoAnswer, NoAnswerKind,
            tests::{no_answer, status},
        },
        steps::backup::status::{BackupEntry, NodeSchedule},
        survey::records::TimerState,
    };

    fn samples(responses: &[Result<bool, NoAnswer>], backups: &BackupStatus) -> Vec<String> {
        let client_certificates = Some(vec![("patroni-db".to_owned(), 5000)]);
        let timing = Timing { now: 1000, certificate_end: Some(87_400), client_certificates };
        let text = format(&"prod".parse().unwrap(), &status(responses), backups, &timing);
        let samples = text.lines().filter_map(|line| line.strip_prefix("quorate_"));
        samples.map(|line| line.replace("{cluster=\"prod\"}", "")).collect()
    }

    #[test]
    fn a_degraded_cluster_tolerates_no_more_failures() {
        let [n1, n2, n3] = ["n1", "n2", "n3"].map(|name| name.parse().unwrap());
        let schedule = |node, line| NodeSchedule::new(node, TimerState::parse(line).as_ref(), None);
        let backups = BackupStatus {
            backups: BackupEntry::parse_list(&n1, "400 5 /b/a.db"),
            schedules: vec![schedule(&n1, "2000 ok"), schedule(&n2, "2000 failed no space")],
            unreachable: vec![(n3, String::new())],
            ..BackupStatus::default()
        };
        let samples = samples(&[Ok(true), Ok(true), no_answer(NoAnswerKind::TimedOut)], &backups);
        for expected in [
            "writable 1",
            "members_up 2",
            "failures_tolerated 0",
            "member_up{cluster=\"prod\",member=\"n3\"} 0",
            "certificate_remaining_seconds 86400",
            "backup_age_seconds 600",
            "backup_timestamp_seconds 400",
            "backup_failed{cluster=\"prod\",member=\"n1\"} 0",
            "backup_failed{cluster=\"prod\",member=\"n2\"} 1",
            "backup_known{cluster=\"prod\",member=\"n3\"} 0",
            "backup_due_timestamp_seconds{cluster=\"prod\",member=\"n1\"} 2000",
        ] {
            assert!(samples.iter().any(|sample| sample == expected), "{expected}: {samples:?}");
        }
    }

    #[test]
    fn an_unreadable_list_of_clients_is_not_an_empty_one() {
        let timing = Timing { now: 1000, certificate_end: None, client_certificates: None };
        let backups = BackupStatus::default();
        let text = format(&"prod".parse().unwrap(), &status(&[Ok(true)]), &backups, &timing);
        assert!(text.contains("quorate_client_certificates_known{cluster=\"prod\"} 0\n"), "{text}");
    }

    #[test]
    fn unknown_values_have_no_sample() {
        assert_eq!(
            samples(&vec![no_answer(NoAnswerKind::TimedOut); 3], &BackupStatus::default()),
            [
                "status_timestamp_seconds 1000",
                "status_known 0",
                "members 3",
                "certificate_remaining_seconds 86400",
                "certificate_expiry_timestamp_seconds 87400",
                "client_certificates_known 1",
                "client_certificate_expiry_timestamp_seconds{cluster=\"prod\",client=\"patroni-db\"} 5000",
            ]
        );
    }
}
