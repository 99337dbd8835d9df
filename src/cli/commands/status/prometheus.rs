//! Formats a cluster's status in Prometheus's text format, for `node_exporter`'s textfile collector.

use std::fmt::Write;

use crate::{
    cluster::ClusterName,
    status::{Health, MemberStatus, Status},
};

/// Times in Unix seconds. `None`: unknown, or there is no backup.
#[derive(Clone, Copy, Debug)]
pub(super) struct Timing {
    pub now: i64,
    pub certificate_end: Option<i64>,
    pub last_backup: Option<i64>,
}

/// A value that is unknown has no sample, so that it never reads as 0.
pub(super) fn format(cluster: &ClusterName, status: &Status, timing: Timing) -> String {
    let health = status.health();
    let known = (health != Health::Unknown).then_some(status);
    let mut out = String::new();
    let mut gauge = |name: &str, help: &str, samples: Vec<(Option<&str>, String)>| {
        // Writing to a String cannot fail.
        if !samples.is_empty() {
            let _ = writeln!(out, "# HELP quorate_{name} {help}\n# TYPE quorate_{name} gauge");
        }
        for (member, value) in samples {
            // Names contain nothing that a label would have to escape.
            let member = member.map(|name| format!(",member=\"{name}\"")).unwrap_or_default();
            let _ = writeln!(out, "quorate_{name}{{cluster=\"{cluster}\"{member}}} {value}");
        }
    };
    let per_member = |value: fn(&MemberStatus) -> Option<u64>| {
        let members = known.into_iter().flat_map(|status| &status.members);
        members.filter_map(|m| Some((Some(m.name.as_str()), value(m)?.to_string()))).collect()
    };
    let writable = known.map(|_| u8::from(health != Health::NoWrites));
    let up = known.map(|status| status.members.iter().filter(|member| member.is_up()).count());
    let Timing { now, certificate_end, last_backup } = timing;

    gauge("status_timestamp_seconds", "When the members were asked.", single(Some(now)));
    gauge(
        "status_known",
        "Whether the cluster's health could be determined.",
        single(Some(u8::from(known.is_some()))),
    );
    gauge("writable", "Whether clients can write.", single(writable));
    gauge("members", "The number of members.", single(Some(status.members.len())));
    gauge("members_up", "The number of members that serve.", single(up));
    gauge(
        "failures_tolerated",
        "How many more members can fail before writes stop.",
        single(known.map(Status::spare_voters)),
    );
    gauge(
        "member_up",
        "Whether the member serves a linearizable read.",
        per_member(|member| (!member.needs_login()).then(|| member.is_up().into())),
    );
    gauge(
        "database_size_bytes",
        "The size of the member's database.",
        per_member(|member| Some(member.response.as_ref().ok()?.db_bytes)),
    );
    gauge(
        "database_quota_bytes",
        "The size at which the cluster refuses writes.",
        per_member(|member| member.quota_bytes.filter(|bytes| *bytes > 0)),
    );
    gauge(
        "certificate_remaining_seconds",
        "The time until the first of the members' certificates expires.",
        single(certificate_end.map(|end| end - now)),
    );
    gauge(
        "backup_age_seconds",
        "The age of the last good backup.",
        single(last_backup.map(|taken| now.saturating_sub(taken))),
    );
    out
}

fn single(value: Option<impl ToString>) -> Vec<(Option<&'static str>, String)> {
    value.into_iter().map(|value| (None, value.to_string())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::status::{
        NoAnswer, NoAnswerKind,
        tests::{no_answer, status},
    };

    fn samples(responses: &[Result<bool, NoAnswer>], backup: Option<i64>) -> Vec<String> {
        let timing = Timing { now: 1000, certificate_end: Some(87_400), last_backup: backup };
        let text = format(&"prod".parse().unwrap(), &status(responses), timing);
        let samples = text.lines().filter_map(|line| line.strip_prefix("quorate_"));
        samples.map(|line| line.replace("{cluster=\"prod\"}", "")).collect()
    }

    #[test]
    fn a_degraded_cluster_tolerates_no_more_failures() {
        let samples = samples(&[Ok(true), Ok(true), no_answer(NoAnswerKind::TimedOut)], Some(400));
        for expected in [
            "writable 1",
            "members_up 2",
            "failures_tolerated 0",
            "member_up{cluster=\"prod\",member=\"n3\"} 0",
            "certificate_remaining_seconds 86400",
            "backup_age_seconds 600",
        ] {
            assert!(samples.iter().any(|sample| sample == expected), "{expected}: {samples:?}");
        }
    }

    #[test]
    fn unknown_values_have_no_sample() {
        assert_eq!(
            samples(&vec![no_answer(NoAnswerKind::TimedOut); 3], None),
            [
                "status_timestamp_seconds 1000",
                "status_known 0",
                "members 3",
                "certificate_remaining_seconds 86400"
            ]
        );
    }
}
