//! Matches output from journald, apt and systemctl against the catalog's patterns.

use itertools::Itertools;
use serde_json::Value;

use super::{
    Diagnosis, Wording,
    catalog::{Explanation, entries_with_patterns},
    pattern,
};
use crate::cluster::MemberName;

const MAX_EVIDENCE_LINES: usize = 3;
const MAX_EVIDENCE_CHARS: usize = 300;

/// Returns the distinct findings in `lines`, the most specific first. Accepts plain text and JSON
/// (the default since etcd 3.5), with or without journald's prefix.
pub fn journal(node: &MemberName, lines: &[&str]) -> Vec<Diagnosis> {
    let mut found: Vec<(usize, Diagnosis)> = Vec::new();
    let last_of_etcd = lines.iter().rposition(|line| !is_from_systemd(line));
    for (index, line) in lines.iter().enumerate() {
        let is_last = last_of_etcd.is_none_or(|last| index >= last);
        let Some((rank, new)) = first_match(node, &message(line), is_last) else { continue };
        match found.iter_mut().find(|(_, old)| old.is_same_problem(&new)) {
            Some((_, old)) => add_evidence(old, new.evidence),
            None => found.push((rank, new)),
        }
    }

    found.sort_by_key(|(rank, _)| *rank);
    let mut distinct: Vec<Diagnosis> = Vec::new();
    for (_, finding) in found {
        if !distinct.iter().any(|earlier| finding.repeats(earlier)) {
            distinct.push(finding);
        }
    }
    distinct
}

/// The first entry that matches a line's `text`, with its position in the match order.
fn first_match(node: &MemberName, text: &str, is_last_line: bool) -> Option<(usize, Diagnosis)> {
    entries_with_patterns().iter().enumerate().find_map(|(rank, entry)| {
        let captures = entry.patterns.iter().find_map(|p| pattern::find(p, text))?;
        let has_other_cause = entry.unless.iter().any(|exception| text.contains(exception));
        if has_other_cause || (entry.only_as_last_line && !is_last_line) {
            return None;
        }
        Some((rank, finding(node, entry, captures, text)))
    })
}

fn add_evidence(diagnosis: &mut Diagnosis, lines: Vec<String>) {
    for line in lines {
        if diagnosis.evidence.len() < MAX_EVIDENCE_LINES && !diagnosis.evidence.contains(&line) {
            diagnosis.evidence.push(line);
        }
    }
}

fn is_from_systemd(line: &str) -> bool {
    line.contains("etcd.service") || line.contains("Failed to start etcd")
}

/// Captured values that are safe to quote from the user's terminal. Anything else may be a secret.
const SAFE_CAPTURES: [&str; 13] = [
    "etcd",
    "etcd-server",
    "etcd-client",
    "etcd.service",
    "ca-file",
    "cert-file",
    "key-file",
    "insecure-transport",
    "/etc/etcd/ca.pem",
    "/etc/etcd/etcd.pem",
    "/etc/etcd/etcd-key.pem",
    "/etc/etcd/kubernetes-key.pem",
    "/var/lib/etcd",
];

/// Like [`journal`], but for the user's terminal: drops the evidence and redacts the captures.
pub fn scan_terminal(node: &MemberName, lines: &[&str]) -> Vec<Diagnosis> {
    let redact = |found: &Diagnosis| {
        // A terminal's output comes in pieces, so more may follow any line.
        let mut entries = entries_with_patterns().iter();
        let entry = entries.find(|entry| entry.id == found.id() && !entry.only_as_last_line)?;
        let line = found.evidence.first()?;
        let mut captures = entry.patterns.iter().find_map(|p| pattern::find(p, line))?;
        captures.retain(|(_, value)| SAFE_CAPTURES.contains(&value.as_str()));
        Some(Diagnosis { evidence: Vec::new(), ..finding(node, entry, captures, "") })
    };
    journal(node, lines).iter().filter_map(redact).collect()
}

fn finding(
    node: &MemberName,
    entry: &Explanation,
    captures: pattern::Captures,
    text: &str,
) -> Diagnosis {
    let evidence = vec![text.chars().take(MAX_EVIDENCE_CHARS).collect()];
    Diagnosis { evidence, ..Diagnosis::new(&entry.id, Some(node), captures, Wording::LogLine) }
}

/// Extracts a log line's message, without control characters. For JSON, that is `msg` followed by
/// the other string fields.
pub fn message(line: &str) -> String {
    let json = line.find('{').and_then(|start| line.get(start..));
    // A long line is cut off in its stack trace, which is the last field.
    let json = json.map(|json| match json.split_once(r#","stacktrace":"#) {
        Some((fields, _)) => format!("{fields}}}"),
        None => json.to_owned(),
    });
    let text = match json.and_then(|json| serde_json::from_str::<Value>(&json).ok()) {
        Some(Value::Object(fields)) => {
            let first = fields.get("msg").and_then(Value::as_str);
            let details = fields
                .iter()
                .filter(|(key, _)| {
                    !matches!(key.as_str(), "msg" | "level" | "ts" | "caller" | "stacktrace")
                })
                .filter_map(|(_, value)| value.as_str());
            first.into_iter().chain(details).join(": ")
        }
        // Truncated JSON does not parse, but still contains escaped quotes.
        _ => line.replace("\\\"", "\""),
    };
    text.chars().filter(|c| !c.is_control()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::logic::findings::Finding;

    fn journal(node: &MemberName, lines: &[&str]) -> Vec<Finding> {
        super::journal(node, lines).iter().map(Diagnosis::finding).collect()
    }

    fn node() -> MemberName {
        "icc-etcd-4".parse().unwrap()
    }

    #[test]
    fn a_wal_record_that_cannot_be_decoded_is_damaged_data() {
        for line in [
            r#"{"level":"fatal","msg":"discovery failed","error":"proto: wrong wireType = 2 for field Type"}"#,
            "C | etcdmain: proto: Record: illegal tag 0 (wire type 0)",
            "proto: illegal wireType 7",
        ] {
            assert_eq!(journal(&"n1".parse().unwrap(), &[line])[0].id, "damaged-data", "{line}");
        }
    }

    #[test]
    fn data_that_the_system_keeps_etcd_from_using_is_not_damaged() {
        for error in ["file too large", "permission denied", "too many open files"] {
            let found =
                journal(&node(), &[&format!("read wal error ({error}) and cannot be repaired")]);
            assert!(found.iter().all(|finding| finding.id != "damaged-data"), "{error}");
        }
    }

    #[test]
    #[expect(clippy::too_many_lines, reason = "a table of test cases")]
    fn known_log_messages_match_their_findings() {
        let cases = [
            (
                r#"etcdmain: error setting up initial cluster: URL address does not have the form "host:port": https://141.22.30.352380"#,
                "peer-url-without-port",
            ),
            (
                r#"{"level":"fatal","msg":"discovery failed","error":"error setting up initial cluster: URL address does not have the form \"host:port\": https://141.22.30.352380"}"#,
                "peer-url-without-port",
            ),
            (
                r#"invalid value "https://<%= %>:2380" for ETCD_LISTEN_PEER_URLS: parse: invalid URL escape "%= ""#,
                "template-not-filled",
            ),
            ("expected IP in URL for binding (https://:2380)", "listen-url-not-an-ip"),
            (
                r#"couldn't find local name "icc-etcd-1.example.org" in the initial cluster configuration"#,
                "name-not-in-cluster",
            ),
            (
                r#"couldn't find local name "\"icc-etcd-1\"" in the initial cluster configuration"#,
                "name-quoted",
            ),
            (
                "--initial-cluster has icc-etcd-1=https://10.0.0.1:2380 but missing from --initial-advertise-peer-urls=https://10.0.0.2:2380",
                "advertised-url-differs",
            ),
            ("initial cluster n1=https://10.0.0.1:2380 has duplicate url", "duplicate-url"),
            (
                "listen tcp 203.0.113.7:2380: bind: cannot assign requested address",
                "address-not-here",
            ),
            ("listen tcp 10.0.0.1:2380: bind: address already in use", "port-taken"),
            (
                "error validating peerURLs: cannot fetch cluster info from peer urls: could not retrieve",
                "existing-but-fresh",
            ),
            ("member f15071bb2bcc0510 has already been bootstrapped", "member-was-wiped"),
            (
                "panic: tocommit(12) is out of range [lastIndex(0)]. Was the raft log corrupted, truncated, or lost?",
                "member-forgot-its-log",
            ),
            (
                "request sent was ignored (cluster ID mismatch: remote[a]=b, local=c)",
                "cluster-id-mismatch",
            ),
            (
                r#"conflicting environment variable "ETCD_NAME" is shadowed by corresponding command-line flag"#,
                "flag-and-variable",
            ),
            ("error listing data dir: /var/lib/etcd", "data-dir-not-ours"),
            (
                r#"directory "/var/lib/etcd" exist, but the permission is "drwxr-xr-x". The recommended permission is "-rwx------" to prevent"#,
                "data-dir-mode",
            ),
            (
                r#"{"level":"warn","msg":"prober found high clock drift","clock-drift":"1.4s"}"#,
                "clock-drift",
            ),
            (
                "the clock difference against peer 3d9ce7c381e7f003 is too high [1.4s > 1s]",
                "clock-drift",
            ),
            (r#"{"level":"warn","msg":"slow fdatasync","took":"1.2s"}"#, "slow-disk"),
            ("publish error: etcdserver: request timed out", "waiting-for-quorum"),
            (
                r#"rejected connection from "10.0.0.2:4" (error "x509: certificate is valid for 10.9.9.9, not 127.0.0.13", ServerName "")"#,
                "san-misses-address",
            ),
            (
                "x509: cannot validate certificate for 10.0.0.1 because it doesn't contain any IP SANs",
                "san-missing",
            ),
            (
                r#"tls: "10.0.0.3" does not match any of DNSNames ["icc-etcd-3"]"#,
                "san-dns-mismatch",
            ),
            (
                "tls: failed to verify client certificate: x509: certificate specifies an incompatible key usage",
                "client-usage-missing",
            ),
            (
                r#"x509: certificate signed by unknown authority (possibly because of "crypto/rsa: verification error" while trying to verify candidate authority certificate "Lab CA")"#,
                "other-ca",
            ),
            (
                "x509: certificate has expired or is not yet valid: current time 2027-01-01T00:00:00Z is after 2026-12-01T00:00:00Z",
                "certificate-expired",
            ),
            (
                "x509: certificate has expired or is not yet valid: current time 2020-01-01T00:00:00Z is before 2026-12-01T00:00:00Z",
                "certificate-not-yet-valid",
            ),
            ("x509: certificate has expired or is not yet valid", "certificate-dates"),
            ("tls: private key does not match public key", "key-mismatch"),
            ("open /etc/etcd/kubernetes-key.pem: permission denied", "key-not-readable"),
            ("open /etc/etcd/ca.pem: no such file or directory", "file-missing"),
            ("tls: first record does not look like a TLS handshake", "http-and-https"),
            ("remote error: tls: bad certificate", "bad-certificate"),
            ("remote error: tls: expired certificate", "bad-certificate"),
            (
                r#"{"level":"fatal","msg":"conflicting environment variable is shadowed by corresponding command-line flag (either unset environment variable or disable flag))","environment-variable":"ETCD_NAME"}"#,
                "flag-and-variable",
            ),
            (
                r#"{"msg":"failed to list data directory","dir":"/var/lib/etcd","error":"open /var/lib/etcd: permission denied"}"#,
                "data-dir-not-ours",
            ),
            ("alarm NOSPACE raised by peer 2891a36fb7546419", "database-full"),
            (
                r#"{"level":"warn","msg":"alarm raised","alarm":"NOSPACE","from":"2891a36fb7546419"}"#,
                "database-full",
            ),
            (r#"{"level":"fatal","msg":"listener failed"}"#, "listener-failed"),
            ("E: Package 'etcd' has no installation candidate", "no-candidate"),
            ("E: Unable to locate package etcd-server", "package-unknown"),
            (
                "E: Could not get lock /var/lib/dpkg/lock - open (11: Resource temporarily unavailable)",
                "apt-lock-busy",
            ),
            (
                "E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 1412 (unattended-upgr)",
                "apt-lock-held",
            ),
            ("Temporary failure resolving 'deb.debian.org'", "no-route-to-mirror"),
            ("E: You don't have enough free space in /var/cache/apt/archives/.", "apt-disk-full"),
            (
                "E: dpkg was interrupted, you must manually run 'dpkg --configure -a' to correct the problem.",
                "dpkg-interrupted",
            ),
            ("Failed to start etcd.service: Unit etcd.service is masked.", "unit-masked"),
            ("Failed to start etcd.service: Unit etcd.service not found.", "unit-missing"),
            ("etcd.service: start operation timed out. Terminating.", "start-timeout"),
            ("etcd.service: Start request repeated too quickly.", "start-limit"),
            ("dial tcp 10.0.0.2:2380: connect: connection refused", "peer-refuses"),
            ("dial tcp 10.0.0.2:2380: i/o timeout", "peer-unreachable"),
            (
                "cannot download https://m/a: Invalid response from proxy: HTTP/1.1 403 CONNECT denied",
                "release-proxy-refused",
            ),
            ("cannot download https://m/a: 403  Forbidden [IP: 10.0.0.1 443]", "release-forbidden"),
            ("context deadline exceeded", "deadline"),
        ];

        for (line, expected) in cases {
            let found = journal(&node(), &[line]);
            let ids: Vec<_> = found.iter().map(|finding| finding.id.as_str()).collect();
            assert_eq!(ids, [expected], "{line}");
            // The line also matches with journald's prefix.
            let prefixed = format!("Nov 22 23:00:00 icc-etcd-4 etcd[412]: {line}");
            assert_eq!(
                journal(&node(), &[&prefixed]).first().map(|f| f.id.as_str()),
                Some(expected)
            );
        }
    }

    #[test]
    fn the_architecture_is_blamed_only_if_etcd_ends_with_that_line() {
        let warning = "etcd on unsupported platform without ETCD_UNSUPPORTED_ARCH=arm64 set";
        let exit = [
            "etcd.service: Main process exited, code=exited, status=1/FAILURE",
            "Failed to start etcd - highly-available key value store.",
        ];
        let ids = |log: &[&str]| -> Vec<_> {
            journal(&node(), &[log, &exit].concat()).into_iter().map(|found| found.id).collect()
        };
        assert_eq!(ids(&[warning]), ["unsupported-architecture"]);
        let missing = "open /etc/etcd/ca.pem: no such file or directory";
        assert_eq!(ids(&[warning, "etcd Version: 3.4.23", missing]), ["file-missing"]);
        assert_eq!(ids(&[warning, "an error that no entry knows"]), [""; 0]);
        assert!(scan_terminal(&node(), &[warning]).is_empty());
    }

    #[test]
    fn captures_are_substituted_into_messages() {
        let line = r#"x509: certificate is valid for icc-etcd-4, 10.9.9.9, not 198.18.30.35""#;
        let found = journal(&node(), &[line]);
        assert_eq!(found[0].headline, "A certificate is not valid for 198.18.30.35.");
        let line =
            "E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 1412 (apt)";
        let busy = journal(&node(), &[line]);
        assert_eq!(
            busy[0].headline,
            "apt on icc-etcd-4 is busy: apt (process 1412) has locked it."
        );
        assert!(found[0].cause.contains("only for icc-etcd-4, 10.9.9.9,"), "{}", found[0].cause);
    }

    #[test]
    fn two_messages_about_one_problem_are_one_finding() {
        let lines = [
            "E: Unable to acquire the dpkg frontend lock (/var/lib/dpkg/lock-frontend), is another",
            "E: Could not get lock /var/lib/dpkg/lock-frontend. It is held by process 14 (apt)",
        ];
        let ids: Vec<_> = journal(&node(), &lines).into_iter().map(|found| found.id).collect();
        assert_eq!(ids, ["apt-lock-held"]);
    }

    #[test]
    fn findings_are_deduplicated_and_sorted_by_specificity() {
        let found = journal(
            &node(),
            &[
                "context deadline exceeded",
                "all is well",
                "dial tcp 10.0.0.2:2380: connect: connection refused",
                "cluster ID mismatch\u{1b}[2J",
                "dial tcp 10.0.0.2:2380: connect: connection refused again",
                "cluster ID mismatch",
            ],
        );
        let ids: Vec<_> = found.iter().map(|f| (f.id.as_str(), f.evidence.len())).collect();
        assert_eq!(ids, [("cluster-id-mismatch", 2), ("peer-refuses", 2), ("deadline", 1)]);
        assert!(found.iter().flat_map(|f| &f.evidence).all(|e| !e.contains('\u{1b}')));
    }
}
